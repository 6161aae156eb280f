"""The short names of a running lab's sessions, for commands that read no recording."""

from itertools import chain

from labctl.core.events.recording import parse
from labctl.core.events.sessions import Sessions
from labctl.core.runtimes.base import Runtime
from labctl.core.runtimes.java.streams import event_streams
from node.events import Record


def read_sessions(runtime: Runtime) -> Sessions:
    """Return a lab's sessions; only the few lines that name them are decoded."""
    own, *streams = event_streams(runtime)
    opened = (line for line in chain(*streams) if '"event":"SessionOpened"' in line)
    return Sessions.of(parse("", chain(own, opened)).records)


class SessionNames:
    """Names the sessions in a monitor's events, and reads the past only for that."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._sessions: Sessions | None = None

    def observe(self, record: Record) -> None:
        """Apply a new record."""
        if self._sessions:
            self._sessions.update(record)

    def name_of(self, session: int) -> str:
        """Return a session's short name; "" if it has none."""
        if self._sessions is None:
            self._sessions = read_sessions(self._runtime)
        return self._sessions.name_of(session)
