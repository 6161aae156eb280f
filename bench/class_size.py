"""`make bench SUITE=class_size`: the CPU time of grading 30 and 300 students.

One folder holds each student's submission and Python file; a gradebook is written.
"""

import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.feedback import cpu_seconds, hand_in
from labctl.classroom.assignments.check import TRACKS
from labctl.cli import commands

SIZES = (30, 300)
TARGET_RATIO = 12


def main() -> int:
    """Print the time for each size; exit 1 if their ratio misses the target."""
    commands.load()
    times = []
    with TemporaryDirectory() as temporary:
        folder, roster = Path(temporary, "handed-in"), Path(temporary, "roster.csv")
        students: list[str] = []
        for size in SIZES:
            for name in (f"s{number}" for number in range(len(students), size)):
                students.append(name)
                hand_in("first-quorum", name, "en", folder)
                source = f"{TRACKS['counter'].starter('en')}# {name}\n"
                (folder / f"{name}_counter.py").write_text(source, encoding="utf-8")
            roster.write_text("\n".join(["ID number", *students]), encoding="utf-8")
            times.append(
                cpu_seconds(str(folder), "--run-code", "--yes", "--roster", str(roster))
            )
            print(f"{size} students: {times[-1]:.1f} CPU s")
    ratio = times[1] / times[0]
    print(f"ratio: {ratio:.1f}; target: {TARGET_RATIO}")
    return int(ratio > TARGET_RATIO)


if __name__ == "__main__":
    sys.exit(main())
