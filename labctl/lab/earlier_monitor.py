"""The monitor of releases up to 0.6.0, for `labctl.faults.earlier_waits`. Frozen."""

from collections.abc import Sequence

from labctl.events.cluster_state import ClusterState, advance
from labctl.lab.monitor import EventMonitor
from labctl.lab.status import NodeView
from labctl.runtimes.base import UP
from labctl.system import clock
from labctl.system.revision import Departure
from node.events import ConfigProposed, LearnerLost, LearnerSynced, Record, StateChanged


def monitor_class() -> type[EventMonitor]:
    """Return the monitor with which the running command keeps its stored timing."""
    virtual_clock = clock.current_virtual()
    if virtual_clock is None:
        return EventMonitor
    if virtual_clock.checks_code or Departure.WAITS_BY_VERDICT.is_withheld():
        return EarlierMonitor
    return EventMonitor


class EarlierMonitor(EventMonitor):
    """Its state lacks faults and proposed voters; learners are ids, not nodes."""

    def restate(self, cluster: ClusterState, views: Sequence[NodeView]) -> None:
        """Go on from the nodes' answers."""
        self.cluster = cluster._replace(rule=self.cluster.rule)

    def follow_faults(self) -> None:
        """Ignore the ledger."""

    def apply(self, record: Record) -> None:
        """Bring the state up to date with an event."""
        if self.before and isinstance(record.event, StateChanged):
            self._notice_end_of_pause(record.node)
        if isinstance(record.event, LearnerSynced | LearnerLost):
            after = advance(self.cluster._replace(server_ids={}), record)
            self.cluster = after._replace(server_ids=self.cluster.server_ids)
        elif isinstance(record.event, ConfigProposed):
            after = advance(self.cluster, record)
            self.cluster = after._replace(peers=self.cluster.peers)
        else:
            super().apply(record)

    def _notice_end_of_pause(self, sid: int) -> None:
        at_start = self.start.cluster.peers.get(sid)
        if not (at_start and at_start.paused and self.cluster.peers[sid].paused):
            return
        has_resumed = self.runtime.process_state(sid).condition == UP
        if has_resumed and Departure.NOTICES_ENDED_PAUSES.applies():
            self.set_paused(sid, paused=False)
