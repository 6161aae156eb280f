"""Gives each session of a recording its short name, and tracks its server.

A session has the name that `do --client` or `run` gave its client, or else a number.
Sessions are numbered in the order in which they appear, so all views agree on a name.
"""

from collections.abc import Iterable, Mapping

from labctl.core.events.lab_events import ProgramChanged, VerbGiven
from node.client_events import BY_NOBODY, BY_SERVER, ClientDid, ClientUnrecorded
from node.events import Record, SessionClosed, SessionOpened


def is_of_program(event: SessionOpened) -> bool:
    """Return whether a program of `labctl run` has opened a new session."""
    return bool(event.name) and event.recorded_by == BY_SERVER


class Sessions:
    """The sessions of a recording, up to the last record that was applied."""

    def __init__(self, names: Mapping[int, str] | None = None) -> None:
        """`names` are those of the whole recording, if only an excerpt is applied."""
        self.names = dict(names or {})  # by session, also of those that have ended
        self.named: set[int] = set()  # the sessions whose names are not numbers
        self.servers: dict[int, int] = {}  # by open session, the newest last
        self.outside: set[int] = set()  # their clients are not labctl's
        self.unrecorded: set[int] = set()  # their requests are not recorded just now
        self.programs: set[str] = set()  # their names
        self._given_names: set[str] = set()
        self._numbered = 0
        self._awaited_name = ""  # of the client that the current command is for

    @classmethod
    def of(cls, records: Iterable[Record]) -> "Sessions":
        """Return the sessions after these records."""
        sessions = cls()
        for record in records:
            sessions.update(record)
        return sessions

    def name_of(self, session: int) -> str:
        """Return a session's short name; "" if the recording lacks the session."""
        return self.names.get(session, "")

    def of_client(self, name: str) -> set[int]:
        """Return the sessions that have had this short name."""
        return {session for session, own_name in self.names.items() if own_name == name}

    def update(self, record: Record) -> None:
        """Apply one record."""
        match event := record.event:
            case VerbGiven(verb="do", words=("--client", name, _)):
                self._awaited_name = name
            case VerbGiven():
                self._awaited_name = ""
            case ClientDid(by_server=False):
                if event.session and event.session not in self.names:  # on Java
                    self._add(event.session, self._awaited_name)
                self._awaited_name = ""
            case ProgramChanged():
                self.programs.add(event.client)
            case SessionOpened():
                self._open(event, record.node)
            case SessionClosed():
                self.servers.pop(event.session, None)
            case ClientUnrecorded(what="requests", is_over=False):
                self.unrecorded.add(event.session)
            case ClientUnrecorded(what="requests"):
                self.unrecorded.discard(event.session)
            case _:
                pass

    def renumber(self, session: int) -> None:
        """Give a number to a session that was wrongly taken for a named client's."""
        self.named.discard(session)
        self._add(session, "")

    def _open(self, event: SessionOpened, sid: int) -> None:
        session = event.session
        self.servers[session] = sid
        if event.recorded_by == BY_SERVER:
            self.outside.add(session)
        self.unrecorded.discard(session)
        if event.recorded_by == BY_NOBODY:
            self.unrecorded.add(session)
        # Up to 0.9.0, only the command before a session says whose it is.
        is_guessed = not (event.recorded_by or event.reattached)
        name = self._awaited_name if is_guessed else event.name
        if name or session not in self.names:
            self._add(session, name)

    def _add(self, session: int, name: str) -> None:
        if name:
            self.named.add(session)
            self._given_names.add(name)
        else:
            self._numbered += 1
            while str(self._numbered) in self._given_names:  # as in `--client 1`
                self._numbered += 1
        self.names[session] = name or str(self._numbered)
