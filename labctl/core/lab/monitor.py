"""Follow a lab's state, and narrate its events until a condition holds.

`EventStreams` releases the events in order, `Liveness` knows which nodes should run,
`FaultTracker` follows the ledger, and `Commentary` makes the lines. Invariants:

- `cluster` is the start state advanced by exactly the released events, plus what the
  command declares (`mark_down`, `set_paused`, `apply`), the ledger's faults, and what
  nodes without events answer.
- No event passes an action that is yet to be recorded.
- A note comes after all earlier events, and `until` succeeds only if its condition
  still holds once everything that was held back is released.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from math import inf
from typing import NamedTuple

from labctl.base.console.line import STORY, Action, Line
from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.cluster_state import (
    ClusterState,
    NodeState,
    advance,
    with_node_down,
    with_pause,
    without_fault,
)
from labctl.core.events.lab_events import NodeEnded, network_fault
from labctl.core.lab.change_detector import ChangeDetector
from labctl.core.lab.commentary import Commentary, ShowLine
from labctl.core.lab.event_streams import REORDER_WINDOW_MS, EventStreams, StartPoint
from labctl.core.lab.fault_tracker import FaultTracker
from labctl.core.lab.liveness import Liveness
from labctl.core.lab.reported_state import with_reported_faults
from labctl.core.lab.session_names import SessionNames
from labctl.core.lab.status import NodeView
from labctl.core.lab.wire_tap import Wiretap
from labctl.core.narration.narrator.java import JavaLog
from labctl.core.runtimes.base import Runtime
from labctl.core.runtimes.exits import exit_cause
from node.events.events import Record

_POLL_S = 0.02
_LONG_WAIT_S = 4.0  # then a wait says what it is for
_LIVENESS_CHECK_S = 0.25


class Hooks(NamedTuple):
    """The callbacks of an event monitor."""

    show: ShowLine = lambda _line, _record: None
    narrates: bool = True  # False: nobody reads the lines of the nodes' events
    on_record: Callable[[Record], None] = lambda _record: None
    on_exit: Callable[[int], None] = lambda _sid: None  # a simulated node ended
    detector: ChangeDetector | None = None  # of real nodes
    is_gone: Callable[[], bool] = lambda: False  # the lab was taken down
    # For nodes that only answer `srvr`.
    poll_eventless: Callable[[], Mapping[int, NodeState]] = dict
    # Later events are held back: another command has yet to record their cause.
    pending_since_ms: Callable[[], float] = lambda: inf
    java: JavaLog | None = None
    tap: Wiretap | None = None
    on_time: Callable[[float], None] = lambda _ms: None  # narrated up to this time
    on_long_wait: Callable[[Text], None] = lambda _message: None


class EventMonitor:
    """Streams and narrates a lab's events until the caller's condition holds."""

    def __init__(
        self, lab: str, runtime: Runtime, start: StartPoint, hooks: Hooks
    ) -> None:
        self.lab = lab
        self.runtime = runtime
        self.before = start.views  # the nodes' status at the start
        self.hooks = hooks
        self.cluster = start.cluster
        self.streams = EventStreams(lab, runtime, start)
        self.liveness = Liveness(runtime, (v.node.sid for v in start.views if v.up))
        self.faults = FaultTracker(runtime, self.liveness)
        self.commentary = Commentary(
            hooks.show, hooks.java, SessionNames(runtime), narrates=hooks.narrates
        )
        self.next_check_s = 0.0
        self.noted_ms = 0.0  # when this command's latest action began

    # --- the command's own lines ----------------------------------------------------

    def note(
        self,
        sid: int | None,
        what: Text,
        why: Text | None = None,
        action: Action | None = None,
    ) -> None:
        """Narrate an action of this command, after all earlier events."""
        with self.noting(sid, what, why, action):
            pass

    @contextmanager
    def noting(
        self,
        sid: int | None,
        what: Text,
        why: Text | None = None,
        action: Action | None = None,
    ) -> Iterator[None]:
        """Narrate the enclosed action ahead of its effects, unless it fails."""
        note = self.begin_note(what, why, action)
        yield
        note(sid)

    def begin_note(
        self, what: Text, why: Text | None = None, action: Action | None = None
    ) -> Callable[[int | None], None]:
        """Begin an action; return the function that narrates it for one node."""
        self._read()
        self._release_records(inf)
        self.noted_ms = clock.now_ms()
        return lambda sid: self.add_to_note(sid, what, why, action)

    def add_to_note(
        self,
        sid: int | None,
        what: Text,
        why: Text | None,
        action: Action | None = None,
    ) -> None:
        """Narrate something that was true at the time of the latest action."""
        line = Line(self.noted_ms, sid, STORY, what, why, turning=True, event=action)
        self.commentary.show(line, None)

    # --- what the command knows without an event ------------------------------------

    def restate(self, cluster: ClusterState, views: Sequence[NodeView]) -> None:
        """Go on from a state that is made of these answers, and add their faults."""
        cluster = cluster._replace(rule=self.cluster.rule)
        self.cluster = with_reported_faults(cluster, views)
        self.faults.begin()

    def follow_faults(self) -> None:
        """Bring a command's state up to date with the ledger."""
        self.cluster = self.faults.update(self.cluster)

    def mark_down(self, sid: int) -> None:
        """Note that the node's process is gone."""
        self.liveness.expect_exit(sid)
        self.cluster = with_node_down(self.cluster, sid)
        self.forget_fault(network_fault(sid, ()).fault)  # a start reconnects it

    def forget_fault(self, fault: str) -> None:
        """Note the end of a fault that the ledger does not list."""
        self.cluster = without_fault(self.cluster, fault)

    def apply(self, record: Record) -> None:
        """Bring the state up to date with an event."""
        self.cluster = advance(self.cluster, record)

    def set_paused(self, sid: int, *, paused: bool) -> None:
        """Note that the node was paused or resumed."""
        self.faults.ended_pauses.pop(sid, None)
        self.cluster = with_pause(self.cluster, sid, paused=paused)

    # --- following the events -------------------------------------------------------

    def until(
        self,
        done: Callable[[ClusterState], bool],
        limit_s: float,
        *,
        stable_s: float = 0.0,
        poll_s: float = _POLL_S,
        what: Text | None = None,
    ) -> bool:
        """Narrate until `done` has held for `stable_s`; False on timeout.

        A long wait names `what` it is for. LabError if the lab is removed meanwhile.
        """
        explain_at_s = clock.monotonic() + _LONG_WAIT_S
        deadline = clock.monotonic() + limit_s
        stable_since_s: float | None = None
        while True:
            self.poll()
            now = clock.monotonic()
            if not done(self.cluster):
                stable_since_s = None
            elif stable_since_s is None:
                stable_since_s = now
            if stable_since_s is not None and now - stable_since_s >= stable_s:
                self._release_records(inf)
                if done(self.cluster):
                    return True
            if now > deadline:
                return False
            if what and now > explain_at_s:
                params = {"what": what, "left": round(deadline - now)}
                self.hooks.on_long_wait(Text("long-wait", params))
                what = None
            if now > explain_at_s and self.runtime.topology.code_paths:
                poll_s = max(poll_s, _LIVENESS_CHECK_S)  # a check simulates many stalls
            clock.sleep(poll_s)

    def narrate_available(self) -> None:
        """Narrate the events that have arrived, without waiting for more."""
        self.poll()
        self._release_records(inf)

    def narrate_for(self, seconds: float, poll_s: float = _POLL_S) -> None:
        """Narrate the events of the next seconds."""
        self.until(lambda _cluster: True, inf, stable_s=seconds, poll_s=poll_s)

    def narrate_pending(self) -> None:
        """Narrate the events that are still held back, for a stop in a debugger.

        They stay in the buffer and out of the cluster state. Otherwise the command
        would act on them sooner than it does without the stop.
        """
        if self.streams.is_closed:
            return
        self.streams.read()
        released_state = self.cluster
        for record in self.streams.held():
            before = self.cluster
            self.apply(record)
            self.commentary.preview(before, record)
        self.cluster = released_state

    def close(self) -> None:
        """Stop monitoring, and close the event streams."""
        self.streams.close()
        self.hooks.on_time(inf)

    def poll(self, lag_ms: float = 0.0) -> None:
        """Narrate the events that are due, and look for exits and changed faults.

        With a lag, events are due later, which gives a slow stream more time.
        """
        pending_since_ms = self.hooks.pending_since_ms()
        self._read()
        now_ms = min(clock.now_ms() - lag_ms, pending_since_ms)
        detector = self.hooks.detector
        if detector and not self.before:  # a watcher; a command knows what it has done
            unexplained_ms = self.streams.unexplained_since_ms(self.cluster, detector)
            now_ms = min(now_ms, unexplained_ms)
        self._release_records(now_ms)
        self.hooks.on_time(now_ms - REORDER_WINDOW_MS)
        if self.hooks.is_gone():
            raise LabError.of("lab.gone", CONFLICT, lab=self.lab)
        if clock.monotonic() >= self.next_check_s:
            self.next_check_s = clock.monotonic() + _LIVENESS_CHECK_S
            self._check_nodes()
        self.follow_faults()

    def _read(self) -> None:
        if self.hooks.tap is not None:
            self.hooks.tap.renew()
        self.streams.read()

    def _release_records(self, now_ms: float) -> None:
        for record in self.streams.release(now_ms):
            event = record.event
            line = self.commentary.line_for(self.cluster, record)
            has_failed = isinstance(event, NodeEnded) and event.outside == "failed"
            if line and has_failed and event.sid in self.liveness.expected:
                line = line._replace(why=exit_cause(self.runtime, event.sid))
            self.liveness.observe(record)
            self.commentary.observe(self.cluster, record)
            self.apply(record)
            if line is not None:
                self.commentary.show(line, record)
            self.hooks.on_record(record)

    def _check_nodes(self) -> None:
        if polled := self.hooks.poll_eventless():
            self.cluster = self.cluster._replace(peers={**self.cluster.peers, **polled})
        if detector := self.hooks.detector:
            self.streams.add(detector.check())  # a full disk does not store them
            return
        for sid in self.liveness.crashed():
            why = Text("NodeEnded.unasked.why", {"why": exit_cause(self.runtime, sid)})
            note = self.begin_note(Text("NodeEnded.unasked"), why, Action.MARK_DOWN)
            if not self.cluster.peers[sid].reported_failure:
                note(sid)
            self.hooks.on_exit(sid)
            self.mark_down(sid)
