"""In an exercise, each screen has one `Next`, and obeying it finishes the step."""

import shlex
import socket
import subprocess

import pytest

from labctl.classroom.attempts import attempt, storage
from labctl.classroom.attempts.step_status import current_status
from labctl.classroom.exercises import answers, library
from labctl.classroom.exercises.exercise import split_commands
from labctl.core.execution.sandbox import Sandbox
from tests.e2e.solving import simulated
from tests.labctl.classroom.students import commands
from tests.support.messages import says
from tests.support.next_lines import next_steps

ON_A_LAB = [
    summary.id
    for summary in library.summaries()
    if any(step.needs_lab for step in library.find(summary.id).steps)
]


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "200")
    with Sandbox(1) as sandbox:
        yield sandbox


def only_step(result):
    steps = next_steps(result.out)
    assert len(steps) == 1, result
    return steps[0]


def obey(sandbox, line):
    """Follow `Next` from this command up to the marks; return the commands."""
    typed = []
    while not line.startswith("labctl ex "):
        assert len(typed) < 30, typed
        typed.append(line)
        result = sandbox.run(line)
        line = only_step(result)
        assert not result.error or "labctl start" not in result.err
        if sandbox.stored_script:  # looking around changes nothing
            assert only_step(sandbox.run("status")) == line, typed
            assert only_step(sandbox.run("why")) == line, typed
    assert line == "labctl ex check", typed
    return typed


@pytest.mark.full(in_system=["no-majority", "ambiguous-*"])
@pytest.mark.parametrize("name", ON_A_LAB)
def test_next_leads_through_the_exercise(sandbox, name):
    variables = simulated(name, "")
    sandbox.run(f"ex start {name}")
    for step in library.find(name).steps:
        for question in step.questions:
            sandbox.run(["ex", "predict", answers.correct_answer(question, variables)])
        listed = commands(sandbox.run("ex show").out)
        if step.solve:  # the student finds these, so `Next` must not give them away
            with sandbox.entered():
                own_variables = current_status(None).marks.variables
            for words in split_commands(step.solve, own_variables):
                if words[0] == "labctl":
                    line = only_step(sandbox.run(words))
                    assert line in listed or line.startswith("labctl ex ")
                else:
                    subprocess.run(words, check=True)
        elif step.is_exhibit:
            sandbox.run("ex reveal")
        else:
            typed = obey(sandbox, listed[0])
            assert [*map(shlex.split, typed)] == [*map(shlex.split, listed)]
        assert sandbox.run("ex check").code == 0
        sandbox.run("ex next")
    with sandbox.entered():
        assert attempt.is_complete(storage.current())


@pytest.mark.parametrize("line", ["status", "tree", "why", "kill 2"])
def test_before_its_lab_exists_only_the_exercise_says_how_to_make_one(sandbox, line):
    for setup in ("ex start start-order", "ex predict 1", "ex predict 1"):
        listed = commands(sandbox.run(setup).out)
    result = sandbox.run(line)
    assert only_step(result) == listed[0]
    assert "labctl" not in result.err


@pytest.mark.slow
def test_an_up_on_taken_ports_keeps_its_remedy_and_is_not_suggested_again(cli):
    for args in (["start", "start-order"], ["predict", "1"], ["predict", "1"]):
        up = commands(cli.ok("ex", *args))
    with socket.create_server(("127.0.0.1", cli.base_port)):
        ports = ("--runtime", "process", "--base-port", str(cli.base_port))
        result = cli.run(*up[0].split()[1:], *ports)
    assert says(result.stderr, "port.taken.hint")
    assert not next_steps(result.stdout)
