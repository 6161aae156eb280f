"""Vote comparison: why one vote wins, and when two votes are equivalent.

Votes spread by gossip.  Every server starts by voting for itself and adopts any vote
that beats its own, so the whole ensemble converges on the greatest vote that a quorum
can see.
"""

from node.rules import Vote
from node.wire.notification import Notification, PeerState

NO_VOTE = -(2**63)  # an observer's ballot, which does not count


def reason_for_win(winner: Vote, loser: Vote) -> str:
    """Return which comparison of `rules.vote_beats` decided between two votes."""
    if winner.peer_epoch != loser.peer_epoch:
        return "newer epoch"
    return "newer zxid" if winner.zxid != loser.zxid else "higher id"


def are_equivalent(first: Notification, second: Notification) -> bool:
    """Return whether two votes are equivalent when counting a quorum.

    If either sender is LOOKING, all vote fields must match. Otherwise the leader and
    the epoch must match; or just the leader, if exactly one of the votes has protocol
    version 0, whose epochs are unreliable (ZOOKEEPER-1732).
    """
    if PeerState.LOOKING in (first.state, second.state):
        return (
            first.leader == second.leader
            and first.zxid == second.zxid
            and first.round == second.round
            and first.peer_epoch == second.peer_epoch
        )
    if (first.version > 0) != (second.version > 0):
        return first.leader == second.leader
    return (first.leader, first.peer_epoch) == (second.leader, second.peer_epoch)
