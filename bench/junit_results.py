"""`make bench SUITE=junit_results`: grading the test results of 300 students.

Each has uploaded a program to Moodle, and fails half of ten tests with a long report.
"""

import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from xml.etree import ElementTree as ET

from bench.feedback import cpu_seconds

STUDENTS = 300
TESTS = 10
TARGET_S = 10
_REPORT = "t+1.234  B@n1  getChildren /election → n-0000000000, n-0000000001\n" * 60


def result_of(student: int) -> bytes:
    """Return a student's JUnit file."""
    suite = ET.Element("testsuite", name="leader-election")
    for number in range(TESTS):
        names = {"classname": "test_election", "name": f"test_rule_{number}"}
        case = ET.SubElement(suite, "testcase", names)
        if (student + number) % 2:
            ET.SubElement(case, "failure", message="B must wait").text = _REPORT
    return bytes(ET.tostring(suite))


def write_class(folder: Path) -> None:
    """Write the download, the results and the grading worksheet."""
    roster = ["Identifier,Full name,Grade,Maximum Grade"]
    for number in range(STUDENTS):
        name = f"Given{number} Family{number}"
        roster.append(f"Participant {number},{name},,100")
        upload = f"{name}_{number}_assignsubmission_file/election.py"
        for path, content in (
            (folder / "unpacked" / upload, f"print({number})".encode()),
            (folder / "results" / f"{upload}.xml", result_of(number)),
        ):
            path.parent.mkdir(parents=True)
            path.write_bytes(content)
    (folder / "roster.csv").write_text("\n".join(roster), encoding="utf-8")


def main() -> int:
    """Print the time of each output; exit 1 if their sum misses the target."""
    total_s = 0.0
    with TemporaryDirectory() as folder:
        write_class(Path(folder))
        inputs = (f"{folder}/unpacked", "--results", f"{folder}/results")
        outputs = {
            "gradebook": ("--roster", f"{folder}/roster.csv", "-o", f"{folder}/g.csv"),
            "feedback": ("-o", f"{folder}/feedback/"),
        }
        for name, options in outputs.items():
            began_s = time.monotonic()
            cpu_s = cpu_seconds(*inputs, *options)
            elapsed_s = time.monotonic() - began_s
            total_s += elapsed_s
            print(f"{name}: {elapsed_s:.1f} s, {cpu_s:.1f} CPU s")
        assert len(Path(folder, "g.csv").read_bytes().splitlines()) == STUDENTS + 1
        assert len(list(Path(folder, "feedback").iterdir())) == STUDENTS
    print(f"together: {total_s:.1f} s; target: {TARGET_S}")
    return int(total_s > TARGET_S)


if __name__ == "__main__":
    sys.exit(main())
