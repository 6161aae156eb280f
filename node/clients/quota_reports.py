"""Rate-limited reports of quota violations: the first at once, then twice a tick.

A client that keeps writing would otherwise fill the log. Based on the RateLogger of
ZooKeeper's ZooKeeperServer.
"""

from node.events.service_events import QuotaExceeded
from node.tree.quotas import QuotaViolation


class QuotaReporter:
    """Collects quota violations and rate-limits their reports."""

    def __init__(self) -> None:
        self._unreported_by_quota: dict[tuple[str, str], QuotaExceeded | None] = {}

    def add(self, violation: QuotaViolation) -> QuotaExceeded | None:
        """Record a violation; return its report if that is due immediately."""
        key = violation.path, violation.what
        if key not in self._unreported_by_quota:
            self._unreported_by_quota[key] = None  # reported, and none pending
            return QuotaExceeded(*violation, writes=1)
        before = self._unreported_by_quota[key]
        writes = 1 if before is None else before.writes + 1
        self._unreported_by_quota[key] = QuotaExceeded(*violation, writes=writes)
        return None

    def take(self) -> list[QuotaExceeded]:
        """Return the pending reports, and start the next reporting interval."""
        pending_events = [
            event for event in self._unreported_by_quota.values() if event is not None
        ]
        self._unreported_by_quota = dict.fromkeys(
            (event.path, event.what) for event in pending_events
        )
        return pending_events
