"""Says whose each session of a recording is, and gives it its short name.

A session has the name that `do --client` or `run` gave its client, or else a number.
Sessions are numbered in the order in which they appear, so all views agree on a name.
"""

from collections.abc import Iterable

from labctl.core.events.lab_events import ProgramChanged, VerbGiven
from node.events.client_events import BY_SERVER, ClientDid
from node.events.events import Record, SessionOpened


class Owners:
    """The part of `Sessions` that needs only commands and the sessions' starts."""

    def __init__(self) -> None:
        self.names: dict[int, str] = {}  # by session, also of those that have ended
        self.named: set[int] = set()  # the sessions whose names are not numbers
        self.program_of: dict[int, str] = {}  # by session, if `run` started its client
        self.programs: set[str] = set()  # their names
        self._given_names: set[str] = set()
        self._numbered = 0
        self._awaited_name = ""  # of the client that the current command is for

    @classmethod
    def of(cls, records: Iterable[Record]) -> "Owners":
        """Return the owners after these records."""
        owners = cls()
        for record in records:
            owners.update(record)
        return owners

    def name_of(self, session: int) -> str:
        """Return a session's short name; "" if the recording lacks the session."""
        return self.names.get(session, "")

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
                self._open(event)
            case _:
                pass

    def renumber(self, session: int) -> None:
        """Give a number to a session that was wrongly taken for a named client's."""
        self.named.discard(session)
        self._add(session, "")

    def _open(self, event: SessionOpened) -> None:
        if event.name and event.recorded_by == BY_SERVER:
            self.program_of[event.session] = event.name
        # Up to 0.9.0, only the command before a session says whose it is.
        is_guessed = not (event.recorded_by or event.reattached)
        name = self._awaited_name if is_guessed else event.name
        if name or event.session not in self.names:
            self._add(event.session, name)

    def _add(self, session: int, name: str) -> None:
        if name:
            self.named.add(session)
            self._given_names.add(name)
        else:
            self._numbered += 1
            while str(self._numbered) in self._given_names:  # as in `--client 1`
                self._numbered += 1
        self.names[session] = name or str(self._numbered)
