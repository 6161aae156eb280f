"""A test harness for one leader; the test plays its learners."""

from typing import TypeVar

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.leader import Leader
from node.broadcast.limits import Limits
from node.effects import TimerFired
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.wire.quorum import Batch, LearnerInfo, PacketType, pack_learner_info
from node.wire.txn import Proposal
from node.zxid import make_zxid
from tests.support.effects import of

LIMITS = Limits(tick_ms=2000, init_limit=10, sync_limit=5)
ENTRY = bytes(32)
TICK = TimerFired("tick")
T = TypeVar("T")


def sent(effects: list[do.Effect], *links: int) -> list[tuple[str, int]]:
    """Return the type and zxid of the packets sent on the given links (or all)."""
    return [
        (PacketType(run.type).name, zxid)
        for send in of(do.Send, effects)
        for run in send.batches
        for zxid, _ in run.pairs
        if not links or set(links) & set(send.links)
    ]


def step_down_reasons(effects: list[do.Effect]) -> list[str]:
    """Return the reason why the leader stepped down, if it did."""
    return [effect.why for effect in of(do.Abandon, effects)]


def packets(effects: list[do.Effect]) -> list[Batch]:
    """Return every batch of packets that is sent."""
    return [run for send in of(do.Send, effects) for run in send.batches]


class LeaderHarness:
    """A harness in which server 1 leads; each learner's link number is its sid."""

    def __init__(
        self, voters: int = 3, observers: int = 0, history: History | None = None
    ) -> None:
        """Start the leader, with no learner connected."""
        observer_ids = frozenset(range(voters + 1, voters + observers + 1))
        self.observers = observer_ids
        ensemble = Ensemble(Majority(range(1, voters + 1)), "list", observer_ids)
        self.leader = Leader(Membership(1, ensemble), history or History(), LIMITS)
        self.start_effects = self.leader.start()

    def receive(
        self, link: int, kind: PacketType, zxid: int, data: bytes | None = None
    ) -> list[do.Effect]:
        """Receive a packet on a link."""
        return self.leader.handle(on.Received(link, Batch.of(kind, zxid, data)))

    def add_learner(
        self, sid: int, *, accepted: int = 0, link: int = 0
    ) -> list[do.Effect]:
        """Connect a learner, and send its FOLLOWERINFO or OBSERVERINFO."""
        self.leader.handle(on.LinkUp(link or sid))
        kind = PacketType.FOLLOWERINFO
        if sid in self.observers:
            kind = PacketType.OBSERVERINFO
        info = pack_learner_info(LearnerInfo(sid))
        return self.receive(link or sid, kind, make_zxid(accepted, 0), info)

    def ack_epoch(
        self, sid: int, *, current: int = 0, last: int = 0, link: int = 0
    ) -> list[do.Effect]:
        """Send a learner's ACKEPOCH."""
        data = current.to_bytes(4, "big", signed=True)
        return self.receive(link or sid, PacketType.ACKEPOCH, last, data)

    def ack(self, sid: int, zxid: int = -1, *, link: int = 0) -> list[do.Effect]:
        """Let a learner acknowledge a zxid, or NEWLEADER."""
        last = make_zxid(self.leader.epoch, 0) if zxid < 0 else zxid
        return self.receive(link or sid, PacketType.ACK, last)

    def serve(self, *sids: int) -> "LeaderHarness":
        """Synchronize these learners, up to the broadcast phase."""
        for step in (self.add_learner, self.ack_epoch, self.ack):
            for sid in sids:
                step(sid)
        return self

    def propose(self, count: int = 1) -> list[int]:
        """Propose this many transactions, and return their zxids."""
        zxids = []
        for _ in range(count):
            zxids.append(self.leader.next_zxid)
            self.propose_one()
        return zxids

    def propose_one(self) -> list[do.Effect]:
        """Propose one transaction, and return the effects."""
        return self.leader.handle(on.Propose([Proposal(self.leader.next_zxid, ENTRY)]))

    def advance_half_ticks(self, count: int, *alive: int) -> list[do.Effect]:
        """Advance by half ticks, with the given learners answering each PING."""
        effects: list[do.Effect] = []
        for _ in range(count):
            effects += self.leader.handle(TICK)
            for sid in alive:
                effects += self.receive(sid, PacketType.PING, 0, b"")
        return effects
