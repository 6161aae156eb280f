"""The error for servers that run a student's code, and do not begin to serve."""

from labctl.base.errors import TIMED_OUT, LabError, NotSettled
from labctl.core.config.topology import Topology
from labctl.core.events.cluster_state import ClusterState


def stuck_code_error(topology: Topology, cluster: ClusterState) -> LabError:
    """Name the waiting servers, and each file that may be at fault."""
    election, zab = topology.election_file, topology.replication_file
    hint = "replication.stuck" if zab else "election.stuck.hint"
    if election and zab:
        hint = "replication.stuck.both"
    waiting = tuple(peer.sid for peer in cluster.alive() if not peer.serving)
    if not waiting:  # all of them serve, but not under one leader
        waiting = tuple(peer.sid for peer in cluster.alive())
    params = {"nodes": waiting, "file": zab or election, "election": election}
    return NotSettled.of("election.stuck", TIMED_OUT, hint, **params)
