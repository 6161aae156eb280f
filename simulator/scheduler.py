"""Virtual time: a queue of callbacks, run in the order in which they are due."""

import heapq
from collections.abc import Callable
from typing import Any

US_PER_MS = 1000
US_PER_S = 1_000_000


class Scheduler:
    """The virtual clock and the callbacks that are scheduled on it."""

    def __init__(self) -> None:
        self.now_us = 0
        self.scheduled_count = 0  # callbacks so far; orders those that are due together
        self.queue: list[tuple[int, int, Callable[..., None], tuple[Any, ...]]] = []

    @property
    def steps(self) -> int:
        """The number of callbacks that have run."""
        return self.scheduled_count - len(self.queue)

    def at(self, due_us: int, callback: Callable[..., None], *args: Any) -> None:
        """Schedule a callback; callbacks that are due together keep their order."""
        self.scheduled_count += 1
        heapq.heappush(self.queue, (due_us, self.scheduled_count, callback, args))

    def later(self, after_ms: int, callback: Callable[..., None], *args: Any) -> None:
        """Schedule a callback after a delay."""
        self.at(self.now_us + after_ms * US_PER_MS, callback, *args)

    def run(self, until_us: int, done: Callable[[], bool] = lambda: False) -> None:
        """Run the callbacks that are due up to that time; stop early once `done`."""
        while not done():
            if not self.queue or self.queue[0][0] > until_us:
                self.now_us = max(self.now_us, until_us)
                return
            due_us, _, callback, args = heapq.heappop(self.queue)
            self.now_us = max(self.now_us, due_us)
            callback(*args)
