"""Says what is still to come of a fault, for the programs of a recording.

A program that falls silent loses its sessions when they time out. One that has lost a
session or a connection finds out when it next reaches a server.
"""

from collections import Counter
from collections.abc import Collection

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import (
    ProgramChanged,
    ProgramConnected,
    ProgramPrinted,
    ProgramTyped,
)
from labctl.core.events.session import Session
from labctl.core.narration.story_rows import Beat, StoryRows
from node.events import events
from node.events.client_events import WatchFired, WatchRequested

_MEMBERS_PATH = "/zookeeper/config"
_NEWS = (WatchFired, events.SessionOpened, events.SessionRefused, events.ClientLost)


class Consequences:
    """The programs, after the last record that was applied."""

    def __init__(self, start: ClusterState) -> None:
        self.rows = StoryRows(start)
        self.sessions = self.rows.sessions
        self.latest = self.sessions.programs  # the last change of each
        self.starts: Counter[str] = Counter()
        self.config_readers: set[str] = set()  # they watch the list of members
        self.connected: set[str] = set()  # since they last started
        self.may_print: set[str] = set()  # they have printed nothing since their news
        self._stuck: set[int] = set()  # sessions that expired as they sought a server

    def expiring(self, names: Collection[str]) -> list[Session]:
        """Return those of their sessions that nobody keeps alive."""
        return list(filter(self._is_silent, self.sessions.of_programs(names)))

    def stranded(self, names: Collection[str]) -> list[Session]:
        """Return those of their sessions that are open, and need another server."""
        peers = self.rows.cluster.peers
        return [
            session
            for session in self.sessions.of_programs(names)
            if session.server is None or session.expiry or peers[session.server].paused
            if not self._is_silent(session)
        ]

    def reconnecting(self, names: Collection[str]) -> list[str]:
        """Return those of these programs that can learn of a loss, and have yet to."""
        return [
            name for name in names if self.stranded([name]) or self._is_unaware(name)
        ]

    def silenced(self, names: Collection[str]) -> list[str]:
        """Return those of these programs that run, but are paused or cut off."""
        running = (name for name in names if not self.has_ended(name))
        return [name for name in running if self._is_silent(Session(0, program=name))]

    def has_ended(self, name: str) -> bool:
        """Return whether a program's last run is over."""
        return name in self.latest and self.latest[name].is_end

    def update(self, record: events.Record) -> list[Beat]:
        """Apply one record, and return its rows."""
        beats = self.rows.update(record)
        match event := record.event:
            case ProgramChanged(client=name, state="started"):
                self.starts[name] += 1
                self.connected.discard(name)
                self.may_print.add(name)
            case ProgramChanged() if event.is_end or event.state == "paused":
                self.may_print.discard(event.client)
            case ProgramConnected(client=name):
                self.connected.add(name)
            case ProgramPrinted(client=name):
                self.may_print.discard(name)
            case ProgramTyped(client=name):
                self.may_print.add(name)
            case WatchRequested() if event.path == _MEMBERS_PATH:
                self.config_readers.add(self.sessions.get(event.session).program)
            case _:
                pass
        for news in (beat.record.event for beat in beats):
            if isinstance(news, events.SessionExpired):
                if not self._is_silent(self.sessions.get(news.session)):
                    self._stuck.add(news.session)
            elif isinstance(news, _NEWS):
                session = self.sessions.get(news.session)
                if session.program and not self._is_silent(session):
                    self.may_print.add(session.program)
        return beats

    def _is_silent(self, session: Session) -> bool:
        return self.sessions.is_silent(session, self.rows.cluster)

    def _is_unaware(self, name: str) -> bool:
        session = self.sessions.latest_of(name)
        if session.is_told or self._is_silent(session):
            return False
        return session.has_expired and not self._is_stuck(session)

    def _is_stuck(self, session: Session) -> bool:
        """It found no other server in a whole timeout, and its own is still away."""
        server = self.rows.cluster.peers.get(session.last_server or 0)
        is_away = server is not None and (server.paused or not server.serving)
        return is_away and session.id in self._stuck
