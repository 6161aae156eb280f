"""Guidance around a lab command: a warning before it, the next action after it."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.feedback import (
    CHECK_COMMAND,
    answer_command,
    for_lab,
    mismatch_params,
    next_action,
    onward,
    suggest_onward,
)
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.exercises.exercise import Step
from labctl.classroom.journal import CommandGiven, SolutionShown, events_of
from labctl.classroom.scoring.marking import Window, split
from labctl.classroom.scoring.plan import Command, plan
from labctl.classroom.scoring.states import NO_LAB
from labctl.classroom.scoring.verdicts import is_action
from labctl.console.console import Console
from labctl.errors import CONFLICT, LabError
from labctl.execution.recorded import invocation_of, shell_invocation
from labctl.i18n.quoting import lab_option
from labctl.i18n.text import Text
from node.events import Record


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
            if stake and not _stake(attempt.reread(active), console):
                console.remark(Text("ex.forfeit.warning", stake))


def _stake(active: Attempt, console: Console) -> dict[str, Any]:
    """Return the texts' parameters if predictions can still earn points, or else {}."""
    step = attempt.step_of(active)
    questions = [item for item in attempt.unanswered(active, step) if item.points]
    if not questions or not is_untouched(active, attempt.records(active, console)):
        return {}
    return {
        "id": active.exercise.public_name,
        "points": f"{sum(question.points for question in questions):g}",
        "form": onward(answer_command(step, questions[0]), console),
    }


def is_untouched(active: Attempt, records: Sequence[Record]) -> bool:
    """Return whether nothing has been done in the step, so that predictions count."""
    window = split(active.exercise, records)[attempt.step_of(active).id]
    if window.rebuilding or attempt.is_finished(active.journal):
        return False
    seen = events_of(SolutionShown, window.tries)
    return not seen and not any(map(is_action, window.tries))


def show_next_action(active: Attempt, console: Console) -> None:
    """Suggest the next command, after a warning if the step has gone wrong."""
    step = attempt.step_of(active)
    if attempt.is_finished(active.journal):
        suggest_onward("labctl ex next", "next", console)
        return
    marks, records = attempt.marks(active, console)
    questions = attempt.unanswered(active, step)
    if questions and is_untouched(active, records):
        suggest_onward(answer_command(step, questions[0]), "predict", console)
    elif marks.is_done(step):
        suggest_onward(CHECK_COMMAND, "reached" if step.puzzle else "check", console)
    elif step.puzzle and not active.lab_is_up:
        suggest_onward("labctl ex retry", "retry", console)
    elif step.puzzle:
        moves = next_action(onward("labctl ex show", console), "moves")
        undo = next_action(f"labctl undo{lab_option(active.lab)}", "undo")
        console.suggest(moves, undo)
    else:
        window = split(active.exercise, records)[step.id]
        has_lab = attempt.has_lab(active, console)
        blocker = find_obstacle(step, window, marks, has_lab=has_lab)
        line, purpose, warning = _way_onward(active, window, blocker, has_lab=has_lab)
        if warning:
            console.warning(warning)
        suggest_onward(line, purpose, console)


def _way_onward(
    active: Attempt, window: Window, blocker: Obstacle, *, has_lab: bool
) -> tuple[str, str, Text | None]:
    """Return what to type in an unfinished step, why, and any warning."""
    step = attempt.step_of(active)
    diagnose = CHECK_COMMAND, "diagnose"
    note = Text("ex.note", {"cause": blocker.cause})
    if not has_lab and not (blocker.repair or blocker.is_on_track):
        return *diagnose, Text("ex.leave.offer", {"id": active.exercise.public_name})
    if window.was_upgraded(step):
        return "labctl ex retry", "retry", note
    if blocker.left_with:
        return *diagnose, Text("ex.left-scenario.note", mismatch_params(blocker))
    if not blocker.is_on_track:
        return *diagnose, note
    remaining = blocker.repair
    if remaining and _was_just_run(active, step, remaining[0]):
        remaining = remaining[1:]
    if not remaining:
        return CHECK_COMMAND, "check", None
    return for_lab(active.exercise, remaining[0], active.lab), "command", None


def _was_just_run(active: Attempt, step: Step, command: Command) -> bool:
    """Return whether the student has just run this command, such as `wait`."""
    events = events_of(CommandGiven, attempt.journal_of_step(active))
    name = shell_invocation(command).name
    is_last = bool(events) and invocation_of(events[-1].words).name == name
    tasks = plan([command], is_own=True)
    leaves_no_event = not any(task.changes(NO_LAB) for task in tasks)
    return is_last and not step.is_exhibit and leaves_no_event
