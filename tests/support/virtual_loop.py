"""An asyncio loop with a virtual clock that jumps to the next timer.

It supports only timers: no sockets and no threads.
"""

import asyncio
import selectors
from collections.abc import Coroutine
from typing import Any


class _VirtualSelector(selectors.SelectSelector):
    """A selector that advances the virtual clock instead of waiting."""

    now_s = 0.0

    def select(
        self, timeout: float | None = None
    ) -> list[tuple[selectors.SelectorKey, int]]:
        ready = super().select(0)
        if not ready:
            assert timeout is not None, "all wait, and no timer will end it"
            self.now_s += timeout
        return ready


class VirtualTimeLoop(asyncio.SelectorEventLoop):
    """An event loop that runs on the virtual clock."""

    def __init__(self) -> None:
        self._virtual_selector = _VirtualSelector()
        super().__init__(self._virtual_selector)
        # Timers fire early by this much, which is 16 ms for Windows' own clock.
        self._clock_resolution = 1e-9

    def time(self) -> float:
        return self._virtual_selector.now_s


def now_ms() -> int:
    """Return the running loop's time in milliseconds."""
    return round(asyncio.get_running_loop().time() * 1000)


def run(work: Coroutine[Any, Any, None]) -> None:
    """Run a coroutine in a new virtual-time loop."""
    with asyncio.Runner(loop_factory=VirtualTimeLoop) as runner:
        runner.run(work)
