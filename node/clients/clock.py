"""The session expiry clock, which does not advance while the server is stalled.

A server that is paused, swapped out or blocked on a file receives no heartbeats and
requests none from its learners.  That silence says nothing about the clients.
"""

TIMER_SLACK_MS = 50  # a timer may be this late on a server that is running


class SessionClock:
    """Monotonic time, excluding periods in which the server was stalled."""

    def __init__(self, period_ms: int) -> None:
        """The server calls `tick` every `period_ms`."""
        self.period_ms = period_ms
        self.stalled_ms = 0  # in total
        self._stop_at_ms: int | None = None  # the clock stops here until the next tick

    def read(self, now_ms: int) -> int:
        """Convert a monotonic time to this clock's."""
        if self._stop_at_ms is not None:
            now_ms = min(now_ms, self._stop_at_ms)
        return now_ms - self.stalled_ms

    def tick(self, now_ms: int) -> None:
        """Record that the server is running."""
        self.stalled_ms = now_ms - self.read(now_ms)
        self.skip_to(now_ms)

    def skip_to(self, now_ms: int) -> None:
        """Advance to `now_ms`, counting the whole gap even if it looks like a stall."""
        self._stop_at_ms = now_ms + self.period_ms + TIMER_SLACK_MS
