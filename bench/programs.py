"""`make bench SUITE=programs`: the waits of a student with programs, in two versions.

`--against FOLDER` is a checkout of the other version. The sides take turns.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from bench.commands import ROOT
from bench.pairs import Side, compare
from labctl.base.i18n.quoting import join_command
from labctl.core.events.lab_events import ProgramPrinted
from labctl.core.events.recorder import Recorder
from labctl.core.programs.output import RECORDED_LINES
from tools.harness import java

_SOLUTIONS = ROOT / "tests/data/programs"
_TEN_HOURS_S = 36_000


class Pair(NamedTuple):
    """Both sides, the election that they run, and the benchmark's options."""

    sides: Sequence[Side]
    program: str
    options: argparse.Namespace

    def compare(self, name: str, measure: Callable[[Side], float]) -> None:
        """Print the times of a measurement."""
        compare(name, self.sides, measure, self.options.rounds)

    @contextmanager
    def running(self, names: str) -> Iterator[None]:
        """Give each side a lab with these copies."""
        with ExitStack() as stack:
            for side in self.sides:
                side.up(self.options.runtime)
                stack.callback(side.labctl, "down --yes")
                side.labctl(f"run {names} -- {self.program}")
            yield


def cpu_seconds(side: Side, line: str) -> float:
    """Run a command, and return the CPU time of its own process."""
    before = os.times()
    side.labctl(line)
    after = os.times()
    user_s = after.children_user - before.children_user
    return user_s + after.children_system - before.children_system


def restart(pair: Pair) -> None:
    """Time the restart of three copies."""
    with pair.running("A,B,C"):
        pair.compare("restart", lambda side: side.labctl("restart A,B,C"))


def tests(pair: Pair) -> None:
    """Time the scripted tests of each side's own election assignment."""

    def measure(side: Side) -> float:
        folder = side.checkout / "conf/assignments/leader-election"
        words = ["-q", "-p", "no:cacheprovider", "-k", "not search"]
        began = time.perf_counter()
        subprocess.run(
            [sys.executable, "-m", "pytest", *words, "--zk-program", pair.program],
            cwd=folder,
            env={**os.environ, "PYTHONPATH": str(side.checkout)},
            stdout=subprocess.DEVNULL,
            check=True,
        )
        return time.perf_counter() - began

    pair.compare("tests", measure)


def copies(pair: Pair) -> None:
    """Time the start of many copies, and the CPU time of their kill."""
    names = ",".join(f"P{number}" for number in range(pair.options.copies))
    kills: dict[Side, list[float]] = {side: [] for side in pair.sides}

    def run(side: Side) -> float:
        seconds = side.labctl(f"run {names} -- {pair.program}")
        kills[side].append(cpu_seconds(side, f"kill {names}"))
        return seconds

    with pair.running("A"):
        pair.compare("run", run)
    pair.compare("kill (CPU)", lambda side: kills[side].pop(0))


def output(pair: Pair) -> None:
    """Time commands in CPU seconds, before and after ten hours of a program's lines."""

    def measure(age: str) -> None:
        for line in ("why A", "disconnect A"):
            pair.compare(f"{line}, {age}", partial(cpu_seconds, line=line))

    with pair.running("A,B,C"):
        measure("new")
        for side in pair.sides:
            recorder = Recorder(side.home.name, side.home / "labs" / side.home.name)
            for number in range(int(_TEN_HOURS_S * RECORDED_LINES.per_s)):
                recorder.record(ProgramPrinted("A", f"tick {number}"))
        measure("old")


PARTS = {part.__name__: part for part in (restart, tests, copies, output)}


def election(folder: str, *, in_java: bool) -> str:
    """Return the command of a right election."""
    words = [sys.executable, str(_SOLUTIONS / "election.py")]
    if in_java:
        classpath = os.pathsep.join([java.classpath(), folder])
        source = _SOLUTIONS / "Election.java"
        subprocess.run(["javac", "-cp", classpath, "-d", folder, source], check=True)
        words = ["java", "-cp", classpath, "Election"]
    return f"{join_command(words)} {{connect}} {{name}}"


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--part", action="append", choices=PARTS, help="all, if none")
    parser.add_argument("--against", type=Path, metavar="FOLDER", required=True)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--runtime", choices=("process", "docker"), default="process")
    parser.add_argument("--java", action="store_true", help="a program in Java")
    parser.add_argument("--copies", type=int, default=30)
    options = parser.parse_args()
    for name in options.part or PARTS:
        with tempfile.TemporaryDirectory() as folder:
            sides = [
                Side(ROOT, Path(folder, "bench-new")),
                Side(options.against.resolve(), Path(folder, "bench-old")),
            ]
            PARTS[name](Pair(sides, election(folder, in_java=options.java), options))


if __name__ == "__main__":
    main()
