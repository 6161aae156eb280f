"""Narrates each record of a lab, in the words of `why clients` where that has any."""

from labctl.base.console.line import Line
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.story_rows import Beat, StoryRows
from node.events.events import ClientLost, Record, SessionClosed, SessionOpened


class Story:
    """The lines of one lab's records."""

    def __init__(self, start: ClusterState) -> None:
        self.lines: dict[str, Line] = {}  # by the id of their record
        self.notable: set[str] = set()  # ids; a plain start or end of a session is not
        self._rows = StoryRows(start)
        # A session's end is told at its commit, before or after the servers report it.
        self._closing_ids: dict[int, str] = {}  # by session
        self._ends: dict[int, Beat] = {}

    def add(self, record: Record) -> None:
        """Narrate the next record."""
        before = self._rows.cluster
        beats = self._rows.update(record)
        if line := Beat(record).line(before, self._rows.sessions.owners.name_of):
            self.lines[record.id] = line
        if isinstance(record.event, SessionClosed):
            self._closing_ids.setdefault(record.event.session, record.id)
        for beat in beats:
            if isinstance(beat.record.event, SessionClosed):
                self._ends[beat.record.event.session] = beat
            else:
                self._reword(beat.record.id, beat, before)
        for session in self._ends.keys() & self._closing_ids.keys():
            self._reword(self._closing_ids[session], self._ends.pop(session), before)

    def _reword(self, record_id: str, beat: Beat, cluster: ClusterState) -> None:
        """Use a beat's words, unless it tells only a consequence of the record."""
        own = self.lines.get(record_id)
        line = beat.line(cluster, self._rows.sessions.owners.name_of)
        if own and line and type(own.event) is type(line.event):
            self.lines[record_id] = line
            is_routine = isinstance(
                own.event, SessionOpened | SessionClosed | ClientLost
            )
            if beat.why or not is_routine:
                self.notable.add(record_id)
