"""Hands each client's requests and sessions to the searches for harm."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.events.requests import client_of
from labctl.core.events.session import Session, SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import is_sequential, parent_of
from labctl.core.narration.harms.harm import Harm
from labctl.core.narration.harms.lapsed_writes import LapsedWrites
from labctl.core.narration.harms.lines import Lines, Vacancy
from labctl.core.narration.harms.missed_changes import MissedChanges
from labctl.core.narration.harms.repeated_creates import RepeatedCreates
from node.events.client_events import ClientDid, ClientUnrecorded, WatchFired
from node.events.events import Record, SessionRefused


class _Client(NamedTuple):
    """What is known of one client since it started, or since its last gap."""

    missed: MissedChanges
    lines: Lines
    creates: RepeatedCreates


class HarmSearch:
    """Follows the clients that last, such as programs and zkCli."""

    def __init__(self, sessions: Sessions) -> None:
        self._sessions = sessions
        self._clients: dict[str, _Client] = {}
        self._lapsed = LapsedWrites(sessions)
        self._vacancies: dict[str, Vacancy] = {}  # by the parent of a line
        self._refused: set[int] = set()  # sessions that have seen more than a server
        self._tree = sessions.trees.decided

    def update(self, record: Record, changes: Iterable[SessionChange]) -> None:
        """Apply a record that the sessions have applied, with what it has changed."""
        self._follow_tree()
        for change in changes:
            self._lapsed.apply_change(change)
            if client := self._client_of(change.after):
                client.missed.apply_change(change)
                if isinstance(change.record.event, WatchFired):
                    client.lines.apply_notification(change.record.event)
        match event := record.event:
            case ClientDid():
                self._apply_request(event)
            case ProgramChanged(state="started"):  # its code may have been fixed
                self._forget(event.client)
            case SessionRefused(why="saw-newer-zxid"):
                self._refused.add(event.session)
            case SessionRefused():
                self._refused.discard(event.session)
            case ClientUnrecorded():
                self._forget(self._sessions.name_of(event.session))
            case _:
                pass

    def harms(self, cluster: ClusterState) -> list[Harm]:
        """Return what holds now, one sentence for each client and znode."""
        found: dict[tuple[str, str], Harm] = {}
        for harm in (*self._lapsed.harms(), *self._waits(cluster)):
            # All who stand behind the same leftovers need the same repair.
            client = "" if "command" in harm.text.params else harm.client
            found.setdefault((client, harm.path), harm)
        return list(found.values())

    def _waits(self, cluster: ClusterState) -> Iterator[Harm]:
        """A client that cannot act now may still catch up, so it is left out."""
        for name, client in self._clients.items():
            session = self._sessions.latest_of(name)
            yield from client.creates.harms()
            if self._sessions.is_silent(session, cluster) or not self._client_of(
                session
            ):
                continue
            if session.is_lost and session.id in self._refused:
                yield Harm.of("harm.ahead", name, "/")
            if session.server is not None and not session.is_over:
                yield from client.missed.harms(session)
                yield from client.lines.harms(session, self._vacancies)

    def _client_of(self, session: Session) -> _Client | None:
        """Return None unless all that the session's client does is recorded."""
        sessions = self._sessions
        is_recorded = not (session.is_unrecorded or session.has_unknown_watches)
        may_be_on_java = session.is_outside and bool(sessions.trees.java)
        if session.is_orphan or may_be_on_java or not is_recorded:
            return None
        if not sessions.is_lasting(session):
            return None
        name = sessions.name_of(session.id)
        if name not in self._clients:
            self._clients[name] = self._new_client(name)
        return self._clients[name]

    def _new_client(self, name: str) -> _Client:
        sessions = self._sessions
        missed, lines = MissedChanges(name, sessions), Lines(name, sessions)
        return _Client(missed, lines, RepeatedCreates(name, sessions))

    def _apply_request(self, request: ClientDid) -> None:
        session = self._sessions.get(request.session)
        if not request.session:
            session = self._sessions.latest_of(client_of(request))
        if client := self._client_of(session):
            client.creates.apply_request(request)
            if not request.outcome.is_unknown:
                client.missed.apply_request(request)
                client.lines.apply_request(request)
                self._lapsed.apply_request(self._sessions.name_of(session.id), request)

    def _forget(self, name: str) -> None:
        self._clients.pop(name, None)
        self._lapsed.forget(name)

    def _follow_tree(self) -> None:
        trees = self._sessions.trees
        before, self._tree = self._tree, trees.decided
        if before is trees.decided:
            return
        if not trees.decided.continues(before):  # zxids and paths will be used again
            self._vacancies.clear()
            self._clients = {name: self._new_client(name) for name in self._clients}
            return
        for path in filter(is_sequential, trees.deleted):
            if before.line(parent_of(path))[0] == path:
                self._vacancies[parent_of(path)] = Vacancy(path, before.zxid)
