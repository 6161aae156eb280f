"""Grouping votes into elections, although rounds restart with each process."""

from labctl.core.events.ballots import Ballot, Ballots, VoteChange
from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.participants import last_election, participants
from labctl.core.narration.votes import vote_rows
from node.events.events import ElectionDecided


def ballots_of(
    first_ms: float, sid: int, leader: int, round_number: int = 1
) -> Ballots:
    """Return the ballots of a node that voted for itself and then decided."""
    own, last = (
        Ballot(sender, 1, 0x100000000, round_number) for sender in (sid, leader)
    )
    changes = (
        VoteChange(first_ms, own, "itself", None, f"n{sid}.1"),
        VoteChange(first_ms + 10, last, "higher id", leader, f"n{sid}.2"),
    )
    state = "LEADING" if sid == leader else "FOLLOWING"
    decision = ElectionDecided(
        state, round_number, leader, 0x100000000, 1, (sid, leader), 2, 3, "vote", 20
    )
    return Ballots(last, changes=changes, at_ms=first_ms + 20, decided=decision)


def world(*peers: NodeState) -> ClusterState:
    return ClusterState({peer.sid: peer for peer in peers})


def peer(sid: int, ballots: Ballots, *, up: bool = True) -> NodeState:
    return NodeState(sid, voter=True, up=up, ballots=ballots)


def test_stale_vote_of_a_dead_voter_is_excluded_from_a_new_election() -> None:
    later_state = world(
        peer(1, ballots_of(9_000, 1, 3)),
        peer(2, ballots_of(0, 2, 2), up=False),
        peer(3, ballots_of(9_005, 3, 3)),
    )
    assert set(last_election(later_state)) == {1, 3}
    assert set(participants(later_state, 1)) == {1, 3}
    assert set(participants(later_state, 2)) == {2}
    assert {row.voter for row in vote_rows(later_state)} == {1, 3}


def test_last_election_is_chosen_by_time_not_by_round_number() -> None:
    later_state = world(
        peer(1, ballots_of(9_000, 1, 3)),
        peer(2, ballots_of(0, 2, 2, round_number=3), up=False),
        peer(3, ballots_of(9_005, 3, 3)),
    )
    assert set(last_election(later_state)) == {1, 3}


def test_late_joiner_counts_as_an_election_participant() -> None:
    later_state = world(
        peer(1, ballots_of(0, 1, 2)),
        peer(2, ballots_of(5, 2, 2)),
        peer(3, ballots_of(60_000, 3, 2)),
    )
    assert set(last_election(later_state)) == {1, 2, 3}


def test_voter_that_died_after_the_decision_counts_as_a_participant() -> None:
    later_state = world(
        peer(1, ballots_of(0, 1, 2)),
        peer(2, ballots_of(5, 2, 2)),
        peer(3, ballots_of(3, 3, 2), up=False),
    )
    assert set(last_election(later_state)) == {1, 2, 3}


def test_last_election_is_empty_before_any_vote() -> None:
    assert last_election(world(NodeState(1, voter=True))) == {}
