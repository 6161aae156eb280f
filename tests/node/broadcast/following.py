"""A test harness for one learner; the test plays its leader."""

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.learner import Learner
from node.events.events import (
    LeaderLost,
)
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.wire.quorum import Batch, PacketType
from node.zxid import make_zxid
from tests.node.broadcast.leading import ENTRY, LIMITS, TICK
from tests.support.effects import events

UPSTREAM = do.UPSTREAM


def z(epoch: int, counter: int) -> int:
    """Build a zxid from an epoch and a counter."""
    return make_zxid(epoch, counter)


def membership() -> Membership:
    """Return the membership as server 1 of three sees it."""
    return Membership(1, Ensemble(Majority((1, 2, 3))))


class LearnerHarness:
    """Server 1 as a learner of server 3, whose packets the test supplies."""

    def __init__(self, history: History | None = None, *, observer: bool = False):
        self.history = history or History()
        self.learner = Learner(3, membership(), self.history, LIMITS, observer=observer)
        self.start_effects = self.learner.start()

    def receive(
        self, kind: PacketType, zxid: int = 0, data: bytes | None = None
    ) -> list[do.Effect]:
        return self.learner.handle(on.Received(UPSTREAM, Batch.of(kind, zxid, data)))

    def syncing(self, epoch: int = 1) -> "LearnerHarness":
        """Drive the learner through discovery, so that it accepts this epoch."""
        self.learner.handle(on.LinkUp(UPSTREAM))
        self.receive(PacketType.LEADERINFO, z(epoch, 0))
        return self

    def serving(self, epoch: int = 1) -> "LearnerHarness":
        """Synchronize with an empty DIFF, and start serving."""
        self.syncing(epoch)
        self.receive(PacketType.DIFF, self.history.last_zxid)
        self.receive(PacketType.NEWLEADER, z(epoch, 0))
        self.receive(PacketType.UPTODATE, -1)
        return self

    def propose(self, *zxids: int, entry: bytes = ENTRY) -> list[do.Effect]:
        effects: list[do.Effect] = []
        for zxid in zxids:
            effects += self.receive(PacketType.PROPOSAL, zxid, entry)
        return effects

    def tail(self) -> list[int]:
        return [zxid for zxid, _ in self.learner.tail]

    def ticks_until_timeout(self) -> int:
        """Advance half ticks until the learner times out; return how many passed."""
        tick_count = 0
        while not (loss_events := events(LeaderLost, self.learner.handle(TICK))):
            tick_count += 1
        assert loss_events == [LeaderLost(3, "silent", 1000 * self.learner.half_ticks)]
        return tick_count
