"""Protects the points that a student has earned.

An open step is marked by the lab as it is now, so its points can fall. A solved step is
therefore finished before its points are shown, or its lab is removed. A command that
takes points from an open step says so.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.classroom.attempts import attempt, evidence, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.step_status import QuickStatus, StepStatus
from labctl.classroom.exercises.exercise import Step, split_commands
from labctl.classroom.scoring.marking import Marks
from labctl.core.execution.declaration import Access, Command
from labctl.core.execution.recorded import shell_invocation


def settle(active: Attempt, console: Console) -> Marks:
    """Finish the current step if it is solved, and return the attempt's marks.

    A level that took too many moves stays open, for `undo` or a retry.
    """
    status = StepStatus(active, console)
    marks = status.marks
    is_over_par = any(mark.kind == "par" and not mark.passed for mark in marks.marks)
    if status.step.needs_lab and status.is_done and not is_over_par:
        status.finish()
    return marks


def settle_before(command: Command, active: Attempt, console: Console) -> None:
    """Finish a solved step before a command that cannot be a part of that step."""
    step = attempt.step_of(active)
    if attempt.is_finished(active.journal) or not _comes_after(command, step):
        return
    with suppress(LabError):  # an unreadable lab must still be removable
        status = QuickStatus(active, console)
        if status.is_done:
            status.finish()
            console.remark(Text("ex.kept.step"))


def _comes_after(command: Command, step: Step) -> bool:
    """Return False where the checks may pass before the step's last listed command."""
    if not step.needs_lab:
        return False
    if step.is_goal:
        return command.access is not Access.REWIND
    later_names = [shell_invocation(x).name for x in split_commands(step.do[1:], {})]
    return command.removes_lab and command.name not in later_names


def keep_removed_lab(active: Attempt, console: Console) -> None:
    """Copy a removed lab's events to the attempt; old recordings get deleted."""
    with suppress(LabError, OSError), storage.locked("down"):  # `down` has succeeded
        active = storage.reread(active)
        evidence.keep(active, evidence.records(active, console))


@contextmanager
def reporting_loss(active: Attempt, console: Console) -> Iterator[None]:
    """Warn if the enclosed commands take points away, even if they then fail."""
    before = _open_points(active, console)
    try:
        yield
    finally:
        after = _open_points(active, console) if before else None
        if before and after is not None and after < before:
            console.remark(Text("ex.lost", {"points": f"{before - after:g}"}))


def _open_points(active: Attempt, console: Console) -> float | None:
    """Return the current step's points; None if they are final or cannot be read."""
    with suppress(LabError, OSError):
        status = QuickStatus(storage.reread(active), console)
        if not status.is_finished:
            return sum(mark.score for mark in status.step_marks)
    return None
