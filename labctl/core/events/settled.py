"""Pure predicates that say whether an ensemble has settled.

Blocked links may split it into islands, each of which settles separately. A one-way or
partial partition may never settle; it counts as settled once nothing changes.
"""

from collections.abc import Iterable
from enum import Enum, auto
from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.states import LEADING, LOOKING, OBSERVING
from labctl.core.events.verdict.absences import LOOP_MIN
from labctl.core.events.verdict.ensemble import links_of

LinkSet = frozenset[tuple[int, int]]  # one-way links: (sender, receiver)
NO_BLOCKED_LINKS: LinkSet = frozenset()


class Goal(NamedTuple):
    """What a command waits for; by default, that the ensemble has settled."""

    starting: tuple[int, ...] | None = None  # these nodes must vote first, or exit
    must_settle: bool = True
    only_if_partial: bool = False  # else there is nothing left to wait for
    stable_s: float = 0.0  # how long it must stay settled
    extra_s: float = 0.0  # added to the time limit

    @property
    def is_start(self) -> bool:
        """Whether the command starts nodes, so that no server has a loss to notice."""
        return self.starting is not None


class Ending(Enum):
    """Why a wait has ended."""

    DONE = auto()
    AWAITS_TIMEOUT = auto()  # of a patient lab
    AWAITS_EDIT = auto()  # the servers' files disagree
    RESTLESS = auto()  # in a partial partition, which may never settle
    FAILED = auto()


def has_started_voting(cluster: ClusterState, sid: int) -> bool:
    """Return whether this node is up and has entered an election."""
    return bool(cluster.peers[sid].up and cluster.peers[sid].state)


def serving(cluster: ClusterState) -> tuple[int, ...]:
    """Return the ids of the nodes that serve clients."""
    return tuple(peer.sid for peer in cluster.alive() if peer.serving)


def settled(cluster: ClusterState, blocked: LinkSet = NO_BLOCKED_LINKS) -> bool:
    """Return whether the ensemble has reached a stable state.

    On the majority side of a partition, every running node must serve under one leader.
    On a minority side, every running voter must have stopped serving.
    """
    groups = connected_groups(cluster, blocked)
    if groups is None:
        return _is_steady(cluster)
    return all(_is_group_settled(cluster, group) for group in groups)


def blocked_links(cluster: ClusterState) -> LinkSet:
    """Return the one-way links that the active faults block."""
    cuts = [fault for fault in cluster.faults.values() if fault.what.effect.disconnects]
    return frozenset(link for fault in cuts for link in links_of(fault))


def connected_groups(
    cluster: ClusterState, blocked: LinkSet
) -> tuple[tuple[int, ...], ...] | None:
    """Group the running nodes by connectivity; None unless the partition is clean.

    In a clean partition each node reaches all nodes of its island, and no others.
    """
    alive = [peer.sid for peer in cluster.alive()]
    live_links = [(a, b) for a, b in blocked if a in alive and b in alive]
    if any((b, a) not in blocked for a, b in live_links):
        return None
    groups = dict.fromkeys(
        tuple(other for other in alive if (sid, other) not in blocked) for sid in alive
    )
    return tuple(groups) if sum(map(len, groups)) == len(alive) else None


def leader_of(cluster: ClusterState, group: Iterable[int]) -> NodeState | None:
    """Return the node that serves as leader among these, if one does."""
    leader = cluster._replace(peers={sid: cluster.peers[sid] for sid in group}).leader()
    return leader if leader and leader.sid == cluster.verdict().leader else None


def fingerprint(cluster: ClusterState) -> object:
    """Return the leader, epoch and serving nodes, to detect when they stop changing."""
    leader = cluster.leader()
    return (leader.sid, leader.epoch) if leader else None, serving(cluster)


def roles(cluster: ClusterState) -> object:
    """Return what changes as servers make progress; a turn of a loop is no progress."""
    return [
        (peer.sid, peer.status, peer.phase, peer.serving, peer.learners)
        for peer in cluster.alive()
        if peer.progress.failures < LOOP_MIN
    ]


def _is_group_settled(cluster: ClusterState, group: tuple[int, ...]) -> bool:
    peers = [cluster.peers[sid] for sid in group]
    if not all(peer.serving for peer in peers if peer.is_standalone):
        return False
    peers = [peer for peer in peers if not peer.is_standalone]
    members = [peer.sid for peer in peers]
    leaders = [peer.sid for peer in peers if peer.state == LEADING]
    counters = (leaders or members) if cluster.odd else members[:1]  # else all agree
    if informed := [peer.sid for peer in peers if peer.proposal.voters]:
        counters = informed
        # An observer that is being promoted counts only toward a new epoch.
        members = [p.sid for p in peers if not (p.serving and p.state == OBSERVING)]
    if any(cluster.seen_by(sid).agree(members) for sid in counters):
        return _has_single_leader(peers)
    return all(peer.state == LOOKING and not peer.serving for peer in peers)


def _has_single_leader(alive: list[NodeState]) -> bool:
    leaders = [peer for peer in alive if peer.state == "LEADING"]
    if len(leaders) != 1 or not leaders[0].serving:
        return False
    leader = leaders[0]
    others = frozenset(peer.sid for peer in alive) - {leader.sid}
    # Followers may serve observers, so that the leader need not.
    served_sids = leader.learners.union(
        *(peer.learners for peer in alive if peer.sid in leader.learners)
    )
    return served_sids == others and all(
        peer.serving
        and peer.leader == leader.sid
        and peer.epoch in (leader.epoch, 0)  # Java's learners do not log it
        for peer in alive
    )


def _is_steady(cluster: ClusterState) -> bool:
    """Return whether one leader has a quorum, or no node is serving."""
    leaders = cluster.leaders()
    members = [p for p in cluster.alive() if p.serving and not p.is_standalone]
    if not leaders:
        return not members
    if len(leaders) > 1 or not cluster.verdict().quorum:
        return False
    return all(peer.leader == leaders[0].sid for peer in members)
