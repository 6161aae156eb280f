"""`make bench SUITE=feedback`: forty feedback pages, beside grading the same files.

Every student answers 1 to every question, which is mostly wrong and so gets a picture.
Half of them work in Chinese. The two commands take turns, and their CPU times are
compared.
"""

import argparse
import os
import statistics
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from labctl.base.console.console import Console
from labctl.classroom.attempts import storage
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.exercises.exercise import split_commands
from labctl.cli import commands
from labctl.core.execution.sandbox import Sandbox

STUDENTS = 40
TARGET_RATIO = 2


def hand_in(name: str, student: str, lang: str, folder: Path) -> None:
    """Do an exercise with careless predictions, and write its submission."""
    with Sandbox() as box:
        box.run(["ex", "start", name, "--student", student])
        with box.entered():
            steps = storage.current().exercise.steps
        for step in steps:
            with box.entered():
                variables = current_status(Console(lang)).marks.variables
            for _ in step.questions:
                box.run(["ex", "predict", "1"])
            for command in split_commands(step.solution, variables):
                box.run(command[1:], mute=True)
            box.run(["ex", "next"])
        path = folder / f"{student}.sub.gz"
        assert box.run(["ex", "submit", "--lang", lang, "-o", str(path)]).code == 0


def cpu_seconds(*args: str) -> float:
    """Run `labctl grade`, and return its CPU time."""
    before = os.times()
    command = [sys.executable, "-m", "labctl", "grade", *args]
    subprocess.run(command, capture_output=True, check=True)
    after = os.times()
    user_s = after.children_user - before.children_user
    return user_s + after.children_system - before.children_system


def main() -> int:
    """Print each pair of times; exit 1 if the median ratio misses the target."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", nargs="?", default="kill-leader", help="the exercise")
    parser.add_argument("--pairs", type=int, default=5)
    options = parser.parse_args()
    commands.load()
    ratios = []
    with TemporaryDirectory() as temporary:
        folder = Path(temporary, "handed-in")
        for number in range(STUDENTS):
            hand_in(options.name, f"s{number}", "zh" if number % 2 else "en", folder)
        for _ in range(options.pairs):
            grading_s = cpu_seconds(str(folder))
            pages_s = cpu_seconds(str(folder), "-o", f"{temporary}/feedback/")
            ratios.append(pages_s / grading_s)
            print(f"grading {grading_s:.2f} CPU s, with pages {pages_s:.2f} CPU s")
        pages = [path.read_text("utf-8") for path in Path(temporary).glob("*/*.html")]
    print(f"{len(pages)} pages, {sum(page.count('<img') for page in pages)} pictures")
    ratio = statistics.median(ratios)
    print(f"median ratio: {ratio:.2f}; target: {TARGET_RATIO}")
    return int(ratio > TARGET_RATIO)


if __name__ == "__main__":
    sys.exit(main())
