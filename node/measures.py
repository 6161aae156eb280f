"""Counters and summaries, from which the metrics are built.

Names are those of ZooKeeper's class ServerMetrics; dashboards look for them.
"""

from collections import Counter, deque
from collections.abc import Iterable, Sequence
from itertools import repeat

RECENT_VALUES_MAX = 1024  # how many recent values a summary keeps for its quantiles


class Summary:
    """A summary metric: count, sum, minimum, maximum and the most recent values."""

    __slots__ = ("count", "latest", "maximum", "minimum", "total")

    def __init__(self) -> None:
        self.count = 0
        self.total = self.minimum = self.maximum = 0.0
        self.latest: deque[float] = deque(maxlen=RECENT_VALUES_MAX)

    def add(self, value: float, count: int = 1) -> None:
        """Record one value, or the same value several times."""
        if value < self.minimum or not self.count:
            self.minimum = value
        if value > self.maximum:  # noqa: PLR1730 (faster than max)
            self.maximum = value
        self.count += count
        self.total += value * count
        if count == 1:
            self.latest.append(value)
        else:
            self.latest.extend(repeat(value, min(count, RECENT_VALUES_MAX)))

    def extend(self, values: Sequence[float]) -> None:
        """Record one or more values."""
        smallest, largest = min(values), max(values)
        self.minimum = min(self.minimum, smallest) if self.count else smallest
        self.maximum = max(self.maximum, largest)
        self.count += len(values)
        self.total += sum(values)
        self.latest.extend(values)

    def quantile(self, fraction: float) -> float:
        """Return the `fraction` quantile of the most recent values."""
        values = sorted(self.latest)
        return (
            values[min(len(values) - 1, int(fraction * len(values)))] if values else 0.0
        )


class Measures:
    """Counters and summaries by name."""

    def __init__(self, counters: Iterable[str], summaries: Iterable[str]) -> None:
        self.counters: Counter[str] = Counter(dict.fromkeys(counters, 0))
        self.summaries = {name: Summary() for name in summaries}
