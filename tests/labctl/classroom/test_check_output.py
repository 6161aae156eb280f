"""`ex check` cites the step's own events, and ends with what the student needs."""

import json

import pytest

from labctl.base.console.console import Console
from labctl.classroom import student
from labctl.classroom.attempts.feedback import print_commands
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import Student, commands, mark_of
from tests.support.messages import says
from tests.support.terminal import FakeTerminal


def work_until_step_two_is_typed(sandbox, exercise):
    learner = Student(lambda line: sandbox.run(line).out)
    output = learner.type(f"ex start {exercise}")
    learner.predict(output)
    learner.type(*commands(output))
    output = learner.type("ex next")
    learner.predict(output)
    learner.type(*commands(output))


def evidence(sandbox, mark_id):
    """Return the events of the current lab that a mark cites; None for any other."""
    marks = json.loads(sandbox.run("ex check --json").out)["results"]
    (cited,) = (mark["evidence"] for mark in marks if mark["id"] == mark_id)
    records = {record.id: record for record in sandbox.records()} if cited else {}
    return [records.get(event_id) for event_id in cited]


@pytest.mark.system
def test_a_sequence_cites_one_session_of_the_steps_own_lab():
    with Sandbox() as sandbox:
        work_until_step_two_is_typed(sandbox, "session-expiry")
        cited = evidence(sandbox, "client-falls-silent/expired")
    assert len(cited) == 3
    assert None not in cited
    assert len({record.event.session for record in cited}) == 1


@pytest.mark.system
def test_a_state_cites_the_server_that_it_is_about():
    with Sandbox() as sandbox:
        work_until_step_two_is_typed(sandbox, "split-brain-impossible")
        sandbox.run("kill 1")
        (cited,) = evidence(sandbox, "heal/follows")
    assert (cited.node, type(cited.event).__name__) == (3, "UpToDate")


@pytest.mark.system
def test_what_down_caused_is_no_evidence():
    with Sandbox() as sandbox:
        work_until_step_two_is_typed(sandbox, "split-brain-impossible")
        sandbox.run("down --yes")
        output = sandbox.run("ex check -v").out
    assert "The old leader follows" in output
    assert "SIGKILL" not in output


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_a_checked_step_fits_a_small_terminal(monkeypatch, lang):
    screen = FakeTerminal()
    with Sandbox() as sandbox:
        work_until_step_two_is_typed(sandbox, "session-expiry")
        with sandbox.entered(), monkeypatch.context() as patch:
            patch.setattr("sys.stdout", screen)
            console = Console(lang)
            console.out.size = (80, 24)
            student.check(console)
    output = screen.getvalue()
    assert len(output.splitlines()) < 24, output
    assert any(says(output, f"ex.said.{how}", lang) for how in ("on-time", "and-was"))
    assert "%" in output


def test_only_lost_marks_have_reasons_unless_verbose():
    with Sandbox() as sandbox:
        sandbox.run("ex start kill-leader")
        for line in commands(sandbox.run("ex predict 1").out):
            sandbox.run(line)
        brief, verbose = (sandbox.run(f"ex check {flag}").out for flag in ("", "-v"))
    assert mark_of(brief, "Who leads") == "✗ 0/2"
    assert "You said n1, and it was n3." in brief
    for detail in ("SIGKILL", "A follower that loses its leader", "why --event"):
        assert detail in verbose
        assert detail not in brief


def test_a_long_exercise_is_listed_in_hours():
    with Sandbox() as sandbox:
        output = " ".join(sandbox.run("ex ls").out.split())
    assert "Write Zab 12 h" in output
    assert "The leader dies 12 min" in output


def test_grade_says_that_a_file_does_not_exist(tmp_path):
    with Sandbox() as sandbox:
        missing = sandbox.run(["grade", str(tmp_path / "ada.sub.gz")])
        empty = sandbox.run(["grade", str(tmp_path)])
    assert "there is no file or folder" in missing.err
    assert "holds no submission" in empty.err
    assert missing.code == empty.code


def test_an_open_question_comes_before_the_commands_that_answer_it():
    with Sandbox() as sandbox:
        sandbox.run("ex start start-order")
        sandbox.run("ex predict 4 --question leader")
        output = sandbox.run("ex check").out
    assert output.index("--question late") < output.index("labctl up")
    assert "To finish the step" not in output


def test_a_long_command_stays_on_one_line_to_be_copied():
    command = 'labctl do --node 2 --async --session-timeout 4s --hold 60m "create /a 1"'
    screen = FakeTerminal()
    console = Console("en", out=screen)
    console.out.size = (60, 24)
    print_commands(console, "ex.do", [command])
    assert command in screen.getvalue()


def test_an_option_is_accepted_by_its_label():
    with Sandbox() as sandbox:
        sandbox.run("ex start even-numbers")
        sandbox.run("ex next --skip")
        result = sandbox.run("ex predict 两边都不能")
    assert result.code == 0
    assert "neither" in result.out
