"""The messages of a run, as arrows from the send event to the receive event.

Votes and packets are matched by the id that both ends know.  PROPOSAL, ACK, COMMIT
and INFORM flow too fast to be recorded one by one: they are derived from what each
node logged and committed, one arrow per group commit.  The ACK of NEWLEADER leaves when
the learner has saved the epoch, and arrives when the leader notes it.  Records are
taken one by one, so a page can draw a message while it is on its way.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState, with_nodes
from labctl.core.events.recording import Recording
from labctl.core.narration.timeline import fold
from node.events import events
from node.events.events import Record
from node.events.service_events import ReplicationCodeStep
from node.zxid import counter_of, epoch_of, make_zxid, show

ELECTION = "election"
SYNC = "sync"
BROADCAST = "broadcast"
NOTIFICATION = "NOTIFICATION"
_IN_FLIGHT_MAX = 4_000  # messages on their way; older ones never arrive
_last_zxid = attrgetter("last")  # of a group commit


class Arrow(NamedTuple):
    """One message arrow, or several identical ones merged into the first."""

    kind: str  # NOTIFICATION, LEADERINFO, DIFF, PROPOSAL, …
    purpose: str  # election | sync | broadcast | client
    source: int  # sid, or a client's lane
    target: int | None  # likewise; None if unknown
    sent: int  # the number of the record, e1 is 1
    received: int  # 0: it never arrived
    label: str  # at most 48 characters
    ids: tuple[int, ...]  # all numbers that this arrow stands for
    repeats: int = 1  # how many were folded
    lost: int = 0  # the record with which its connection ended; 0: not lost
    zxids: tuple[int, int] | None = None  # first and last, of a group commit
    steps: tuple[float, float] = (0, 0)  # order its ends within their records


_Link = tuple[int, int | None, str]  # from, to, purpose: one connection, in its order
NumberedArrow = tuple[int, Arrow]  # the message's number, and its current state


class Messages:
    """Derives numbered messages from a stream of records."""

    def __init__(self) -> None:
        self.count = 0
        self.record_number = 0  # of the record that is being applied
        self.in_flight: dict[str, NumberedArrow] = {}  # by the record's id
        self.queues: dict[_Link, dict[str, None]] = {}  # their ids, oldest first
        self.batches: list[_Batch] = []  # by their last zxid
        self.newleaders: dict[int, events.PacketReceived] = {}  # unacknowledged, by sid

    def update(
        self, record_number: int, record: Record, state: ClusterState
    ) -> Iterator[NumberedArrow]:
        """Yield each message that record `record_number` sends, receives or loses."""
        self.record_number = record_number
        yield from self._newleader_ack(record)
        match record.event:
            case events.NotificationSent() | events.PacketSent():
                yield self._enqueue(record)
            case events.NotificationReceived() | events.PacketReceived():
                yield from self._dequeue(record)
            case events.TxnsProposed():
                yield from self._propose(record, state)
            case events.TxnsLogged(first=first, last=last):
                for batch in self._batches_up_to(first, last):
                    yield from self._on_logged(batch, record.node)
            case events.TxnsCommitted(first=first, last=last):
                for batch in self._batches_up_to(first, last):
                    yield from self._on_committed(batch, record.node)
            case ReplicationCodeStep():
                yield from self._on_code_step(record.node, record.event)
            case lab_events.NodeEnded(sid=sid):
                yield from self._disconnect(sid, has_exited=True)
            case events.NodeStopped():
                yield from self._disconnect(record.node, has_exited=True)
            case events.LeaderLost() | events.LeadershipLost() | events.NodeStarted():
                yield from self._disconnect(record.node, has_exited=False)
            case _:
                pass

    def _new_arrow(
        self, kind: str, purpose: str, ends: tuple[int, int | None], label: str
    ) -> NumberedArrow:
        self.count += 1
        sent = self.record_number
        return self.count, Arrow(kind, purpose, *ends, sent, 0, label, (sent,))

    def _mark_received(self, numbered_arrow: NumberedArrow, sid: int) -> NumberedArrow:
        number, arrow = numbered_arrow
        ids = (arrow.sent, self.record_number)
        return number, arrow._replace(received=self.record_number, target=sid, ids=ids)

    def _mark_lost(self, numbered_arrow: NumberedArrow) -> NumberedArrow:
        number, arrow = numbered_arrow
        return number, arrow._replace(lost=self.record_number)

    def _enqueue(self, record: Record) -> NumberedArrow:
        """Put a vote or a packet in flight on its connection."""
        event = record.event
        ends = (record.node, event.to if event.to >= 0 else None)
        if isinstance(event, events.NotificationSent):
            label = f"{NOTIFICATION} {_vote_label(event)}"
            numbered_arrow = self._new_arrow(NOTIFICATION, ELECTION, ends, label)
        else:
            label = f"{event.type} {show(event.zxid)}" if event.zxid > 0 else event.type
            numbered_arrow = self._new_arrow(event.type, SYNC, ends, label)
        return self._push(record.id, numbered_arrow)

    def _newleader_ack(self, record: Record) -> Iterator[NumberedArrow]:
        """Derive the ACK of NEWLEADER, which is not recorded as a packet."""
        match record.event:
            case events.PacketReceived(type="NEWLEADER"):
                self.newleaders[record.node] = record.event
            case events.EpochSaved() if record.node in self.newleaders:
                newleader = self.newleaders.pop(record.node)
                ends = (record.node, newleader.sender)
                ack = self._new_arrow("ACK", SYNC, ends, f"ACK {show(newleader.zxid)}")
                yield self._push(_ack_id(record.node), ack)
            case events.NewLeaderAcked(sid=sid) if _ack_id(sid) in self.in_flight:
                yield self._mark_received(self._pop(_ack_id(sid)), record.node)

    def _push(self, record_id: str, numbered_arrow: NumberedArrow) -> NumberedArrow:
        self.in_flight[record_id] = numbered_arrow
        self.queues.setdefault(_link_of(numbered_arrow), {})[record_id] = None
        if len(self.in_flight) > _IN_FLIGHT_MAX:
            self._pop(next(iter(self.in_flight)))
        return numbered_arrow

    def _pop(self, record_id: str) -> NumberedArrow:
        numbered_arrow = self.in_flight.pop(record_id)
        self.queues[_link_of(numbered_arrow)].pop(record_id)
        return numbered_arrow

    def _dequeue(self, record: Record) -> Iterator[NumberedArrow]:
        """Deliver a message; those before it on its connection were lost."""
        for cause in record.cause:
            if cause in self.in_flight:
                link = _link_of(self.in_flight[cause])
                if link[1] is not None:  # else its receiver and connection are unknown
                    while (oldest := next(iter(self.queues[link]))) != cause:
                        yield self._mark_lost(self._pop(oldest))
                yield self._mark_received(self._pop(cause), record.node)

    def _batches_up_to(self, first: int, last: int) -> list["_Batch"]:
        """Return the batches up to zxid `last`; acknowledgements are cumulative.

        Batches of older epochs are excluded, since another leader proposed them.
        """
        lowest_zxid = min(first, make_zxid(epoch_of(last), 0))
        begin = bisect_left(self.batches, lowest_zxid, key=_last_zxid)
        end = bisect_right(self.batches, last, begin, key=_last_zxid)
        return self.batches[begin:end]

    def _propose(self, record: Record, state: ClusterState) -> Iterator[NumberedArrow]:
        batch = _Batch(record, state)
        insort(self.batches, batch, key=_last_zxid)
        if len(self.batches) > _IN_FLIGHT_MAX:
            del self.batches[0]
        if batch.leader not in batch.by_code:
            for learner in sorted(batch.voters):
                yield self._send("PROPOSAL", batch, (record.node, learner))

    def _on_code_step(
        self, sid: int, step: ReplicationCodeStep
    ) -> Iterator[NumberedArrow]:
        """Draw the messages that a student's code sent, and not those of Zab."""
        for batch in self._batches_up_to(step.first, step.last):
            for follower in step.acked:
                yield from self._deliver_arrow("ACK", batch, (follower, sid))
            if step.action == "ACK":
                yield from self._on_acked(batch, sid)
            elif batch.last >= step.first:
                for follower in step.to:
                    if (step.action, sid, follower) not in batch.open:
                        yield self._send(step.action, batch, (sid, follower))

    def _send(self, kind: str, batch: "_Batch", ends: tuple[int, int]) -> NumberedArrow:
        number, arrow = self._new_arrow(kind, BROADCAST, ends, f"{kind} {batch.label}")
        numbered_arrow = number, arrow._replace(zxids=(batch.first, batch.last))
        batch.open[kind, *ends] = numbered_arrow
        return numbered_arrow

    def _deliver_arrow(
        self, kind: str, batch: "_Batch", ends: tuple[int, int]
    ) -> Iterator[NumberedArrow]:
        if pending := batch.open.pop((kind, *ends), None):
            yield self._mark_received(pending, ends[1])

    def _on_logged(self, batch: "_Batch", sid: int) -> Iterator[NumberedArrow]:
        if sid in batch.by_code:
            yield from self._deliver_arrow("PROPOSAL", batch, (batch.leader, sid))
        elif sid not in batch.observers:
            yield from self._on_acked(batch, sid)

    def _on_acked(self, batch: "_Batch", sid: int) -> Iterator[NumberedArrow]:
        yield from self._deliver_arrow("PROPOSAL", batch, (batch.leader, sid))
        if sid in batch.waiting and not batch.committed:  # later, none is needed
            batch.waiting.discard(sid)
            yield self._send("ACK", batch, (sid, batch.leader))

    def _on_committed(self, batch: "_Batch", sid: int) -> Iterator[NumberedArrow]:
        if sid == batch.leader and not batch.committed:
            batch.committed = True
            for learner in sorted(batch.voters):
                yield from self._deliver_arrow("ACK", batch, (learner, sid))
            for learner in sorted(batch.voters | batch.observers):
                kind = "COMMIT" if learner in batch.voters else "INFORM"
                if sid not in batch.by_code:
                    yield self._send(kind, batch, (sid, learner))
                if learner in batch.early_committers:
                    yield from self._deliver_arrow(kind, batch, (sid, learner))
        elif sid != batch.leader:
            # A quorum may be quicker than this disk: then COMMIT is seen first.  And a
            # learner may publish that it has committed before its leader does.
            if not batch.committed:
                batch.early_committers.add(sid)
            for kind in ("PROPOSAL", "COMMIT", "INFORM"):
                yield from self._deliver_arrow(kind, batch, (batch.leader, sid))
        if batch.committed and not batch.open:
            self.batches.remove(batch)

    def _disconnect(self, sid: int, *, has_exited: bool) -> Iterator[NumberedArrow]:
        """Drop the messages in flight to or from a node that left its leader."""
        self.newleaders.pop(sid, None)
        for record_id, (_, arrow) in list(self.in_flight.items()):
            is_affected = sid in (arrow.source, arrow.target)
            if is_affected and (has_exited or arrow.purpose != ELECTION):
                yield self._mark_lost(self._pop(record_id))
        for batch in list(self.batches):
            yield from map(self._mark_lost, batch.drop(sid))
            if sid == batch.leader or not (batch.voters | batch.observers):
                self.batches.remove(batch)


class _Batch:
    """One batch of proposals from a leader, and its messages still in flight."""

    def __init__(self, record: Record, state: ClusterState) -> None:
        self.leader = record.node
        self.first = record.event.first  # zxid
        self.last = record.event.last
        self.label = show(record.event.first)
        if record.event.first != self.last:
            self.label += f"…{counter_of(self.last):x}"
        learners = state.peers[self.leader].learners
        self.voters = {sid for sid in learners if state.peers[sid].voter}
        self.observers = set(learners) - self.voters
        self.by_code = {sid for sid, p in state.peers.items() if p.replication_file}
        self.waiting = set(self.voters)  # followers that have not logged it
        self.committed = False  # by the leader
        self.early_committers = set[int]()  # learners that committed before it
        self.open: dict[tuple[str, int, int], NumberedArrow] = {}

    def drop(self, sid: int) -> list[NumberedArrow]:
        """Remove a node from the batch; return the messages lost as a result."""
        keys = [key for key in self.open if sid in key[1:]]
        self.voters.discard(sid)
        self.observers.discard(sid)
        self.waiting.discard(sid)
        return [self.open.pop(key) for key in keys]


def _ack_id(sid: int) -> str:
    """Return what stands for a record's id in a learner's ACK of NEWLEADER."""
    return f"ACK {sid}"


def _link_of(numbered_arrow: NumberedArrow) -> _Link:
    _, arrow = numbered_arrow
    return arrow.source, arrow.target, arrow.purpose


def _vote_label(event: events.NotificationSent) -> str:
    if event.leader < 0:  # an observer's: it votes for nobody
        return "-"
    return f"n{event.leader} ({event.peer_epoch}, {show(event.zxid)})"


def message_arrows(run: Recording) -> tuple[Arrow, ...]:
    """Return all messages of a run in the order in which they were sent.

    An ACK or a COMMIT that nobody received is left out: it may never have been sent.
    """
    messages = Messages()
    by_number: dict[int, Arrow] = {}
    for record_number, (record, state) in enumerate(fold(run), start=1):
        by_number.update(
            messages.update(record_number, with_nodes(state, record), state)
        )
    inferred_types = ("ACK", "COMMIT", "INFORM")
    certain_arrows = [
        arrow
        for arrow in by_number.values()
        if arrow.received or arrow.kind not in inferred_types
    ]
    return tuple(sorted(certain_arrows, key=lambda arrow: (arrow.sent, arrow.received)))


def merge_votes(messages: Sequence[Arrow]) -> tuple[Arrow, ...]:
    """Return the messages with repeated identical votes merged into one.

    A vote that is sent again to the same peer, with the same contents, adds
    nothing to a picture: the first that arrived stands for all, with a count.
    """
    kept_arrows: dict[object, Arrow] = {}
    for number, arrow in enumerate(messages):
        vote = (arrow.source, arrow.target, arrow.label, not arrow.received)
        key = vote if arrow.kind == NOTIFICATION else number
        if first := kept_arrows.get(key):
            kept_arrows[key] = first._replace(
                repeats=first.repeats + 1, ids=first.ids + arrow.ids
            )
        else:
            kept_arrows[key] = arrow
    return tuple(kept_arrows.values())
