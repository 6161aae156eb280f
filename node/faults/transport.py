"""The interfaces through which faults are injected into peer connections."""

from collections.abc import Callable, Iterable
from typing import Protocol

# Splits what is written into messages, each with the name of its type.
SplitMessages = Callable[[bytes], Iterable[tuple[str, bytes]]]


class Transport(Protocol):
    """A connection's sending side: asyncio's transport, or one with faults."""

    def write(self, data: bytes) -> None:
        """Write data, possibly after a delay."""

    def close(self) -> None:
        """Close once everything was written."""

    def abort(self) -> None:
        """Close at once, discarding unsent data."""

    def is_closing(self) -> bool:
        """Return whether this side is closing or closed."""

    def pause_reading(self) -> None:
        """Pause reading from the connection."""

    def get_write_buffer_size(self) -> int:
        """Return how many bytes wait to be written."""


class InjectionPoint(Protocol):
    """The hooks that peer ports call before they connect or write to a peer."""

    def wrap(self, transport: Transport, split: SplitMessages) -> Transport:
        """Return the transport that a connection must write to."""

    def identify_peer(self, transport: Transport, sid: int) -> bool:
        """Identify a connection's peer; return False if a fault blocks that peer."""

    def lost(self, transport: Transport | None) -> None:
        """Forget a connection that has ended."""

    async def wait_reachable(self, sid: int) -> None:
        """Wait until a connection attempt would reach this peer."""
