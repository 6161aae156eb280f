"""Reads what a container, a service or a pod prints: its log, perhaps its events."""

import queue
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple, Protocol

from labctl.base.system.atomic import append_lines
from labctl.core.runtimes.base import LineTail
from labctl.core.runtimes.files import saved_lines

_CHECK_INTERVAL_S = 0.2  # asking for the present run costs milliseconds
_OPEN_CHECK_S = 5.0  # a stream ends with its run, unless its host has fallen silent


class Output(NamedTuple):
    """The output stream of one run of a node."""

    run: str  # changes with every start
    # Yields its chunks from this position on (None: all), and ends when the run does.
    chunks: Callable[[float | None], Iterator[bytes]]
    end: Callable[[], float | None]  # the position after everything written so far


class NodeOutput(Protocol):
    """The two output streams of a lab's nodes."""

    def lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        """Return a node's events or log: at least the `last` lines, if given."""

    def open_stream(self, sid: int, *, events: bool) -> Output | None:
        """Return a node's events or log as a stream; None before it starts."""


class EventSource(Protocol):
    """The place from which a runtime gets its nodes' events."""

    def follow(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""

    def history(self, sid: int) -> Iterable[str]:
        """Return all events that the node has written so far."""

    def collect(self, sid: int) -> None:
        """Save the events that might otherwise be lost with the node."""


class LoggedEvents:
    """The events of nodes that print them beside their log.

    A log goes with its container, and cannot be read while its host is away. So every
    event that is read is also added to a copy in the lab's folder. Two commands may add
    the same line, which then counts once.
    """

    def __init__(self, output: NodeOutput, folder: Path) -> None:
        self.output = output
        self.folder = folder  # the lab's

    def follow(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""
        tail = OutputTail(lambda: self.output.open_stream(sid, events=True))
        return _SavingTail(tail, set(self.history(sid)), partial(self._save, sid))

    def history(self, sid: int) -> list[str]:
        """Return the events of the node's earlier containers and its current one."""
        saved = dict.fromkeys(saved_lines(self._path(sid)))
        lines = self.output.lines(sid, events=True)
        new_lines = [line for line in lines if _is_event(line) and line not in saved]
        self._save(sid, new_lines)
        return [*saved, *new_lines]

    def collect(self, sid: int) -> None:
        """Add the events in the node's log to the copy."""
        self.history(sid)

    def _save(self, sid: int, lines: list[str]) -> None:
        if lines and self.folder.exists():  # else `down` has removed the lab
            with suppress(OSError):  # on a full disk, the log still has them
                append_text(self._path(sid), lines)

    def _path(self, sid: int) -> Path:
        return self.folder / f"n{sid}" / "events.jsonl"


class _SavingTail:
    """Passes on and saves the new events; a stream that is reopened repeats some."""

    def __init__(
        self, tail: LineTail, known: set[str], save: Callable[[list[str]], None]
    ) -> None:
        self.tail = tail
        self.known = known
        self.save = save

    def read(self) -> list[str]:
        lines = dict.fromkeys(filter(_is_event, self.tail.read()))
        new_lines = [line for line in lines if line not in self.known]
        self.known.update(new_lines)
        self.save(new_lines)
        return new_lines

    def close(self) -> None:
        self.tail.close()


def _is_event(line: str) -> bool:
    return line.startswith("{")


class OutputTail:
    """Follows a node's output across restarts, with one reading thread per run."""

    def __init__(self, find: Callable[[], Output | None]) -> None:
        """Follow the node's current run from now on, and later runs from the start."""
        self.find = find
        self.received_chunks: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self.partial_line = b""
        self.current_run = ""
        self.closed = False
        self.checked_s = time.monotonic()
        self.reader: threading.Thread | None = None
        if (output := find()) is not None:
            self._start(output, output.end())

    def read(self) -> list[str]:
        """Return the complete lines that arrived."""
        self._follow_current_run()
        while not self.received_chunks.empty():
            self.partial_line += self.received_chunks.get_nowait()
        *full_lines, self.partial_line = self.partial_line.split(b"\n")
        return [line.decode("utf-8", "replace") for line in full_lines]

    def close(self) -> None:
        """Stop following; the reader threads exit when their streams end."""
        self.closed = True

    def _follow_current_run(self) -> None:
        """Switch to the node's current run if it has changed."""
        now = time.monotonic()
        running = self.reader is not None and self.reader.is_alive()
        if now < self.checked_s + (_OPEN_CHECK_S if running else _CHECK_INTERVAL_S):
            return
        self.checked_s = now
        output = self.find()
        if output is not None and output.run != self.current_run:
            self._start(output, None)

    def _start(self, output: Output, position: float | None) -> None:
        self.current_run = output.run
        self.reader = threading.Thread(
            target=self._read_chunks, args=(output, position), daemon=True
        )
        self.reader.start()

    def _read_chunks(self, output: Output, position: float | None) -> None:
        for chunk in output.chunks(position):
            if self.closed:
                return
            self.received_chunks.put(chunk)


def lines_of(output: bytes) -> list[str]:
    """Decode a container's output; a Unicode line separator does not end a line."""
    return [line.decode("utf-8", "replace") for line in output.splitlines()]


def append_text(path: Path, lines: Iterable[str]) -> None:
    """Append lines to a saved output."""
    path.parent.mkdir(parents=True, exist_ok=True)
    append_lines(path, "".join(f"{line}\n" for line in lines).encode())
