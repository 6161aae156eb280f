"""Nothing that a student sees before predicting names the answer."""

import re
from pathlib import Path

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import fill, placeholders_in
from labctl.classroom.exercises.folders import ids, versions
from labctl.classroom.exercises.load import load_cases
from labctl.classroom.exercises.names import id_of, public_name
from labctl.classroom.grades import points
from labctl.classroom.lint.lint import perform
from labctl.classroom.lms.columns import named_columns
from labctl.classroom.lms.roster import read_roster
from labctl.classroom.scoring.marking import mark
from labctl.core.execution.sandbox import Sandbox

RENAMED = [name for name in ids() if public_name(name) != name]
TIMES = {"once": "1", "twice": "2", "three times": "3"}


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


def correct_answer(exercise, question):
    variables = exercise.variables_for(1)
    if not variables.keys() >= {*placeholders_in(str(question.answer))}:
        variables = mark(exercise, perform(exercise, 1), 1).variables
    return fill(str(question.answer), variables)


def shows_only_the_right_number(exercise, step, question):
    """Return whether the step writes or counts out its answer, and shows no rival."""
    variables = exercise.variables_for(1)
    text = step.say.render("en", variables)
    commands = fill(" ".join(step.do), variables)
    shown = set(re.findall(r'"(?:create|set) [^"]*? (\d+)', commands))
    shown |= {number for words, number in TIMES.items() if words in text}
    wrong = exercise.misconceptions_of(step, question)
    rivals = {fill(entry.answer, variables) for entry in wrong}
    if not shown or rivals & {*shown, *re.findall(r"\d+", text)}:
        return False
    return correct_answer(exercise, question) in shown


def gives_away(exercise, step, question):
    if re.search(r"labctl wait \D", " ".join(step.do)):
        return True  # to wait for a condition is to say that it will come true
    if question.kind == "node":
        texts = [step.say, *(other.ask for other in step.questions)]
        named = re.findall(r"n(\d+)", " ".join(text.en + text.zh for text in texts))
        return str(question.answer) in named
    if question.kind == "number":
        return shows_only_the_right_number(exercise, step, question)
    return False


def spoiled_steps(path):
    """Return the steps that give an answer away in every case of an exercise."""
    by_case = [
        {
            step.id
            for step in exercise.steps
            if any(gives_away(exercise, step, question) for question in step.questions)
        }
        for exercise in load_cases(path)
    ]
    return set.intersection(*by_case)


@pytest.mark.system(in_quick=["kill-leader"])
@pytest.mark.parametrize("name", ids())
def test_no_step_gives_its_answer_away(name):
    assert spoiled_steps(library.path_of(name)) == set()


@pytest.mark.system(in_quick=["rolling-restart-*"])
@pytest.mark.parametrize(
    ("name", "step"),
    [
        ("lost-update", "blind"),
        ("session-expiry", "client-falls-silent"),
        ("rolling-restart", "leader-first"),
    ],
)
def test_spoilers_of_archived_versions_are_found(name, step):
    assert spoiled_steps(versions(library.path_of(name))[4]) == {step}


def test_students_see_only_the_neutral_names(sandbox):
    output = sandbox.run("ex ls").out
    for name in RENAMED:
        output += sandbox.run(f"ex show {name}").out
        output += sandbox.run(f"ex start {public_name(name)}").out
        assert id_of(public_name(name)) == name
        assert f"labctl ex start {public_name(name)} " in output
    assert [name for name in RENAMED if name in output] == []


def test_name_and_id_are_one_attempt_and_one_grade(sandbox):
    sandbox.run("ex start lost-update")
    sandbox.run("ex hint")
    assert "step 1 of 2" in sandbox.run("ex start two-increments").out
    assert [path.name for path in sandbox.home.glob("classroom/*/")] == ["lost-update"]
    sandbox.run("ex submit")
    for name in ("lost-update", "two-increments"):
        assert points("two-increments-student.sub.gz", name) == 0
    file = "two-increments-student.sub.gz"
    Path("copy.sub.gz").write_bytes(Path(file).read_bytes())
    for args in ("", "copy.sub.gz", "-f markdown", "-f html"):
        table = sandbox.run(f"grade {file} {args}").out
        assert "two-increments" in table.replace("two-increments-student", "")
        assert "lost-update" not in table
    assert ",lost-update," in sandbox.run(f"grade {file} -f csv").out


@pytest.mark.parametrize("title", ["lost-update", "two-increments"])
def test_gradebook_column_may_have_either_title(tmp_path, title):
    path = tmp_path / "book.csv"
    path.write_text(f"First name,Last name,Assignment: {title} (Real)\nAda,Lee,1\n")
    (column,) = named_columns(read_roster(path), {"lost-update": ()})["lost-update"]
    assert column.position == 2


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
