"""A peer between roles: read-only mode, newer member lists, and failed joins."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.limits import Limits
from node.effects import Note, SetTimer, StopTimer, TimerFired
from node.election.machine import VoteReceived
from node.events.service_events import ReadOnlyStarted, ReadOnlyStopped
from node.members.membership import Membership, read_ensemble
from node.members.quorum import Ensemble, Majority
from node.peer import Boot, Effect, Member, Peer
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch, PacketType
from node.zxid import make_zxid

THREE_VOTER_ENSEMBLE = Ensemble(Majority(frozenset((1, 2, 3))), "", frozenset())


def peer(after_ms: int) -> tuple[Peer, list[Effect]]:
    """Return server 1 of three, LOOKING, and its first effects."""
    member = Member(
        Membership(1, THREE_VOTER_ENSEMBLE),
        Limits(200, 10, 5),
        read_only_after_ms=after_ms,
    )
    member_peer = Peer(member, History(7, 0, 0, []))
    return member_peer, member_peer.handle(Boot(), 0)


def join_leader(member_peer: Peer) -> list[Effect]:
    """Deliver two notifications that show server 3 as the established leader."""
    effects: list[Effect] = []
    for sid, state in ((2, PeerState.FOLLOWING), (3, PeerState.LEADING)):
        vote = Notification(state, 3, 8, 1, 1, 1, "")
        effects += member_peer.handle(VoteReceived(sid, vote, "", 5), 5)
    assert member_peer.state is PeerState.FOLLOWING
    return effects


def published_events(effects: list[Effect]) -> list[object]:
    return [effect.event for effect in effects if isinstance(effect, Note)]


@pytest.mark.parametrize("lost", [False, True])
def test_the_only_voter_elects_itself_unless_its_data_is_lost(lost: bool) -> None:
    ensemble = Ensemble(Majority([1]), "server.1=localhost:2888:3888")
    history = History()
    history.lost = lost
    member_peer = Peer(Member(Membership(1, ensemble), Limits(200, 10, 5)), history)
    member_peer.handle(Boot(), 0)
    member_peer.handle(TimerFired("finalize"), 200)
    assert member_peer.state is (PeerState.LOOKING if lost else PeerState.LEADING)


def test_read_only_mode_starts_after_a_delay_without_a_leader() -> None:
    member_peer, start_effects = peer(2000)
    assert SetTimer("read-only", 2000) in start_effects
    assert member_peer.phase == "election"

    effects = member_peer.handle(TimerFired("read-only"), 2000)

    assert do.ServeReadOnly() in effects
    assert published_events(effects) == [ReadOnlyStarted(7, 2000)]
    assert member_peer.phase == "read-only"
    assert member_peer.handle(TimerFired("read-only"), 2001) == []


def test_read_only_mode_stops_when_a_leader_is_elected() -> None:
    member_peer, _ = peer(2000)
    member_peer.handle(TimerFired("read-only"), 2000)

    effects = join_leader(member_peer)

    assert StopTimer("read-only") in effects
    assert do.StopServing("read-only") in effects
    assert ReadOnlyStopped() in published_events(effects)
    assert not member_peer.read_only


def test_fast_election_skips_read_only_mode() -> None:
    member_peer, _ = peer(2000)
    effects = join_leader(member_peer)
    assert StopTimer("read-only") in effects
    assert ReadOnlyStopped() not in published_events(effects)
    assert member_peer.handle(TimerFired("read-only"), 2000) == []


def test_read_only_mode_is_off_without_the_setting() -> None:
    member_peer, start_effects = peer(0)
    assert SetTimer("read-only", 0) not in start_effects
    assert StopTimer("read-only") not in join_leader(member_peer)


def fail_to_follow(member_peer: Peer, epoch: int, *events: TimerFired) -> None:
    """Accept an epoch; then the leader breaks the protocol."""
    leaderinfo = Batch.of(PacketType.LEADERINFO, make_zxid(epoch, 0))
    received = on.Received(do.UPSTREAM, leaderinfo)
    for event in (on.LinkUp(do.UPSTREAM), received, *events, received):
        member_peer.handle(event, 5)
    assert member_peer.state is PeerState.LOOKING


def test_follower_pauses_while_it_keeps_losing_its_leader_at_once() -> None:
    member_peer, _ = peer(0)
    for epoch in (1, 2, 2):
        assert do.Dial(3) in join_leader(member_peer)
        fail_to_follow(member_peer, epoch)
    for events in ((), (TimerFired("tick"),)):
        effects = join_leader(member_peer)
        assert SetTimer("call", 100) in effects
        assert do.Dial(3) not in effects
        assert do.Dial(3) in member_peer.handle(TimerFired("call"), 5)
        fail_to_follow(member_peer, 2, *events)
    assert do.Dial(3) in join_leader(member_peer)


@pytest.mark.parametrize("dynamic", [True, False])
def test_vote_notification_propagates_a_newer_member_list(dynamic: bool) -> None:
    lines = [f"server.{n}=127.0.0.1:288{n}:388{n}:participant\n" for n in range(1, 5)]
    old = read_ensemble("".join(lines[:3]) + "version=100000000")
    newer = "".join(lines) + "version=100000005"
    member = Member(Membership(1, old, dynamic=dynamic), Limits(200, 10, 5))
    member_peer = Peer(member, History(7, 0, 0, []))
    member_peer.handle(Boot(), 0)

    vote = Notification(PeerState.LOOKING, 2, 8, 1, 1, 2, newer)
    member_peer.handle(VoteReceived(2, vote, "", 5), 5)

    voters = member.membership.committed.quorum.voters
    assert voters == ({1, 2, 3, 4} if dynamic else {1, 2, 3})
