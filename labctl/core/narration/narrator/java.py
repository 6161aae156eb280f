"""The log lines that Java ZooKeeper would write, shown beside the narration."""

from collections.abc import Mapping
from typing import Any

from labctl.base.console.line import STORY, Line
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import reporter_of
from node.events import events
from node.wording import line as wording
from node.wording.line import RELEASES, UNKNOWN, V3_8, LogContext, Release
from node.wording.say import lines_for

WORDINGS: Mapping[str, Release] = {
    "zookeeper": V3_8,
    **{f"zookeeper-{major}.{minor}": (major, minor) for major, minor in RELEASES},
}
_CONTAINER_PORT = 2181
LogLines = tuple[wording.Line, ...]
_ALWAYS_LOGGED = (events.StateChanged, events.PhaseChanged, events.SyncReceived)


class JavaLog:
    """Produces the log lines that Java servers would write for our events."""

    def __init__(self, release: Release, *, brief: bool) -> None:
        """Use this release's wording; `brief` omits routine messages."""
        self.release = release
        self.brief = brief
        self.contexts: dict[int, LogContext] = {}
        self.waiting: dict[int, LogLines] = {}  # the LOOKING line, until it votes
        self.votes: dict[int, LogLines] = {}  # the last vote received

    def log_lines_for(self, cluster: ClusterState, record: events.Record) -> LogLines:
        """Return a record's log lines; `cluster` is the state before it."""
        node = reporter_of(record)
        event = record.event
        if node is None or node not in cluster.peers:
            return ()
        if isinstance(event, events.NodeStarted) or node not in self.contexts:
            self.contexts[node] = self._new_context(cluster, record)
        lines = tuple(lines_for(self.contexts[node], event))
        return self._buffer_routine_lines(node, event, lines) if self.brief else lines

    def _buffer_routine_lines(self, node: int, event: Any, lines: LogLines) -> LogLines:
        """Buffer routine log lines until the narration line that they belong to."""
        match event:
            case events.StateChanged(new="LOOKING"):
                self.waiting[node] = lines
                return ()
            case events.ElectionStarted():
                return (*self.waiting.pop(node, ()), *lines)
            case events.NotificationReceived():
                self.votes[node] = lines
                return ()
            case events.VoteChanged() | events.ElectionDecided(how="join"):
                return self.votes.pop(node, ())
            case _:
                return lines

    def attach_log_lines(
        self, line: Line, cluster: ClusterState, record: events.Record
    ) -> Line:
        """Return the narration line with its Java log lines attached."""
        log_lines = self.log_lines_for(cluster, record)
        if not self.brief or line.level == STORY:
            return line._replace(java=log_lines)
        # The story leaves this one out; a change of state is logged anyway.
        logged_lines = log_lines if isinstance(record.event, _ALWAYS_LOGGED) else ()
        return line._replace(java=logged_lines, bare=bool(logged_lines))

    def _new_context(self, cluster: ClusterState, record: events.Record) -> LogContext:
        event = record.event
        if isinstance(event, events.NodeStarted):
            my_id = record.node if event.role != "standalone" else -1
            host = "127.0.0.1"
            if event.client_port == _CONTAINER_PORT:  # a container listens everywhere
                host = "[0:0:0:0:0:0:0:0]"
            return LogContext(self.release, my_id, f"{host}:{event.client_port}")
        context = LogContext(self.release, record.node, UNKNOWN)
        peer = cluster.peers[record.node]
        context.state = peer.state
        context.synced = peer.serving
        context.has_log_file = True
        return context


def java_log(release: Release | None, *, brief: bool) -> JavaLog | None:
    """Return a `JavaLog` for this release; None if no release was requested."""
    return JavaLog(release, brief=brief) if release else None
