"""Runs lab commands on behalf of the student's current exercise attempt."""

import io
import sys
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial

from labctl.base.console.roles import Role
from labctl.base.console.streams import redirected
from labctl.base.errors import INTERRUPTED
from labctl.classroom.attempts import (
    attempt,
    attempt_clock,
    earned,
    evidence,
    guidance,
    ownership,
    storage,
)
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.levels.terminal import advising_moves, is_abandoned, require_move
from labctl.core.execution.context import Caller, Context
from labctl.core.execution.declaration import Access, names_of


def run_for_attempt(ctx: Context, run: Callable[[], int]) -> int:
    """Record a command in the current attempt, and run it."""
    console = ctx.console
    owner = ownership.owner_of(ctx.lab)
    if owner and ctx.command.creates_lab and is_abandoned(owner):
        console.remark(storage.leave())
        owner = None
    with ExitStack() as stack:
        if owner:  # unlocked: the student may go and predict first
            require_move(owner, ctx.invocation.rewrite_args(without=["lab"]), console)
            if _is_spoiler(ctx, owner):
                sure = ctx.options.yes
                stack.enter_context(guidance.forfeiting(owner, console, sure=sure))
            stack.enter_context(earned.reporting_loss(owner, console))
        try:
            with storage.locked(ctx.command.name):
                owner = _record(ctx)
        except OSError:
            if not ctx.command.removes_lab:  # a full disk must not keep servers running
                raise
        if owner is None:
            return run()
        with advising_moves(owner, console):
            code = run()
    if ctx.command.removes_lab and not owner.lab_is_up:
        earned.keep_removed_lab(owner, console)
    return code


def _is_spoiler(ctx: Context, owner: Attempt) -> bool:
    """Return whether a prediction after this command comes too late."""
    if not ctx.command.reveals_outcome or attempt.step_of(owner).is_exhibit:
        return False
    if ctx.command.creates_lab or ctx.has_lab:
        return True
    return evidence.has_lab(owner, ctx.console)


def _record(ctx: Context) -> Attempt | None:
    """Record the command in the attempt that owns the lab; return that attempt."""
    command = ctx.command
    console = ctx.console
    if owner := ownership.owner_of(ctx.lab):
        earned.settle_before(command, owner, console)
        if attempt.is_complete(owner):
            owner = None
    ownership.pause_others(ctx.lab, owner, console)
    if owner is None:
        return None
    attempt_clock.allow_for_clock_change(owner)
    perform = partial(run_silently, ctx)
    ownership.resume_attempt(owner, command, perform, console, sure=ctx.options.yes)
    args = ctx.invocation.rewrite_args(without=("lab", "lang"))
    if command.access is not Access.REWIND:
        ownership.record_command(owner, args)
    ctx.on_line = partial(_record_line, ctx.lab, args)
    return owner


def _record_line(lab: str, args: Sequence[str], line: str) -> None:
    with storage.locked(args[0]):
        if owner := ownership.owner_of(lab):
            ownership.record_command(owner, args, line)


def run_silently(
    ctx: Context,
    args: Sequence[str],
    stdin: str = "",
    *,
    restoring: bool = False,
    lab: str = "",
) -> None:
    """Run another command without output; it is recorded unless `restoring`."""
    caller = Caller(lab or ctx.lab, ctx.caller.sandbox, restoring=restoring)
    caller = caller._replace(muted_roles=frozenset({Role.NEXT_STEP}))
    if restoring:
        caller = caller._replace(stored_input=stdin)
    errors = io.StringIO()
    with redirected(stdin, io.StringIO(), errors):
        code = ctx.run_nested(args, caller).code
    # An exercise may include a command that is refused, but it needs its lab.
    essential = names_of(lambda command: command.creates_lab or command.removes_lab)
    if code == INTERRUPTED or (code and args[0] in essential):
        sys.stderr.write(errors.getvalue())
        sys.exit(code)
