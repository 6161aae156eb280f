"""The message tap: publishes the bytes of each peer message while a lab watches.

The watcher renews its request every second, so the tap closes if the watcher dies.
"""

import re
import time
from collections.abc import Callable, Iterable
from typing import Any

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import MessageTapped
from node.faults.commands import checked, document, number

DURATION_MAX_MS = 60_000
SHOWN_BYTES = 256  # of one message
MESSAGES_MAX, WINDOW_S = 20, 0.1  # messages published in a tenth of a second
SKIPPED_TYPES = ("PING", "")  # not published; "" is a chunk of a snapshot
# The scheme of an id that holds `user:password` or `user:hash`, and the id's length.
_CREDENTIAL_PATTERN = re.compile(rb"\0\0\0(?:\x06digest|\x04auth)(\0\0..)", re.DOTALL)


def without_credentials(data: bytes) -> bytes:
    """Overwrite the passwords and hashes in a message's ids and ACLs with `x`."""
    masked = bytearray(data)
    for match in _CREDENTIAL_PATTERN.finditer(data):
        end = min(match.end() + int.from_bytes(match[1]), len(data))
        colon = data.find(b":", match.end(), end)
        if colon >= 0:
            masked[colon + 1 : end] = b"x" * (end - colon - 1)
    return bytes(masked)


class MessageTap:
    """Publishes outgoing peer messages as events, for a limited time."""

    def __init__(
        self,
        publish: Callable[[Note], object],
        now_s: Callable[[], float] = time.monotonic,
    ) -> None:
        self.publish = publish
        self.now_s = now_s
        self._ends_at_s = self._window_start_s = 0.0
        self._published_count = self._skipped_count = 0

    @property
    def open(self) -> bool:
        """Whether messages are being published."""
        return bool(self._ends_at_s) and self.now_s() < self._ends_at_s

    def handle(self, body: bytes) -> dict[str, Any]:
        """Apply `{"for_ms": N}`: publish peer messages for the next N ms."""
        fields = checked(document(body), "a tap", ("for_ms",))
        for_ms = number(fields, "for_ms", DURATION_MAX_MS, minimum=1)
        self._ends_at_s = self.now_s() + for_ms / 1000
        return self.list_active()

    def clear(self) -> None:
        """Stop publishing messages."""
        self._ends_at_s = 0.0

    def list_active(self) -> dict[str, Any]:
        """Return how much longer the tap stays enabled."""
        remaining_s = (
            max(0.0, self._ends_at_s - self.now_s()) if self._ends_at_s else 0.0
        )
        return {"left_ms": round(remaining_s * 1000)}

    def sent(self, to: int, messages: Iterable[tuple[str, bytes]]) -> None:
        """Publish messages that are sent to a peer, up to a rate limit."""
        for kind, data in messages:
            if kind in SKIPPED_TYPES:
                continue
            if self.now_s() - self._window_start_s >= WINDOW_S:
                self._window_start_s = self.now_s()
                self._published_count = 0
            if self._published_count >= MESSAGES_MAX:
                self._skipped_count += 1
                continue
            self._published_count += 1
            shown = without_credentials(data[:SHOWN_BYTES]).hex()
            event = MessageTapped(to, kind, len(data), shown, self._skipped_count)
            self._skipped_count = 0
            self.publish(note(event, EXTERNAL_CAUSE))
