"""`StepStatus` names the next action, and the commands that are still to run."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts.step_status import Action, current_status
from labctl.core.execution.sandbox import Sandbox

UP, WRITE, KILL = (
    "labctl up --nodes 3",
    'labctl do "create /fig 1"',
    "labctl kill leader",
)
START = "ex start kill-leader"
PREDICTED = (START, "ex predict 3")


def status_after(box, lines):
    for line in lines:
        assert box.run(line, mute=True).code == 0, line
    return current_status(Console("en"))


@pytest.mark.parametrize(
    ("lines", "action", "remaining"),
    [
        ([START], Action.PREDICT, [UP, WRITE, KILL]),
        (["up", *PREDICTED], Action.REPAIR, ["labctl down --yes", UP, WRITE, KILL]),
        (PREDICTED, Action.RUN, [UP, WRITE, KILL]),
        ([*PREDICTED, UP], Action.RUN, [WRITE, KILL]),
        ([START, UP], Action.RUN, [WRITE, KILL]),  # too late to predict
        ([*PREDICTED, UP, "kill 1"], Action.REPAIR, ["labctl start 1", WRITE, KILL]),
        ([*PREDICTED, UP, KILL], Action.RETRY, []),
        ([*PREDICTED, UP, WRITE, KILL], Action.CHECK, []),
        ([*PREDICTED, UP, WRITE, KILL, "ex check"], Action.ADVANCE, []),
        (["ex start two-of-three"], Action.SOLVE, []),
        (["ex start two-of-three", "down --yes"], Action.RETRY, []),
    ],
)
def test_next_action_follows_the_students_commands(lines, action, remaining):
    with Sandbox() as box, box.entered():
        status = status_after(box, lines)
        assert (status.next_action, status.remaining_commands) == (action, remaining)


def test_show_and_check_suggest_the_same_after_the_last_step():
    with Sandbox() as box, box.entered():
        level = status_after(box, ["ex start two-of-three"])
        status_after(box, level.step.solution)
        for line in ("ex check", "ex show"):
            output = box.run(line).out
            assert "labctl ex submit" in output
            assert "labctl ex next" not in output
