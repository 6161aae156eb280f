"""Tracks which server each open session uses, and which named client owns it."""

from labctl.events.lab_events import VerbGiven
from node.client_events import ClientDid
from node.events import Record, SessionClosed, SessionOpened


class Sessions:
    """The open sessions of a recording, up to the last record that was applied."""

    def __init__(self) -> None:
        self.servers: dict[int, int] = {}  # by session, the newest last
        self.names: dict[int, str] = {}  # by session
        self._awaited_name = ""  # of the client that the current command is for
        self._numbered = 0  # clients without a name

    def name_of(self, session: int) -> str:
        """Return the name of a session's client; an unknown one gets a new number."""
        if session in self.names:
            return self.names[session]
        self._numbered += 1
        while str(self._numbered) in self.names.values():  # as in `--client 1`
            self._numbered += 1
        if session in self.servers:
            self.names[session] = str(self._numbered)
        return str(self._numbered)

    def update(self, record: Record) -> None:
        """Apply one record."""
        match record.event:
            case VerbGiven(verb="do", words=("--client", name, _)):
                self._awaited_name = name
            case VerbGiven() | ClientDid():
                self._awaited_name = ""
            case SessionOpened(session=session, reattached=reattached):
                self.servers[session] = record.node
                if self._awaited_name and not reattached:
                    self.names[session] = self._awaited_name
            case SessionClosed(session=session):
                self.servers.pop(session, None)
                self.names.pop(session, None)
            case _:
                pass
