"""Turns a monitor's events into lines, and keeps what a command's outcome reports."""

from collections.abc import Callable

from labctl.base.console.line import Line
from labctl.core.events.cluster_state import ClusterState
from labctl.core.lab.session_names import SessionNames
from labctl.core.narration.narrator.java import JavaLog
from labctl.core.narration.narrator.narrate import narrate
from node.events.events import (
    ElectionStarted,
    LeaderLost,
    LeadershipLost,
    LearnerLost,
    Record,
    SyncReceived,
)

ShowLine = Callable[[Line, Record | None], None]  # None: the lab's own line


class Commentary:
    """Narrates each event once, against the state before that event."""

    def __init__(
        self,
        show: ShowLine,
        java: JavaLog | None,
        names: SessionNames,
        *,
        narrates: bool,
    ) -> None:
        self.show = show
        self._names = names
        self._java = java
        self._narrates = narrates
        self._previewed: set[str] = set()  # ids
        self.elections = 0  # how many times a voter began to vote
        # The first that each node reported, and the state just before.
        self.losses: dict[int, tuple[Record, ClusterState]] = {}
        self.has_seen_truncation = False

    def add_listener(self, listener: ShowLine) -> None:
        """Pass every line to this function too."""
        show = self.show

        def show_and_pass_on(line: Line, record: Record | None) -> None:
            show(line, record)
            listener(line, record)

        self.show = show_and_pass_on

    def line_for(self, before: ClusterState, record: Record) -> Line | None:
        """Return an event's line, unless it has none or was previewed."""
        if not self._narrates or record.id in self._previewed:
            return None
        self._names.observe(record)
        line = narrate(before, record, self._names.name_of)
        if line is not None and self._java is not None:
            line = self._java.attach_log_lines(line, before, record)
        return line

    def preview(self, before: ClusterState, record: Record) -> None:
        """Show an event's line now, instead of when the event is released."""
        if line := self.line_for(before, record):
            self.show(line, record)
        self._previewed.add(record.id)

    def observe(self, before: ClusterState, record: Record) -> None:
        """Note an election, a lost peer or a truncation."""
        event, peer = record.event, before.peers.get(record.node)
        if isinstance(event, ElectionStarted) and peer and peer.voter:
            self.elections += 1
        elif isinstance(event, LeaderLost | LearnerLost | LeadershipLost):
            self.losses.setdefault(record.node, (record, before))
        elif isinstance(event, SyncReceived) and event.mode == "TRUNC":
            self.has_seen_truncation = True
