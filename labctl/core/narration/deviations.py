"""Compare a server's decisions with ZooKeeper's rules and with the recording.

A server with a planted bug reports its decisions like any other. Code that explains a
decision checks here first, so that it reports a broken rule instead of justifying it.
"""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState, NodeState
from node.events import events


def deviation(cluster: ClusterState, sid: int, event: object) -> Text | None:
    """Return how this decision of node `sid` departs from the rules, if it does."""
    peer = cluster.peers[sid]
    cluster = cluster.seen_by(sid)
    match event:
        case _ if _is_by_student(peer, event):
            return None  # it need not follow these rules; `code check` judges it
        case events.ElectionDecided() if peer.ballots.seen is None:
            # Votes may be missing from the recording, so check only the size.
            return _wrong_quorum_size(cluster, event.need, event.voters)
        case events.ElectionDecided(how="join"):
            return _miscount(cluster, len(event.votes), event.need, event.voters)
        case events.ElectionDecided() | events.QuorumAgreed():
            if missing := peer.ballots.never_received(sid, event.votes):
                params = {"missing": missing, "round": event.round}
                return Text("deviation.votes", params)
            return _miscount(cluster, len(event.votes), event.need, event.voters)
        case events.EpochProposed():
            return _miscount(cluster, len(event.heard), event.need, cluster.voter_count)
        case events.LeaderEstablished():
            acks = peer.newleader_acks
            if acks is not None and (unacked_sids := set(event.sids) - acks - {sid}):
                return Text("deviation.acks", {"missing": tuple(unacked_sids)})
            return _miscount(cluster, len(event.sids), event.need, event.voters)
        case events.LearnerLost():
            return _wrong_quorum_size(cluster, event.need, event.voters)
        case events.LeadershipLost(why=why) if why.endswith(("-quorum", "-acks")):
            has_quorum = _is_simple_majority(cluster) and cluster.agree(event.synced)
            if why == "no-quorum" and has_quorum:
                return Text("deviation.gives-up")
            return _wrong_quorum_size(cluster, event.need, cluster.voter_count)
        case _:
            return None


def _is_by_student(peer: NodeState, event: object) -> bool:
    if isinstance(event, events.EpochProposed | events.LeaderEstablished):
        return bool(peer.replication_file)
    return isinstance(event, events.ElectionDecided) and event.how == events.BY_CODE


def with_deviation(cluster: ClusterState, count: Text, problem: Text) -> Text:
    """Describe a vote count and its rule violation; exercises hide the violation."""
    if cluster.bug_hidden:
        return count
    return Text("deviation", {"count": count, "deviation": problem})


def _miscount(cluster: ClusterState, have: int, need: int, voters: int) -> Text | None:
    """Describe why a vote count accepted as a quorum is wrong; None if it is right."""
    if mismatch := _wrong_quorum_size(cluster, need, voters):
        return mismatch
    if _is_simple_majority(cluster) and have < need:
        return Text("deviation.goes-ahead")
    return None


def _wrong_quorum_size(cluster: ClusterState, need: int, voters: int) -> Text | None:
    is_comparable = _is_simple_majority(cluster) and voters == cluster.voter_count
    if not is_comparable or need == cluster.need:
        return None
    return Text("deviation.need", {"voters": voters, "majority": cluster.need})


def _is_simple_majority(cluster: ClusterState) -> bool:
    """Return whether a quorum is a simple majority of one known set of voters."""
    return cluster.quorum.is_plain and not cluster.reconfiguring
