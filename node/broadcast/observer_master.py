"""The observer master: a follower that serves observers in place of the leader.

    observer   OBSERVERINFO, ACKEPOCH, ACK      as it would to the leader
    follower   LEADERINFO; DIFF, TRUNC or SNAP; NEWLEADER; UPTODATE; then INFORM for
               each commit, and PING

So a leader with a hundred observers sends each commit only to its followers. Requests
from the observers' clients are forwarded to the leader (`Relay`), which decides as
usual. Based on ZooKeeper's ObserverMaster (ZOOKEEPER-3140).
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.batches import inform_and_activate
from node.broadcast.history import History
from node.broadcast.learner_handler import (
    LearnerHandler,
    Stage,
    find_same_sid_link,
    leader_info_packet,
    lost,
    read_learner_info,
    refusal_effects,
    timed_out_learners,
)
from node.broadcast.limits import Limits
from node.broadcast.reconfig import config_to_sync
from node.broadcast.sync import finish_snap, sync_learner
from node.effects import note
from node.events.events import EpochAcked, LearnerJoined, LearnerSynced, NewLeaderAcked
from node.members.membership import Membership
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType, unpack_request, unpack_touches
from node.wire.txn import Proposal
from node.zxid import counter_of, epoch_of, make_zxid

# Packets to forward to the leader.  They are parsed first, so a malformed one closes
# the observer's link rather than our link to the leader.
_RELAYED_PACKETS: Mapping[int, Callable[[bytes | None], Any]] = {
    PacketType.PING: unpack_touches,
    PacketType.REVALIDATE: unpack_touches,
    PacketType.REQUEST: unpack_request,
}


class ObserverMaster:
    """Serves the observers connected to one follower during one epoch."""

    def __init__(
        self, membership: Membership, history: History, limits: Limits
    ) -> None:
        """Create an observer master that shares the follower's `history`."""
        self.membership = membership
        self.history = history
        self.limits = limits
        self.epoch = 0  # the epoch we follow in, once known
        self.port = False  # whether observers may connect
        self.handlers: dict[int, LearnerHandler] = {}  # by link
        self.recipients: tuple[int, ...] = ()  # links that get an INFORM per commit
        self.half_ticks = 0

    def serve(self, epoch: int) -> list[do.Effect]:
        """Open the observer master port, if configured, once we are up to date."""
        self.epoch = epoch
        self.port = self.membership.observer_masters
        return [do.Listen(observers=True)] if self.port else []

    def handle(self, event: on.Event) -> list[do.Effect]:
        """Advance by one event on an observer's link, and return the effects."""
        match event:
            case on.LinkUp(link):
                observer = self.handlers[link] = LearnerHandler(link)
                observer.record_activity(self.half_ticks, self.limits)
            case on.Received(link, batch) if link in self.handlers:
                observer = self.handlers[link]
                effects = self._receive(observer, batch)
                observer.record_activity(self.half_ticks, self.limits)
                return effects
            case on.TreeProgressed(link) if link in self.handlers:
                self.handlers[link].record_activity(self.half_ticks, self.limits)
            case on.TreeSent(link) if link in self.handlers:
                return finish_snap(
                    self.handlers[link], self.history, self._final_sync_packets()
                )
            case on.LinkDown(link, why) if link in self.handlers:
                return self._remove_learner(link, why)
        return []

    def inform(self, proposals: Sequence[Proposal]) -> list[do.Effect]:
        """Send INFORM to the observers for transactions we have applied."""
        if not self.handlers:
            return []
        effects: list[do.Effect] = []
        if self.recipients:
            effects.append(
                do.Send(self.recipients, [Batch(PacketType.INFORM, proposals)])
            )
        for observer in list(self.handlers.values()):
            if observer.stage is Stage.EPOCH_ACKED:
                effects += self._synchronize(observer)
        return effects

    def activate(self, proposal: Proposal, leader: int) -> list[do.Effect]:
        """Tell the observers about a committed reconfig and the next leader."""
        inform = inform_and_activate(proposal, leader)
        return [do.Send(self.recipients, [inform])] if self.recipients else []

    def half_tick(self) -> list[do.Effect]:
        """Ping the observers, and disconnect those that have timed out."""
        self.half_ticks += 1
        serving_links = tuple(
            link
            for link, observer in self.handlers.items()
            if observer.stage is Stage.BROADCASTING
        )
        ping = Batch.of(PacketType.PING, self.history.last_zxid)
        effects: list[do.Effect] = (
            [do.Send(serving_links, [ping])] if serving_links else []
        )
        for observer in timed_out_learners(self.handlers, self.half_ticks // 2, -1, 0):
            effects += [
                do.CloseLink(observer.link),
                *self._remove_learner(observer.link, "silent"),
            ]
        return effects

    def _receive(self, observer: LearnerHandler, batch: Batch) -> list[do.Effect]:
        match observer.stage, batch.type:
            case Stage.BROADCASTING, PacketType.ACK:
                return []  # it answers UPTODATE; its acks never count
            case Stage.BROADCASTING, kind if kind in _RELAYED_PACKETS:
                for _, data in batch.pairs:
                    _RELAYED_PACKETS[kind](data)
                return [do.Relay(observer.link, batch)]
            case Stage.CONNECTED, PacketType.OBSERVERINFO:
                return self._on_learner_info(observer, batch)
            case Stage.KNOWN, PacketType.ACKEPOCH:
                epoch = observer.epoch_acked(batch)
                acked_note = note(EpochAcked(observer.sid, epoch, batch.zxid))
                return [acked_note, *self._synchronize(observer)]
            case Stage.SYNCHRONIZING, PacketType.ACK if not observer.receiving_snap:
                return self._send_up_to_date(observer, batch)
            case _:
                raise ProtocolViolation(
                    f"packet type {batch.type} from an observer that is"
                    f" {observer.stage.name}"
                )

    def _on_learner_info(
        self, observer: LearnerHandler, packet: Batch
    ) -> list[do.Effect]:
        read_learner_info(
            observer, packet, self.membership, self.history.accepted_epoch
        )
        observer.stage = Stage.KNOWN
        join_event = LearnerJoined(observer.sid, True, observer.accepted_epoch)  # noqa: FBT003
        return [note(join_event), leader_info_packet(observer.link, self.epoch)]

    def _synchronize(self, observer: LearnerHandler) -> list[do.Effect]:
        """Send an observer every committed transaction that it lacks.

        Uncommitted transactions are sent later, as INFORM, when they commit. An
        observer that comes from a faster follower may be ahead of us; it then waits
        until we have caught up.
        """
        last = observer.last_zxid
        known = epoch_of(last) == self.epoch and counter_of(last) > 0
        if known and last > self.history.committed_zxid:
            return []
        observer.stage = Stage.SYNCHRONIZING
        self._update_recipients()
        return sync_learner(observer, self.history, self._final_sync_packets())

    def _final_sync_packets(self) -> list[Batch]:
        config = config_to_sync(self.membership, serving=True)
        return [Batch.of(PacketType.NEWLEADER, make_zxid(self.epoch, 0), config)]

    def _send_up_to_date(self, observer: LearnerHandler, ack: Batch) -> list[do.Effect]:
        if ack.zxid != make_zxid(self.epoch, 0):
            raise ProtocolViolation(f"ACK of 0x{ack.zxid:x} instead of NEWLEADER")
        observer.stage = Stage.BROADCASTING
        return [
            note(NewLeaderAcked(observer.sid, self.epoch)),
            do.Send((observer.link,), [Batch.of(PacketType.UPTODATE, -1)]),
            note(LearnerSynced(observer.sid, True)),  # noqa: FBT003
        ]

    def _update_recipients(self) -> None:
        self.recipients = tuple(
            link
            for link, observer in self.handlers.items()
            if observer.stage in (Stage.SYNCHRONIZING, Stage.BROADCASTING)
        )

    def _remove_learner(self, link: int, why: str) -> list[do.Effect]:
        observer = self.handlers.pop(link)
        self._update_recipients()
        if observer.stage < Stage.KNOWN or find_same_sid_link(
            self.handlers, observer, Stage.KNOWN
        ):
            return refusal_effects(observer, "observer master", why)
        return [note(lost(observer, why, set(), self.membership.quorum))]
