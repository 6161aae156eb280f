"""The messages of a run, as arrows from the send event to the receive event.

Votes and packets are matched by the id that both ends know.  PROPOSAL, ACK, COMMIT
and INFORM flow too fast to be recorded one by one: they are derived from what each
node logged and committed, one arrow per group commit.  Records are taken one by one,
so a page can draw a message while it is on its way.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from labctl.events import lab_events
from labctl.events.cluster_state import ClusterState
from labctl.events.recording import Recording
from labctl.narration.timeline import fold
from node import events
from node.events import Record
from node.zxid import counter_of, epoch_of, make_zxid, show

ELECTION = "election"
SYNC = "sync"
BROADCAST = "broadcast"
NOTIFICATION = "NOTIFICATION"
_IN_FLIGHT_MAX = 4_000  # messages on their way; older ones never arrive
_NODE_EXITS = (events.NodeStopped, lab_events.NodeEnded)
_DISCONNECTS = (events.LeaderLost, events.LeadershipLost, events.NodeStarted)
_last_zxid = attrgetter("last")  # of a group commit


class Arrow(NamedTuple):
    """One message arrow, or several identical ones merged into the first."""

    kind: str  # NOTIFICATION, LEADERINFO, DIFF, PROPOSAL, …
    purpose: str  # election | sync | broadcast
    source: int  # sid
    target: int  # sid; 0 if unknown
    sent: int  # the number of the record, e1 is 1
    received: int  # 0: it never arrived
    label: str  # at most 48 characters
    ids: tuple[int, ...]  # all numbers that this arrow stands for
    repeats: int = 1  # how many were folded
    lost: int = 0  # the record with which its connection ended; 0: not lost
    zxids: tuple[int, int] | None = None  # first and last, of a group commit


_Link = tuple[int, int, str]  # from, to, purpose: one connection, in its order
NumberedArrow = tuple[int, Arrow]  # the message's number, and its current state


class Messages:
    """Derives numbered messages from a stream of records."""

    def __init__(self) -> None:
        self.count = 0
        self.in_flight: dict[str, NumberedArrow] = {}  # by the record's id
        self.queues: dict[_Link, dict[str, None]] = {}  # their ids, oldest first
        self.batches: list[_Batch] = []  # by their last zxid

    def update(
        self, record_number: int, record: Record, state: ClusterState
    ) -> Iterator[NumberedArrow]:
        """Yield each message that record `record_number` sends, receives or loses."""
        match record.event:
            case events.NotificationSent() | events.PacketSent():
                arrow = _sent_arrow(record_number, record)
                numbered = self._number(arrow)
                self.in_flight[record.id] = numbered
                self.queues.setdefault(_link(arrow), {})[record.id] = None
                yield numbered
                if len(self.in_flight) > _IN_FLIGHT_MAX:
                    self._pop(next(iter(self.in_flight)))
            case events.NotificationReceived() | events.PacketReceived():
                for cause in record.cause:
                    if cause in self.in_flight:
                        yield from self._lose_earlier(record_number, cause)
                        number, arrow = self._pop(cause)
                        yield number, _mark_received(arrow, record_number, record.node)
            case events.TxnsProposed():
                yield from self._propose(record_number, record, state)
            case events.TxnsLogged(first=first, last=last):
                for batch in self._batches_up_to(first, last):
                    yield from self._logged(batch, record_number, record.node)
            case events.TxnsCommitted(first=first, last=last):
                for batch in self._batches_up_to(first, last):
                    yield from self._committed(batch, record_number, record.node)
            case _:
                yield from self._lose_on_disconnect(record_number, record)

    def _number(self, arrow: Arrow) -> NumberedArrow:
        self.count += 1
        return self.count, arrow

    def _pop(self, record_id: str) -> NumberedArrow:
        numbered = self.in_flight.pop(record_id)
        self.queues[_link(numbered[1])].pop(record_id)
        return numbered

    def _lose_earlier(
        self, record_number: int, record_id: str
    ) -> Iterator[NumberedArrow]:
        """Mark earlier messages as lost: a connection delivers in order."""
        link = _link(self.in_flight[record_id][1])
        if not link[1]:
            return  # its receiver and connection are unknown
        queue = self.queues[link]
        while (oldest := next(iter(queue))) != record_id:
            number, arrow = self._pop(oldest)
            yield number, arrow._replace(lost=record_number)

    def _batches_up_to(self, first: int, last: int) -> list["_Batch"]:
        """Return the batches up to zxid `last`; acknowledgements are cumulative.

        Those of older epochs were another leader's.
        """
        lowest = min(first, make_zxid(epoch_of(last), 0))
        begin = bisect_left(self.batches, lowest, key=_last_zxid)
        end = bisect_right(self.batches, last, begin, key=_last_zxid)
        return self.batches[begin:end]

    def _propose(
        self, record_number: int, record: Record, state: ClusterState
    ) -> Iterator[NumberedArrow]:
        batch = _Batch(record, state)
        insort(self.batches, batch, key=_last_zxid)
        if len(self.batches) > _IN_FLIGHT_MAX:
            del self.batches[0]
        for learner in sorted(batch.voters):
            yield self._send("PROPOSAL", batch, (record.node, learner), record_number)

    def _send(
        self, kind: str, batch: "_Batch", ends: tuple[int, int], record_number: int
    ) -> NumberedArrow:
        label = f"{kind} {batch.label}"
        arrow = Arrow(kind, BROADCAST, *ends, record_number, 0, label, (record_number,))
        numbered = self._number(arrow._replace(zxids=(batch.first, batch.last)))
        batch.open[kind, *ends] = numbered
        return numbered

    def _logged(
        self, batch: "_Batch", record_number: int, sid: int
    ) -> Iterator[NumberedArrow]:
        if sid in batch.observers:
            return
        yield from batch.arrive("PROPOSAL", (batch.leader, sid), record_number)
        if sid in batch.waiting and not batch.committed:  # later, none is needed
            batch.waiting.discard(sid)
            yield self._send("ACK", batch, (sid, batch.leader), record_number)

    def _committed(
        self, batch: "_Batch", record_number: int, sid: int
    ) -> Iterator[NumberedArrow]:
        if sid == batch.leader and not batch.committed:
            batch.committed = True
            for learner in sorted(batch.voters):
                yield from batch.arrive("ACK", (learner, sid), record_number)
            for learner in sorted(batch.voters | batch.observers):
                kind = "COMMIT" if learner in batch.voters else "INFORM"
                yield self._send(kind, batch, (sid, learner), record_number)
                if learner in batch.early_committers:
                    yield from batch.arrive(kind, (sid, learner), record_number)
        elif sid != batch.leader:
            # A quorum may be quicker than this disk: then COMMIT is seen first.  And a
            # learner may publish that it has committed before its leader does.
            if not batch.committed:
                batch.early_committers.add(sid)
            for kind in ("PROPOSAL", "COMMIT", "INFORM"):
                yield from batch.arrive(kind, (batch.leader, sid), record_number)
        if batch.committed and not batch.open:
            self.batches.remove(batch)

    def _lose_on_disconnect(
        self, record_number: int, record: Record
    ) -> Iterator[NumberedArrow]:
        """Drop the messages in flight to or from a node that left its leader."""
        event = record.event
        has_exited = isinstance(event, _NODE_EXITS)
        if not has_exited and not isinstance(event, _DISCONNECTS):
            return
        sid = event.sid if isinstance(event, lab_events.NodeEnded) else record.node
        for record_id, (number, arrow) in list(self.in_flight.items()):
            is_affected = sid in (arrow.source, arrow.target)
            if is_affected and (has_exited or arrow.purpose != ELECTION):
                self._pop(record_id)
                yield number, arrow._replace(lost=record_number)
        for batch in list(self.batches):
            for number, arrow in batch.drop(sid):
                yield number, arrow._replace(lost=record_number)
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
        self.waiting = set(self.voters)  # followers that have not logged it
        self.committed = False  # by the leader
        self.early_committers = set[int]()  # learners that committed before it
        self.open: dict[tuple[str, int, int], NumberedArrow] = {}

    def arrive(
        self, kind: str, ends: tuple[int, int], record_number: int
    ) -> Iterator[NumberedArrow]:
        pending = self.open.pop((kind, *ends), None)
        if pending is not None:
            yield pending[0], _mark_received(pending[1], record_number, ends[1])

    def drop(self, sid: int) -> list[NumberedArrow]:
        """Remove a node from the batch; return the messages lost as a result."""
        keys = [key for key in self.open if sid in key[1:]]
        self.voters.discard(sid)
        self.observers.discard(sid)
        self.waiting.discard(sid)
        return [self.open.pop(key) for key in keys]


def _sent_arrow(record_number: int, record: Record) -> Arrow:
    event = record.event
    if isinstance(event, events.NotificationSent):
        label = f"{NOTIFICATION} {_vote(event)}"
        kind = NOTIFICATION
        purpose = ELECTION
    else:
        kind = event.type
        purpose = SYNC
        label = f"{kind} {show(event.zxid)}" if event.zxid > 0 else kind
    return Arrow(
        kind,
        purpose,
        record.node,
        max(event.to, 0),
        record_number,
        0,
        label,
        (record_number,),
    )


def _link(arrow: Arrow) -> _Link:
    return arrow.source, arrow.target, arrow.purpose


def _mark_received(arrow: Arrow, record_number: int, sid: int) -> Arrow:
    return arrow._replace(
        received=record_number, target=sid, ids=(arrow.sent, record_number)
    )


def _vote(event: events.NotificationSent) -> str:
    if event.leader <= 0:  # an observer's: it votes for nobody
        return "-"
    return f"n{event.leader} ({event.peer_epoch}, {show(event.zxid)})"


def arrows(run: Recording) -> tuple[Arrow, ...]:
    """Return all messages of a run in the order in which they were sent.

    An ACK or a COMMIT that nobody received is left out: it may never have been sent.
    """
    messages = Messages()
    by_number: dict[int, Arrow] = {}
    for record_number, (record, state) in enumerate(fold(run), start=1):
        by_number.update(messages.update(record_number, record, state))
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
