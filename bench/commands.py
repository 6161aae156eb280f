"""`make bench SUITE=commands`: times `up`, `status`, `kill 2` and `down`.

On simulated servers it times `code check` of the right rules, and 20 runs of `sim`.
In an exercise on Docker it times `status`, `ex ls`, and a step before and after `up`.
With `--against FOLDER`, a checkout of another version runs the same commands in each
round, and the ratio is the median of the rounds' ratios.

The election takes about 0.25 s of `kill 2`, and Python's imports most of the rest. New
containers start side by side, which takes the engine about a second. Each loads its
server and waits for a file, and `up` writes those files in order.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from statistics import median

from labctl.core.config.topology import free_base_port

ROOT = Path(__file__).parents[1]
RUNTIMES = ("process", "docker", "sim", "exercise")


def seconds_of(checkout: Path, home: str, *args: str) -> float:
    """Run a checkout's `labctl` with this state folder, and return how long it took."""
    began = time.perf_counter()
    subprocess.run(
        [sys.executable, "-m", "labctl", *args],
        env={**os.environ, "LABCTL_HOME": home, "PYTHONPATH": str(checkout)},
        cwd=checkout,
        stdout=subprocess.DEVNULL,
        check=True,
    )
    return time.perf_counter() - began


def time_commands(checkout: Path, runtime: str) -> dict[str, float]:
    """Return the seconds of some commands in a new lab, or of the two searches."""
    with tempfile.TemporaryDirectory() as home:
        run = partial(seconds_of, checkout, home)
        if runtime == "sim":
            return {
                "code check": run("code", "check", "node/rules.py"),
                "sim": run("sim", "--seed", "1", "--schedules", "20"),
            }
        lab = ("--lab", "bench")
        port = str(free_base_port())
        try:
            if runtime == "exercise":
                run("ex", "start", "kill-leader", *lab)
                times = {"new step": run("ex", "show")}
                run("ex", "predict", "3")
                run("up", "--runtime", "docker", "--base-port", port, *lab)
                times["status"] = run("status", *lab)
                times["ex ls"] = run("ex", "ls")
                times["open step"] = run("ex", "show")
                return times
            up_s = run("up", "--runtime", runtime, "--base-port", port, *lab)
            status_s = run("status", *lab)
            kill_s = run("kill", "2", *lab)
        finally:
            down_s = run("down", "--yes", *lab)
        return {"up": up_s, "status": status_s, "kill 2": kill_s, "down": down_s}


def report(runtime: str, checkouts: list[Path], rounds: int) -> None:
    """Measure the checkouts in turn, and print one line for each command."""
    measure = partial(time_commands, runtime=runtime)
    for checkout in checkouts:
        measure(checkout)  # builds the image and the bytecode
    results = []
    for number in range(rounds):
        order = (
            reversed(checkouts) if number % 2 else checkouts
        )  # take turns to go first
        times = {checkout: measure(checkout) for checkout in order}
        results.append([times[checkout] for checkout in checkouts])
    for command in results[0][0]:
        ours, *others = (
            [times[command] for times in side] for side in zip(*results, strict=True)
        )
        line = f"{runtime:<8} {command:<10} {median(ours):.2f} s"
        for other in others:
            ratio = median(a / b for a, b in zip(ours, other, strict=True))
            line += f", against {median(other):.2f} s: ratio {ratio:.2f}"
        print(line, flush=True)


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--runtime", action="append", choices=RUNTIMES)
    parser.add_argument("--against", type=Path, metavar="FOLDER")
    options = parser.parse_args()
    checkouts = [ROOT, *([options.against.resolve()] if options.against else [])]
    for runtime in options.runtime or RUNTIMES:
        report(runtime, checkouts, options.rounds)


if __name__ == "__main__":
    main()
