"""Captions for a running server that is left without a leader, with the reason."""

from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.settled import blocked_links
from labctl.core.events.states import LOOKING
from labctl.core.events.verdict.findings import UnheardVotes
from labctl.core.narration.failures import refused_epochs
from labctl.web.pictures.frames import current_vote
from labctl.web.pictures.write_captions import Caption, Loop, caption
from node.events import events


def stuck_caption(state: ClusterState, sid: int, event: object) -> Caption | None:
    """Return a caption if this event shows why a server cannot follow a leader."""
    match event:
        case events.NotificationTimedOut() if state.peers[sid].state == LOOKING:
            return _too_few_heard_caption(state, state.peers[sid])
        case events.ElectionDecided(how=events.BY_CODE):
            return None  # the captions below give ZooKeeper's reasons
        case events.ElectionDecided(leader=leader) if leader in state.peers:
            if not state.peers[leader].up:
                return caption("chose-crashed", node=sid, leader=leader)
            if (leader, sid) in blocked_links(state):
                return caption("chose-unreachable", node=sid, leader=leader)
            wait = state.verdict().wait
            if isinstance(wait, UnheardVotes) and wait.candidate == leader:
                return caption("unheard", **wait._asdict())._replace(loop=Loop.ELECTION)
            return None
        case events.LeaderLost(leader=leader, why=why):
            is_up = leader in state.peers and state.peers[leader].up
            if is_up and (epochs := refused_epochs(why)):
                refusal = caption("older-epoch", node=sid, leader=leader, **epochs)
                return refusal._replace(loop=Loop.JOIN)
            return None
        case _:
            return None


def reachable_voters(state: ClusterState, sid: int) -> tuple[int, ...]:
    """Return the running voters that can reach this server, itself included."""
    blocked = blocked_links(state)
    voters = (peer.sid for peer in state.alive() if peer.voter)
    return tuple(voter for voter in voters if (voter, sid) not in blocked)


def _too_few_heard_caption(state: ClusterState, peer: NodeState) -> Caption | None:
    """Caption a server that reaches a leader or a winner, but not enough witnesses."""
    if state.quorum.groups or state.changed_rule:
        return None  # a majority is not what this server waits for
    heard = reachable_voters(state, peer.sid)
    counts = {"node": peer.sid, "need": state.need}
    leader = state.quorum_leader()
    if leader and leader.sid in heard:
        witnesses = tuple(sid for sid in heard if state.peers[sid].leader == leader.sid)
        if witnesses and not state.agree(witnesses):
            return caption("unconfirmed", leader=leader.sid, nodes=witnesses, **counts)
        return None
    if leader and len(heard) > 1 and peer.voter:
        return caption("leader-unheard", node=peer.sid, leader=leader.sid)
    vote = current_vote(peer)
    if not vote or vote.leader not in heard or state.agree(heard):
        return None
    if state.agree(reachable_voters(state, vote.leader)):
        return caption("uncounted", leader=vote.leader, nodes=heard, **counts)
    return None
