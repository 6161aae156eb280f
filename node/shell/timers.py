"""A node's clock and its timers; a lab may pause and resume both.

All of a server's timing uses this clock: ticks, time limits and session expiry.  No
time passes while the clock is paused, so no timer is overdue when it resumes.
"""

import asyncio
import time
from collections.abc import Callable


def monotonic_ms() -> int:
    """Return the monotonic time in milliseconds."""
    return time.monotonic_ns() // 1_000_000


class Timers:
    """Named timers of one node, on a clock that can be stopped."""

    def __init__(
        self, fire: Callable[[str], None], clock_ms: Callable[[], int] | None = None
    ) -> None:
        """`fire(name)` is called when a timer expires."""
        self.fire = fire
        self.clock_ms = clock_ms or monotonic_ms
        self.paused_at_ms: int | None = None  # what a paused clock shows
        self._offset_ms = 0  # total time spent paused
        self._due_ms: dict[str, int] = {}
        self._handles: dict[str, asyncio.TimerHandle] = {}

    def now_ms(self) -> int:
        """Return the node's monotonic time, which excludes pauses."""
        if self.paused_at_ms is not None:
            return self.paused_at_ms
        return self.clock_ms() - self._offset_ms

    def set(self, name: str, after_ms: int) -> None:
        """Set a timer; setting it again replaces it."""
        self.stop(name)
        self._due_ms[name] = self.now_ms() + after_ms
        if self.paused_at_ms is None:
            self._schedule(name, after_ms)

    def stop(self, name: str) -> None:
        """Cancel a timer."""
        self._due_ms.pop(name, None)
        handle = self._handles.pop(name, None)
        if handle is not None:
            handle.cancel()

    def stop_all(self) -> None:
        """Cancel all timers."""
        for name in [*self._due_ms]:
            self.stop(name)

    def left_ms(self) -> dict[str, int]:
        """Return each timer's remaining time, soonest first."""
        now_ms = self.now_ms()
        remaining_ms = {
            name: max(0, due - now_ms) for name, due in self._due_ms.items()
        }
        return dict(sorted(remaining_ms.items(), key=lambda item: item[1]))

    def pause(self) -> None:
        """Stop the clock; nothing happens if it is stopped already."""
        if self.paused_at_ms is None:
            self.paused_at_ms = self.now_ms()
            for handle in self._handles.values():
                handle.cancel()
            self._handles.clear()

    def resume(self) -> None:
        """Resume the clock from where it was paused."""
        if self.paused_at_ms is None:
            return
        self._offset_ms = self.clock_ms() - self.paused_at_ms
        self.paused_at_ms = None
        for name, left_ms in self.left_ms().items():
            self._schedule(name, left_ms)

    def advance(self, by_ms: int) -> list[str]:
        """Advance a paused clock; fire the timers that are due and return them."""
        if self.paused_at_ms is None:
            raise AssertionError("the clock goes by itself")
        self.paused_at_ms += by_ms
        due_names = [name for name, left_ms in self.left_ms().items() if not left_ms]
        for name in due_names:
            if name in self._due_ms:  # else one that fired before it stopped it
                self._fire(name)
        return due_names

    def _schedule(self, name: str, after_ms: int) -> None:
        loop = asyncio.get_running_loop()
        self._handles[name] = loop.call_later(after_ms / 1000, self._fire, name)

    def _fire(self, name: str) -> None:
        self._handles.pop(name, None)
        del self._due_ms[name]
        self.fire(name)
