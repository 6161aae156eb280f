"""`make bench SUITE=lint`: how long `labctl ex lint` takes for each exercise.

Every lint is a process of its own, and includes the search. The target is 20 s on two
idle cores; on a busy machine, half of the CPU time is the better estimate.

Steps that versions and variants share run once, and each careless run starts from a
checkpoint. On Linux the labs are in /dev/shm, unless TMPDIR is set.
"""

import argparse
import os
import subprocess
import sys
import time

from labctl.classroom.exercises.folders import ids

TARGET_S = 20


def measure(name: str) -> tuple[float, float]:
    """Lint one exercise, and return the elapsed and the CPU time in seconds."""
    command = [sys.executable, "-m", "labctl", "ex", "lint", name]
    before = os.times()
    began = time.perf_counter()
    result = subprocess.run(command, capture_output=True, check=False)
    elapsed_s = time.perf_counter() - began
    after = os.times()
    assert (result.returncode, result.stderr) == (0, b""), result
    user_s = after.children_user - before.children_user
    return elapsed_s, user_s + after.children_system - before.children_system


def main() -> int:
    """Print the times; exit 1 if an exercise misses the target."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="the exercises; all by default")
    slowest_s = 0.0
    for name in parser.parse_args().names or ids():
        elapsed_s, cpu_s = measure(name)
        slowest_s = max(slowest_s, elapsed_s)
        print(f"{name:<24} {elapsed_s:5.1f} s  {cpu_s:5.1f} CPU s", flush=True)
    print(f"slowest: {slowest_s:.1f} s; target: {TARGET_S} s")
    return int(slowest_s > TARGET_S)


if __name__ == "__main__":
    sys.exit(main())
