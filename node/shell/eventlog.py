"""A node's event stream: JSON Lines, one object per event, linked by cause ids."""

import contextlib
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TextIO

from node.effects import EXTERNAL_CAUSE, Note
from node.events.events import (
    Record,
    TxnsCommitted,
    TxnsLogged,
    TxnsProposed,
    advance_progress,
    encode,
)
from node.members.members import JoinProgress

# Written once per group commit: only the commit is flushed at once.
_FREQUENT_EVENTS = (TxnsProposed, TxnsLogged, TxnsCommitted)


class EventLog:
    """Writes events to a file, each with a sequence number, a time and its causes.

    If a `Note` names no cause, its cause is `because`.  That attribute is set before
    each input is handled and then advances to each event written, so the events caused
    by one input form a chain.
    """

    def __init__(self, target: str, lab: str, node: int, boot: str) -> None:
        """Write to a path, to `stderr`, or nowhere if the target is empty."""
        self.lab = lab
        self.node = node
        self.boot = boot
        self.seq = 0
        self.wall_s = time.time
        self.because: tuple[str, ...] = ()
        self.target = target
        self.out = _open(target)
        self.listeners: list[Callable[[], None]] = []  # called when events are flushed
        self._flushed_seq = 0
        self.progress = JoinProgress()

    def write(self, note: Note, message_id: str = "") -> str:
        """Write one event and return its id."""
        self.seq += 1
        event_id = message_id or f"{self.node}.{self.boot}.{self.seq}"
        cause = tuple(c for c in note.cause if c)
        if not cause and note.cause != (EXTERNAL_CAUSE,):
            cause = self.because
        self.because = (event_id,)
        if self.out is not None:
            record = Record(
                event_id,
                self.lab,
                self.node,
                self.boot,
                self.seq,
                round(self.wall_s() * 1000, 3),
                cause,
                note.src,
                note.event,
            )
            self.store(record)
            if type(note.event) not in _FREQUENT_EVENTS:
                self.progress = advance_progress(self.progress, record)
                self.flush()
            elif type(note.event) is TxnsCommitted:  # a check may follow at once
                self.flush()
        return event_id

    def store(self, record: Record) -> None:
        """Append a record to the open file."""
        assert self.out is not None
        try:
            self.out.write(encode(record) + "\n")
        except OSError:
            self._reopen()

    def flush(self) -> None:
        """Flush the buffered events, so that readers see them."""
        if self.out is not None:
            try:
                self.out.flush()
            except OSError:
                self._reopen()
        if self.listeners and self._flushed_seq != self.seq:
            self._flushed_seq = self.seq
            for listener in self.listeners.copy():
                listener()

    def _reopen(self) -> None:
        """Reopen the file after a write error, dropping the unwritten events."""
        self.close()
        self.out = None  # for good, if it cannot be opened either
        with contextlib.suppress(OSError):
            self.out = _open(self.target)

    def close(self) -> None:
        """Close the file; events that cannot be written are dropped."""
        if self.out is not None and self.out is not sys.stderr:
            with contextlib.suppress(OSError):
                self.out.close()


def message_id(sender: Any, receiver: Any, ordinal: int) -> str:
    """Return a message id that both ends of a connection can compute.

    `sender` and `receiver` are socket addresses, `ordinal` counts the messages
    in this direction from 1.
    """
    return f"m:{_format_address(sender)}>{_format_address(receiver)}#{ordinal}"


def _format_address(address: Any) -> str:
    return f"{address[0]}:{address[1]}" if address else "?"


def _open(target: str) -> TextIO | None:
    if not target:
        return None
    if target == "stderr":
        return sys.stderr
    return Path(target).open("a", encoding="utf-8", newline="\n")
