"""Runs `labctl` of two checkouts in turn, and compares their times."""

import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from statistics import median

from labctl.core.config.topology import free_base_port


class Side:
    """The lab of one checkout."""

    def __init__(self, checkout: Path, home: Path) -> None:
        """The lab keeps its files in `home`, and is named after it."""
        self.checkout = checkout
        self.home = home
        self.hosts = ""
        home.mkdir()

    def start(
        self, line: str, stdout: int = subprocess.PIPE, cwd: str = ""
    ) -> subprocess.Popen[str]:
        """Start a command in the lab's folder, or in one below it."""
        return subprocess.Popen(
            [sys.executable, "-m", "labctl", *shlex.split(line)],
            env={
                **os.environ,
                "LABCTL_HOME": str(self.home),
                "LABCTL_LAB": self.home.name,
                "PYTHONPATH": str(self.checkout),
            },
            cwd=self.home / cwd,
            stdin=subprocess.DEVNULL,
            stdout=stdout,
            text=True,
        )

    def labctl(self, line: str, codes: Sequence[int] = (0,), cwd: str = "") -> float:
        """Run a command that must exit with one of `codes`, and return its seconds."""
        began = time.perf_counter()
        if self.start(line, subprocess.DEVNULL, cwd).wait() not in codes:
            sys.exit(f"bench: `labctl {line}` failed in {self.checkout}")
        return time.perf_counter() - began

    def up(self, runtime: str) -> None:
        """Start three servers."""
        port = free_base_port()
        self.labctl(f"up --runtime {runtime} --base-port {port}")
        self.hosts = ",".join(f"127.0.0.1:{port + n}" for n in range(3))

    def kill_leader(self) -> float:
        """Return the seconds of a kill, and start the server again."""
        seconds = self.labctl("kill leader")
        self.labctl("start all")
        return seconds


def compare(
    name: str, sides: Sequence[Side], measure: Callable[[Side], float], rounds: int
) -> None:
    """Print the medians and the paired ratio; the sides take turns at going first."""
    pairs = []
    for number in range(rounds):
        order = sides if number % 2 else sides[::-1]
        seconds = {side: measure(side) for side in order}
        pairs.append([seconds[side] for side in sides])
    ours, theirs = (median(side) for side in zip(*pairs, strict=True))
    ratios = [new / old for new, old in pairs]
    print(
        f"{name:<12} {ours:.2f} s, against {theirs:.2f} s:",
        f"ratio {median(ratios):.2f}; in the first pair {ratios[0]:.2f}",
        flush=True,
    )
