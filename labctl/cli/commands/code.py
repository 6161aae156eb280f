"""Commands for assignments in which the student writes code."""

from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from labctl.base.errors import DONE
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Command, command
from labctl.core.execution.params import Traits

_ASSIGNMENTS = (
    "rules",
    "counter",
    "watcher",
    "lock",
    "election",
    "fencing",
    "reader",
    "server-election",
    "server-replication",
    "distributed-lock",
    "leader-election",
    "primary-backup",
)

CODE_GROUP = Command(name="code", example="labctl code new rules", topic="learn")


@command("labctl code new rules", name="code new", unattended=False)
def new(
    ctx: Context, name: Annotated[str, typer.Argument(), Traits(complete=_ASSIGNMENTS)]
) -> None:
    """Write the starter file of a coding assignment."""
    from labctl.classroom.assignments.assignment import write_starter

    write_starter(ctx, name)


@command(
    "labctl code check rules.py",
    name="code check",
    unattended=False,
    needs_machine=lambda values: values["watch"] or values["real"],
)
def check(
    ctx: Context,
    file: Annotated[Path, typer.Argument()],
    watch: bool = False,
    real: bool = False,
    search_from: Annotated[int | None, typer.Option(min=0, metavar="SEED")] = None,
) -> int:
    """Search for a short run that breaks a file."""
    from labctl.classroom.assignments.assignment import check_file, watch_file
    from labctl.classroom.assignments.handouts import refuse_handout
    from labctl.classroom.attempts.code_checks import record_and_show

    refuse_handout(file)
    on_report = partial(record_and_show, ctx.console, file)
    if watch:
        watch_file(ctx, file, on_report, real=real, first_seed=search_from)
        return DONE
    return check_file(ctx, file, on_report, real=real, first_seed=search_from)
