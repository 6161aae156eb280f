"""A token bucket for handshakes: an initial burst, then a steady rate.

Based on ZooKeeper's BlueThrottle, without its random drops.
"""

from typing import NamedTuple


class ThrottleLimits(NamedTuple):
    """The `connection_throttle_*` settings from zoo.cfg."""

    tokens: int = 0  # how many the bucket holds; 0: no limit
    fill_ms: int = 1
    fill_count: int = 1  # tokens added per interval
    weighted: bool = False  # a session's cost depends on its kind
    global_weight: int = 3
    local_weight: int = 1
    renew_weight: int = 2


class TokenBucket:
    """A token bucket that limits the rate of new sessions."""

    def __init__(self, limits: ThrottleLimits) -> None:
        """Start with a full bucket."""
        self.limits = limits
        weight = limits.global_weight if limits.weighted else 1
        self.capacity = limits.tokens * weight
        self.fill_count = limits.fill_count * weight
        self.tokens = self.capacity
        self.last_refill_ms = 0

    def take(self, now_ms: int, *, is_renewal: bool, local: bool) -> bool:
        """Take a session's cost in tokens; False if there are not enough."""
        if not self.capacity:
            return True
        elapsed_ms = now_ms - self.last_refill_ms
        if elapsed_ms > self.limits.fill_ms:
            refill = elapsed_ms * self.fill_count // self.limits.fill_ms
            self.tokens = min(self.tokens + refill, self.capacity)
            self.last_refill_ms = now_ms
        tokens_needed = self._cost(is_renewal=is_renewal, local=local)
        if self.tokens < tokens_needed:
            return False
        self.tokens -= tokens_needed
        return True

    def _cost(self, *, is_renewal: bool, local: bool) -> int:
        limits = self.limits
        if not limits.weighted:
            return 1
        if is_renewal:
            return limits.renew_weight
        return limits.local_weight if local else limits.global_weight
