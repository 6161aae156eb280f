"""A read opens a session, which is a write. The student is told, and loses nothing."""

import json

import pytest

from labctl.classroom.attempts import starting
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LOOSE_COMPARISON, fill
from labctl.classroom.exercises.load import load
from labctl.classroom.journal import StepBegan, events_of
from labctl.classroom.lint.careless.search import search
from labctl.classroom.scoring import scenario
from labctl.classroom.scoring.marking import mark
from labctl.core.execution.sandbox import Sandbox
from node.events.events import SyncPlanned
from tests.labctl.classroom.students import Student, commands
from tests.support.messages import says, wording

pytestmark = pytest.mark.slow

OPENED_SESSION = wording("ex.side-effect.session", command="get /base")
READ = 'do "get /base"'
EXERCISE = """
apiVersion: labctl/v3
kind: Exercise
id: mine
title: {en: Mine}
level: 1
minutes: 5
concepts: [quorum]
runtimes: [sim]
steps:
  - id: one
    say: {en: Predict.}
    predict:
      - {id: guess, type: text, ask: {en: "What happens?"}, answer: "{outcome}"}
    do: COMMANDS
    capture:
      outcome: CAPTURE
    expect:
      - {id: done, say: {en: A server died}, eventually: {event: NodeEnded}}
"""
LEADER = "{match: {event: LeaderEstablished}, take: node, which: last}"
ELECTION = ["up", "kill 3", "kill 1,2", "start 1,3 --together"]


@pytest.fixture
def student(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        yield Student(lambda line: sandbox.run(line).out)


def write_exercise(folder, lines, capture):
    listed = json.dumps([f"labctl {line}" for line in lines])
    path = folder / "mine.yaml"
    source = EXERCISE.replace("COMMANDS", listed).replace("CAPTURE", capture)
    path.write_text(source, encoding="utf-8")
    return path


def has_full_marks(report):
    return report["score"] == report["max_score"]


def lone_write_with(student, read):
    """Play both steps with right predictions and one read; return the last check."""
    first = commands(student.type("ex start lone-write"))
    student.type("ex predict error --question ack", "ex predict 3 --question next")
    second = commands(student.type(*first, read, "ex next"))
    student.type("ex predict TRUNC", *second)
    return student.type("ex check")


@pytest.mark.parametrize("read", [READ, 'do --client A "get /base"'])
def test_read_that_turns_trunc_into_snap_is_explained_and_free(student, read):
    check = lone_write_with(student, read)
    cause = wording(
        "blocked.side-effect.sync",
        request=OPENED_SESSION,
        sid=2,
        mode="SNAP",
        expected="TRUNC",
    )
    assert says(check, "ex.side-effect.undone", cause=cause)
    student.type("ex submit -o work.sub.gz")
    (report,) = json.loads(student.type("grade work.sub.gz --rerun --json"))[
        "submissions"
    ]
    assert has_full_marks(report)


def test_reads_that_make_the_log_too_long_for_a_diff_are_free():
    exercise = load(library.path_of("kill-leader"), "", 1)
    with ScriptedLab(1) as lab:
        for step in exercise.steps:
            lab.note(StepBegan(exercise.id, step.id, ""))
            for line in step.do:
                lab.perform(fill(line, exercise.variables_for(1)))
                if step.id == "newer":
                    lab.try_run(["do", "get /"])
        records = lab.records
    assert events_of(SyncPlanned, records)[-1].mode == "SNAP"
    marks = mark(exercise, records, 1).of("newer")
    (caught_up,) = (item for item in marks if item.id == "newer/caught-up")
    assert caught_up.passed
    assert says(
        caught_up.reply.en, "blocked.side-effect.sync", mode="SNAP", expected="DIFF"
    )


def test_read_without_a_session_needs_no_explanation(student):
    assert not says(
        lone_write_with(student, 'call "get /base"'), "ex.side-effect.session"
    )
    assert has_full_marks(json.loads(student.type("ex check --json")))


def test_earlier_attempt_keeps_its_marks_but_is_told_why(student, monkeypatch):
    monkeypatch.setattr(starting, "STRICT_COMPARISON", LOOSE_COMPARISON)
    check = lone_write_with(student, READ)
    assert says(check, "ex.blocked", cause=OPENED_SESSION)
    assert not has_full_marks(json.loads(student.type("ex check --json")))
    student.type(*commands(student.type(*commands(check))))
    assert has_full_marks(json.loads(student.type("ex check --json")))


def test_read_that_changes_an_election_earns_a_free_retry(student, tmp_path):
    student.type(f"ex start {write_exercise(tmp_path, ELECTION, LEADER).name}")
    student.type("ex predict 3", *ELECTION[:2], READ)
    assert says(student.type(*ELECTION[2:], "status"), "verdict.yes", leader=1)
    check = student.type("ex check")
    assert says(check, "ex.blocked", cause=OPENED_SESSION)
    student.type(*commands(student.type(*commands(check))))
    assert has_full_marks(json.loads(student.type("ex check --json")))


def test_read_cannot_make_a_wrong_prediction_right(student, tmp_path):
    student.type(f"ex start {write_exercise(tmp_path, ELECTION, LEADER).name}")
    student.type("ex predict 1", *ELECTION[:2], READ, *ELECTION[2:])
    assert json.loads(student.type("ex check --json"))["results"][0]["score"] == 0


def test_read_of_the_solution_is_a_part_of_the_scenario(student, tmp_path):
    lines = [*ELECTION[:2], "wait 1s", READ, *ELECTION[2:]]
    student.type(f"ex start {write_exercise(tmp_path, lines, LEADER).name}")
    student.type("ex predict 1", *lines)
    assert has_full_marks(json.loads(student.type("ex check --json")))


def test_lint_accepts_a_read_that_the_student_is_told_about(tmp_path):
    exercise = load(write_exercise(tmp_path, ELECTION, LEADER))
    assert search([exercise], "en").findings == []


def test_reasonable_student_finds_a_read_that_goes_unexplained(monkeypatch):
    monkeypatch.setattr(scenario, "side_effects", lambda *_: [])
    exercise = library.find("lone-write")
    (finding,) = search([exercise], "en", steps=["return"]).findings
    assert finding.kind == "reasonable"
    assert 'labctl do "get /"' in finding.commands
