"""Ends the screen of every command on a lab with what to type next."""

import re
from contextlib import nullcontext, suppress
from typing import TYPE_CHECKING

from labctl.base.console.roles import Role
from labctl.base.errors import USAGE, LabError, NoLab
from labctl.base.i18n.text import Text
from labctl.core.execution.context import Context, Outcome
from labctl.core.execution.declaration import Access, names_of
from labctl.core.files.home import DOWN_MARKER, may_be_in_exercise

if TYPE_CHECKING:
    from labctl.classroom.attempts.attempt import Attempt

_STEPS_MAX = 2


def suggest_next(ctx: Context, outcome: Outcome) -> None:
    """Suggest the exercise's next action, or else a repair, or else an experiment.

    Outside an exercise, an error has its own remedy. Data in a pipe stays as it is,
    unless it is part of an exercise.
    """
    if not _has_next_step(ctx, outcome.error):
        return
    console, changes_lab = ctx.console, ctx.command.changes_lab
    is_data = console.has_printed_data and not console.out.is_terminal
    if is_data and not changes_lab:
        return
    with suppress(LabError):  # the command is over, and keeps its exit code
        if not (changes_lab or ctx.opened_lab or isinstance(outcome.error, NoLab)):
            console.suggest(*console.offers)  # it is about a saved run, or a term
        elif owner := _exercise_on_lab(ctx):
            from labctl.classroom.attempts.guidance import show_next_action

            has_failed_up = ctx.command.creates_lab and outcome.error is not None
            show_next_action(owner, console, has_failed_up=has_failed_up)
        elif ctx.has_lab and not (outcome.error or is_data):
            console.suggest(*_steps_outside_exercise(ctx)[:_STEPS_MAX])


def withhold_repair(ctx: Context, error: LabError) -> None:
    """In an exercise, drop an error's advice to repair the lab: it may ruin a step."""
    if error.hint is None or ctx.command.creates_lab or not _has_next_step(ctx, error):
        return
    if (owner := _exercise_on_lab(ctx)) is None:
        return
    repairs = names_of(lambda it: it.changes_lab and it.topic != "clients")
    advised = re.findall(r"labctl (\w+)", ctx.console.text(error.hint))
    is_level = owner.exercise.puzzle is not None  # its advice lists its own moves
    if isinstance(error, NoLab) or (repairs.intersection(advised) and not is_level):
        error.hint = None


def _has_next_step(ctx: Context, error: LabError | None) -> bool:
    if ctx.command.access is Access.NONE or (error and error.code == USAGE):
        return False
    if ctx.caller.sandbox and ctx.caller.sandbox.is_trial:  # a check's own lab
        return False
    if (ctx.folder / DOWN_MARKER).exists():  # `watch` ends before `down` does
        return False
    return ctx.console.shows_text and ctx.console.shows(Role.NEXT_STEP)


def _exercise_on_lab(ctx: Context) -> "Attempt | None":
    if not may_be_in_exercise(ctx.lab):
        return None
    from labctl.classroom.attempts.ownership import owner_of

    return owner_of(ctx.lab)


def _steps_outside_exercise(ctx: Context) -> list[Text]:
    from labctl.base.system import clock
    from labctl.core.operations.next_step import steps_on_lab
    from labctl.core.runtimes.sim_script import CachedClock, simulated

    is_why = ctx.command.name in ("why", "explain")
    is_simulated = simulated(ctx.folder)
    with clock.use_clock(CachedClock(ctx.folder)) if is_simulated else nullcontext():
        steps = steps_on_lab(
            ctx.opened_lab or ctx.open_lab(),
            has_changed=ctx.command.changes_lab,
            offers_why=not is_why,
            repair=ctx.result.repair if ctx.result else None,
            offers=[] if is_why else ctx.console.offers,
        )
    if ctx.command.creates_lab and not ctx.caller.sandbox:  # a browser has the picture
        steps.append(Text("next.watch"))
    return steps or ctx.console.offers  # `why` offers only a longer answer
