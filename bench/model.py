"""A linear model of the cost of larger ensembles, fitted to measurements.

A follower logs and acknowledges every write, an observer only logs it, and the leader
sends it to all of them.  So the model is:

    CPU per write = base + a × followers + b × observers      (µs)
    writes a second = cores × 1,000,000 ÷ CPU per write
    seconds to start or fail over = c + d × servers
"""

from collections.abc import Callable, Iterable
from statistics import linear_regression, mean
from typing import NamedTuple


class Point(NamedTuple):
    """The measurements of one ensemble."""

    voters: int
    observers: int
    start_s: float  # all started together, until all serve
    next_write_s: float  # after the leader was killed
    ops_per_s: float
    cpu_us: float  # per write, of all servers


class Model(NamedTuple):
    """Predicts the measurements of an ensemble of any size on this machine."""

    cores: int
    alone_us: float
    follower_us: float
    observer_us: float
    start: tuple[float, float]  # seconds: fixed, and per server
    next_write: tuple[float, float]

    def of(self, voters: int, observers: int) -> Point:
        """Return the predicted measurements of such an ensemble."""
        cpu_us = self.alone_us + self.follower_us * (voters - 1)
        cpu_us += self.observer_us * observers
        start_s, next_s = (
            intercept + slope * (voters + observers) for intercept, slope in self[-2:]
        )
        rate = self.cores * 1e6 / cpu_us
        return Point(voters, observers, start_s, next_s, rate, cpu_us)


def fit(points: Iterable[Point], cores: int) -> Model:
    """Return the model that fits the measurements best."""
    points = list(points)
    voters = [point for point in points if not point.observers]
    follower_us, alone_us = linear_regression(
        [point.voters - 1 for point in voters], [point.cpu_us for point in voters]
    )
    more = [
        (point.cpu_us - alone_us - follower_us * (point.voters - 1)) / point.observers
        for point in points
        if point.observers
    ]
    return Model(
        cores,
        alone_us,
        follower_us,
        mean(more) if more else 0.0,
        _line(points, lambda point: point.start_s),
        _line(points, lambda point: point.next_write_s),
    )


def _line(points: list[Point], of: Callable[[Point], float]) -> tuple[float, float]:
    servers = [point.voters + point.observers for point in points]
    slope, intercept = linear_regression(servers, [of(point) for point in points])
    return intercept, slope


def error(points: Iterable[Point], model: Model, field: str) -> float:
    """Return the model's mean relative error for one field."""
    return mean(
        abs(float(getattr(model.of(*point[:2]), field) / getattr(point, field)) - 1)
        for point in points
    )
