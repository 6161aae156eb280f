"""Per-learner state on the leader: sync progress, acks and liveness.

A leader has one per connection, and so does a follower that serves observers. Based on
ZooKeeper's LearnerHandler.
"""

from enum import IntEnum

from node.broadcast import effects as do
from node.broadcast.limits import Limits
from node.effects import note
from node.events.events import LearnerLost, PeerRefused
from node.members.membership import Membership
from node.members.quorum import Majority
from node.wire.errors import ProtocolViolation
from node.wire.quorum import (
    PROTOCOL_VERSION,
    Batch,
    PacketType,
    unpack_learner_info,
)
from node.wire.txn import Proposal
from node.zxid import counter_of, epoch_of, make_zxid

EPOCHS_AHEAD_MAX = 1 << 16  # failed elections never put a voter further ahead than this


class Stage(IntEnum):
    """A learner's progress through the handshake; it only moves forward."""

    CONNECTED = 0
    CLAIMING = 1  # it sent a sid that another link already has
    KNOWN = 2  # it sent FOLLOWERINFO or OBSERVERINFO
    EPOCH_ACKED = 3
    SYNCHRONIZING = 4  # our history is being sent to it
    ACKED_NEWLEADER = 5
    BROADCASTING = 6  # it got UPTODATE

    def __str__(self) -> str:
        return self.name.lower().replace("_", " ")


class LearnerHandler:
    """One connection from a follower or observer."""

    __slots__ = (
        "accepted_epoch",
        "acked",
        "claim_half_tick",
        "deadline",
        "is_promoted",
        "last_packet_half_tick",
        "last_zxid",
        "link",
        "log_read_count",
        "logged",
        "observer",
        "receiving_snap",
        "sid",
        "stage",
        "synced_zxid",
        "txns_from_log",
        "up_to_date_tick",
    )

    def __init__(self, link: int) -> None:
        self.link = link
        self.deadline = 0  # the tick at which it times out
        self.last_packet_half_tick = 0  # the half tick of its last packet
        self.claim_half_tick = 0  # the half tick in which it claimed another link's sid
        self.stage = Stage.CONNECTED
        self.sid: int = UNKNOWN_SID
        self.observer = False
        self.is_promoted = False  # an observer whose ACK of NEWLEADER counts
        self.accepted_epoch = 0
        self.last_zxid = 0
        # Transactions read from our log, starting at the learner's last zxid.
        self.txns_from_log: tuple[Proposal, ...] = ()
        self.log_read_count = 0
        self.receiving_snap = False  # our tree is being sent to it
        self.synced_zxid = -1  # the last committed zxid that it got before NEWLEADER
        self.logged = -1  # the last zxid it acked while synchronizing
        self.acked = -1  # likewise, after it acked NEWLEADER; used for commits
        self.up_to_date_tick = 0  # the tick of its UPTODATE

    def record_activity(self, half_tick: int, limits: Limits) -> None:
        """Record activity from the learner, restarting its current timeout."""
        self.last_packet_half_tick = half_tick
        self.deadline = half_tick // 2 + limits.sync_limit
        if self.stage is not Stage.BROADCASTING:
            self.deadline += limits.init_limit

    def epoch_acked(self, packet: Batch) -> int:
        """Process ACKEPOCH and return the learner's currentEpoch."""
        if packet.data is None or len(packet.data) != 4:
            raise ProtocolViolation("ACKEPOCH without an epoch")
        self.last_zxid = packet.zxid
        self.stage = Stage.EPOCH_ACKED
        return int.from_bytes(packet.data, "big", signed=True)

    def acks_newleader(self, acks: Batch, newleader_zxid: int) -> bool:
        """Process the learner's ACKs; return whether one acknowledges NEWLEADER.

        A Java learner acks a DIFF's transactions as soon as they are on disk, which may
        be before it acks NEWLEADER.
        """
        self.logged = max(self.logged, highest_acked_zxid(acks))
        epoch_start_zxids = [zxid for zxid, _ in acks.pairs if not counter_of(zxid)]
        for zxid in epoch_start_zxids:
            if zxid != newleader_zxid:
                raise ProtocolViolation(
                    f"NEWLEADER ACK from sid: {self.sid} is from a different epoch -"
                    f" current 0x{newleader_zxid:x} received 0x{zxid:x}"
                )
        return epoch_start_zxids != []

    def votes(self, quorum: Majority) -> bool:
        """Return whether this learner's acks count toward a quorum."""
        return not self.observer and self.sid in quorum.voters

    def __repr__(self) -> str:
        return f"<LearnerHandler of n{self.sid}: link {self.link}, {self.stage.name}>"


UNKNOWN_SID = -1


def highest_acked_zxid(acks: Batch) -> int:
    """Return the highest zxid that these ACKs report as durable.

    This is the last ACK's zxid, unless that ACK is for UPTODATE (zxid counter 0).
    """
    last = acks.last
    return last if counter_of(last) else max(zxid for zxid, _ in acks.pairs)


def read_learner_info(
    learner: LearnerHandler,
    packet: Batch,
    membership: Membership,
    our_accepted_epoch: int,
) -> None:
    """Process a FOLLOWERINFO or OBSERVERINFO from another server.

    A non-member joins as a learner without a vote: it must be in sync before a reconfig
    or a rolling restart makes it a member.  Raises ProtocolViolation for an
    acceptedEpoch implausibly far ahead of ours: proposing a newer one would use
    up the epochs.
    """
    info = unpack_learner_info(packet.data)
    epoch = epoch_of(packet.zxid)
    sid = info.sid
    if sid == membership.me:
        raise ProtocolViolation(f"sid {sid} is our own id: check its myid file")
    if sid < 0:
        raise ProtocolViolation(f"sid {sid} is not in the configuration")
    if membership.dynamic and info.config_version > membership.committed.version:
        raise ProtocolViolation(f"sid {sid} has a later configuration than we have")
    if not 0 <= epoch <= our_accepted_epoch + EPOCHS_AHEAD_MAX:
        raise ProtocolViolation(
            f"sid {sid} accepted epoch {epoch}, we {our_accepted_epoch}"
        )
    learner.sid = sid
    learner.observer = packet.type == PacketType.OBSERVERINFO
    learner.accepted_epoch = epoch


def leader_info_packet(link: int, epoch: int) -> do.Effect:
    """Return the LEADERINFO that tells a learner our epoch."""
    version = PROTOCOL_VERSION.to_bytes(4, "big")
    info = Batch.of(PacketType.LEADERINFO, make_zxid(epoch, 0), version)
    return do.Send((link,), [info])


def find_same_sid_link(
    learners: dict[int, LearnerHandler], learner: LearnerHandler, min_stage: Stage
) -> LearnerHandler | None:
    """Return another link with the same sid that has reached at least this stage."""
    for other in learners.values():
        has_same_sid = other.sid == learner.sid and other is not learner
        if has_same_sid and other.stage >= min_stage:
            return other
    return None


def choose_successor(learners: dict[int, LearnerHandler], quorum: Majority) -> int:
    """Return the voter with the longest log, to lead next; UNKNOWN_SID if none."""
    ready = [
        (learner.acked, learner.sid)
        for learner in learners.values()
        if learner.stage is Stage.BROADCASTING and learner.votes(quorum)
    ]
    return max(ready)[1] if ready else UNKNOWN_SID


def lost(
    learner: LearnerHandler, why: str, remaining_sids: set[int], quorum: Majority
) -> LearnerLost:
    """Return the event that reports a lost learner and the remaining sids."""
    return LearnerLost(
        learner.sid,
        learner.observer,
        why,
        len(remaining_sids & quorum.voters),
        quorum.need,
        len(quorum.voters),
    )


def refusal_effects(
    learner: LearnerHandler, port_name: str, why: str
) -> list[do.Effect]:
    """Return the event for a link closed before it was accepted as a learner."""
    if why in ("closed", "reset", "replaced"):
        return []
    return [note(PeerRefused(port_name, learner.sid, "", why))]


def timed_out_learners(
    learners: dict[int, LearnerHandler], tick: int, overdue_zxid: int, since: int
) -> list[LearnerHandler]:
    """Return learners that have timed out or not acked the `overdue_zxid` zxid.

    `overdue_zxid` was proposed at tick `since`.  A learner that got UPTODATE after that
    is spared: proposals queue up during a long SNAP and take a while to log.
    """
    return [
        learner
        for learner in learners.values()
        if learner.deadline < tick
        or (
            learner.stage is Stage.BROADCASTING
            and not learner.observer
            and learner.acked < overdue_zxid
            and learner.up_to_date_tick < since
        )
    ]
