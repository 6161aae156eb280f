"""Builds a cluster state from the status that the nodes report."""

from collections.abc import Sequence

from labctl.core.config.server_config import STANDALONE_ROLE
from labctl.core.config.topology import Topology
from labctl.core.events.ballots import Ballots
from labctl.core.events.cluster_state import ClusterState, NodeState, initial_state
from labctl.core.events.lab_events import network_fault
from labctl.core.events.states import LEADING, LOOKING
from labctl.core.lab.status import (
    NodeView,
    faults_in_force,
    shared_quorum,
    timed_faults,
)
from labctl.core.runtimes.base import PAUSED
from node.members.members import PARTICIPANT
from node.usercode.parts import REPLICATION


def eventless_peers(
    topology: Topology, views: Sequence[NodeView]
) -> dict[int, NodeState]:
    """Return the state of nodes without event streams; no reply means LOOKING."""
    peers = state_from_views(topology, views).peers
    polled = (
        view
        for view in views
        if view.answer is None or not view.answer.is_from_admin_server
    )
    polled_peers = {view.node.sid: peers[view.node.sid] for view in polled}
    return {s: p._replace(state=p.state or LOOKING) for s, p in polled_peers.items()}


def state_from_views(topology: Topology, views: Sequence[NodeView]) -> ClusterState:
    """Build a cluster state from the status that the nodes report."""
    peers = dict(initial_state(topology.voters, topology.observers).peers)
    # In discovery a learner may never have reached the leader of its choice.
    leader_of = {
        view.node.sid: view.answer.leader
        for view in views
        if view.answer is not None and view.answer.phase != "discovery"
    }
    for view in views:
        sid = view.node.sid
        answer = view.answer
        learners = {s for s, leader in leader_of.items() if leader == sid and s != sid}
        peer = NodeState(
            sid,
            view.role == PARTICIPANT,
            up=view.up,
            paused=view.run.condition == PAUSED,
            reported_unreachable=True,
            quorum=view.quorum,
            proposal=view.proposal,
            active_voters=view.active_voters,
            is_standalone=view.role == STANDALONE_ROLE,
            sync_limit_s=view.sync_limit_s,
            ballots=Ballots(code=view.node.election_file),
            replication_file=view.node.code_file(REPLICATION),
        )
        if answer is not None:
            peer = peer._replace(
                state=answer.state,
                phase=answer.phase,
                leader=answer.leader,
                epoch=answer.epoch,
                serving=answer.serving,
                progress=answer.progress,
                learners=frozenset(learners if answer.state == LEADING else ()),
            )
        peers[sid] = peer
    silences = [
        network_fault(view.node.sid, (), view.run.host)
        for view in views
        if view.run.is_host_silent
    ]
    faults = {fault.fault: fault for fault in silences}
    return ClusterState(
        peers,
        faults,
        config=views[0].members.version,
        config_voters=views[0].members.voters,
        groups=shared_quorum(views).groups,
        server_ids={
            v.node.sid: v.server_id for v in views if v.server_id != v.node.sid
        },
        odd=tuple(view.node.sid for view in views if view.is_odd),
        retimed=tuple(view.node.sid for view in views if view.is_retimed),
        replication_file=topology.replication_file,
    )


def with_reported_faults(
    cluster: ClusterState, views: Sequence[NodeView]
) -> ClusterState:
    """Add the faults and the lost messages that the nodes report."""
    peers = dict(cluster.peers)
    for view in views:
        if view.answer and view.answer.lost:
            lost = frozenset(view.answer.lost)
            peers[view.node.sid] = peers[view.node.sid]._replace(lost=lost)
    faults = {**cluster.faults, **faults_in_force(views)}
    return cluster._replace(peers=peers, faults=faults, timed=timed_faults(views))
