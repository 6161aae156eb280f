"""Bundled exercises show what they teach, and answer the likely wrong prediction."""

import re

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.lint.lint import perform
from labctl.classroom.scoring.marking import mark
from labctl.classroom.scoring.moments import moments
from labctl.classroom.scoring.predictions import mispredicted, predicted
from labctl.core.execution.sandbox import Sandbox
from node.events.events import LeaderEstablished
from tests.labctl.classroom.handing_in import performed_cases
from tests.labctl.classroom.students import Student, commands
from tests.support.messages import says


@pytest.fixture
def student():
    with Sandbox() as sandbox:
        yield Student(lambda line: sandbox.run(line).out)


@pytest.mark.slow
@pytest.mark.full(in_system=["split-brain-*"])
@pytest.mark.parametrize(
    ("name", "step", "question"),
    [
        ("split-brain-impossible", "heal", "leader"),
        ("next-in-line", "newer", "next"),
        ("zombie-leader", "paused", "next"),
        ("rolling-restart", "leader-last", "last"),
        ("disk-loss", "two-disks", "leader"),
    ],
)
def test_predicting_the_first_leader_gets_a_reply(name, step, question):
    for exercise, records in performed_cases(name, ""):
        first = next(r.node for r in records if isinstance(r.event, LeaderEstablished))
        variables = mark(exercise, records, 1).variables
        guessed = predicted(exercise, records, variables, (step, question, str(first)))
        (wrong,) = (m for m in mark(exercise, guessed, 1).marks if not m.passed)
        assert wrong.reply is not None, exercise.case


@pytest.mark.system
def test_held_commit_reads_the_old_value_before_sync_and_the_new_one_after(student):
    student.type(*commands(student.type("ex start held-commit")))
    *earlier, write, reads = commands(student.type("ex next"))
    old = re.search(r"= (\d+)", student.type(*earlier))[1]
    new = re.search(r"(\d+)\"$", write)[1]
    student.type(write)
    assert re.findall(r"/\w+ = (\d+)", student.type(reads)) == [old, new]
    assert old != new


@pytest.mark.system
def test_read_that_uses_up_the_expiry_is_named_and_a_retry_mends_it(student):
    student.type(*commands(student.type("ex start paused-holder")))
    student.type('do --client A "get /lock"')
    student.type(*commands(student.type("ex next")))
    student.finish_step()
    (cause,) = student.causes
    assert says(cause, "blocked.expiry-seen", client="A", op="get", path="/lock")


@pytest.mark.system
def test_student_who_returns_in_the_middle_of_a_step_is_led_on(student):
    student.type(*commands(student.type("ex start held-commit")))
    lines = commands(student.type("ex next"))
    student.type(*lines[:3], "ex start first-quorum", "down --yes", "up")
    student.type("ex start held-commit")
    assert lines[4] in student.type(lines[3])


def test_wrong_prediction_points_to_the_event_that_refutes_it():
    exercise = library.find("trunc-uncommitted")
    records = perform(exercise, 1)
    wrong = mispredicted(exercise, records, mark(exercise, records, 1).variables)
    found = moments(mark(exercise, wrong, 1), wrong, "work.sub.gz").values()
    events = [moment.run.records[moment.number - 1].event for moment in found]
    assert [moment.no_match for moment in found] == [False] * 3
    assert events[-1].mode == "TRUNC"
