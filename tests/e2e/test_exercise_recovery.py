"""Students can recover from mistakes in exercises on real servers."""

import re
import shlex
import time
from pathlib import Path

import pytest

from labctl.classroom.journal import read_records
from labctl.core.files.home import DOWN_MARKER
from node.events.events import encode
from tests.labctl.classroom.students import Student, commands
from tests.support.messages import says

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


@pytest.fixture
def student(cli):
    def run(line):
        words = shlex.split(line)[1:]
        if words[0] == "up" and "--config" not in words:
            words += ["--runtime", "process", "--base-port", str(cli.base_port)]
        process = cli.run(*words)
        return process.stdout + process.stderr

    return Student(run)


@pytest.mark.parametrize(
    ("turn", "cause"),
    [
        ("leftover", "blocked.old-lab"),
        ("as-is", "blocked.files"),
        ("skip:3", "blocked.remaining"),
    ],
)
def test_broken_ensemble_exercise_is_recoverable_after_mistakes(student, turn, cause):
    if turn == "leftover":
        student.type("labctl up")
    console = student.type("labctl ex start broken-ensemble")
    *ignored, up_command, kill_command = commands(console)
    assert ignored == (["labctl down --yes"] if turn == "leftover" else [])
    if turn == "as-is":
        assert "myid" in student.type(up_command)
        assert says(student.type(kill_command, "labctl ex check"), "blocked.files")
    folder = Path(re.search(r"^ +(/.*ensemble1)$", console, re.MULTILINE)[1])
    (folder / "data3" / "myid").write_text("3\n")
    if turn != "as-is":
        student.type(up_command)
    student.finish_step()
    assert says(student.causes[0], cause)


@pytest.mark.full
def test_exercise_tolerates_a_slow_student_and_a_removed_lab(student):
    lines = commands(student.type("labctl ex start stale-read"))
    student.type(*lines[:-1])
    time.sleep(14)  # the reader: longer than the usual syncLimit
    student.type(lines[-1])
    student.finish_step()
    assert student.causes == []
    student.type("labctl ex next", "labctl down --yes")
    assert "labctl ex submit" in student.finish_step()


def test_setting_the_clock_back_costs_no_points(cli, student):
    student.type("labctl ex start first-quorum", "labctl ex predict 2")
    journal = cli.home / "classroom" / "first-quorum" / "lab.jsonl"
    records = read_records(journal.read_text("utf-8").splitlines())
    ahead = [record._replace(at_ms=record.at_ms + 3_600_000) for record in records]
    journal.write_text("".join(f"{encode(record)}\n" for record in ahead), "utf-8")
    assert says(student.type("labctl up", "labctl ex check"), "ex.sum", score=3, most=6)


def test_watch_gives_no_exercise_advice_while_the_lab_is_being_removed(cli, student):
    student.type("labctl up", "labctl ex start first-quorum", "labctl ex predict 2")
    assert says(student.type("labctl status"), "blocked.old-lab")
    (folder,) = (path.parent for path in cli.home.glob("labs/*/lab.json"))
    (folder / DOWN_MARKER).touch()  # as `down` does first
    output = student.type("labctl watch --web")
    assert says(output, "watch.over")
    assert not says(output, "blocked.old-lab")
