"""`make bench SUITE=simulated`: times commands in a simulated lab.

Every command is a process of its own, as in a terminal.  `labctl ls` without a lab is
the baseline: Python, and labctl's own imports.
"""

import argparse
import itertools
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.cli.commands import load as load_commands
from labctl.core.execution.sandbox import Sandbox
from tools.harness.pages import ENGLISH_PAGES, commands

ROUND = ("do 'create -s /a 1'", "kill leader", "start down", "hold 1-3", "heal --all")
VERBS = ("status", "why leader", "kill leader", "undo")
CHAPTERS = [
    page for page in ENGLISH_PAGES if "docs/course/03" <= page < "docs/course/12"
]


def time_command(home: str, args: Sequence[str], code: int = 0) -> float:
    """Run one command; return how long it took."""
    began = time.perf_counter()
    done = subprocess.run(
        [sys.executable, "-m", "labctl", *args],
        env={**os.environ, "LABCTL_HOME": home, "LABCTL_RUNTIME": "sim"},
        cwd=home,
        capture_output=True,
        check=False,
    )
    assert done.returncode == code, done
    return time.perf_counter() - began


def command_times(before: int, rounds: int) -> Iterator[str]:
    """Yield each command's time beyond that of `ls`, after `before` commands."""
    with tempfile.TemporaryDirectory() as home:
        floor_s = statistics.median(time_command(home, ["ls"]) for _ in range(rounds))
        with Sandbox(home=Path(home)) as box:
            for line in ("up", *itertools.islice(itertools.cycle(ROUND), before - 1)):
                assert box.run(line).code == 0
        time_command(home, ["heal", "--all"])  # leaves a snapshot
        times = [
            [time_command(home, shlex.split(v)) for v in VERBS] for _ in range(rounds)
        ]
    for verb, column in zip(VERBS, zip(*times, strict=True), strict=True):
        more_s = statistics.median(column) - floor_s
        yield f"after {before:>3}: {verb:<12} {more_s:+.2f} s over ls ({floor_s:.2f} s)"


def chapter(page: str) -> str:
    """Return how long the commands of a chapter take."""
    typed = commands(page)
    with tempfile.TemporaryDirectory() as home:
        seconds = sum(
            time_command(home, command.words, command.code) for command in typed
        )
    return f"{page}: {len(typed)} commands in {seconds:.1f} s"


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=7)
    rounds = parser.parse_args().rounds
    for line in itertools.chain(
        command_times(1, rounds), command_times(100, rounds), map(chapter, CHAPTERS)
    ):
        print(line, flush=True)


if __name__ == "__main__":
    load_commands()
    main()
