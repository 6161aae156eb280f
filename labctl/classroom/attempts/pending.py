"""Tells a check that has failed from one that waits for the step's next commands."""

from collections.abc import Sequence

from labctl.classroom.attempts.obstacles import Obstacle
from labctl.classroom.exercises.exercise import Step
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.verdicts import can_come_true


def as_pending(
    step: Step, marks: Sequence[Mark], blocker: Obstacle | None
) -> list[Mark]:
    """Return the marks to display while some of the step's commands are still to run.

    A check that those commands can still satisfy is "not reached". Scores stay.
    """
    if step.is_exhibit or not blocker or not blocker.is_on_track:
        return list(marks)
    waiting = {
        f"{step.id}/{check.id}" for check in step.checks if can_come_true(check.form)
    }
    return [
        mark._replace(passed=None, evidence=())
        if mark.passed is False and mark.id in waiting
        else mark
        for mark in marks
    ]
