"""The short names of a running lab's sessions, for commands that read no recording."""

from itertools import chain, filterfalse

from labctl.core.events.lines import is_client_traffic
from labctl.core.events.recording import parse
from labctl.core.events.session_owners import Owners
from labctl.core.runtimes.base import Runtime
from labctl.core.runtimes.java.streams import event_streams
from node.events.events import Record


def read_owners(runtime: Runtime) -> Owners:
    """Return whose a lab's sessions are; only the lines that say so are decoded."""
    own, *streams = event_streams(runtime)
    own = filterfalse(is_client_traffic, own)
    opened = (line for line in chain(*streams) if '"event":"SessionOpened"' in line)
    return Owners.of(parse("", chain(own, opened)).records)


class SessionNames:
    """Names the sessions in a monitor's events, and reads the past only for that."""

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._owners: Owners | None = None

    def observe(self, record: Record) -> None:
        """Apply a new record."""
        if self._owners:
            self._owners.update(record)

    def name_of(self, session: int) -> str:
        """Return a session's short name; "" if it has none."""
        if self._owners is None:
            self._owners = read_owners(self._runtime)
        return self._owners.name_of(session)
