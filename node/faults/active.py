"""Active faults: each lasts until it is cleared or its timer fires.

The timers run in the node, so a timed fault ends even if the tool that set it dies.
"""

import asyncio
import math
from collections.abc import Callable, Sequence
from typing import Generic, Protocol, TypeVar

from node.events.fault_events import fault_id_of
from node.faults.commands import CommandRefused

DURATION_MAX_MS = 24 * 3600 * 1000


class TimedFault(Protocol):
    """A fault that may end by itself."""

    @property
    def id(self) -> str:
        """The fault's id; a link fault appends the peer's id, as in `f1>3`."""

    @property
    def for_ms(self) -> int:
        """The fault's duration in milliseconds; 0 means until it is cleared."""


F = TypeVar("F", bound=TimedFault)


class ActiveFaults(Generic[F]):
    """All active faults of one kind; when time is up, `end(id, why)` is called."""

    def __init__(
        self, kind: str, max_faults: int, end: Callable[[str, str], None]
    ) -> None:
        """`max_faults` limits the number of faults that are active at once."""
        self.kind = kind
        self.max_faults = max_faults
        self.end = end
        self.by_id: dict[str, F] = {}
        self._timers: dict[str, asyncio.TimerHandle] = {}

    def add(self, faults: Sequence[F]) -> None:
        """Add all faults, replacing those with the same id, or raise CommandRefused."""
        if len(self.by_id) + len(faults) > self.max_faults:
            raise CommandRefused(f"more than {self.max_faults} {self.kind}")
        for fault in faults:
            self._cancel_timer(fault.id)
            self.by_id[fault.id] = fault
            if fault.for_ms:
                self._timers[fault.id] = asyncio.get_running_loop().call_later(
                    fault.for_ms / 1000, self.end, fault.id, "time-up"
                )

    def take(self, name: str) -> list[F]:
        """Remove a fault ("f1"), its part on one link ("f1>3"), or all faults ("*")."""
        removed = [
            fault
            for fault in self.by_id.values()
            if name in ("*", fault.id, fault_id_of(fault.id))
        ]
        for fault in removed:
            del self.by_id[fault.id]
            self._cancel_timer(fault.id)
        return removed

    def left_ms(self, name: str) -> int | None:
        """Return the fault's remaining time, or None if it has no time limit."""
        timer = self._timers.get(name)
        if timer is None:
            return None
        return math.ceil((timer.when() - asyncio.get_running_loop().time()) * 1000)

    def _cancel_timer(self, name: str) -> None:
        timer = self._timers.pop(name, None)
        if timer is not None:
            timer.cancel()
