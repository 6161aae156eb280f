"""`labctl run`, and what the other commands do when their target is a program."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.errors import USAGE, LabError
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits

if TYPE_CHECKING:
    from labctl.base.system.program_files import ProgramFile


def _no_command() -> LabError:
    return LabError.of("program.no-command", USAGE, "usage.hint.run")


@command(
    'labctl run A,B,C -- python3 election.py "{connect}" "{name}"',
    topic="clients",
    access=Access.CHANGE,
    real_only=True,
    unattended=False,
    reveals_outcome=False,
    rerun="never",
)
def run(
    ctx: Context,
    names: Annotated[str, typer.Argument(metavar="NAMES"), Traits(names_nodes=True)],
    words: Annotated[
        list[str], typer.Argument(metavar="COMMAND…"), Traits(if_missing=_no_command)
    ],
) -> None:
    """Start a program in the background, once under each name."""
    from labctl.core.programs import starting
    from labctl.core.programs.targets import new_names

    typed = ctx.invocation.words
    if "--" in typed and len(typed) - typed.index("--") <= len(words):
        raise LabError.of("program.commas", USAGE, "usage.hint.run")  # as in `A B --`
    environment = users_environment(ctx)
    with ctx.changing() as lab:
        starting.run(lab, new_names(lab.folder, names), words, environment)


def users_environment(ctx: Context) -> Mapping[str, str]:
    """Return the environment for a program; LabError unless the user has asked."""
    if ctx.caller.environment is None:
        raise LabError.of("program.not-typed", USAGE)
    return ctx.caller.environment


def has_programs(ctx: Context) -> bool:
    """Return whether the lab has any; most have none, and need not load their code."""
    return (ctx.folder / "programs").exists()


def programs_in(ctx: Context, *targets: str) -> list[str]:
    """Return the names of the programs that the arguments select, if any."""
    if not has_programs(ctx):
        return []
    from labctl.core.programs.targets import owning_program, programs_in

    if len(targets) == 1 and targets[0].startswith("owner:"):
        return owning_program(ctx.open_lab(), targets[0])
    return programs_in(ctx.folder, targets)


def program_files(ctx: Context, names: Sequence[str]) -> "list[ProgramFile]":
    """Return the files of these programs, in this order."""
    from labctl.base.system.program_files import read_programs

    files = {program.name: program for program in read_programs(ctx.folder)}
    return [files[name] for name in names if name in files]
