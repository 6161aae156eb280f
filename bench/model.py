"""What more servers cost, as a model of six numbers, fitted to measurements.

Each follower logs every write and says so; an observer logs it and says nothing; the
leader tells them all.  So the CPU time of a write should be a sum, the rate what the
cores make of it, and a start or an election a straight line:

    CPU per write = alone + followers × one + observers × one      (µs)
    writes a second = cores × 1,000,000 ÷ CPU per write
    seconds = some + servers × one
"""

from collections.abc import Callable, Iterable
from statistics import linear_regression, mean
from typing import NamedTuple


class Point(NamedTuple):
    """What one ensemble did."""

    voters: int
    observers: int
    start_s: float  # all started together, until all serve
    next_write_s: float  # after the leader was killed
    ops_per_s: float
    cpu_us: float  # per write, of all servers


class Model(NamedTuple):
    """What an ensemble of any size should do on this machine."""

    cores: int
    alone_us: float
    follower_us: float
    observer_us: float
    start: tuple[float, float]  # seconds: some, and for each server
    next_write: tuple[float, float]

    def of(self, voters: int, observers: int) -> Point:
        """Return what such an ensemble should do."""
        cpu_us = self.alone_us + self.follower_us * (voters - 1)
        cpu_us += self.observer_us * observers
        start_s, next_s = (
            intercept + slope * (voters + observers) for intercept, slope in self[-2:]
        )
        rate = self.cores * 1e6 / cpu_us
        return Point(voters, observers, start_s, next_s, rate, cpu_us)


def fit(points: Iterable[Point], cores: int) -> Model:
    """Return the model that comes nearest to what was measured."""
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
    """Return by how much the model is off, on the average, as a share."""
    return mean(
        abs(float(getattr(model.of(*point[:2]), field) / getattr(point, field)) - 1)
        for point in points
    )
