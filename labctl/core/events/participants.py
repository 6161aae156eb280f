"""Find the participants of an election.

The round number is not enough: a process restarts its rounds from one, so a dead
voter's old ballot, or that of a voter that has long decided, may carry the same number
as a later election.
"""

from math import inf

from labctl.core.events.cluster_state import ClusterState, NodeState


def participants(cluster: ClusterState, sid: int) -> dict[int, NodeState]:
    """Return the voters that vote in the election of this node, by id."""
    node = cluster.peers[sid]
    began_ms = _election_start_ms(cluster, sid)
    ended_ms = inf if node.up else node.ballots.at_ms
    return {
        peer.sid: peer
        for peer in _voting_peers(cluster)
        if _shares_round(peer, node)
        and peer.ballots.changes[0].at_ms <= ended_ms
        and (_is_current(peer, node) or peer.ballots.at_ms >= began_ms)
    }


def last_election(cluster: ClusterState) -> dict[int, NodeState]:
    """Return the voters of the last election, by id; none if there was none."""
    voting = _voting_peers(cluster)
    if not voting:
        return {}
    return participants(cluster, max(voting, key=lambda peer: peer.ballots.at_ms).sid)


def _voting_peers(cluster: ClusterState) -> list[NodeState]:
    voters = [peer for peer in cluster.peers.values() if peer.voter]
    return [peer for peer in voters if peer.ballots.changes]


def _is_current(peer: NodeState, node: NodeState) -> bool:
    """Return whether a peer's round must be the node's, whenever it last voted."""
    if node.ballots.code:
        return peer.up
    changes = node.ballots.changes
    has_restarted = bool(changes) and changes[0].vote.round == 1
    return peer.up and not (has_restarted and peer.ballots.decided)


def _shares_round(peer: NodeState, node: NodeState) -> bool:
    if peer.ballots.code or node.ballots.code:
        return True  # a student's election may number its rounds in any way
    return _election_round(peer) == _election_round(node)


def _election_round(peer: NodeState) -> int:
    return peer.ballots.vote.round if peer.ballots.vote is not None else 0


def _election_start_ms(cluster: ClusterState, sid: int) -> float:
    """Return when a node's election began; a late joiner gets its leader's time."""
    ballots = cluster.peers[sid].ballots
    began_ms = ballots.changes[0].at_ms if ballots.changes else 0
    leader = cluster.peers.get(ballots.decided.leader) if ballots.decided else None
    if leader is not None and leader.up and leader.ballots.changes:
        return min(began_ms, leader.ballots.changes[0].at_ms)
    return began_ms
