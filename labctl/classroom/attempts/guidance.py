"""Guidance around a lab command: a warning before it, the next action after it."""

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.feedback import answer_command, for_lab, mismatch_params
from labctl.classroom.attempts.obstacles import find_obstacle
from labctl.classroom.exercises.exercise import Step
from labctl.classroom.journal import CommandGiven, SolutionShown, events_of
from labctl.classroom.levels import terminal as levels
from labctl.classroom.scoring.marking import Window, split
from labctl.classroom.scoring.plan import Command, plan
from labctl.classroom.scoring.states import NO_LAB
from labctl.classroom.scoring.verdicts import is_action
from labctl.console.console import Console
from labctl.errors import CONFLICT, LabError
from labctl.execution.recorded import invocation_of, shell_invocation
from labctl.i18n.text import Text

_CHECK = "labctl ex check"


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
    command, warning = _next_action(active, console)
    if warning:
        console.print(warning)
    console.print(Text("ex.next-action", {"command": command}))


def _next_action(active: Attempt, console: Console) -> tuple[str, Text | None]:
    step = attempt.step_of(active)
    if attempt.is_finished(active.journal):
        return "labctl ex next", None
    marks, records = attempt.marks(active, console)
    window = split(active.exercise, records)[step.id]
    questions = attempt.unanswered(active, step)
    if questions and _can_predict(active, window):
        return answer_command(step, questions[0]), None
    if step.puzzle:
        return levels.next_action(marks, console), None
    if marks.is_done(step):
        return _CHECK, None
    has_lab = attempt.has_lab(active, console)
    blocker = find_obstacle(step, window, marks, has_lab=has_lab)
    if not has_lab and not (blocker.repair or blocker.is_on_track):
        return _CHECK, Text("ex.leave.offer", {"id": active.exercise.public_name})
    if window.was_upgraded(step):
        return "labctl ex retry", Text("ex.note", {"cause": blocker.cause})
    if blocker.left_with:
        return _CHECK, Text("ex.left-scenario.note", mismatch_params(blocker))
    if not blocker.is_on_track:
        return _CHECK, Text("ex.note", {"cause": blocker.cause})
    remaining = blocker.repair
    if remaining and _was_just_run(active, step, remaining[0]):
        remaining = remaining[1:]
    if not remaining:
        return _CHECK, None
    return for_lab(active.exercise, remaining[0], active.lab), None


def _was_just_run(active: Attempt, step: Step, command: Command) -> bool:
    """Return whether the student has just run this command, such as `wait`."""
    events = events_of(CommandGiven, attempt.journal_of_step(active))
    name = shell_invocation(command).name
    is_last = bool(events) and invocation_of(events[-1].words).name == name
    tasks = plan([command], is_own=True)
    leaves_no_event = not any(task.changes(NO_LAB) for task in tasks)
    return is_last and not step.is_exhibit and leaves_no_event
