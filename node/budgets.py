"""Budgets for how often something may happen."""

from typing import NamedTuple

SECOND_MS = 1000


class Rate(NamedTuple):
    """How much of something may happen at once, and then in each second."""

    burst: int
    per_s: int


class Budget:
    """A token bucket. What it gives is also taken from the one that it shares in."""

    def __init__(self, rate: Rate, shared: "Budget | None" = None) -> None:
        self.rate = rate
        self.shared = shared
        self._left = float(rate.burst)
        self._at_ms = 0

    def take(self, now_ms: int, tokens: int = 1) -> bool:
        """Take tokens; False if there are too few."""
        earned = (now_ms - self._at_ms) * self.rate.per_s / SECOND_MS
        self._left = min(self.rate.burst, self._left + earned)
        self._at_ms = now_ms
        if self._left < tokens:
            return False
        if self.shared and not self.shared.take(now_ms, tokens):
            return False
        self._left -= tokens
        return True
