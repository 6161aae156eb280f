"""The suggested next steps omit the commands that a student has already run."""

from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.students import commands


def test_resuming_lists_only_the_commands_that_are_left():
    with Sandbox() as sandbox:
        for line in ("ex start even-numbers", "ex predict 1", "up --nodes 4", "kill 1"):
            sandbox.run(line)
        output = sandbox.run("ex start even-numbers").out
    assert "labctl kill 2" in output
    assert "labctl kill 1" not in output
    assert "labctl up" not in output


def test_an_exercise_finished_without_a_last_check_is_not_recommended():
    with Sandbox() as sandbox:
        for line in ("ex start first-quorum", "ex next --skip"):
            output = sandbox.run(line).out
        for line in commands(output):
            sandbox.run(line.removeprefix("labctl "))
        sandbox.run("ex start kill-leader")
        sandbox.run("down --yes")
        output = sandbox.run("ex ls").out
    assert "✓ first-quorum" in output
    assert "labctl ex start first-quorum" not in output
