"""Writes the text log in a thread, so that a slow disk or reader stops no ping."""

import contextlib
import threading
from queue import SimpleQueue
from typing import TextIO

BACKLOG_MAX = 4 << 20  # characters; further lines are dropped until there is room


class LogWriter:
    """Writes lines to a stream in order, from a bounded queue."""

    def __init__(self, out: TextIO) -> None:
        """Start the thread."""
        self._out = out
        self._lines: SimpleQueue[str | None] = SimpleQueue()
        # Each counter is changed by one thread only, so they need no lock.
        self._queued = self._written = 0
        self._thread = threading.Thread(target=self._run, name="LogThread", daemon=True)
        self._thread.start()

    def offer(self, text: str) -> bool:
        """Queue text; return False if the backlog is full."""
        if self._queued - self._written > BACKLOG_MAX:
            return False
        self._queued += len(text)
        self._lines.put(text)
        return True

    def close(self, timeout_s: float | None = None) -> None:
        """Wait until the backlog is written, or for at most this long."""
        self._lines.put(None)
        self._thread.join(timeout_s)

    def _run(self) -> None:
        for text in iter(self._lines.get, None):
            write_now(self._out, text)
            self._written += len(text)


def write_now(out: TextIO, text: str) -> None:
    """Write and flush text, ignoring errors such as a full disk."""
    with contextlib.suppress(OSError):
        out.write(text)
        out.flush()
