"""A peer's elections and changes of role while the membership changes."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.limits import Limits
from node.election.machine import VoteReceived
from node.members.membership import Membership
from node.peer import Boot, Member, Peer
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch, PacketType
from tests.node.broadcast.test_reconfig import designated_leader
from tests.node.members.test_membership import ensemble, reconfig
from tests.support.effects import of

EPOCH_START, ZXID = 0x100000000, 0x100000001
VOTERS = ensemble(1, 2, 3, version=1)


def looking_peer(config):
    member = Member(Membership(1, config, dynamic=True), Limits(200, 10, 5))
    peer = Peer(member, History())
    peer.handle(Boot(), 0)
    return peer


def receive_vote(peer, sender, candidate, config=""):
    vote = Notification(PeerState.LOOKING, candidate, 8, 1, 1, 2, config)
    peer.handle(VoteReceived(sender, vote, "", 5), 5)


def receive(peer, kind, zxid, data=None):
    return peer.handle(on.Received(do.UPSTREAM, Batch.of(kind, zxid, data)), 5)


def serving_peer(config):
    """Return server 1 as a learner of server 3."""
    peer = looking_peer(config)
    for sid, state in ((2, PeerState.FOLLOWING), (3, PeerState.LEADING)):
        vote = Notification(state, 3, 0, 1, 1, 1, "")
        peer.handle(VoteReceived(sid, vote, "", 5), 5)
    peer.handle(on.LinkUp(do.UPSTREAM), 5)
    receive(peer, PacketType.LEADERINFO, EPOCH_START)
    receive(peer, PacketType.DIFF, 0)
    receive(peer, PacketType.NEWLEADER, EPOCH_START, config.config.encode())
    receive(peer, PacketType.UPTODATE, -1)
    assert peer.serving
    return peer


@pytest.mark.parametrize(("candidate", "vote"), [(3, 3), (4, 1)])
def test_server_that_is_only_proposed_as_a_voter_gets_no_vote(candidate, vote):
    peer = looking_peer(VOTERS)
    peer.member.membership.propose(ensemble(1, 2, 3, 4, version=ZXID))
    receive_vote(peer, 2, candidate)
    assert peer.election.vote.leader == vote


@pytest.mark.parametrize(("sender", "voters"), [(2, {1, 3, 4}), (9, {1, 2, 3})])
def test_removed_member_may_report_a_newer_config_but_no_outsider(sender, voters):
    peer = looking_peer(VOTERS)
    receive_vote(peer, sender, 3, ensemble(1, 3, 4, version=ZXID).config)
    assert peer.member.membership.committed.quorum.voters == voters


@pytest.mark.parametrize(("proposed", "voters"), [(4, {1, 3, 4}), (5, {1, 2, 3})])
def test_outsider_may_confirm_only_the_proposed_config(proposed, voters):
    peer = looking_peer(VOTERS)
    peer.member.membership.propose(ensemble(1, 3, proposed, version=ZXID))
    receive_vote(peer, 9, 3, ensemble(1, 3, 4, version=ZXID).config)
    assert peer.member.membership.committed.quorum.voters == voters


def test_tail_of_an_ended_role_is_not_delivered_as_committed():
    peer = serving_peer(VOTERS)
    entry = reconfig(ensemble(1, 2, version=ZXID), ZXID)
    receive(peer, PacketType.PROPOSAL, ZXID, entry)
    effects = peer.handle(on.LinkDown(do.UPSTREAM, "closed"), 5)
    (tail,) = of(do.ApplyTail, effects)
    assert list(tail.proposals) == [(ZXID, entry)]
    assert not of(do.Deliver, effects)
    assert peer.member.membership.committed == VOTERS


def test_promoted_observer_syncs_its_log_at_once_before_it_votes():
    peer = serving_peer(ensemble(2, 3, observers=(1,), version=1))
    data = designated_leader(3) + reconfig(ensemble(1, 2, 3, version=ZXID), ZXID)
    effects = receive(peer, PacketType.INFORMANDACTIVATE, ZXID, data)
    assert peer.election.vote.zxid == ZXID
    assert of(do.BlockingFsync, effects)
    assert not of(do.Fsync, effects)  # it would postpone the end of the role
