"""Infer the causes that a node cannot record: lab commands, disks and sockets.

A node records which of its own and its peers' events led to an event. Only the whole
recording shows that a command caused the event, or that the leader was killed.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from labctl.core.events import lab_events
from labctl.core.events.client_causes import client_fault_cause
from labctl.core.events.fault_kinds import EVERY_MESSAGE, Effect
from node.events import events, fault_events
from node.events.events import Record

_RECEIVE_EVENTS = (events.NotificationReceived, events.PacketReceived)
_LOSS_EVENTS = (events.LeaderLost, events.LearnerLost, events.PeerLost)
_AFTEREFFECT_MS = 10_000  # a fault that ended longer ago breaks no connection


def latest_cause(
    records: Sequence[Record], index: int, listed_causes: Iterable[int]
) -> int | None:
    """Return the index of a record's latest cause.

    `listed_causes` are the indices of the causes that the record lists itself.
    """
    if (fault := client_fault_cause(records, index)) is not None:
        return fault
    causes = [cause for cause in listed_causes if cause < index]
    event = records[index].event
    if not causes or (isinstance(event, events.NodeStopped) and not event.exit_code):
        return inferred_cause(records, index)
    unblock_index = unblocking_event(records, max(causes), index)
    return max(causes) if unblock_index is None else unblock_index


class CauseTracker:
    """Finds the cause of each record in a stream, keeping only recent records."""

    def __init__(self, min_kept: int | None = None) -> None:
        """Keep at least the newest `min_kept` records; None keeps all of them."""
        self.min_kept = min_kept
        self.records: list[Record] = []
        self.numbers: list[int] = []  # of those records
        self.places: dict[str, int] = {}  # by id: how many records were added before
        self.dropped_count = 0

    def add(self, record: Record, number: int) -> int:
        """Add the next record; return the number of its cause, or 0 if it has none."""
        index = len(self.records)
        self.records.append(record)
        self.numbers.append(number)
        self.places[record.id] = self.dropped_count + index
        places = [self.places.get(cause) for cause in record.cause]
        listed_causes = [n - self.dropped_count for n in places if n is not None]
        latest = latest_cause(self.records, index, listed_causes)
        cause_number = 0 if latest is None else self.numbers[latest]
        self._drop_oldest()
        return cause_number

    def _drop_oldest(self) -> None:
        if self.min_kept is None or len(self.records) < 2 * self.min_kept:
            return
        for record in self.records[: self.min_kept]:
            self.places.pop(record.id, None)
        del self.records[: self.min_kept]
        del self.numbers[: self.min_kept]
        self.dropped_count += self.min_kept


def inferred_cause(records: Sequence[Record], index: int) -> int | None:
    """Infer a record's cause from the earlier records; return its index."""
    record = records[index]
    if isinstance(record.event, events.ConfigProposed):
        return _removal_command(records, index)
    is_cause = _node_cause_filter(record) or _fault_cause_filter(record)
    if is_cause is None:
        return None
    ended_ms: dict[object, float] = {}  # of the faults, pauses and downtimes so far
    was_connected = False  # later than the candidate, so that did not break it
    fallback = None  # a fault that was healed by then, if nothing else explains it
    for prior_index in range(index - 1, -1, -1):
        prior = records[prior_index]
        was_connected = was_connected or _makes_connection(prior, record)
        ended_ms |= dict.fromkeys(ended_states(prior), prior.at_ms)
        if not is_cause(prior):
            continue
        over_ms = ended_ms.get(begun_state(prior))
        if _is(record, *_LOSS_EVENTS) and _is_stale(
            prior, record, over_ms, was_connected=was_connected
        ):
            continue
        if over_ms is None or not _is(prior, lab_events.FaultSet):
            return _start_of_silence(records, prior_index, index)
        if fallback is None:
            fallback = prior_index
    return fallback


def end_of_fault(records: Sequence[Record], index: int, stop: int) -> int | None:
    """Return the index, below `stop`, of the end of a record's fault or pause."""
    if not _is(records[index], lab_events.FaultSet, lab_events.NodePaused):
        return None
    state = begun_state(records[index])
    later = range(index + 1, stop)
    return next((i for i in later if state in ended_states(records[i])), None)


def _start_of_silence(records: Sequence[Record], latest: int, index: int) -> int:
    """Of overlapping causes of a timeout, return the first: it hid the later ones."""
    loss = records[index]
    is_cause = _node_cause_filter(loss)
    if not (is_cause and _is(loss, *_LOSS_EVENTS) and loss.event.why == "silent"):
        return latest
    first = latest
    ended: set[object] = set()
    for prior_index in range(index - 1, -1, -1):
        prior = records[prior_index]
        if _makes_connection(prior, loss):
            break
        ended.update(ended_states(prior))
        if _silences(prior) and is_cause(prior) and begun_state(prior) not in ended:
            first = min(first, prior_index)
    return first


def _silences(record: Record) -> bool:
    if isinstance(record.event, lab_events.FaultSet):
        return record.event.what.effect.stops(EVERY_MESSAGE)
    return _is(record, lab_events.NodePaused)


def _removal_command(records: Sequence[Record], index: int) -> int | None:
    """Return the index of the command that asked to drop this proposal's old voters."""
    config = records[index].event
    leaving = set(config.old_voters) - set(config.voters)
    if not leaving:
        return None
    for prior_index in range(index - 1, -1, -1):
        match records[prior_index].event:
            case lab_events.VerbGiven(verb="remove" | "reconfig", nodes=nodes):
                return prior_index if leaving <= set(nodes) else None
            case events.ConfigActivated():
                break  # earlier commands are done, so a client sent this reconfig
            case _:
                pass
    return None


def _is_stale(
    candidate: Record, loss: Record, over_ms: float | None, *, was_connected: bool
) -> bool:
    """Return whether a disturbance was over too early to explain a lost connection."""
    if _is(candidate, lab_events.NodeResumed):
        over_ms = candidate.at_ms
    elif begun_state(candidate) and over_ms is None:
        return False
    if was_connected or over_ms is None or _is(candidate, lab_events.NodeEnded):
        return was_connected
    return loss.at_ms - over_ms > _AFTEREFFECT_MS


def begun_state(record: Record) -> object:
    """Identify the lasting disturbance that a record begins; None if it begins none."""
    match record.event:
        case lab_events.FaultSet(fault=name):
            return name
        case lab_events.NodePaused(sid=sid):
            return "paused", sid
        case lab_events.NodeEnded(sid=sid):
            return "down", sid
        case _:
            return None


def ended_states(record: Record) -> list[object]:
    """Identify the lasting disturbances that a record ends."""
    match record.event:
        case (
            lab_events.FaultHealed(fault=name)
            | fault_events.LinkFaultCleared(fault=name)
            | fault_events.NodeFaultCleared(fault=name)
        ):
            return [fault_events.fault_id_of(name)]
        case lab_events.NodeResumed(sid=sid):
            return [("paused", sid)]
        case events.NodeStarted():
            return [("down", record.node), ("paused", record.node)]
        case _:
            return []


def _makes_connection(record: Record, loss: Record) -> bool:
    """Return whether a record shows the lost connection at work."""
    match loss.event, record.event:
        case (
            (events.LeaderLost(leader=lost), events.UpToDate(leader=peer))
            | (events.LearnerLost(sid=lost), events.LearnerSynced(sid=peer))
            | (events.PeerLost(sid=lost), events.PeerConnected(sid=peer))
        ):
            return (record.node, peer) == (loss.node, lost)
        case _:
            return False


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
    """Return a predicate for the cause of a start, stop, resume or fault."""
    match record.event:
        case events.NodeStarted():
            return lambda r: _starts(r, record.node)
        case events.NodeStopped(exit_code=0):
            return lambda r: _is(r, lab_events.NodeEnded) and r.event.sid == record.node
        case lab_events.NodeEnded(sid=sid, how="unsynced-lost"):
            return lambda r: _is(r, lab_events.VerbGiven) and sid in r.event.nodes
        case lab_events.NodeResumed(sid=sid, outside=""):
            return lambda r: _is(r, lab_events.NodePaused) and r.event.sid == sid
        case (
            fault_events.LinkFaultCleared(fault=name, why="time-up" | "used-up")
            | fault_events.NodeFaultCleared(fault=name, why="time-up")
        ):
            name = fault_events.fault_id_of(name)
            return lambda r: _is(r, lab_events.FaultSet) and r.event.fault == name
        case (
            fault_events.LinkFaultSet()
            | fault_events.LinkFaultCleared()
            | fault_events.NodeFaultCleared()
            | fault_events.MessageDelivered()
        ):
            return lambda r: _is(r, lab_events.VerbGiven) or _starts(r, record.node)
        case _:
            return None


def _node_cause_filter(record: Record) -> Callable[[Record], bool] | None:
    """Return a predicate for the cause of a node's event; None if it has none."""
    own_sid = record.node
    match record.event:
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
        case events.ConfigActivated(version=version):
            return lambda r: (
                r.node == own_sid
                and _is(r, events.ConfigProposed)
                and r.event.version == version
            )
        case events.LeadershipLost():
            return lambda r: r.node == own_sid and _is(r, events.LearnerLost)
        case events.StateChanged():
            return lambda r: (r.node, r.boot) == (own_sid, record.boot)
        case _:
            return None


def _is(record: Record, *kinds: type) -> bool:
    return isinstance(record.event, kinds)


def _starts(record: Record, sid: int) -> bool:
    """Return whether the record is a command on this node, or an outside start."""
    if isinstance(record.event, lab_events.NodeStartedOutside):
        return record.event.sid == sid
    is_command = _is(record, lab_events.VerbGiven, lab_events.LabUpgraded)
    return is_command and sid in record.event.nodes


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
        case lab_events.FaultHealed():
            return lab_events.disconnected_node(record.event) in pair
        case _:
            return False


def _disrupts_peer(record: Record, sid: int, own_sid: int) -> bool:
    """Return whether the record is a fault of the peer, or of the link to it."""
    match record.event:
        case lab_events.NodeEnded(sid=target) | lab_events.NodePaused(sid=target):
            return target == sid
        case lab_events.NodeResumed(sid=target):
            return target == own_sid  # it sees now what was closed while it was paused
        case lab_events.FaultSet(nodes=nodes, links=links) as fault:
            if fault.what.effect == Effect():  # such as a clock's skew
                return False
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
