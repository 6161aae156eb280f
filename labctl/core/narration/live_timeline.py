"""The timeline of a running lab, in which time has passed since the last event."""

from labctl.core.events.cluster_state import ClusterState, with_time
from labctl.core.narration.timeline import Timeline


class LiveTimeline(Timeline):
    """A timeline whose last state is that of the present."""

    def __init__(self, recorded: Timeline, now_ms: float) -> None:
        """Extend the recorded timeline to this time."""
        super().__init__(recorded.recording, recorded)
        self.now_ms = now_ms

    def at(self, cursor: int) -> ClusterState:
        """Return the state after the first `cursor` records."""
        cluster = super().at(cursor)
        return with_time(cluster, self.now_ms) if cursor >= len(self) else cluster
