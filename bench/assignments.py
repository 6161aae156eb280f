"""`make bench SUITE=assignments`: times each assignment's tests on right programs.

The time is that of the whole pytest process. A run that fails is counted, and its
output is printed. With `--jobs`, several run at once, as on a busy grading machine.
It also times the search until it has reported each mistake of a lock in Python.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from labctl.base.i18n.quoting import join_command
from tools.harness import java

_ROOT = Path(__file__).parents[1]
_SOLUTIONS = _ROOT / "tests" / "data" / "programs"
_ASSIGNMENTS = {  # the test file, the Python file, the Java class, and their arguments
    "distributed-lock": ("test_lock.py", "lock.py", "Lock", "{name}"),
    "leader-election": ("test_election.py", "election.py", "Election", "{name}"),
    "primary-backup": ("test_store.py", "store.py", "Store", ""),
}
_SEARCHED = _ROOT / "tests" / "data" / "search"
_MISTAKES = ("blind-retry", "ignores-exists", "no-second-look", "assumes-own-znode")


def timed_run(tests: Path, program: str, _number: int) -> tuple[float, bool]:
    """Return the seconds that a test file takes, and whether it has passed."""
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", tests.name]
    began = time.perf_counter()
    result = subprocess.run(
        [*command, "--zk-program", program],
        cwd=tests.parent,
        capture_output=True,
        text=True,
        check=False,
    )
    if result.returncode:
        print(result.stdout, file=sys.stderr)
    return time.perf_counter() - began, not result.returncode


def measure(folder: Path, runs: int, jobs: int) -> None:
    """Print a row for each assignment and language."""
    classpath = os.pathsep.join([java.classpath(), str(folder)])
    sources = [_SOLUTIONS / f"{main}.java" for _, _, main, _ in _ASSIGNMENTS.values()]
    subprocess.run(["javac", "-cp", classpath, "-d", folder, *sources], check=True)
    for name, (test_file, script, main_class, rest) in _ASSIGNMENTS.items():
        tests = folder / test_file
        tests.write_bytes((_ROOT / "conf/assignments" / name / test_file).read_bytes())
        for language, words in {
            "Python": [sys.executable, str(_SOLUTIONS / script)],
            "Java": ["java", "-cp", classpath, main_class],
        }.items():
            program = f"{join_command(words)} {{connect}} {rest}"
            with ThreadPoolExecutor(jobs) as pool:
                results = list(
                    pool.map(partial(timed_run, tests, program), range(runs))
                )
            seconds = [took for took, _ in results]
            passed = sum(has_passed for _, has_passed in results)
            print(
                f"{name:16} {language:7} median {statistics.median(seconds):5.1f} s, "
                f"longest {max(seconds):5.1f} s, {passed} of {runs} passed",
                flush=True,
            )


def measure_mistakes(folder: Path) -> None:
    """Print a row for each mistake."""
    (folder / "workloads.py").write_bytes((_SEARCHED / "workloads.py").read_bytes())
    lock = join_command([sys.executable, str(_SEARCHED / "lock.py")])
    command = [
        sys.executable,
        "-m",
        "pytest",
        "workloads.py::test_lock",
        "--zk-program",
    ]
    for mistake in _MISTAKES:
        program = f"{lock} {{connect}} {{name}} {mistake}"
        began = time.perf_counter()
        result = subprocess.run(
            [*command, program], cwd=folder, capture_output=True, check=False
        )
        verdict = "found" if b"--zk-fault" in result.stdout else "NOT FOUND"
        print(f"{mistake:18} {verdict} in {time.perf_counter() - began:5.1f} s")


def main() -> None:
    """Run the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        measure_mistakes(Path(folder))
        measure(Path(folder), options.runs, options.jobs)


if __name__ == "__main__":
    main()
