"""Guidance around a lab command: a warning before it, the next action after it."""

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.feedback import (
    CHECK_COMMAND,
    answer_command,
    for_lab,
    mismatch_params,
    next_action,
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


def confirm_forfeit(active: Attempt, console: Console, *, sure: bool) -> None:
    """Confirm an action that forfeits unanswered questions; scripts get a warning."""
    step = attempt.step_of(active)
    questions = [
        question for question in attempt.unanswered(active, step) if question.points
    ]
    if not questions:
        return
    window = split(active.exercise, attempt.records(active, console))[step.id]
    if not _can_predict(active, window):
        return
    params = {
        "id": active.exercise.public_name,
        "points": f"{sum(question.points for question in questions):g}",
        "form": answer_command(step, questions[0]),
    }
    if sure or not console.is_interactive:
        console.remark(Text("ex.forfeit.warning", params))
    elif not console.confirm(Text("ex.forfeit.sure", params)):
        raise LabError.of("ex.forfeit", CONFLICT, **params)


def _can_predict(active: Attempt, window: Window) -> bool:
    if window.rebuilding or attempt.is_finished(active.journal):
        return False
    seen = events_of(SolutionShown, window.tries)
    return not seen and not any(map(is_action, window.tries))


def show_next_action(active: Attempt, console: Console) -> None:
    """Suggest the next command, after a warning if the step has gone wrong."""
    step = attempt.step_of(active)
    if attempt.is_finished(active.journal):
        console.suggest(next_action("labctl ex next", "next"))
        return
    marks, records = attempt.marks(active, console)
    window = split(active.exercise, records)[step.id]
    questions = attempt.unanswered(active, step)
    if questions and _can_predict(active, window):
        console.suggest(next_action(answer_command(step, questions[0]), "predict"))
    elif marks.is_done(step):
        console.suggest(
            next_action(CHECK_COMMAND, "reached" if step.puzzle else "check")
        )
    elif step.puzzle:
        undo = next_action(f"labctl undo{lab_option(active.lab)}", "undo")
        console.suggest(next_action("labctl ex show", "moves"), undo)
    else:
        has_lab = attempt.has_lab(active, console)
        blocker = find_obstacle(step, window, marks, has_lab=has_lab)
        action, warning = _way_onward(active, window, blocker, has_lab=has_lab)
        if warning:
            console.warning(warning)
        console.suggest(action)


def _way_onward(
    active: Attempt, window: Window, blocker: Obstacle, *, has_lab: bool
) -> tuple[Text, Text | None]:
    """Return what to type in an unfinished step, and a warning if it has gone wrong."""
    step = attempt.step_of(active)
    diagnose = next_action(CHECK_COMMAND, "diagnose")
    note = Text("ex.note", {"cause": blocker.cause})
    if not has_lab and not (blocker.repair or blocker.is_on_track):
        return diagnose, Text("ex.leave.offer", {"id": active.exercise.public_name})
    if window.was_upgraded(step):
        return next_action("labctl ex retry", "retry"), note
    if blocker.left_with:
        return diagnose, Text("ex.left-scenario.note", mismatch_params(blocker))
    if not blocker.is_on_track:
        return diagnose, note
    remaining = blocker.repair
    if remaining and _was_just_run(active, step, remaining[0]):
        remaining = remaining[1:]
    if not remaining:
        return next_action(CHECK_COMMAND, "check"), None
    command = for_lab(active.exercise, remaining[0], active.lab)
    return next_action(command, "command"), None


def _was_just_run(active: Attempt, step: Step, command: Command) -> bool:
    """Return whether the student has just run this command, such as `wait`."""
    events = events_of(CommandGiven, attempt.journal_of_step(active))
    name = shell_invocation(command).name
    is_last = bool(events) and invocation_of(events[-1].words).name == name
    tasks = plan([command], is_own=True)
    leaves_no_event = not any(task.changes(NO_LAB) for task in tasks)
    return is_last and not step.is_exhibit and leaves_no_event
