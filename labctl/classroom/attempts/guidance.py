"""Guidance around a lab command: a warning before it, the next action after it."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import pairwise
from typing import Any

from labctl.base.console.console import Console
from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.quoting import lab_option
from labctl.base.i18n.text import Text
from labctl.classroom.attempts import storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.feedback import (
    CHECK_COMMAND,
    answer_command,
    mismatch_params,
    next_action,
    onward,
    suggest_onward,
)
from labctl.classroom.attempts.obstacles import Obstacle
from labctl.classroom.attempts.step_status import Action, QuickStatus, StepStatus
from labctl.classroom.exercises.exercise import split_commands
from labctl.classroom.journal import CommandGiven, events_of
from labctl.classroom.scoring.plan import Command, plan
from labctl.classroom.scoring.states import NO_LAB
from labctl.core.execution.recorded import essence, invocation_of, shell_invocation


@contextmanager
def forfeiting(active: Attempt, console: Console, *, sure: bool) -> Iterator[None]:
    """Ask before an action that would forfeit predictions.

    A script is warned instead, but only afterwards, since the action may be refused.
    """
    stake = _stake(active, console)
    if stake and console.is_interactive and not sure:
        if not console.confirm(Text("ex.forfeit.sure", stake)):
            raise LabError.of("ex.forfeit", CONFLICT, **stake)
        stake = {}
    try:
        yield
    finally:
        with suppress(LabError, OSError):  # the action's own error says more
            if stake and not _stake(storage.reread(active), console):
                console.remark(Text("ex.forfeit.warning", stake))


def _stake(active: Attempt, console: Console) -> dict[str, Any]:
    """Return the texts' parameters if predictions can still earn points, or else {}."""
    status = QuickStatus(active, console)
    questions = [question for question in status.open_questions if question.points]
    if not questions:
        return {}
    return {
        "id": active.exercise.public_name,
        "points": f"{sum(question.points for question in questions):g}",
        "form": onward(answer_command(status.step, questions[0]), console),
    }


def show_next_action(active: Attempt, console: Console, *, has_failed_up: bool) -> None:
    """Suggest the next command, after a warning if the step has gone wrong."""
    status = QuickStatus(active, console)
    step = status.step
    match status.next_action:
        case Action.ADVANCE:
            suggest_onward("labctl ex next", "next", console)
        case Action.PREDICT:
            command = answer_command(step, status.open_questions[0])
            suggest_onward(command, "predict", console)
        case Action.CHECK if closing := _closing_command(status):
            suggest_onward(closing, "command", console)
        case Action.CHECK:
            purpose = "reached" if step.puzzle else "check"
            suggest_onward(CHECK_COMMAND, purpose, console)
        case Action.SOLVE if step.puzzle:
            moves = next_action(onward("labctl ex show", console), "moves")
            undo = next_action(f"labctl undo{lab_option(status.attempt.lab)}", "undo")
            console.suggest(moves, undo)
        case Action.SOLVE | Action.RUN if has_failed_up:
            pass  # it would fail again, and the error has said what to change
        case Action.SOLVE | Action.RUN:
            _suggest_next_command(status, console)
        case Action.REPAIR | Action.RETRY if status.obstacle:
            _warn_of(status.obstacle, status, console)
        case _:  # a level whose lab was removed
            suggest_onward("labctl ex retry", "retry", console)


def _suggest_next_command(status: StepStatus, console: Console) -> None:
    remaining = status.obstacle.repair if status.obstacle else ()
    if remaining and _was_just_run(status, remaining[0]):
        remaining = remaining[1:]
    if remaining:
        suggest_onward(status.as_typed(remaining[0]), "command", console)
    else:
        suggest_onward(CHECK_COMMAND, "check", console)


def _closing_command(status: StepStatus) -> str:
    """Return the listed command after the one just run: no check needs it any more.

    Such a command usually shows the outcome that the step is about.
    """
    events = events_of(CommandGiven, status.journal)
    given = [essence(invocation_of(event.words)) for event in events]
    lines = split_commands(status.step.do, status.marks.variables)
    invocations = [(shell_invocation(line), line) for line in lines]
    listed = [
        (essence(invocation), line)
        for invocation, line in invocations
        if invocation.command and invocation.command.changes_lab
    ]
    for (done, _), (following, line) in pairwise(listed):
        if given[-1:] == [done] and following not in given:
            return status.as_typed(line)
    return ""


def _warn_of(obstacle: Obstacle, status: StepStatus, console: Console) -> None:
    """Say that the step has gone wrong, and suggest what tells more or mends it."""
    warning = Text("ex.note", {"cause": obstacle.cause})
    command, purpose = CHECK_COMMAND, "diagnose"
    if not (status.has_lab or obstacle.repair):
        warning = Text("ex.leave.offer", {"id": status.exercise.public_name})
    elif status.window.was_upgraded(status.step):
        command, purpose = "labctl ex retry", "retry"
    elif obstacle.left_with:
        warning = Text("ex.left-scenario.note", mismatch_params(obstacle))
    console.gap()
    console.warning(warning)
    suggest_onward(command, purpose, console)


def _was_just_run(status: StepStatus, command: Command) -> bool:
    """Return whether the student has just run this command, such as `wait`."""
    events = events_of(CommandGiven, status.journal)
    name = shell_invocation(command).name
    is_last = bool(events) and invocation_of(events[-1].words).name == name
    tasks = plan([command], is_own=True)
    leaves_no_event = not any(task.changes(NO_LAB) for task in tasks)
    return is_last and not status.step.is_exhibit and leaves_no_event
