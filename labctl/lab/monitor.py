"""Monitor the nodes' event streams, and narrate them until a condition holds.

Invariants:

- Each event counts once. The streams are opened before the nodes are asked for their
  state, and `StartPoint.includes` drops the events that their answers already cover.
- Events are released in causal order, otherwise by time. A short hold-back lets a
  slower stream catch up, and nothing passes an action that is yet to be recorded.
- `cluster` is the start state advanced by exactly the released events, plus what the
  command declares (`mark_down`, `set_paused`, `apply`) and what nodes without events
  answer. An event is narrated against the state before it.
- A command's monitor skips the lab's own events, because the command narrates its
  actions itself. Its `cluster` takes the faults and the ends of pauses from the ledger,
  whichever command has set them.
- A note comes after all earlier events, and `until` succeeds only if its condition
  still holds once everything that was held back is released.
- `expected` holds the nodes that should run. Any other exit is the command's doing.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from math import inf
from typing import NamedTuple

from labctl.config.fault_ledger import Entry, Ledger
from labctl.config.server_config import STANDALONE_ROLE
from labctl.config.topology import Topology
from labctl.console.line import STORY, Action, Line
from labctl.errors import CONFLICT, TIMED_OUT, LabError, StartFailed
from labctl.events.ballots import Ballots
from labctl.events.cluster_state import (
    ClusterState,
    NodeState,
    advance,
    initial_state,
    with_node_down,
    with_pause,
    without_fault,
)
from labctl.events.lab_events import (
    NodeAdded,
    NodeEnded,
    NodeWiped,
    is_lab_event,
    is_outside,
    network_fault,
)
from labctl.events.order import ReorderBuffer, causal_order
from labctl.events.states import LEADING, LOOKING
from labctl.i18n.text import Text
from labctl.lab.change_detector import ChangeDetector
from labctl.lab.status import NodeView, faults_in_force, shared_quorum
from labctl.lab.wire_tap import Wiretap
from labctl.narration.narrator.java import JavaLog
from labctl.narration.narrator.narrate import narrate
from labctl.narration.student_election import stop_text
from labctl.runtimes.base import DOWN, PAUSED, UP, Runtime
from labctl.runtimes.exits import exit_cause
from labctl.runtimes.record_tails import RecordTail, node_tail
from labctl.system import clock
from node.events import (
    ElectionStarted,
    LeaderLost,
    LeadershipLost,
    LearnerLost,
    NodeStarted,
    NodeStopped,
    PeerLost,
    Record,
    SyncReceived,
    TxnsCommitted,
)
from node.members import PARTICIPANT
from node.service_events import CodeFailed, ExceptionRaised
from node.usercode.parts import REPLICATION

_REORDER_WINDOW_MS = 60.0  # a slower stream may still deliver earlier events
_POLL_S = 0.02
_LONG_WAIT_S = 4.0  # then a wait says what it is for
_LIVENESS_CHECK_S = 0.25
_CAUSE_WAIT_MS = 3000.0  # an engine reports an exit later than the peers do
_DISKS_WAIT_MS = 250.0  # a server flushes its events about writes every 200 ms

Tails = dict[int, RecordTail]  # of each node
ShowLine = Callable[[Line, Record | None], None]  # None: the lab's own line


class StartPoint(NamedTuple):
    """Where a monitor begins: the event streams, and the state known so far."""

    tails: Tails
    cluster: ClusterState
    views: Sequence[NodeView] = ()  # the nodes' answers, if the state is made of them
    known: Collection[str] = ()  # the ids of the records that the state is made of
    lab_tail: RecordTail | None = None  # of the lab's own events

    def includes(self, record: Record) -> bool:
        """Return whether the initial state already includes this event."""
        if self.views and is_lab_event(record.event):
            return not is_outside(record.event)  # a command narrates its own actions
        return record.id in self.known or any(
            (view.node.sid, view.run.boot) == (record.node, record.boot)
            and record.seq <= view.answer.seq
            for view in self.views
            if view.answer
        )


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
    pending_since_ms: Callable[[], float] = lambda: float("inf")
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
        self.start = start
        self.before = start.views  # the nodes' status at the start
        self.hooks = hooks
        self.cluster = start.cluster
        self.buffer = ReorderBuffer(_REORDER_WINDOW_MS)
        self.expected = {view.node.sid for view in start.views if view.up}  # to run
        self.elections = 0  # how many times a voter began to vote
        # The first that each node reported, and the state just before.
        self.losses: dict[int, tuple[Record, ClusterState]] = {}
        self.exceptions: dict[int, ExceptionRaised] = {}  # since each node's start
        self.code_failures: list[Record] = []  # of a student's election; not yet raised
        self.has_seen_truncation = False
        self.next_check_s = 0.0
        self.noted_ms = 0.0  # when this command's latest action began
        self.checked: set[str] = set()  # ids of starts, stops and outside actions
        self.narrated_early: set[str] = set()  # ids; see `narrate_pending`
        self.is_closed = False
        self.entries: list[Entry] = []  # the ledger's faults, as `cluster` has them
        self.pauses: dict[int, Entry] = {}  # each node's latest
        # What has ended while the command watched; its wait narrates these.
        self.ended_pauses: dict[int, Entry] = {}
        self.ended_cuts: list[Entry] = []
        self.follows_ledger = False

    def restate(self, cluster: ClusterState, views: Sequence[NodeView]) -> None:
        """Go on from a state that is made of these answers, and add their faults."""
        peers = dict(cluster.peers)
        for view in views:
            if view.answer and view.answer.lost:
                lost = frozenset(view.answer.lost)
                peers[view.node.sid] = peers[view.node.sid]._replace(lost=lost)
        faults = {**cluster.faults, **faults_in_force(views)}
        self.cluster = cluster._replace(
            peers=peers, faults=faults, rule=self.cluster.rule
        )
        self.entries = Ledger(self.runtime.folder).in_force()
        self.follows_ledger = True

    def follow_faults(self) -> None:
        """Bring a command's state up to date with the ledger."""
        if not self.follows_ledger:
            return
        ledger = Ledger(self.runtime.folder)
        if (entries := ledger.in_force()) != self.entries:
            self._replace_faults(entries)
        self.pauses |= {sid: entry for entry in ledger for sid in entry.paused}
        for sid, pause in self.pauses.items():
            is_paused = sid in self.expected and self.cluster.peers[sid].paused
            is_due = is_paused and pause not in entries
            if is_due and self.runtime.process_state(sid).condition == UP:
                self.set_paused(sid, paused=False)
                self.ended_pauses[sid] = pause

    def _replace_faults(self, entries: list[Entry]) -> None:
        faults = dict(self.cluster.faults)
        for old in self.entries:
            if all(old.id != entry.id for entry in entries):
                faults.pop(old.id, None)
                if old.what.effect.disconnects:
                    self.ended_cuts.append(old)
        for entry in entries:
            if entry not in self.entries and not entry.paused:
                faults[entry.id] = entry.as_event(self.cluster.peers)
        self.cluster, self.entries = self.cluster._replace(faults=faults), entries

    def ends_within(self, faults: Collection[str], seconds: float) -> bool:
        """Return whether a pause, or one of these faults, ends by itself so soon."""
        for sid, pause in self.pauses.items():
            is_healed = pause not in self.entries and not pause.has_expired
            if is_healed and sid in self.expected and self.cluster.peers[sid].paused:
                return True  # another command is about to resume the node
        relevant = (e for e in self.entries if e.paused or e.id in faults)
        return any((entry.left_ms or inf) <= seconds * 1000 for entry in relevant)

    def add_listener(self, listener: ShowLine) -> None:
        """Pass every line to this function too."""
        show = self.hooks.show

        def show_and_pass_on(line: Line, record: Record | None) -> None:
            show(line, record)
            listener(line, record)

        self.hooks = self.hooks._replace(show=show_and_pass_on)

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
        self._release_records(float("inf"))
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
        self.hooks.show(line, None)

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
            pending_since_ms = self.hooks.pending_since_ms()
            self._read()
            now_ms = min(clock.now_ms(), pending_since_ms, self._unexplained_since_ms())
            self._release_records(now_ms)
            self.hooks.on_time(now_ms - _REORDER_WINDOW_MS)
            if self.hooks.is_gone():
                raise LabError.of("lab.gone", CONFLICT, lab=self.lab)
            self._check_liveness()
            self.follow_faults()
            now = clock.monotonic()
            if not done(self.cluster):
                stable_since_s = None
            elif stable_since_s is None:
                stable_since_s = now
            if stable_since_s is not None and now - stable_since_s >= stable_s:
                self._release_records(float("inf"))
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

    def check_exceptions(self) -> None:
        """End a wait that a server's exception dooms, with a timeout's exit code."""
        if self.code_failures:
            record = self.code_failures.pop(0)
            hint = Text("election.failed.hint", {"file": record.event.file})
            raise StartFailed(stop_text(record.node, record.event), hint, TIMED_OUT)
        for sid, (place, error) in self.exceptions.items():
            if sid in self.expected:
                why = f"{place}: {error}"
                raise LabError.of("source.raised", TIMED_OUT, sid=sid, why=why)

    def narrate_pending(self) -> None:
        """Narrate the events that are still held back, for a stop in a debugger.

        They stay in the buffer and out of the cluster state. Otherwise the command
        would act on them sooner than it does without the stop.
        """
        if self.is_closed:
            return
        self._read_tails()
        released_state = self.cluster
        for record in causal_order(self.buffer.held):
            line = self._line_for(record)
            self.narrated_early.add(record.id)
            self.cluster = advance(self.cluster, record)
            if line is not None:
                self.hooks.show(line, record)
        self.cluster = released_state

    def expect_running(self, sid: int) -> None:
        """Expect a new process of this node to be running from now on."""
        self.expected.add(sid)
        self.exceptions.pop(sid, None)

    def expect_exit(self, sid: int) -> None:
        """Expect this node to exit, so that its exit is not reported as a crash."""
        self.expected.discard(sid)

    def mark_down(self, sid: int) -> None:
        """Note that the node's process is gone."""
        self.expect_exit(sid)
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
        self.ended_pauses.pop(sid, None)
        self.cluster = with_pause(self.cluster, sid, paused=paused)

    def close(self) -> None:
        """Stop monitoring, and close the event streams."""
        self.is_closed = True
        for tail in self._tails():
            tail.close()
        self.hooks.on_time(float("inf"))

    def _tails(self) -> list[RecordTail]:
        return [*self.start.tails.values(), *filter(None, [self.start.lab_tail])]

    def _unexplained_since_ms(self) -> float:
        """Return the time of the first event whose cause may be yet to come.

        Only a watcher waits for that; a command knows what it has done.
        """
        if self.hooks.detector is None or self.start.views:
            return inf
        cluster = self.cluster
        oldest_ms = clock.now_ms() - _CAUSE_WAIT_MS
        for record in sorted(self.buffer.held, key=lambda record: record.at_ms):
            is_change = isinstance(record.event, NodeStarted | NodeStopped)
            if is_change and record.id not in self.checked:
                self.checked.add(record.id)
                with suppress(LabError, OSError):
                    self.hooks.detector.record()
                return record.at_ms  # until its findings are read
            is_commit = isinstance(record.event, TxnsCommitted)
            if is_commit and record.at_ms > clock.now_ms() - _DISKS_WAIT_MS:
                return record.at_ms
            if record.at_ms > oldest_ms and _contradicts(cluster, record):
                return record.at_ms
            cluster = advance(cluster, record)
        return inf

    def _read(self) -> None:
        if self.hooks.tap is not None:
            self.hooks.tap.renew()
        self._read_tails()

    def _read_tails(self) -> None:
        for tail in self._tails():
            if records := tail.read():
                self._add(records)

    def _add(self, records: Iterable[Record]) -> None:
        for record in records:
            if record.lab != self.lab or self.start.includes(record):
                continue
            if is_outside(record.event) or isinstance(record.event, NodeWiped):
                if record.id in self.checked:
                    continue
                self.checked.add(record.id)
            self.buffer.add([record])

    def _line_for(self, record: Record) -> Line | None:
        if not self.hooks.narrates or record.id in self.narrated_early:
            return None
        line = narrate(self.cluster, record)
        if line is not None and self.hooks.java is not None:
            line = self.hooks.java.attach_log_lines(line, self.cluster, record)
        return line

    def _release_records(self, now_ms: float) -> None:
        for record in self.buffer.release(now_ms):
            line = self._line_for(record)
            if isinstance(record.event, NodeEnded):
                sid = record.event.sid
                if line and record.event.outside == "failed" and sid in self.expected:
                    line = line._replace(why=exit_cause(self.runtime, sid))
                self.expect_exit(sid)
            peer = self.cluster.peers.get(record.node)
            if isinstance(record.event, ElectionStarted) and peer and peer.voter:
                self.elections += 1
            if isinstance(record.event, LeaderLost | LearnerLost | LeadershipLost):
                self.losses.setdefault(record.node, (record, self.cluster))
            if isinstance(record.event, SyncReceived) and record.event.mode == "TRUNC":
                self.has_seen_truncation = True
            if isinstance(record.event, ExceptionRaised):
                self.exceptions.setdefault(record.node, record.event)
            if isinstance(record.event, CodeFailed):
                self.code_failures.append(record)
            if isinstance(record.event, NodeStarted):
                self.exceptions.pop(record.node, None)
            self.apply(record)
            tails = self.start.tails  # another command may add a node meanwhile
            if isinstance(record.event, NodeAdded) and record.event.sid not in tails:
                tails[record.event.sid] = node_tail(self.runtime, record.event.sid)
            if line is not None:
                self.hooks.show(line, record)
            self.hooks.on_record(record)

    def _check_liveness(self) -> None:
        now = clock.monotonic()
        if now < self.next_check_s:
            return
        self.next_check_s = now + _LIVENESS_CHECK_S
        if polled := self.hooks.poll_eventless():
            self.cluster = self.cluster._replace(peers={**self.cluster.peers, **polled})
        if self.hooks.detector is not None:
            self._add(self.hooks.detector.check())  # a full disk does not store them
            return
        down_sids = [
            s for s in self.expected if self.runtime.process_state(s).condition == DOWN
        ]
        for sid in sorted(down_sids):
            why = Text("NodeEnded.unasked.why", {"why": exit_cause(self.runtime, sid)})
            note = self.begin_note(Text("NodeEnded.unasked"), why, Action.MARK_DOWN)
            if not self.cluster.peers[sid].reported_failure:
                note(sid)
            self.hooks.on_exit(sid)
            self.mark_down(sid)


def _contradicts(cluster: ClusterState, record: Record) -> bool:
    """Return whether a node's event suggests an exit or a resume that is not known."""
    peer = cluster.peers.get(record.node)
    if peer is None or is_lab_event(record.event):
        return False
    match record.event:
        case PeerLost(sid=sid, why="closed" | "reset") if sid in cluster.peers:
            return cluster.peers[sid].up
        case NodeStopped():
            return peer.up
        case _:
            return peer.paused


def eventless_peers(
    topology: Topology, views: Sequence[NodeView]
) -> dict[int, NodeState]:
    """Return the state of nodes without event streams; no reply means LOOKING."""
    peers = state_from_views(topology, views).peers
    polled = (view for view in views if view.answer is None or not view.answer.lab)
    polled_peers = {view.node.sid: peers[view.node.sid] for view in polled}
    return {s: p._replace(state=p.state or LOOKING) for s, p in polled_peers.items()}


def state_from_views(topology: Topology, views: Sequence[NodeView]) -> ClusterState:
    """Build a cluster state from the status that the nodes report."""
    peers = dict(initial_state(topology.voters, topology.observers).peers)
    # In discovery a learner may never have reached the leader of its choice.
    leader_of = {
        view.node.sid: view.answer.leader
        for view in views
        if view.answer is not None and view.answer.phase != "discovery"
    }
    for view in views:
        sid = view.node.sid
        answer = view.answer
        learners = {s for s, leader in leader_of.items() if leader == sid and s != sid}
        peer = NodeState(
            sid,
            view.role == PARTICIPANT,
            up=view.up,
            paused=view.run.condition == PAUSED,
            reported_unreachable=True,
            quorum=view.quorum,
            proposal=view.proposal,
            is_standalone=view.role == STANDALONE_ROLE,
            sync_limit_s=view.sync_limit_s,
            ballots=Ballots(code=view.node.election_file),
            replication_file=view.node.code_file(REPLICATION),
        )
        if answer is not None:
            peer = peer._replace(
                state=answer.state,
                phase=answer.phase,
                leader=answer.leader,
                epoch=answer.epoch,
                serving=answer.serving,
                progress=answer.progress,
                learners=frozenset(learners if answer.state == LEADING else ()),
            )
        peers[sid] = peer
    silences = [
        network_fault(view.node.sid, (), view.run.host)
        for view in views
        if view.run.is_host_silent
    ]
    faults = {fault.fault: fault for fault in silences}
    return ClusterState(
        peers,
        faults,
        groups=shared_quorum(views).groups,
        server_ids={
            v.node.sid: v.server_id for v in views if v.server_id != v.node.sid
        },
        odd=tuple(view.node.sid for view in views if view.is_odd),
        retimed=tuple(view.node.sid for view in views if view.is_retimed),
        replication_file=topology.replication_file,
    )
