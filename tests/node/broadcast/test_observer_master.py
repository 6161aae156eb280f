"""How long a follower waits for the observers that it serves."""

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.observer_master import ObserverMaster
from node.members.membership import Membership
from node.wire.quorum import Batch, LearnerInfo, PacketType, pack_learner_info
from node.zxid import make_zxid
from tests.node.broadcast.leading import LIMITS
from tests.node.members.test_membership import ensemble
from tests.support.effects import of

LINK = 7


def test_an_observer_is_dropped_after_sync_limit_ticks_of_silence() -> None:
    membership = Membership(1, ensemble(1, 2, 3, observers=(4,)))
    master = ObserverMaster(membership, History(0, 1, 1), LIMITS)

    def receive(kind, zxid, data=None):
        master.handle(on.Received(LINK, Batch.of(kind, zxid, data)))

    master.serve(1)
    master.handle(on.LinkUp(LINK))
    receive(PacketType.OBSERVERINFO, 0, pack_learner_info(LearnerInfo(4)))
    receive(PacketType.ACKEPOCH, 0, bytes(4))
    receive(PacketType.ACK, make_zxid(1, 0))
    for _ in range(2 * (LIMITS.init_limit + LIMITS.sync_limit + 1)):
        assert not of(do.CloseLink, master.half_tick())
        receive(PacketType.PING, 0, b"")
    for _ in range(2 * LIMITS.sync_limit + 1):
        assert not of(do.CloseLink, master.half_tick())
    assert of(do.CloseLink, master.half_tick()) == [do.CloseLink(LINK)]
