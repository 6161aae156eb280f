"""What is compared, in parts that take some minutes each, and what is to be reached."""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple, TypeVar

from bench import measure
from bench.measure import Load, Shape
from bench.stalls import PATIENCE_S, large_snapshot, lay_down
from tests.e2e.ensemble import Ensemble, Launcher, ours
from tests.interop import java

SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}
MANY, CROWD, ALONE = Shape(6, 32), Shape(60, 64), Shape(1, 1)
WARM_UP = 20_000  # operations: a JIT compiler deserves it
IDLE_S = 3.0
LARGE = (100_000, 1_000_000)  # znodes
R = TypeVar("R")


class Row(NamedTuple):
    """One line of the table: the same measurement of both, round by round."""

    what: str
    unit: str
    goal: float | None  # ours ÷ Java's; of rates at least, of the rest at most
    ours: list[float]
    java: list[float]


class Bench(NamedTuple):
    """Where to measure, how often and how long."""

    top: Path
    tool: Path
    rounds: int
    seconds: float  # of each load


def zkserver(config: Path) -> list[str]:
    """Return the command that runs Java's server as its own zkServer.sh does."""
    main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    return ["java", "-Xmx1000m", "-cp", java.classpath(), main, str(config)]


KINDS: tuple[Launcher, Launcher] = (ours, zkserver)


def in_turn(rounds: int, ruler: Callable[[Launcher], R]) -> tuple[list[R], list[R]]:
    """Measure ours, Java's, ours, Java's…, so that a slow minute hits both."""
    results: dict[Launcher, list[R]] = {kind: [] for kind in KINDS}
    for _ in range(rounds):
        for kind, values in results.items():
            values.append(ruler(kind))
    return results[ours], results[zkserver]


class Pair:
    """Three servers of each kind, side by side."""

    def __init__(self, bench: Bench, stack: ExitStack) -> None:
        """Start them all, and warm them up."""
        self.bench = bench
        self.both = {
            kind: stack.enter_context(ensemble(bench.top / kind.__name__, kind))
            for kind in KINDS
        }
        for servers in self.both.values():
            servers.start()
        for operation in ("set", "get"):
            self.warm_up(operation, MANY, WARM_UP)

    def warm_up(self, operation: str, shape: Shape, count: int) -> dict[Launcher, int]:
        """Load both for a while; return how many operations fill the time."""
        counts = {}
        for kind, servers in self.both.items():
            seen = measure.load(self.bench.tool, servers, operation, shape, count)
            counts[kind] = max(count, int(seen.ops_per_s * self.bench.seconds))
        return counts

    def load(self, operation: str, shape: Shape) -> tuple[list[Load], list[Load]]:
        """Load both in turn, for the same time."""
        least = 500 if shape == ALONE else 10_000
        counts = self.warm_up(operation, shape, least)
        tool = self.bench.tool
        return in_turn(
            self.bench.rounds,
            lambda kind: measure.load(
                tool, self.both[kind], operation, shape, counts[kind]
            ),
        )


def ensemble(folder: Path, kind: Launcher, voters: int = 3) -> Ensemble:
    """Return servers that are not started yet."""
    return Ensemble(folder, [kind] * voters, settings=SETTINGS, events=False)


def _column(loads: tuple[list[Load], list[Load]], name: str) -> list[list[float]]:
    return [[getattr(load, name) for load in side] for side in loads]


def writes(bench: Bench) -> Iterator[Row]:
    """Writes of many clients: how many, how late the last, at what cost."""
    with ExitStack() as stack:
        pair = Pair(bench, stack)
        for operation, shape, goal in (
            ("set", MANY, 2.5),
            ("set", CROWD, 2.5),
            ("create", MANY, 2.5),
            ("create", CROWD, 2.5),
            ("mixed", MANY, 5.0),
        ):
            loads = pair.load(operation, shape)
            what = f"{operation}, {shape}"
            yield Row(what, "ops/s", goal, *_column(loads, "ops_per_s"))
            yield Row(f"{what}: p50", "ms", None, *_column(loads, "p50_ms"))
            yield Row(f"{what}: p99", "ms", None, *_column(loads, "p99_ms"))
            yield Row(f"{what}: longest", "ms", None, *_column(loads, "max_ms"))
            yield Row(f"{what}: CPU", "µs/op", None, *_column(loads, "cpu_us"))


def reads(bench: Bench) -> Iterator[Row]:
    """Reads of many clients, and one request at a time."""
    with ExitStack() as stack:
        pair = Pair(bench, stack)
        for operation in ("get", "exists"):
            loads = pair.load(operation, MANY)
            what = f"{operation}, {MANY}"
            yield Row(what, "ops/s", 15.0, *_column(loads, "ops_per_s"))
        for operation, goal in (("set", 0.8), ("create", None), ("get", 0.35)):
            loads = pair.load(operation, ALONE)
            what = f"one {operation} at a time"
            yield Row(f"{what}: p50", "ms", goal, *_column(loads, "p50_ms"))
            yield Row(f"{what}: p99", "ms", None, *_column(loads, "p99_ms"))
            yield Row(f"{what}: CPU", "µs/op", None, *_column(loads, "cpu_us"))


def life(bench: Bench) -> Iterator[Row]:
    """Start, rest, and the loss of a leader."""
    numbers = iter(range(1000))

    def start(kind: Launcher) -> float:
        with ensemble(bench.top / f"start-{next(numbers)}", kind) as servers:
            return measure.seconds_to_quorum(servers)

    yield Row("three started → all serve", "s", 0.35, *in_turn(bench.rounds, start))
    with ExitStack() as stack:
        both = {
            kind: stack.enter_context(ensemble(bench.top / kind.__name__, kind))
            for kind in KINDS
        }
        for servers in both.values():
            servers.start()
        time.sleep(IDLE_S)  # let start-up garbage settle: idle is what we measure
        memory = [[*map(measure.memory_mib, both[kind].servers)] for kind in KINDS]
        yield Row("memory, idle node", "MiB", 0.3, *memory)
        fails = in_turn(
            bench.rounds,
            lambda kind: measure.seconds_to_next_write(bench.tool, both[kind]),
        )
        yield Row("leader killed → next write", "s", 0.5, *fails)


def large(bench: Bench) -> Iterator[Row]:
    """A lone server that finds many znodes on its disk."""
    for znodes in LARGE:
        yield from _restarts(bench, znodes)


def _restarts(bench: Bench, znodes: int) -> Iterator[Row]:
    snapshot = large_snapshot(znodes, b"x" * measure.DATA_BYTES)
    numbers = iter(range(1000))

    def restart(kind: Launcher) -> tuple[float, float]:
        folder = bench.top / f"large-{znodes}-{next(numbers)}"
        with ensemble(folder, kind, voters=1) as alone:
            lay_down(alone[1], snapshot)
            began_s = time.monotonic()
            alone[1].start()
            alone.wait_for(alone[1].mode, "it serves", PATIENCE_S)
            took_s = time.monotonic() - began_s
            time.sleep(IDLE_S)
            return took_s, measure.memory_mib(alone[1])

    both = in_turn(bench.rounds, restart)
    for at, (what, unit, goal) in enumerate(
        (("restart", "s", 1.0), ("memory", "MiB", 0.5))
    ):
        samples = [[pair[at] for pair in side] for side in both]
        yield Row(f"{what}, {znodes:,} znodes", unit, goal, *samples)


PARTS: dict[str, Callable[[Bench], Iterator[Row]]] = {
    "writes": writes,
    "reads": reads,
    "life": life,
    "large": large,
}
