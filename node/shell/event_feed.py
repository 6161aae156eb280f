"""Serves a node's event file to its lab, which cannot open files in a container.

`GET /quorumlab/events?from=A&size=B` returns the file from byte A on. If the file has B
bytes, the lab has all of it, and the response waits up to a second for more.
"""

import asyncio
import re
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from node.shell.eventlog import EventLog
from node.shell.http import BodyConsumer, Response

_QUERY = re.compile(r"from=(\d{1,15})&size=(\d{1,15})")
_WAIT_S = 1.0
_RESPONSE_BYTES_MAX = 512 << 10


def respond(events: EventLog, query: str) -> Response | BodyConsumer:
    """Return the requested part of the event file, or the request that waits for it."""
    numbers = _QUERY.fullmatch(query)
    if numbers is None:
        return 400, "text/plain", b"the query must be from=BYTES&size=BYTES\n"
    if events.target in ("", "stderr"):
        return 404, "text/plain", b"quorumlab.events names no file\n"
    start, known_size = map(int, numbers.groups())
    with suppress(OSError):
        if Path(events.target).stat().st_size == known_size:
            return _WaitingRequest(events, start)
    return _read(events, start)


def _read(events: EventLog, start: int) -> Response:
    try:
        with Path(events.target).open("rb") as file:
            file.seek(start)
            return 200, "application/jsonl", file.read(_RESPONSE_BYTES_MAX)
    except OSError as error:
        return 404, "text/plain", f"{error}\n".encode()


class _WaitingRequest:
    """Replies as soon as an event is written, since the node may exit right after."""

    def __init__(self, events: EventLog, start: int) -> None:
        self.events = events
        self.start = start

    def feed(self, _piece: bytes) -> None:
        return None

    def end(self, reply: Callable[[Response], None]) -> None:
        def answer() -> None:
            timer.cancel()
            self.events.listeners.remove(answer)
            reply(_read(self.events, self.start))

        timer = asyncio.get_running_loop().call_later(_WAIT_S, answer)
        self.events.listeners.append(answer)
