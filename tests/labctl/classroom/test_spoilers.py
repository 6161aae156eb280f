"""Nothing that a student sees before predicting names the answer."""

import re

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.folders import ids
from labctl.classroom.exercises.names import id_of, public_name
from labctl.classroom.grades import points
from labctl.classroom.lms.columns import find_column
from labctl.classroom.lms.roster import read_roster
from labctl.execution.sandbox import Sandbox

RENAMED = [name for name in ids() if public_name(name) != name]


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox(home=tmp_path / "home") as sandbox:
        yield sandbox


@pytest.mark.parametrize("name", ids())
def test_heading_names_no_sync_method_that_is_asked_for(name):
    exercise = library.find(name, personal=True)
    heading = " ".join((exercise.public_name, *exercise.title, *exercise.concepts))
    words = set(re.findall(r"\w+", heading.upper()))
    for step in exercise.steps:
        for question in step.questions:
            assert words.isdisjoint(filter(str.isupper, set(question.options) - {"A"}))


def test_students_see_only_the_neutral_names(sandbox):
    output = sandbox.run("ex ls").out
    for name in RENAMED:
        output += sandbox.run(f"ex show {name}").out
        output += sandbox.run(f"ex start {public_name(name)}").out
        assert id_of(public_name(name)) == name
        assert f" {public_name(name)}: " in output
    assert [name for name in RENAMED if name in output] == []


def test_name_and_id_are_one_attempt_and_one_grade(sandbox):
    sandbox.run("ex start lost-update")
    sandbox.run("ex hint")
    assert "step 1 of 2" in sandbox.run("ex start two-increments").out
    assert [path.name for path in sandbox.home.glob("classroom/*/")] == ["lost-update"]
    sandbox.run("ex submit")
    for name in ("lost-update", "two-increments"):
        assert points("lost-update-student.sub.gz", name) == 0


@pytest.mark.parametrize("title", ["lost-update", "two-increments"])
def test_gradebook_column_may_have_either_title(tmp_path, title):
    path = tmp_path / "book.csv"
    path.write_text(f"First name,Last name,Assignment: {title} (Real)\nAda,Lee,1\n")
    assert find_column(read_roster(path), "lost-update").position == 2


def test_check_hides_its_labels_until_the_predictions_are_made(sandbox):
    sandbox.run("ex start even-numbers")
    assert "stepped down" not in sandbox.run("ex check").out
    sandbox.run("ex predict 1")
    assert "stepped down" in sandbox.run("ex check").out


def test_gradebook_remarks_use_the_public_name(sandbox, tmp_path):
    roster = tmp_path / "roster.csv"
    roster.write_text("name,id\nAda Lee,1\nBo Kim,2\n")
    file = str(tmp_path / "work.sub.gz")
    sandbox.run(["ex", "start", "two-increments", "--student", "Ada Lee"])
    sandbox.run(["ex", "submit", "-o", file])
    book = sandbox.run(["grade", file, "--roster", str(roster), "-f", "csv"]).out
    _, unfinished, missing = book.splitlines()
    for row in (unfinished, missing):
        assert "two-increments" in row
        assert "lost-update" not in row
