"""Append the lab's own events to `lab.jsonl`, and read them back."""

import contextlib
import itertools
import math
import re
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from labctl.base.system import clock
from labctl.base.system.atomic import append_lines
from labctl.base.system.small_files import read_file
from labctl.core.events.lab_events import LAB_EVENTS
from node.events.events import Record, decode, encode

FILE = "lab.jsonl"
_PENDING_FILE = "pending"  # holds the time of an action that is not recorded yet
_PENDING_MAX_MS = 5000  # an older one was left by a command that was killed
# They record on behalf of commands.
_WRAPPER_MODULES = ("labctl.core.lab.open_lab", "labctl.core.faults.signals")
LAB = 0  # the `node` of the lab's own records; a server may have this id too


class Recorder:
    """Appends events to `lab.jsonl`; concurrent commands never interleave lines."""

    def __init__(
        self, lab: str, folder: Path, boot: str = "", *, durable: bool = False
    ) -> None:
        self.durable = durable
        self.lab = lab
        self.folder = folder
        self.boot = boot or clock.token(4)  # of this command
        self.numbers = itertools.count(1)

    def record(self, event: Any, *cause: str, at_ms: float | None = None) -> str:
        """Record an event; return its id, for use as the cause of others."""
        if at_ms is None:
            at_ms = clock.current().stamp_ms()
        return self.append(event, next(self.numbers), at_ms, _caller_location(), *cause)

    def record_action(
        self, event: Any, action: Callable[[], None], *cause: str
    ) -> None:
        """Run an action, and record the event unless it fails.

        The event has the time at which the action began, so it precedes its effects.
        """
        seq = next(self.numbers)
        with self.pending() as at_ms:
            action()
            self.append(event, seq, at_ms, _caller_location(), *cause)

    @contextlib.contextmanager
    def pending(self, at_ms: float | None = None) -> Iterator[float]:
        """Yield the time of events that the block records once they have happened."""
        if at_ms is None:
            at_ms = clock.current().stamp_ms()
        pending = self.folder / _PENDING_FILE
        with contextlib.suppress(OSError):  # it only keeps live views in order
            pending.write_bytes(str(at_ms).encode())
        try:
            yield at_ms
        finally:
            with contextlib.suppress(OSError):
                pending.unlink()

    def append(self, event: Any, seq: int, at_ms: float, src: str, *cause: str) -> str:
        """Append an event with a given time, unless the lab is gone; return its id."""
        name = f"{LAB}.{self.boot}.{seq}"
        self.store(
            Record(name, self.lab, LAB, self.boot, seq, at_ms, cause, src, event)
        )
        return name

    def dated(self, event: Any, at_ms: float) -> Record:
        """Return the record of an event that happened earlier, without storing it."""
        seq = next(self.numbers)
        name = f"{LAB}.{self.boot}.{seq}"
        return Record(
            name, self.lab, LAB, self.boot, seq, round(at_ms, 3), (), "", event
        )

    def store(self, record: Record) -> None:
        """Append a record, unless the lab is gone."""
        line = encode(record).encode() + b"\n"
        with contextlib.suppress(FileNotFoundError):
            append_lines(self.folder / FILE, line, durable=self.durable)


def pending_since_ms(folder: Path) -> float:
    """Return when the action that is being recorded began; infinity if there is none.

    A live view holds later events back, or it would show effects before their cause.
    """
    try:
        at_ms = float((folder / _PENDING_FILE).read_bytes())
    except (OSError, ValueError):
        return math.inf
    return at_ms if clock.now_ms() - at_ms < _PENDING_MAX_MS else math.inf


def read_events(folder: Path, *markers: str) -> list[Record]:
    """Return the lab's records whose line contains one of these strings."""
    try:
        content = read_file(folder, FILE)
    except OSError:
        return []
    spans = {span for text in markers for span in _lines_with(text.encode(), content)}
    lines = (content[start:end] for start, end in sorted(spans))
    records = (decode(line.decode("utf-8", "replace"), LAB_EVENTS) for line in lines)
    return [record for record in records if record]


def _lines_with(marker: bytes, content: bytes) -> Iterator[tuple[int, int]]:
    """Yield where each such line starts and ends; splitting all would take longer."""
    for match in re.finditer(re.escape(marker) + rb".*", content):
        yield content.rfind(b"\n", 0, match.start()) + 1, match.end()


def _caller_location() -> str:
    frame = sys._getframe(2)  # noqa: SLF001  (as logging does)
    while frame.f_back and frame.f_globals["__name__"] in _WRAPPER_MODULES:
        frame = frame.f_back
    spec = frame.f_globals.get("__spec__")  # of a module that runs as __main__, too
    module = spec.name if spec else frame.f_globals["__name__"]
    return f"{module.replace('.', '/')}.py:{frame.f_lineno}"
