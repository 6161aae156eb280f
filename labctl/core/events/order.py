"""Sort the records of several nodes so that causes precede effects.

Time alone is not enough: a node reports writes in batches, up to 20 ms late, so a
learner's "logged" event may have an earlier time than its leader's "proposed" event.
It also reports "logged" only after its ACK has left, so the commit may look earlier.
Records further apart than that stay in time order.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from math import inf
from operator import attrgetter
from typing import NamedTuple

from labctl.core.events.lab_events import reporter_of
from node.events import events
from node.events.events import Record
from node.events.service_events import ReplicationCodeStep
from node.zxid import epoch_of

# Only a stalled node publishes a write later than this. A higher limit would hide a
# commit that really came before the disks, as it can under a student's rules.
LATE_MS = 100.0
CYCLE_WAIT_MS = 2 * LATE_MS  # a longer wait means a cycle
_AT_MS = attrgetter("at_ms")
_WRITE_EVENTS = (
    events.TxnsProposed,
    events.TxnsLogged,
    events.TxnsCommitted,
    ReplicationCodeStep,
)
_Kind = type | str  # of an event; for a step of a student's code, its action


def causal_order(records: Iterable[Record]) -> list[Record]:
    """Return the records sorted by time, but with each cause before its effects.

    Batches of writes may name one another as causes. Such a cycle is broken at its
    oldest record before much newer ones overtake it; otherwise a node's exit could
    follow its next start.
    """
    by_time = sorted(records, key=_time_order)
    sorter = _Sorter(by_time)
    for index, causes in enumerate(_cause_indices(by_time)):
        sorter.add(index, causes)
    return sorter.finish()


class _Sorter:
    """Takes records in order of time, and holds each back until its causes are out."""

    def __init__(self, by_time: Sequence[Record]) -> None:
        self.by_time = by_time
        self.ordered: list[Record] = []
        self.is_out = [False] * len(by_time)
        self.held: dict[int, set[int]] = {}  # the causes it waits for; oldest first
        self.effects: dict[int, list[int]] = {}  # the held records that wait for it
        self.ready: list[int] = []  # a heap

    def add(self, index: int, causes: Sequence[int]) -> None:
        """Take the next record."""
        if pending := {cause for cause in causes if not self.is_out[cause]}:
            self.held[index] = pending
            for cause in pending:
                self.effects.setdefault(cause, []).append(index)
        elif self.held:
            self.ready.append(index)
            self._release_ready()
        else:  # the usual case
            self._release(index)

    def finish(self) -> list[Record]:
        """Break the remaining cycles, and return all records."""
        while self.held:
            self._release(next(iter(self.held)))
            self._release_ready()
        return self.ordered

    def _release_ready(self) -> None:
        while self.ready:
            oldest = next(iter(self.held), self.ready[0])
            wait_ms = self.by_time[self.ready[0]].at_ms - self.by_time[oldest].at_ms
            self._release(oldest if wait_ms > CYCLE_WAIT_MS else heappop(self.ready))

    def _release(self, index: int) -> None:
        self.ordered.append(self.by_time[index])
        self.is_out[index] = True
        self.held.pop(index, None)
        for effect in self.effects.pop(index, ()):
            if pending := self.held.get(effect):
                pending.discard(index)
                if not pending:
                    del self.held[effect]
                    heappush(self.ready, effect)


def _time_order(record: Record) -> tuple[float, int, int]:
    """Sort by time; at the same time, the lab comes before every server."""
    sid = reporter_of(record)
    return record.at_ms, -1 if sid is None else sid, record.seq


class ReorderBuffer:
    """A reorder buffer: it delays records, since a slower file may add earlier ones."""

    def __init__(self, hold_ms: float) -> None:
        self.hold_ms = hold_ms
        self.held: list[Record] = []

    def add(self, records: Iterable[Record]) -> None:
        """Add records to the buffer."""
        self.held += records

    def release(self, now_ms: float) -> list[Record]:
        """Return, in order, the records that have been held long enough."""
        if not self.held or min(map(_AT_MS, self.held)) > now_ms - self.hold_ms:
            return []  # sorting can wait until one of them is due
        self.held = causal_order(self.held)
        due = [
            index
            for index, record in enumerate(self.held, start=1)
            if record.at_ms <= now_ms - self.hold_ms
        ]
        end = due[-1] if due else 0
        ready = self.held[:end]
        del self.held[:end]
        return ready


def _cause_indices(by_time: Sequence[Record]) -> Iterator[list[int]]:
    """Yield, for each record, the indices of the records that must precede it."""
    index_by_id = {record.id: index for index, record in enumerate(by_time)}
    batches = _Batches(by_time)
    last_index: dict[tuple[int, str], int] = {}
    for index, record in enumerate(by_time):
        causes = [index_by_id[cause] for cause in record.cause if cause in index_by_id]
        incarnation = (record.node, record.boot)
        if incarnation in last_index:
            causes.append(last_index[incarnation])
        last_index[incarnation] = index
        if isinstance(record.event, _WRITE_EVENTS):
            causes += batches.causes_of(index)
        if causes and max(causes) >= index:  # seldom
            causes = [
                cause
                for cause in causes
                if cause != index and by_time[cause].at_ms - record.at_ms <= LATE_MS
            ]
        yield causes


class _Published(NamedTuple):
    """A node's batches of one kind, in the order of their zxids."""

    firsts: list[int]
    lasts: list[int]
    indices: list[int]


class _Batches:
    """The write events of a recording, by kind, node and zxid."""

    def __init__(self, by_time: Sequence[Record]) -> None:
        self.by_time = by_time
        self.published: dict[tuple[_Kind, int], _Published] = {}  # by kind and node
        self.leaders: dict[int, int] = {}  # by epoch
        self.needs: dict[int, int] = {}  # by epoch
        self._last_disks: tuple[int | None, list[tuple[int, int, float]]] = None, []
        observers = set()
        for index, record in enumerate(by_time):
            event = record.event
            if isinstance(event, _WRITE_EVENTS):
                kind = getattr(event, "action", type(event))
                if (kind, record.node) not in self.published:
                    self.published[kind, record.node] = _Published([], [], [])
                firsts, lasts, indices = self.published[kind, record.node]
                if not firsts or event.first >= firsts[-1]:  # a restart recounts
                    firsts.append(event.first)
                    lasts.append(event.last)
                    indices.append(index)
                if isinstance(event, events.TxnsProposed):
                    self.leaders[epoch_of(event.first)] = record.node
            elif isinstance(event, events.LeaderEstablished):
                self.needs[event.epoch] = event.need
            elif isinstance(event, events.NodeStarted) and event.role == "observer":
                observers.add(record.node)
        self.voters = {sid for _, sid in self.published} - observers

    def causes_of(self, index: int) -> list[int]:
        """Return the indices of the records that must precede a write event.

        The leader's event precedes a learner's; a majority's disks precede a commit.
        """
        record = self.by_time[index]
        event = record.event
        leader = self.leaders.get(epoch_of(event.first), record.node)
        if isinstance(event, events.TxnsCommitted):
            for commit in self._find(events.TxnsCommitted, leader, event.first):
                # A longer batch of the leader may wait for this learner's next ACK.
                if commit != index and self.by_time[commit].event.last <= event.last:
                    return [commit, *self._first_disks(index)]
            return self._first_disks(index)
        if leader != record.node and not isinstance(event, events.TxnsProposed):
            sent = self._find("PROPOSAL", leader, event.first)
            return sent or self._find(events.TxnsProposed, leader, event.first)
        if isinstance(event, ReplicationCodeStep):
            return self._acks_before(event)
        return []

    def _acks_before(self, step: ReplicationCodeStep) -> list[int]:
        """Return the records of the ACKs that a student's leader had received."""
        acks = []
        for sid in step.acked:
            kind = "ACK" if ("ACK", sid) in self.published else events.TxnsLogged
            acks += self._find(kind, sid, step.last)
        return acks

    def _first_disks(self, commit: int) -> list[int]:
        """Return the first quorum of records that log a commit's last transaction.

        A node that had already committed it was not part of that quorum.
        """
        record = self.by_time[commit]
        zxid = record.event.last
        logged = []
        for index, sid, own_commit in self._disks(zxid):
            if index < (commit if sid == record.node else own_commit):
                logged.append(index)
        need = self.needs.get(epoch_of(zxid), len(self.voters) // 2 + 1)
        return logged[:need]

    def _disks(self, zxid: int) -> list[tuple[int, int, float]]:
        """Return where each voter logs a zxid, its id, and where it commits it."""
        if zxid != self._last_disks[0]:  # the nodes' commits tend to follow one another
            disks = [
                (index, sid, self._own_commit(sid, zxid))
                for sid in self.voters
                for index in self._find(events.TxnsLogged, sid, zxid)
            ]
            self._last_disks = zxid, sorted(disks)
        return self._last_disks[1]

    def _own_commit(self, sid: int, zxid: int) -> float:
        return min(self._find(events.TxnsCommitted, sid, zxid), default=inf)

    def _find(self, kind: _Kind, sid: int, zxid: int) -> list[int]:
        """Return the index of the node's batch that contains the zxid, if any."""
        if batches := self.published.get((kind, sid)):
            position = bisect_right(batches.firsts, zxid) - 1
            if position >= 0 and zxid <= batches.lasts[position]:
                return [batches.indices[position]]
        return []
