"""Compares a node's recorded life with the evidence, and lists the missing events.

This is a pure function: once its events are recorded, it finds nothing more. Each run
of the node is checked for its start, its pauses, its network and its end. labctl dates
its own actions before their effects, so the evidence of those changes nothing.

An event gets the engine's time if the engine remembers it. Otherwise it is placed just
before its first effect, or at the time of the observation. For example, with a
syncLimit of 10 s, and no engine that remembers:

    100 s   n2 publishes its last event
    130 s   somebody sends it SIGSTOP, which nothing records
    140 s   n1 reports that n2 has been silent for 10 s
    170 s   `labctl status` finds n2 paused, and records NodePaused at 140 - 10 = 130 s
    200 s   somebody sends it SIGCONT, and n2 publishes LeadershipLost
    230 s   `labctl why` finds n2 running, and records NodeResumed just before 200 s

Had `status` run at 135 s, before any timeout, the pause would be dated 135 s. Both
events are marked "estimated".
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf
from typing import Any, NamedTuple

from labctl.core.config.capabilities import Sighting
from labctl.core.events.lab_events import (
    FaultHealed,
    FaultSet,
    NodeEnded,
    NodePaused,
    NodeResumed,
    NodeStartedOutside,
    NodeWiped,
    VerbGiven,
    is_lab_event,
    is_outside,
    network_fault,
    subject_of,
)
from labctl.core.runtimes.base import DOWN, PAUSED, NodeRun
from node.events import events
from node.events.events import Record

_STARTING_VERBS = ("up", "start", "restart", "add", "swap", "chaos")
_STOPPING_VERBS = ("kill", "stop", "crash", "wipe", "remove", "down")
_EXIT_SIGKILL, _EXIT_SIGTERM = 137, 143
_OOM_TO_DEATH_MS = 5_000
_BEFORE_MS = 0.01  # records keep microseconds


class Evidence(NamedTuple):
    """What is known of a node, besides the recording."""

    sid: int
    peers: tuple[int, ...]
    run: NodeRun
    now_ms: float  # just before `run` was read
    sightings: Sequence[Sighting] = ()
    seen_running_ms: float = 0.0  # when labctl last saw or made it run
    has_error: bool = False  # it is down, and its output ends with an error
    sync_limit_ms: float = 10_000.0


class Missing(NamedTuple):
    """An event that the recording lacks."""

    at_ms: float
    event: Any


def missing_events(records: Sequence[Record], evidence: Evidence) -> list[Missing]:
    """Return what happened to a node without being recorded, in order of time."""
    sid = evidence.sid
    starts = [
        record.at_ms
        for record in records
        if record.node == sid and isinstance(record.event, events.NodeStarted)
    ]
    # With a lost state folder, labctl's earlier commands are unknown.
    known_ms = next((r.at_ms for r in records if is_lab_event(r.event)), inf)
    missing: list[Missing] = []
    for began_ms, next_ms in pairwise([*(starts or [0.0]), inf]):
        if known_ms < next_ms or next_ms == inf:
            run = _Run(records, evidence, began_ms, next_ms)
            missing += run.missing(are_commands_known=known_ms < inf)
    missing += _outside_starts(records, missing, sid, known_ms)
    return sorted(missing, key=lambda item: item.at_ms)


def is_running(records: Sequence[Record], sid: int) -> bool:
    """Return whether a node's last recorded start is later than its last end."""
    life = [
        (record.at_ms, isinstance(record.event, events.NodeStarted))
        for record in records
        if isinstance(record.event, events.NodeStarted | NodeEnded)
        and subject_of(record) == sid
    ]
    return max(life, default=(0.0, False))[1]


def _outside_starts(
    records: Sequence[Record], missing: Sequence[Missing], sid: int, known_ms: float
) -> Iterator[Missing]:
    """Yield an event for each start that no command explains."""
    life = [
        Missing(record.at_ms, record.event)
        for record in records
        if isinstance(record.event, VerbGiven) or subject_of(record) == sid
    ]
    is_starting = is_explained = False
    for at_ms, event in sorted([*life, *missing], key=lambda item: item.at_ms):
        match event:
            case VerbGiven(verb, _, nodes) if sid in nodes:
                if verb in (*_STARTING_VERBS, *_STOPPING_VERBS):
                    is_starting = is_explained = verb in _STARTING_VERBS
            case NodeEnded():  # `restart` and `chaos` start what they have stopped
                is_explained = is_starting and not event.outside
            case NodeStartedOutside():
                is_explained = True
            case events.NodeStarted() if not is_explained and at_ms > known_ms:
                yield Missing(at_ms - _BEFORE_MS, NodeStartedOutside(sid))
            case _:
                pass


def _may_still_run(run: NodeRun) -> bool:
    return run.is_host_silent and run.exit_code is None


class _Run:
    """One run of a node, with all records and sightings until its next start."""

    def __init__(
        self,
        records: Sequence[Record],
        evidence: Evidence,
        began_ms: float,
        next_ms: float,
    ) -> None:
        self.evidence = evidence
        self.sid = evidence.sid
        self.is_last = next_ms == inf
        self.until_ms = min(evidence.now_ms, next_ms - 3 * _BEFORE_MS)
        self.records = [r for r in records if began_ms <= r.at_ms < next_ms]
        self.later_records = (r for r in records if r.at_ms >= next_ms)
        self.sightings = [s for s in evidence.sightings if began_ms < s.at_ms < next_ms]
        self.about = [r for r in self.records if subject_of(r) == self.sid]
        self.own = [r for r in self.about if not is_lab_event(r.event)]

    def missing(self, *, are_commands_known: bool) -> Iterator[Missing]:
        """Yield the run's unrecorded end, pauses and network changes."""
        end_times = [r.at_ms for r in self.about if isinstance(r.event, NodeEnded)]
        if self._lacks_end(end_times):
            end = self._end() if are_commands_known else self._ended("died", "unknown")
            end_times.append(self._end_time(end_times))
            yield Missing(end_times[-1], end)
        ended_ms = min(end_times, default=inf)
        if self.own:
            yield from self._pauses(ended_ms)
            yield from self._disconnections(ended_ms)
            if self._has_lost_data():
                yield Missing(self.until_ms + _BEFORE_MS, NodeWiped(self.sid, "all"))

    def _has_lost_data(self) -> bool:
        """Return whether its volume is gone, or the next run found nothing on disk."""
        if any(isinstance(record.event, NodeWiped) for record in self.about):
            return False
        if any(getattr(record.event, "verb", "") == "down" for record in self.records):
            return False  # a `down` that failed halfway has removed it
        if self.is_last:
            return self.evidence.run.is_removed and bool(self._sighted("no-volume"))
        had_data = any(isinstance(r.event, events.EpochSaved) for r in self.own)
        for record in self.later_records:
            if record.node == self.sid and isinstance(record.event, events.Recovered):
                found = record.event
                return had_data and found.current_epoch == 0 and found.last_zxid <= 0
        return False

    def _lacks_end(self, end_times: Sequence[float]) -> bool:
        run = self.evidence.run
        is_down = self.is_last and run.condition == DOWN and not _may_still_run(run)
        if end_times or not self.own:  # a start may fail before the first event
            start_times = [self.evidence.seen_running_ms]
            if run.exit_code is not None:
                start_times += [sighting.at_ms for sighting in self._sighted("start")]
            return is_down and max(start_times) > max([0, *end_times])
        return (
            is_down
            or not self.is_last
            or bool(self._sighted("die") or self._shutdown())
        )

    def _sighted(self, *actions: str) -> list[Sighting]:
        return sorted(
            (sighting for sighting in self.sightings if sighting.action in actions),
            key=lambda sighting: sighting.at_ms,
        )

    def _fatal_ooms(self) -> list[Sighting]:
        """The engine also reports an "oom" that only a `docker exec` died of."""
        if self._sighted("kill"):
            return []
        deaths = [sighting.at_ms for sighting in self._sighted("die")]
        return [
            oom
            for oom in self._sighted("oom")
            if any(abs(died_ms - oom.at_ms) < _OOM_TO_DEATH_MS for died_ms in deaths)
        ]

    def _ended(self, how: str, outside: str) -> NodeEnded:
        return NodeEnded(self.sid, how, outside)

    def _shutdown(self) -> Record | None:
        stops = (r for r in self.own if isinstance(r.event, events.NodeStopped))
        return next(stops, None)

    def _end(self) -> NodeEnded:
        """Say how the run ended, as far as the evidence shows."""
        run = self.evidence.run if self.is_last else NodeRun(DOWN)
        codes = [run.exit_code]
        if not any(isinstance(record.event, NodeEnded) for record in self.about):
            shutdown = self._shutdown()
            codes[:0] = [sighting.exit_code for sighting in self._sighted("die")]
            codes[:0] = [shutdown.event.exit_code] if shutdown else []
        code = next((code for code in codes if code is not None), None)
        if code in (0, _EXIT_SIGTERM):
            return self._ended("terminated", "stopped")
        known_ms = max([0, *(record.at_ms for record in self.about)])
        if any(sighting.at_ms > known_ms for sighting in self._fatal_ooms()):
            return self._ended("died", "out-of-memory")
        if run.is_removed:
            return self._ended("killed", "removed")
        if code in (_EXIT_SIGKILL, -9) or (code is None and self._sighted("kill")):
            return self._ended("killed", "killed")
        has_error = self.is_last and self.evidence.has_error
        return self._ended(
            "died", "failed" if has_error or 0 < (code or 0) < 128 else "gone"
        )

    def _end_time(self, earlier_ends: Sequence[float]) -> float:
        if earlier_ends:  # this run had no events, or they went with its pod
            losses = (
                self._losses(self._last_known_ms())
                if self.evidence.run.is_removed
                else ()
            )
            return min([self.until_ms, *(at_ms - _BEFORE_MS for at_ms, _ in losses)])
        if (
            shutdown := self._shutdown()
        ):  # a signal precedes it, a failure is part of it
            return shutdown.at_ms + (
                _BEFORE_MS if shutdown.event.exit_code else -_BEFORE_MS
            )
        alive_ms = self._last_known_ms()
        effects = [at_ms for at_ms, why in self._losses(alive_ms) if why != "silent"]
        sighted = [s.at_ms for s in self._sighted("kill", "die") + self._fatal_ooms()]
        first_ms = min([self.until_ms, *effects, *sighted])
        return max(alive_ms + _BEFORE_MS, first_ms - _BEFORE_MS)

    def _last_known_ms(self) -> float:
        """Return the last time at which the node was known to be as recorded."""
        times = [record.at_ms for record in self.about]
        times.append(self.evidence.seen_running_ms)
        if self.evidence.run.is_removed:  # its last events may have gone with it
            times += self._contacts()
        return max((time for time in times if time < self.until_ms), default=0.0)

    def _contacts(self) -> Iterator[float]:
        """Yield when other nodes connected to this one, or synchronized with it."""
        for record in self.records:
            match record.event:
                case (
                    events.PeerConnected(sid=self.sid)
                    | events.LearnerSynced(sid=self.sid)
                    | events.UpToDate(leader=self.sid)
                ):
                    yield record.at_ms
                case _:
                    pass

    def _losses(self, after_ms: float) -> Iterator[tuple[float, str]]:
        """Yield when and why other nodes lost their connection to this one."""
        for record in self.records:
            match record.event:
                case (
                    events.LeaderLost(leader=self.sid, why=why)
                    | events.LearnerLost(sid=self.sid, why=why)
                    | events.PeerLost(sid=self.sid, why=why)
                ) if record.at_ms > after_ms:
                    yield record.at_ms, why
                case _:
                    pass

    def _fell_silent_ms(self, after_ms: float) -> float:
        """Estimate when the node fell silent, from the first timeout that it caused."""
        for at_ms, why in self._losses(after_ms):
            if why == "silent":
                return max(after_ms + _BEFORE_MS, at_ms - self.evidence.sync_limit_ms)
        return self.until_ms

    def _switches(
        self, kinds: tuple[type, type], actions: tuple[str, str], ended_ms: float
    ) -> tuple[list[tuple[float, bool]], bool, float]:
        """Merge the records and sightings of a state that is switched on and off.

        Return the unrecorded switches, the final state, and since when that holds.
        """
        recorded = [r for r in self.about if isinstance(r.event, kinds)]
        # An estimated event may be later than the engine's report of the same thing.
        covered_ms = max([0, *(r.at_ms for r in recorded if is_outside(r.event))])
        switches = [(r.at_ms, isinstance(r.event, kinds[0]), True) for r in recorded]
        switches += [
            (sighting.at_ms, sighting.action == actions[0], False)
            for sighting in self._sighted(*actions)
            if covered_ms < sighting.at_ms < ended_ms
        ]
        unrecorded = []
        state = False
        since_ms = self.own[0].at_ms
        for at_ms, is_on, is_recorded in sorted(switches):
            if is_on != state and not is_recorded:
                unrecorded.append((at_ms, is_on))
            if is_on != state:
                state, since_ms = is_on, at_ms
        return unrecorded, state, since_ms

    def _active_again_ms(self, kind: Any, after_ms: float, latest_ms: float) -> float:
        """Return the time just before the node's next event of this kind."""
        after_ms = max(after_ms, min(self.evidence.seen_running_ms, latest_ms))
        times = [r.at_ms for r in self.own if isinstance(r.event, kind)]
        return min([latest_ms, *(t - _BEFORE_MS for t in times if t > after_ms)])

    def _pauses(self, ended_ms: float) -> Iterator[Missing]:
        kinds = (NodePaused, NodeResumed)
        found, is_paused, since_ms = self._switches(
            kinds, ("pause", "unpause"), ended_ms
        )
        paused_ms = 0.0
        for at_ms, pauses in found:
            if pauses:
                paused_ms = at_ms
                yield Missing(at_ms, NodePaused(self.sid, "timed"))
            else:  # the engine reports this after the node has begun to work
                woke_ms = self._active_again_ms(tuple, paused_ms, at_ms)
                yield Missing(woke_ms, NodeResumed(self.sid, "timed"))
        run = self.evidence.run
        if (
            ended_ms < inf
            or run.is_host_silent
            or is_paused == (run.condition == PAUSED)
        ):
            return
        if is_paused:
            at_ms = self._active_again_ms(tuple, since_ms, self.until_ms)
            yield Missing(at_ms, NodeResumed(self.sid, "estimated"))
        else:
            at_ms = self._fell_silent_ms(max(since_ms, self._last_known_ms()))
            yield Missing(at_ms, NodePaused(self.sid, "estimated"))

    def _disconnections(self, ended_ms: float) -> Iterator[Missing]:
        run = self.evidence.run
        is_cut_off = run.is_disconnected or run.is_host_silent
        host = run.host if run.is_host_silent else ""
        fault = network_fault(self.sid, self.evidence.peers, host)
        healed = FaultHealed(fault.fault, "outside")
        kinds, actions = (FaultSet, FaultHealed), ("disconnect", "connect")
        found, is_off, since_ms = self._switches(kinds, actions, ended_ms)
        for at_ms, disconnects in found:
            yield Missing(at_ms, fault if disconnects else healed)
        if ended_ms < inf:
            if is_off:
                yield Missing(ended_ms + _BEFORE_MS, healed._replace(why="node-gone"))
        elif is_off and not is_cut_off:
            signs = events.PeerConnected | events.NotificationReceived
            yield Missing(self._active_again_ms(signs, since_ms, self.until_ms), healed)
        elif is_cut_off and not is_off:
            after_ms = max(since_ms, self.evidence.seen_running_ms)
            yield Missing(self._fell_silent_ms(after_ms), fault)
