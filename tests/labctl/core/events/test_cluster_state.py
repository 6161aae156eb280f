"""Building the cluster state from events, and deciding when it has settled."""

from labctl.core.events.cluster_state import (
    ClusterState,
    advance,
    initial_state,
    with_node_down,
    with_pause,
)
from labctl.core.events.settled import has_started_voting, serving, settled
from node.events import events
from tests.support.event_streams import (
    EventStream,
    first_quorum,
    started,
    votes_for_itself,
)


def state_after(stream: EventStream, state: ClusterState | None = None) -> ClusterState:
    state = state or initial_state((1, 2, 3), ())
    for record in stream.records:
        state = advance(state, record)
    return state


def test_lone_voter_is_settled_once_it_is_looking() -> None:
    stream = EventStream()
    stream.at(0.0, 1, started(1))
    assert not has_started_voting(state_after(stream), 1)
    stream.at(0.1, 1, votes_for_itself(1, 1))
    state = state_after(stream)
    assert has_started_voting(state, 1)
    assert settled(state)


def test_majority_is_settled_when_every_live_node_serves() -> None:
    stream = first_quorum()
    records = stream.records
    for length in range(len(records)):
        stream.records = records[:length]
        state = state_after(stream)
        voters = [peer for peer in state.alive() if peer.state]
        if settled(state) and len(voters) >= 2:
            assert set(serving(state)) == {peer.sid for peer in state.alive()}
    stream.records = records
    assert settled(state_after(stream))


def test_cluster_is_not_settled_right_after_the_leader_dies() -> None:
    state = with_node_down(state_after(first_quorum()), 2)
    assert not settled(state)


def test_cluster_settles_once_the_leader_notices_a_dead_follower() -> None:
    state = with_node_down(state_after(first_quorum()), 1)
    assert not settled(state)
    stream = EventStream()
    stream.at(2.0, 2, events.LearnerLost(1, False, "closed", 2, 2, 3))
    assert settled(state_after(stream, state))


def test_paused_node_counts_as_down_until_it_is_resumed() -> None:
    state = with_pause(state_after(first_quorum()), 3, paused=True)
    assert [peer.sid for peer in state.alive()] == [1, 2]
    assert not settled(state)
    assert settled(with_pause(state, 3, paused=False))


def test_cluster_without_a_majority_is_settled_once_no_node_serves() -> None:
    state = with_node_down(with_node_down(state_after(first_quorum()), 1), 3)
    assert not settled(state)
    stream = EventStream()
    stream.at(2.0, 2, events.LearnerLost(1, False, "closed", 1, 2, 3))
    stream.at(2.1, 2, events.LeadershipLost("no-quorum", (2,), 2))
    stream.at(2.1, 2, events.StateChanged("LEADING", "LOOKING", "no-quorum"))
    assert settled(state_after(stream, state))


def test_cluster_with_no_live_node_is_settled() -> None:
    assert settled(initial_state((1, 2, 3), ()))


def test_restart_resets_the_node_state() -> None:
    stream = EventStream()
    stream.at(3.0, 2, started(2))
    peer = state_after(stream, state_after(first_quorum())).peers[2]
    assert (peer.up, peer.state, peer.serving, peer.learners) == (
        True,
        "",
        False,
        frozenset(),
    )


def test_newer_epoch_wins_when_two_nodes_claim_to_lead() -> None:
    stream = first_quorum()
    stream.at(2.0, 3, events.StateChanged("FOLLOWING", "LEADING", "elected"))
    stream.at(2.1, 3, events.ServingClients("LEADING", 2))
    state = state_after(stream)
    leader = state.leader()
    assert leader is not None
    assert leader.sid == 3
    assert not settled(state)


def test_clean_stop_marks_the_node_down() -> None:
    stream = first_quorum()
    stream.at(2.0, 3, events.NodeStopped("SIGTERM", 0))
    assert not state_after(stream).peers[3].up
