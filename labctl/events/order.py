"""Sort the records of several nodes so that causes precede effects.

Time alone is not enough: a node reports writes in batches, up to 20 ms late, so a
learner's "logged" event may have an earlier time than its leader's "proposed" event.
It also reports "logged" only after its ACK has left, so the commit may look earlier.
Records further apart than that stay in time order.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from heapq import heapify, heappop, heappush
from math import inf
from operator import attrgetter

from labctl.events.lab_events import reporter_of
from node import events
from node.events import Record
from node.service_events import ReplicationCodeStep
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
    pending_causes = _cause_indices(by_time)
    if all(c < index for index, causes in enumerate(pending_causes) for c in causes):
        return by_time  # the usual case
    effects: dict[int, list[int]] = {}
    for index, causes in enumerate(pending_causes):
        for cause in causes:
            effects.setdefault(cause, []).append(index)
    ready = [index for index, causes in enumerate(pending_causes) if not causes]
    heapify(ready)
    remaining = set(range(len(by_time)))
    ordered_records = []
    oldest = 0
    while remaining:
        while oldest not in remaining:
            oldest += 1
        wait_ms = by_time[ready[0]].at_ms - by_time[oldest].at_ms if ready else inf
        index = oldest if wait_ms > CYCLE_WAIT_MS else heappop(ready)
        if index not in remaining:
            continue
        remaining.discard(index)
        ordered_records.append(by_time[index])
        for effect in effects.get(index, ()):
            pending_causes[effect].discard(index)
            if not pending_causes[effect]:
                heappush(ready, effect)
    return ordered_records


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


def _cause_indices(by_time: Sequence[Record]) -> list[set[int]]:
    """Return, for each record, the indices of the records that must precede it."""
    index_by_id = {record.id: index for index, record in enumerate(by_time)}
    batches = _Batches(by_time)
    last_index: dict[tuple[int, str], int] = {}
    all_causes = []
    for index, record in enumerate(by_time):
        causes = {index_by_id[cause] for cause in record.cause if cause in index_by_id}
        incarnation = (record.node, record.boot)
        if incarnation in last_index:
            causes.add(last_index[incarnation])
        last_index[incarnation] = index
        if isinstance(record.event, _WRITE_EVENTS):
            causes |= batches.causes_of(index)
        if causes and max(causes) >= index:  # seldom
            causes = {c for c in causes if by_time[c].at_ms - record.at_ms <= LATE_MS}
            causes.discard(index)
        all_causes.append(causes)
    return all_causes


class _Batches:
    """The write events of a recording, by kind, node and zxid."""

    def __init__(self, by_time: Sequence[Record]) -> None:
        self.by_time = by_time
        # By kind and node: the first zxid, last zxid and index of each batch.
        self.published: dict[tuple[_Kind, int], list[tuple[int, int, int]]] = {}
        self.leaders: dict[int, int] = {}  # by epoch
        self.needs: dict[int, int] = {}  # by epoch
        observers = set()
        for index, record in enumerate(by_time):
            event = record.event
            if isinstance(event, _WRITE_EVENTS):
                kind = getattr(event, "action", type(event))
                batches = self.published.setdefault((kind, record.node), [])
                if not batches or event.first >= batches[-1][0]:  # a restart recounts
                    batches.append((event.first, event.last, index))
                if isinstance(event, events.TxnsProposed):
                    self.leaders[epoch_of(event.first)] = record.node
            elif isinstance(event, events.LeaderEstablished):
                self.needs[event.epoch] = event.need
            elif isinstance(event, events.NodeStarted) and event.role == "observer":
                observers.add(record.node)
        self.voters = {sid for _, sid in self.published} - observers

    def causes_of(self, index: int) -> set[int]:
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
                    return {commit, *self._first_disks(index)}
            return set(self._first_disks(index))
        if leader != record.node and not isinstance(event, events.TxnsProposed):
            sent = self._find("PROPOSAL", leader, event.first)
            return set(sent or self._find(events.TxnsProposed, leader, event.first))
        if isinstance(event, ReplicationCodeStep):
            return self._acks_before(event)
        return set()

    def _acks_before(self, step: ReplicationCodeStep) -> set[int]:
        """Return the records of the ACKs that a student's leader had received."""
        acks = set()
        for sid in step.acked:
            kind = "ACK" if ("ACK", sid) in self.published else events.TxnsLogged
            acks.update(self._find(kind, sid, step.last))
        return acks

    def _first_disks(self, commit: int) -> list[int]:
        """Return the first quorum of records that log a commit's last transaction.

        A node that had already committed it was not part of that quorum.
        """
        record = self.by_time[commit]
        zxid = record.event.last
        logged = []
        for sid in self.voters:
            own_commits = self._find(events.TxnsCommitted, sid, zxid)
            end = commit if sid == record.node else min(own_commits, default=inf)
            logged += [i for i in self._find(events.TxnsLogged, sid, zxid) if i < end]
        need = self.needs.get(epoch_of(zxid), len(self.voters) // 2 + 1)
        return sorted(logged)[:need]

    def _find(self, kind: _Kind, sid: int, zxid: int) -> list[int]:
        """Return the index of the node's batch that contains the zxid, if any."""
        batches = self.published.get((kind, sid), [])
        position = bisect_right(batches, (zxid, inf))
        if position and zxid <= batches[position - 1][1]:
            return [batches[position - 1][2]]
        return []
