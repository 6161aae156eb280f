"""`make bench SUITE=long_lab`: time and peak memory of commands after 100,000 writes.

One client sets a znode on three real servers, one write at a time, which takes some
minutes. The servers are then killed, and every command gets a fresh copy of the lab.
`--keep FOLDER` keeps the lab there for the next run. With `--against FOLDER`, a
checkout of another version runs each command too.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

from bench.commands import ROOT
from bench.measure import build_zkload
from labctl.core.config.topology import free_base_port

WRITES = 100_000
COMMANDS = ("log", "why", "down --yes")


def labctl(checkout: Path, home: Path, line: str) -> tuple[float, float]:
    """Run a checkout's `labctl`; return the seconds, and its peak memory in MB."""
    if sys.platform != "linux":  # the unit of `ru_maxrss` differs elsewhere
        sys.exit("bench: this suite needs Linux")
    began = time.perf_counter()
    process = subprocess.Popen(
        [sys.executable, "-m", "labctl", *line.split()],
        env={**os.environ, "LABCTL_HOME": str(home), "PYTHONPATH": str(checkout)},
        cwd=checkout,
        stdout=subprocess.DEVNULL,
    )
    _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"bench: `labctl {line}` failed in {checkout}")
    return time.perf_counter() - began, usage.ru_maxrss * 1024 / 1e6


def fill_lab(home: Path) -> None:
    """Start a lab, write to it, and kill its servers."""
    port = free_base_port()
    labctl(ROOT, home, f"up --runtime process --base-port {port}")
    try:
        options = f"-s 127.0.0.1:{port} -o set -c 1 -w 1 -k 1 -W 0 -n {WRITES} -t 3600"
        subprocess.run([build_zkload(home.parent), *options.split()], check=True)
    finally:
        labctl(ROOT, home, "kill all")


def report(folder: Path, checkouts: list[Path], rounds: int) -> None:
    """Print each command's medians. A lab's files name its folder, so it stays put."""
    home, saved = folder / "home", folder / "saved"
    if not saved.exists():
        fill_lab(home)
        home.rename(saved)

    def measure(checkout: Path, line: str) -> tuple[float, float]:
        shutil.rmtree(home, ignore_errors=True)
        subprocess.run(["cp", "-a", saved, home], check=True)  # the logs stay sparse
        return labctl(checkout, home, line)

    for line in COMMANDS:
        results = [[measure(it, line) for it in checkouts] for _ in range(rounds)]
        sides = [zip(*side, strict=True) for side in zip(*results, strict=True)]
        figures = (f"{median(times):.1f} s, {max(mb):.0f} MB" for times, mb in sides)
        print(f"{line:<11}", "; against ".join(figures), flush=True)


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--keep", type=Path, metavar="FOLDER")
    parser.add_argument("--against", type=Path, metavar="FOLDER")
    options = parser.parse_args()
    checkouts = [ROOT, *([options.against.resolve()] if options.against else [])]
    with tempfile.TemporaryDirectory() as temporary:
        report((options.keep or Path(temporary)).resolve(), checkouts, options.rounds)


if __name__ == "__main__":
    main()
