"""Infer the causes that a node cannot record: lab commands, disks and sockets.

A node records which of its own and its peers' events led to an event. Only the whole
recording shows that a command caused the event, or that the leader was killed.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from labctl.events import lab_events
from labctl.events.client_causes import client_fault_cause
from node import events, fault_events
from node.events import Record

_RECEIVE_EVENTS = (events.NotificationReceived, events.PacketReceived)
_HEAL_EVENTS = (lab_events.FaultHealed, fault_events.LinkFaultCleared)


def latest_cause(
    records: Sequence[Record], index: int, listed_causes: Iterable[int]
) -> int | None:
    """Return the index of a record's latest cause.

    `listed_causes` are the indices of the causes that the record lists itself.
    """
    if (fault := client_fault_cause(records, index)) is not None:
        return fault
    causes = [cause for cause in listed_causes if cause < index]
    if not causes:
        return inferred_cause(records, index)
    unblock_index = unblocking_event(records, max(causes), index)
    return max(causes) if unblock_index is None else unblock_index


class CauseTracker:
    """Finds the cause of each record in a stream, keeping only recent records."""

    def __init__(self, min_kept: int | None = None) -> None:
        """Keep at least the newest `min_kept` records; None keeps all of them."""
        self.min_kept = min_kept
        self.records: list[Record] = []
        self.numbers: dict[str, int] = {}
        self.dropped_count = 0

    def add(self, record: Record) -> int:
        """Add the next record; return the number of its cause, or 0 if it has none."""
        index = len(self.records)
        self.records.append(record)
        self.numbers[record.id] = self.dropped_count + index + 1
        numbers = [self.numbers.get(cause) for cause in record.cause]
        listed_causes = [n - 1 - self.dropped_count for n in numbers if n is not None]
        latest = latest_cause(self.records, index, listed_causes)
        number = 0 if latest is None else self.dropped_count + latest + 1
        self._drop_oldest()
        return number

    def _drop_oldest(self) -> None:
        if self.min_kept is None or len(self.records) < 2 * self.min_kept:
            return
        for record in self.records[: self.min_kept]:
            self.numbers.pop(record.id, None)
        del self.records[: self.min_kept]
        self.dropped_count += self.min_kept


def inferred_cause(records: Sequence[Record], index: int) -> int | None:
    """Infer a record's cause from the earlier records; return its index."""
    record = records[index]
    is_cause = _node_cause_filter(record) or _fault_cause_filter(record)
    if is_cause is None:
        return None
    healed_ids: set[str] = set()
    fallback = None  # a fault that was healed by then, if nothing else explains it
    for prior_index in range(index - 1, -1, -1):
        event = records[prior_index].event
        if isinstance(event, _HEAL_EVENTS):
            healed_ids.add(event.fault.partition(">")[0])
        if not is_cause(records[prior_index]):
            continue
        if not (isinstance(event, lab_events.FaultSet) and event.fault in healed_ids):
            return prior_index
        if fallback is None:
            fallback = prior_index
    return fallback


def unblocking_event(records: Sequence[Record], sent: int, received: int) -> int | None:
    """Return the index of the event that unblocked a delayed message, if any.

    `sent` and `received` are the indices of the message's send and receive events.
    """
    if not isinstance(records[received].event, _RECEIVE_EVENTS):
        return None
    pair = records[sent].node, records[received].node
    for index in range(received - 1, sent, -1):
        if _unblocks(records[index], pair):
            return index
    return None


def _fault_cause_filter(record: Record) -> Callable[[Record], bool] | None:
    """Return a predicate for the cause of a resume or a link fault event."""
    match record.event:
        case lab_events.NodeResumed(sid=sid):
            return lambda r: _is(r, lab_events.NodePaused) and r.event.sid == sid
        case fault_events.LinkFaultCleared(fault=name, why="time-up"):
            name = name.partition(">")[0]
            return lambda r: _is(r, lab_events.FaultSet) and r.event.fault == name
        case (
            fault_events.LinkFaultSet()
            | fault_events.LinkFaultCleared()
            | fault_events.MessageDelivered()
        ):
            return lambda r: _is(r, lab_events.VerbGiven)
        case _:
            return None


def _node_cause_filter(record: Record) -> Callable[[Record], bool] | None:
    """Return a predicate for the cause of a node's event; None if it has none."""
    own_sid = record.node
    match record.event:
        case events.NodeStarted():  # by the last command that acted on it
            return lambda r: _is(r, lab_events.VerbGiven) and own_sid in r.event.nodes
        case (
            events.LeaderLost(leader=sid, why=why)
            | events.LearnerLost(sid=sid, why=why)
        ):
            return lambda r: (
                _disrupts_peer(r, sid, own_sid)
                or (why != "silent" and _peer_left(r, sid))
            )
        case events.NotificationReceived(sender=sid, state="LOOKING"):
            return lambda r: r.node == sid and _sets_vote(r)  # from or to Java
        case events.PeerConnected(sid=sid):
            return lambda r: _prompts_connection(r, (own_sid, sid))
        case events.NotificationTimedOut():
            return lambda r: r.node == own_sid and _is(r, events.ElectionStarted)
        case events.PeerLost(sid=sid):
            return lambda r: _disrupts_peer(r, sid, own_sid)
        case events.NewLeaderAcked(sid=sid):
            return lambda r: r.node == sid and _is(r, events.EpochSaved)
        case events.TxnsLogged(first=first):
            return lambda r: _covers_zxid(r, events.TxnsProposed, first)
        case events.TxnsCommitted(last=last):
            return lambda r: (
                (r.node != own_sid and _covers_zxid(r, events.TxnsLogged, last))
                or _covers_zxid(r, events.TxnsProposed, last)
            )
        case events.LeadershipLost():
            return lambda r: r.node == own_sid and _is(r, events.LearnerLost)
        case events.StateChanged():
            return lambda r: (r.node, r.boot) == (own_sid, record.boot)
        case _:
            return None


def _is(record: Record, *kinds: type) -> bool:
    return isinstance(record.event, kinds)


def _sets_vote(record: Record) -> bool:
    """Count the move to LOOKING too: Java may send a vote before it logs it."""
    if isinstance(record.event, events.StateChanged):
        return record.event.new == "LOOKING"
    return _is(record, events.ElectionStarted, events.VoteChanged)


def _prompts_connection(record: Record, pair: tuple[int, int]) -> bool:
    """Return whether the record makes one node of the pair connect to the other."""
    if isinstance(record.event, events.ElectionStarted):
        return record.node in pair
    return _unblocks(record, pair) or _unblocks(record, pair[::-1])


def _unblocks(record: Record, pair: tuple[int, int]) -> bool:
    """Return whether the record lets the pair's first node reach the second again."""
    match record.event:
        case (
            fault_events.LinkFaultCleared(to=to) | fault_events.MessageDelivered(to=to)
        ):
            return (record.node, to) == pair
        case lab_events.NodeResumed(sid=sid):
            return sid in pair
        case _:
            return False


def _disrupts_peer(record: Record, sid: int, own_sid: int) -> bool:
    """Return whether the record is a fault of the peer, or of the link to it."""
    match record.event:
        case lab_events.NodeEnded(sid=target) | lab_events.NodePaused(sid=target):
            return target == sid
        case lab_events.NodeResumed(sid=target):
            return target == own_sid  # it sees now what was closed while it was paused
        case lab_events.FaultSet(nodes=nodes, links=links):
            pair = {f"{sid}>{own_sid}", f"{own_sid}>{sid}"}
            return bool(pair & set(links)) or (not links and sid in nodes)
        case _:
            return False


def _peer_left(record: Record, sid: int) -> bool:
    """Return whether the peer stopped or left its role, closing its connections."""
    exit_events = (events.LeadershipLost, events.LeaderLost, events.NodeStopped)
    return record.node == sid and isinstance(record.event, exit_events)


def _covers_zxid(record: Record, kind: type[Any], zxid: int) -> bool:
    event = record.event
    return isinstance(event, kind) and bool(event.first <= zxid <= event.last)
