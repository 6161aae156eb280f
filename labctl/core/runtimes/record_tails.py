"""Follows event streams as records: decoded from lines, or handed over in memory."""

from typing import Protocol

from labctl.base.system import clock
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.events.recording import decode_line
from labctl.core.runtimes.base import LineTail, Runtime
from labctl.core.runtimes.java.streams import EventTail
from node.events.events import Record


class RecordTail(Protocol):
    """Follows a stream of events from some point on; never blocks."""

    def read(self) -> list[Record]:
        """Return the events that arrived since the last call."""

    def close(self) -> None:
        """Stop following the stream."""


def node_tail(runtime: Runtime, sid: int) -> RecordTail:
    """Follow a node's events from now on, across restarts."""
    virtual_clock = clock.current_virtual()
    if virtual_clock and has(runtime.name, VirtualTime):
        return ListTail(virtual_clock.machine.events[sid])
    return DecodingTail(EventTail(runtime, sid))


class DecodingTail:
    """Follows lines of JSON, and skips those that are not events."""

    def __init__(self, lines: LineTail) -> None:
        self._lines = lines

    def read(self) -> list[Record]:
        """Return the events that arrived since the last call."""
        return [record for record in map(decode_line, self._lines.read()) if record]

    def close(self) -> None:
        """Stop following the lines."""
        self._lines.close()


class ListTail:
    """Follows the list to which a simulated server adds its events."""

    def __init__(self, records: list[Record]) -> None:
        self._records = records
        self._position = len(records)

    def read(self) -> list[Record]:
        """Return the events that arrived since the last call."""
        new_records = self._records[self._position :]
        self._position += len(new_records)
        return new_records

    def close(self) -> None:
        """Do nothing: no file is open."""
