"""Tests a reconfig in progress, on the leader and on a learner."""

from contextlib import nullcontext

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.events.events import ConfigActivated, ConfigProposed, LeaderDesignated
from node.members.membership import Membership
from node.members.quorum import Ensemble
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, LearnerInfo, PacketType, pack_learner_info
from node.wire.txn import Proposal
from node.zxid import make_zxid
from tests.node.broadcast.following import UPSTREAM
from tests.node.broadcast.leading import ENTRY, LIMITS, LeaderHarness, packets, sent
from tests.node.members.test_membership import ensemble, reconfig
from tests.support.effects import events, of


class ReconfigLeader(LeaderHarness):
    """A harness in which server 1 leads voters 1 to 3; server 4 may join."""

    def __init__(self, version: int = 1) -> None:
        super().__init__()
        config = ensemble(1, 2, 3, version=version)
        self.membership = Membership(1, config, dynamic=True)
        self.leader = Leader(self.membership, History(), LIMITS)
        self.leader.start()

    def change(self, *voters: int, observers: tuple[int, ...] = ()) -> list[do.Effect]:
        zxid = self.leader.next_zxid
        entry = reconfig(ensemble(*voters, observers=observers, version=zxid), zxid)
        return self.leader.handle(on.Propose([Proposal(zxid, entry)]))


def test_static_config_takes_its_version_from_newleader() -> None:
    harness = ReconfigLeader(version=0)
    harness.add_learner(2)
    effects = harness.ack_epoch(2)
    assert [e.version for e in events(ConfigProposed, effects)] == [make_zxid(1, 0)]
    new_leader_packet = next(
        p for p in packets(effects) if p.type == PacketType.NEWLEADER
    )
    assert (new_leader_packet.data or b"").endswith(b"version=100000000")
    assert [e.version for e in events(ConfigActivated, harness.ack(2))] == [
        make_zxid(1, 0)
    ]


def test_reconfig_is_saved_first_and_needs_old_and_new_majorities() -> None:
    harness = ReconfigLeader()
    harness.serve(2, 3, 4, 5)
    effects = harness.change(3, 4, 5)
    assert isinstance(effects[0], do.Configure)
    assert effects[0].last_seen.quorum.voters == {3, 4, 5}
    zxid = make_zxid(1, 1)
    harness.leader.handle(do.OwnAck(zxid))
    assert not harness.ack(2, zxid)  # a majority of the old ones alone
    assert not harness.ack(3, zxid)
    commit_effects = harness.ack(4, zxid)
    assert ("COMMITANDACTIVATE", zxid) in sent(commit_effects)
    assert [e.leader for e in events(LeaderDesignated, commit_effects)] == [4]
    assert commit_effects[-1] == do.Abandon("handed over", 4)


def test_demoted_server_is_part_of_a_new_quorum_while_it_still_follows() -> None:
    harness = ReconfigLeader()
    harness.serve(2, 3)
    proposed = ensemble(1, 3).quorum
    assert harness.leader.has_synced_quorum(proposed)
    harness.change(1, 2, observers=(3,))
    zxid = make_zxid(1, 1)
    harness.leader.handle(do.OwnAck(zxid))
    assert events(ConfigActivated, harness.ack(2, zxid))
    assert harness.leader.has_synced_quorum(proposed)


def test_leader_stays_after_a_reconfig_that_keeps_its_vote_and_address() -> None:
    harness = ReconfigLeader()
    harness.serve(2, 3, 4)
    harness.change(1, 2, 3, 4)
    zxid = make_zxid(1, 1)
    harness.leader.handle(do.OwnAck(zxid))
    harness.ack(2, zxid)
    commit_effects = harness.ack(3, zxid)
    assert [e.leader for e in events(LeaderDesignated, commit_effects)] == [1]
    assert not of(do.Abandon, commit_effects)
    (packet,) = [p for p in packets(commit_effects) if p.data]
    assert packet.data == (1).to_bytes(8, "big")


def test_a_reconfig_is_committed_alone_even_if_one_ack_covers_its_neighbours() -> None:
    harness = ReconfigLeader()
    harness.serve(2, 3, 4)
    before = harness.propose(2)
    reconfig_zxid = harness.leader.next_zxid
    harness.change(1, 2, 3, observers=(4,))
    (after,) = harness.propose()
    harness.leader.handle(do.OwnAck(after))
    effects = harness.ack(4, after) + harness.ack(2, after)
    assert sent(effects, 2) == [
        *(("COMMIT", zxid) for zxid in before),
        ("COMMITANDACTIVATE", reconfig_zxid),
        ("COMMIT", after),
    ]
    batches = [[zxid for zxid, _ in each.proposals] for each in of(do.Deliver, effects)]
    assert batches == [before, [reconfig_zxid], [after]]


def test_writes_and_syncs_wait_behind_a_reconfig_that_adds_a_voter() -> None:
    harness = ReconfigLeader()
    leader = harness.leader
    harness.serve(2, 3, 4)
    zxid = leader.next_zxid
    harness.change(1, 2, 3, 4)
    write = Proposal(zxid + 1, ENTRY)
    assert leader.handle(on.Propose([write])) == []
    assert leader.handle(on.SyncRequested(2)) == []
    assert (leader.next_zxid, leader.agreement.take_deferred()) == (zxid + 2, [])
    effects = [effect for sid in (2, 3, 4) for effect in harness.ack(sid, zxid)]
    assert sent(effects, 2) == [("COMMITANDACTIVATE", zxid)]
    assert leader.handle(on.SyncRequested(2)) == []
    assert leader.agreement.take_deferred() == [write]
    assert sent(leader.handle(on.Propose([write])), 4) == [("PROPOSAL", write.zxid)]


@pytest.mark.parametrize(
    ("sid", "counter", "is_refused"), [(4, 5, False), (4, 6, True), (2, 5, True)]
)
def test_only_a_new_voter_may_be_ahead_and_only_up_to_its_reconfig(
    sid, counter, is_refused
) -> None:
    harness = ReconfigLeader()
    harness.membership.propose(ensemble(1, 2, 3, 4, version=make_zxid(1, 5)))
    harness.add_learner(2)
    harness.add_learner(4)
    refusal = pytest.raises(ProtocolViolation, match="ahead of the leader")
    with refusal if is_refused else nullcontext():
        harness.receive(sid, PacketType.ACKEPOCH, make_zxid(1, counter), bytes(4))
    assert (sid in harness.leader.epoch_acked) is not is_refused


def test_learner_joining_during_a_reconfig_gets_the_committed_config() -> None:
    harness = ReconfigLeader()
    harness.serve(2)
    harness.change(1, 2, 3, 4)
    harness.add_learner(3)
    effects = harness.ack_epoch(3)
    texts = [p.data or b"" for p in packets(effects) if p.type == PacketType.NEWLEADER]
    assert [text.endswith(b"version=1") for text in texts] == [True]
    assert ("PROPOSAL", make_zxid(1, 1)) in sent(effects)


def test_non_member_can_connect_but_has_no_vote() -> None:
    harness = ReconfigLeader()
    harness.add_learner(4)
    assert harness.leader.epoch == 0  # two of three have not reported
    harness.serve(2)
    assert harness.leader.phase.value == "broadcast"
    info = pack_learner_info(LearnerInfo(5, config_version=2))
    harness.leader.handle(on.LinkUp(5))
    with pytest.raises(ProtocolViolation, match="a later configuration"):
        harness.receive(5, PacketType.FOLLOWERINFO, 0, info)


class ReconfigLearner:
    """A harness in which server 1 follows server 3, with voters 1 to 3."""

    def __init__(self, observer: bool = False) -> None:
        voters, observers = ((2, 3), (1,)) if observer else ((1, 2, 3), ())
        config = ensemble(*voters, observers=observers, version=1)
        self.membership = Membership(1, config, dynamic=True)
        self.learner = Learner(3, self.membership, History(), LIMITS, observer=observer)
        self.learner.start()
        self.learner.handle(on.LinkUp(UPSTREAM))
        self.receive(PacketType.LEADERINFO, make_zxid(1, 0))
        self.receive(PacketType.DIFF, 0)

    def receive(
        self, kind: PacketType, zxid: int, data: bytes | None = None
    ) -> list[do.Effect]:
        return self.learner.handle(on.Received(UPSTREAM, Batch.of(kind, zxid, data)))

    def serve(self, config: Ensemble) -> list[do.Effect]:
        self.receive(PacketType.NEWLEADER, make_zxid(1, 0), config.config.encode())
        return self.receive(PacketType.UPTODATE, -1)


def designated_leader(leader: int) -> bytes:
    return leader.to_bytes(8, "big", signed=True)


def test_follower_saves_a_reconfig_before_acking_it() -> None:
    harness = ReconfigLearner()
    harness.serve(harness.membership.committed)
    zxid = make_zxid(1, 1)
    config = ensemble(1, 2, 3, 4, version=zxid)
    effects = harness.receive(PacketType.PROPOSAL, zxid, reconfig(config, zxid))
    kinds = [type(effect) for effect in effects]
    assert kinds.index(do.Configure) < kinds.index(do.Append) < kinds.index(do.Send)
    assert harness.membership.reconfig_pending
    commit_effects = harness.receive(
        PacketType.COMMITANDACTIVATE, zxid, designated_leader(3)
    )
    assert harness.membership.committed.version == zxid
    assert not of(do.Abandon, commit_effects)
    assert of(do.Deliver, commit_effects)


def test_follower_activates_newleaders_config_before_logging_a_later_write() -> None:
    harness = ReconfigLearner()
    config = ensemble(2, 3, 4, observers=(1,), version=2)
    harness.receive(PacketType.NEWLEADER, make_zxid(1, 0), config.config.encode())
    effects = harness.receive(PacketType.PROPOSAL, make_zxid(1, 1), ENTRY)
    assert effects[0].committed.version == 2
    assert harness.receive(PacketType.UPTODATE, -1)[-1] == do.Abandon("role changed")


def test_follower_keeps_newleaders_config_after_a_reconfig_in_its_diff() -> None:
    harness = ReconfigLearner()
    harness.receive(PacketType.PROPOSAL, 1, reconfig(ensemble(1, 2, version=1), 1))
    harness.receive(PacketType.COMMIT, 1)
    harness.receive(PacketType.PROPOSAL, 2, reconfig(ensemble(1, 3, version=2), 2))
    harness.receive(PacketType.COMMIT, 2)
    config = ensemble(1, 3, 5, version=7)
    text = config.config.encode()
    effects = harness.receive(PacketType.NEWLEADER, make_zxid(1, 0), text)
    assert [each.last_seen.config for each in of(do.Configure, effects)] == [
        config.config
    ]
    assert harness.membership.last_seen.version == config.version


def test_follower_leaves_a_new_leader_that_has_finished_its_own_demotion() -> None:
    effects = ReconfigLearner().serve(ensemble(1, 2, observers=(3,), version=2))
    assert of(do.Abandon, effects) == [do.Abandon("handed over")]
    assert not of(do.Serve, effects)


def test_follower_switches_to_the_designated_leader() -> None:
    harness = ReconfigLearner()
    harness.serve(harness.membership.committed)
    zxid = make_zxid(1, 1)
    config = ensemble(1, 2, version=zxid)
    harness.receive(PacketType.PROPOSAL, zxid, reconfig(config, zxid))
    effects = harness.receive(PacketType.COMMITANDACTIVATE, zxid, designated_leader(2))
    assert effects[-1] == do.Abandon("handed over", 2)


def test_promoted_observer_reconnects() -> None:
    harness = ReconfigLearner(observer=True)
    harness.serve(harness.membership.committed)
    zxid = make_zxid(1, 1)
    entry = reconfig(ensemble(1, 2, 3, version=zxid), zxid)
    effects = harness.receive(
        PacketType.INFORMANDACTIVATE, zxid, designated_leader(3) + entry
    )
    assert effects[-1] == do.Abandon("role changed")
    assert of(do.Append, effects)


def test_removed_observer_reconnects_as_a_follower() -> None:
    harness = ReconfigLearner(observer=True)
    harness.serve(harness.membership.committed)
    zxid = make_zxid(1, 1)
    entry = reconfig(ensemble(2, 3, version=zxid), zxid)
    effects = harness.receive(
        PacketType.INFORMANDACTIVATE, zxid, designated_leader(3) + entry
    )
    assert effects[-1] == do.Abandon("role changed")
    assert not harness.membership.is_observer


def test_uncommitted_config_is_not_activated_by_uptodate() -> None:
    """Java's leader sends its last seen configuration, even if it is uncommitted."""
    harness = ReconfigLearner()
    zxid = make_zxid(1, 1)
    config = ensemble(1, 2, 3, 4, version=zxid)
    harness.receive(PacketType.PROPOSAL, zxid, reconfig(config, zxid))
    effects = harness.serve(config)
    assert (
        harness.membership.committed.version,
        harness.membership.reconfig_pending,
    ) == (
        1,
        True,
    )
    assert of(do.Serve, effects)


@pytest.mark.parametrize("data", [None, b"", b"1234567"])
def test_reconfig_commit_without_a_designated_leader_is_rejected(
    data: bytes | None,
) -> None:
    harness = ReconfigLearner()
    harness.serve(harness.membership.committed)
    with pytest.raises(ProtocolViolation, match="designates nobody"):
        harness.receive(PacketType.COMMITANDACTIVATE, make_zxid(1, 1), data)
