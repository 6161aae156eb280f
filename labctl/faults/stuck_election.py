"""Ends a command's wait when a student's election is getting nowhere."""

from math import inf

from labctl.config.fault_ledger import Ledger
from labctl.errors import TIMED_OUT, NotSettled
from labctl.events.cluster_state import ClusterState
from labctl.events.states import LOOKING
from labctl.lab.monitor import EventMonitor
from labctl.lab.open_lab import OpenLab
from labctl.system import clock

_LOOKING_MAX_S = 10.0
_ELECTIONS_MAX = 4  # for each server


class StuckElection:
    """Detects servers that stay LOOKING, or begin one election after another."""

    def __init__(self, lab: OpenLab, monitor: EventMonitor) -> None:
        self.lab = lab
        self.monitor = monitor
        self.file = lab.topology.election_file
        self.elections_max = monitor.elections + _ELECTIONS_MAX * len(lab.topology.sids)
        # On a busy machine, Java may say LOOKING long before it sends a vote.
        self.limit_s = inf if lab.topology.java else _LOOKING_MAX_S
        if self.file and Ledger(lab.folder).active():  # a timeout must notice it first
            self.limit_s += lab.sync_limit_s
        self.looking_since_s = clock.monotonic()

    def check(self, cluster: ClusterState) -> None:
        """Raise NotSettled if waiting for these unsettled servers is pointless."""
        if not self.file:
            return
        now_s = clock.monotonic()
        states = {peer.state for peer in cluster.alive() if not peer.serving}
        if states != {LOOKING}:  # one of Zab's timeouts may yet change things
            self.looking_since_s = now_s
        is_looping = self.monitor.elections > self.elections_max
        if states and (is_looping or now_s - self.looking_since_s > self.limit_s):
            raise self.error(cluster)

    def error(self, cluster: ClusterState) -> NotSettled:
        """Return the error for a wait that has ended without a result."""
        waiting = tuple(peer.sid for peer in cluster.alive() if not peer.serving)
        return NotSettled.of("election.stuck", TIMED_OUT, nodes=waiting, file=self.file)
