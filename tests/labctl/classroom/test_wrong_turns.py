"""After a mistake, the student is told the cause and how to recover."""

import json
import re
from pathlib import Path

import pytest

from labctl.classroom.attempts import journaling, storage
from labctl.classroom.exercises import library
from labctl.classroom.exercises.folders import ids
from labctl.classroom.grades import points
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import Student, commands, copied_commands
from tests.labctl.core.forecasts.sentences import find
from tests.support.messages import says

TABLE_PATH = Path(__file__).parent / "wrong_turns.txt"
MISTAKES = [
    (line.split()[0], int(step), mistake)
    for line in TABLE_PATH.read_text().splitlines()
    if not line.startswith("#")
    for step, mistake in re.findall(r" (\d) (\S+)", line)
]
CAUSE_BY_MISTAKE = {  # a turn that is not here must not block anybody
    "leftover": ["old-lab"],
    "copied": ["values"],
    "no-lab": ["no-lab"],
    "down": ["down", "down.instead"],
    "skip": ["skipped", "remaining", "old-lab"],
    "swap": ["skipped"],
    "twice": ["extra"],
    "no-next": ["early", "remaining", "old-lab"],
}
SPECIAL_CAUSES = {  # None: in this exercise the mistake is harmless
    ("paused-holder", "leftover"): None,
    ("bug-replicas", "leftover"): None,
    ("rolling-restart", "twice:5"): None,
    # The hasty student types the step twice, and this one counts its writes.
    ("ambiguous-write", "hasty"): ["extra"],
    ("paused-holder", "hasty"): ["extra"],
}


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LABCTL_RUNTIME", "sim")
    with Sandbox(seed=1, home=tmp_path / "home") as sandbox:
        yield sandbox


@pytest.fixture
def student(sandbox):
    def run(line):
        result = sandbox.run(line)
        return result.out + result.err

    return Student(run)


def mistaken_commands(sandbox, student, console, mistake):
    """Return a step's commands as typed by a student who makes this mistake."""
    kind, _, number = mistake.partition(":")
    lines, index = commands(console), int(number or 1) - 1
    if kind == "hasty":
        student.type(*lines)
    if kind == "nonsense":
        assert "labctl ex predict N" in student.type("labctl ex predict perhaps")
    student.predict(console)
    before, current, after = lines[:index], lines[index : index + 1], lines[index + 1 :]
    return {
        "leftover": [line for line in lines if not line.startswith("labctl down")],
        "copied": copied_commands(sandbox),
        "no-lab": ["labctl down --yes", *lines],
        "down": [f"labctl kill {number}", *lines],
        "skip": before + after,
        "twice": before + current + current + after,
        "pause": [*before, *current, "labctl wait 2m", *after],
        "swap": before + after[:1] + current + after[1:],
        "no-next": [],  # they were typed in the step before
    }.get(kind, lines)


def test_every_exercise_has_three_mistake_scenarios():
    assert sorted(name for name, _, _ in MISTAKES) == sorted(ids() * 3)


@pytest.mark.full(in_system=["ambiguous-write-1-*", "bug-*-1-*", "kill-leader-1-*"])
@pytest.mark.long(in_full=["*-1-*", "disk-loss-*"])
@pytest.mark.parametrize(
    ("name", "step", "mistake"),
    [
        item
        for item in MISTAKES
        if item[0]
        != "broken-ensemble"  # real files: tests/e2e/test_exercise_recovery.py
    ],
)
def test_student_recovers_from_a_mistake(sandbox, student, name, step, mistake):
    def lines(number, console):
        typed_commands = mistaken_commands(
            sandbox, student, console, mistake if number == step else ""
        )
        if mistake == "no-next" and number == step - 1:
            typed_commands += ["labctl ex check", *library.find(name).steps[number].do]
        return typed_commands

    if mistake == "leftover":
        student.type("labctl up")
    student.work(student.type(f"labctl ex start {name}"), lines)
    usual_cause = CAUSE_BY_MISTAKE.get(mistake.partition(":")[0])
    cause = SPECIAL_CAUSES.get((name, mistake), usual_cause)
    assert len(student.causes) == bool(cause), student.causes
    assert not cause or any(says(student.causes[0], f"blocked.{key}") for key in cause)


def mistype_commands(run):
    """Misspell each command, then type the correction that the error suggests."""

    def mistype(line):
        words = line.split(" ")
        index = 2 if words[1] == "ex" else 1
        words[index] += words[index][-1]
        names = find("usage.no-verb.near", run(" ".join(words)))["names"]
        words[index] = re.match(r"(?:ex )?(\w+)", names)[1]
        return run(" ".join(words))

    return mistype


@pytest.mark.full
@pytest.mark.long(in_full=["leftover", "typos"])
@pytest.mark.parametrize(
    "repeated_mistake", ["leftover", "copied", "slow", "typos", "closes"]
)
def test_a_student_reaches_the_end_of_three_exercises(
    sandbox, student, repeated_mistake
):
    def lines(_number, console):
        typed_commands = mistaken_commands(sandbox, student, console, repeated_mistake)
        if repeated_mistake == "slow":
            return [
                item for line in typed_commands for item in (line, "labctl wait 2m")
            ]
        return (
            typed_commands[:1] if repeated_mistake == "closes" else typed_commands
        )  # the rest is off the screen

    if repeated_mistake == "typos":
        student.run = mistype_commands(student.run)
    for name in ("kill-leader", "stale-read", "trunc-uncommitted"):
        student.type(
            "labctl up" if repeated_mistake == "leftover" else "labctl down --yes"
        )
        student.work(
            student.type(f"labctl ex start {name} --student {repeated_mistake}"), lines
        )
        student.type("labctl ex submit -o work.sub.gz")
        (work,) = json.loads(
            sandbox.run("grade work.sub.gz --rerun --seed 3 -f json").out
        )["submissions"]
        assert all(
            result["passed"] for result in work["results"] if result["kind"] == "check"
        ), name
    assert bool(student.causes) == (repeated_mistake not in ("slow", "typos"))


@pytest.mark.system
def test_time_limit_is_announced_and_reported_when_exceeded(student):
    console = student.type("labctl ex start stale-read")
    assert "wait an hour" in console
    lines = commands(console.replace(" --patient", ""))
    student.type(*lines[:4], "labctl wait 14s", *lines[4:])
    student.finish_step()
    assert says(student.causes[0], "blocked.time")


def test_retry_keeps_predictions_and_hint_costs(sandbox, student):
    student.type("ex start first-quorum", "ex hint", "up --together")
    assert sandbox.run("ex retry").code
    assert sandbox.run("status").code == 0  # nothing is deleted unasked
    assert "Too late" in student.type("ex retry --yes", "ex predict 2", "up")
    assert "0.75 of 6" in student.type("ex check")
    assert "already done" in student.type("ex retry --yes")


@pytest.mark.system
def test_rebuilding_the_lab_does_not_forfeit_a_prediction(student):
    student.type(*commands(student.type("ex start no-majority")))
    assert says(
        student.type("ex next", "down --yes", "ex retry", "ex predict 1"), "ex.locked"
    )


def test_adding_a_student_name_later_keeps_the_progress(sandbox, student):
    lines = commands(student.type("ex start kill-leader"))
    assert "--student NAME" in student.type("ex predict 3", *lines, "ex submit")
    before = points("kill-leader-student.sub.gz", "kill-leader")
    resume_output = student.type('ex start kill-leader --student "李 雷"')
    assert commands(resume_output) == [], "no command of the step remains"
    student.type("ex submit")
    assert points("kill-leader-李_雷.sub.gz", "kill-leader") == before > 0
    assert sandbox.run("ex submit --student bob").code
    for file in ("kill-leader-student.sub.gz", "missing.sub.gz"):
        with pytest.raises(ValueError, match=file):
            points(file, "first-quorum")


def test_same_named_submissions_do_not_overwrite_each_other(student):
    for answer in "23":
        student.type(
            "ex start first-quorum --student kim --again", f"ex predict {answer}"
        )
        student.type("ex submit -o .", "ex submit -o .")
    files = ["first-quorum-kim-2.sub.gz", "first-quorum-kim.sub.gz"]
    assert student.type("grade .").endswith(f"separately: {', '.join(files)}\n")
    for form in ("html", "markdown"):
        assert all(file in student.type(f"grade . -f {form}") for file in files)


def test_ex_check_reads_the_attempt_journal_only_once(student, monkeypatch):
    student.type("ex start first-quorum")
    journal_reads, read = [], storage.read_journal
    for module in (storage, journaling):
        monkeypatch.setattr(
            module, "read_journal", lambda at: journal_reads.append(at) or read(at)
        )
    student.type("ex check")
    assert len(journal_reads) == 1
