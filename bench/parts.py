"""The comparisons between servers, in parts that take a few minutes each."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple, TypeVar

from bench import measure, warm_up
from bench.measure import Load, Shape
from bench.sides import Side
from bench.stalls import PATIENCE_S, install_snapshot, large_snapshot
from tools.harness.ensemble import Ensemble, Launcher

SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}
MANY, CROWD, ALONE = Shape(6, 32), Shape(60, 64), Shape(1, 1)
JIT_WARM_UP_S = 90.0  # at least: a JVM's rate pauses before the last compiler tier
IDLE_S = 3.0
LARGE = (100_000, 1_000_000)  # znodes
R = TypeVar("R")


class Row(NamedTuple):
    """One line of the table: the same measurement of each side, round by round."""

    what: str
    unit: str
    samples: list[list[float]]


class Bench:
    """The benchmark's settings, and the warm servers that its parts share."""

    def __init__(
        self, top: Path, sides: Sequence[Side], rounds: int, seconds: float
    ) -> None:
        """Work below the folder `top`; each round of a load takes `seconds`."""
        self.top = top
        self.sides = sides
        self.tool = measure.build_zkload(top)
        self.rounds = rounds
        self.seconds = seconds
        self._stack = ExitStack()
        self._warm: WarmServers | None = None

    def in_turn(self, measure_once: Callable[[Side], R]) -> list[list[R]]:
        """Measure every side in each round, so that a slow minute hits all of them."""
        rounds = [list(map(measure_once, self.sides)) for _ in range(self.rounds)]
        return [list(column) for column in zip(*rounds, strict=True)]

    def new_ensemble(self, stack: ExitStack, side: Side, voters: int = 3) -> Ensemble:
        """Return servers that are not started yet, and that end with `stack`."""
        folder = Path(stack.enter_context(TemporaryDirectory(dir=self.top)))
        return stack.enter_context(ensemble(folder, side.launch, voters))

    def start_all(self, stack: ExitStack) -> dict[Side, Ensemble]:
        """Start three servers of each side."""
        ensembles = {side: self.new_ensemble(stack, side) for side in self.sides}
        for servers in ensembles.values():
            servers.start()
        return ensembles

    def warm_servers(self) -> "WarmServers":
        """Return every side's ensemble; the first call starts and warms them up."""
        if self._warm is None:
            self._warm = WarmServers(self, self.start_all(self._stack))
        return self._warm

    def close(self) -> None:
        """Stop the warm servers, if they run."""
        self._warm = None
        self._stack.close()


class WarmServers:
    """Three running servers of each side."""

    def __init__(self, bench: Bench, ensembles: dict[Side, Ensemble]) -> None:
        """Warm them up."""
        self.bench = bench
        self.ensembles = ensembles
        self.windows: dict[Side, list[tuple[int, float]]] = {s: [] for s in ensembles}
        for side in ensembles:
            if side.warms_up_slowly:
                self.steady_rate(side, "set", MANY, window_s=5, least_s=JIT_WARM_UP_S)
            else:
                self.steady_rate(side, "set", MANY, window_s=2)
        self.warm_up_s = list(map(warm_up.seconds_until_warm, self.windows.values()))

    def steady_rate(
        self, side: Side, operation: str, shape: Shape, **durations: float
    ) -> float:
        """Warm one side up with this load, and return its operations per second."""

        def run(count: int) -> float:
            servers = self.ensembles[side]
            load = measure.load(self.bench.tool, servers, operation, shape, count)
            self.windows[side].append((count, load.ops_per_s))
            return load.ops_per_s

        return warm_up.steady_rate(run, **durations)

    def kazoo(self, operation: str) -> list[list[float]]:
        """Return the rates that one kazoo client gets from each side, in turn."""
        return self.bench.in_turn(
            lambda side: measure.kazoo_rate(
                self.ensembles[side], operation, self.bench.seconds
            )
        )

    def load(self, operation: str, shape: Shape) -> list[list[Load]]:
        """Warm each side up with this load, then load them in turn for as long."""
        counts: dict[Side, int] = {}
        for side in self.ensembles:
            window_s = 1.5 if side.warms_up_slowly else 0.5
            rate = self.steady_rate(side, operation, shape, window_s=window_s)
            counts[side] = int(rate * self.bench.seconds)
        return self.bench.in_turn(
            lambda side: measure.load(
                self.bench.tool, self.ensembles[side], operation, shape, counts[side]
            )
        )


def ensemble(folder: Path, kind: Launcher, voters: int = 3) -> Ensemble:
    """Return servers that are not started yet."""
    return Ensemble(folder, [kind] * voters, settings=SETTINGS, events=False)


def _column(loads: list[list[Load]], name: str) -> list[list[float]]:
    return [[getattr(load, name) for load in side] for side in loads]


def writes(bench: Bench) -> Iterator[Row]:
    """Measure throughput, latency and CPU time of writes from many clients."""
    servers = bench.warm_servers()
    yield Row("warm-up", "s", [[seconds] for seconds in servers.warm_up_s])
    for operation, shape in (
        ("set", MANY),
        ("set", CROWD),
        ("mixed", MANY),
        ("multi", MANY),
        ("watch", MANY),
        (measure.LARGE_SET, MANY),
        ("create", MANY),  # last, because the tree grows
        ("create", CROWD),
    ):
        loads = servers.load(operation, shape)
        what = f"{operation}, {shape}"
        yield Row(what, "ops/s", _column(loads, "ops_per_s"))
        yield Row(f"{what}: p50", "ms", _column(loads, "p50_ms"))
        yield Row(f"{what}: p99", "ms", _column(loads, "p99_ms"))
        yield Row(f"{what}: longest", "ms", _column(loads, "max_ms"))
        yield Row(f"{what}: CPU", "µs/op", _column(loads, "cpu_us"))
    bench.close()  # its large trees would distort any later part


def reads(bench: Bench) -> Iterator[Row]:
    """Measure reads from many clients, and single requests one at a time."""
    servers = bench.warm_servers()
    for operation in ("get", "exists"):
        loads = servers.load(operation, MANY)
        yield Row(f"{operation}, {MANY}", "ops/s", _column(loads, "ops_per_s"))
    for operation in ("set", "create", "get"):
        loads = servers.load(operation, ALONE)
        what = f"one {operation} at a time"
        yield Row(f"{what}: p50", "ms", _column(loads, "p50_ms"))
        yield Row(f"{what}: p99", "ms", _column(loads, "p99_ms"))
        yield Row(f"{what}: CPU", "µs/op", _column(loads, "cpu_us"))
    for operation in ("get", "set"):
        rates = servers.kazoo(operation)
        yield Row(f"kazoo, one {operation} at a time", "ops/s", rates)


def overview(bench: Bench) -> Iterator[Row]:
    """Measure the few loads that tell interpreters or versions of our server apart."""
    servers = bench.warm_servers()
    for operation, shape in (("set", MANY), ("set", CROWD), ("get", MANY)):
        loads = servers.load(operation, shape)
        yield Row(f"{operation}, {shape}", "ops/s", _column(loads, "ops_per_s"))
    loads = servers.load("set", ALONE)
    yield Row("one set at a time: p50", "ms", _column(loads, "p50_ms"))
    yield from lifecycle(bench)


def lifecycle(bench: Bench) -> Iterator[Row]:
    """Measure startup, idle memory and failover."""
    bench.close()

    def start(side: Side) -> float:
        with ExitStack() as stack:
            return measure.seconds_to_quorum(bench.new_ensemble(stack, side))

    yield Row("three started → all serve", "s", bench.in_turn(start))
    with ExitStack() as stack:
        ensembles = bench.start_all(stack)
        time.sleep(IDLE_S)  # let start-up garbage settle: idle is what we measure
        memory = [[*map(measure.memory_mib, e.servers)] for e in ensembles.values()]
        yield Row("memory, idle node", "MiB", memory)
        failovers = bench.in_turn(
            lambda side: measure.seconds_to_next_write(bench.tool, ensembles[side])
        )
        yield Row("leader killed → next write", "s", failovers)


def large(bench: Bench) -> Iterator[Row]:
    """Measure the restart of a single server that has many znodes on its disk."""
    bench.close()
    for znodes in LARGE:
        yield from _restarts(bench, znodes)


def _restarts(bench: Bench, znodes: int) -> Iterator[Row]:
    snapshot = large_snapshot(znodes, b"x" * measure.DATA_BYTES)

    def restart(side: Side) -> tuple[float, float]:
        with ExitStack() as stack:
            alone = bench.new_ensemble(stack, side, voters=1)
            install_snapshot(alone[1], snapshot)
            began_s = time.monotonic()
            alone[1].start()
            alone.wait_for(alone[1].mode, "it serves", PATIENCE_S)
            took_s = time.monotonic() - began_s
            time.sleep(IDLE_S)
            return took_s, measure.memory_mib(alone[1])

    results = bench.in_turn(restart)
    for at, (what, unit) in enumerate((("restart", "s"), ("memory", "MiB"))):
        samples = [[pair[at] for pair in side] for side in results]
        yield Row(f"{what}, {znodes:,} znodes", unit, samples)


PARTS: dict[str, Callable[[Bench], Iterator[Row]]] = {
    "reads": reads,
    "writes": writes,
    "life": lifecycle,
    "large": large,
}
