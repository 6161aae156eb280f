"""`labctl run`, and what the other commands do when their target is a program."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Annotated

import typer

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits

if TYPE_CHECKING:
    from labctl.core.files.program_files import ProgramFile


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
        list[str],
        typer.Argument(metavar="COMMAND…"),
        Traits(if_missing=_no_command, is_private=True),
    ],
) -> None:
    """Start a program in the background, once under each name."""
    from labctl.core.programs import starting
    from labctl.core.programs.targets import new_names

    typed = ctx.invocation.words
    after_dashes = typed[typed.index("--") + 1 :] if "--" in typed else words
    if len(words) > len(after_dashes):
        raise LabError.of("program.commas", USAGE, "usage.hint.run")  # as in `A B --`
    environment = users_environment(ctx)
    with ctx.changing() as lab:
        starting.run(lab, new_names(lab.folder, names), words, environment)


def type_to_programs(ctx: Context, target: str, text: str) -> None:
    """Send a line to their standard input; no exercise or link may do that."""
    users_environment(ctx)
    with ctx.changing() as lab:
        if not ctx.programs:
            raise LabError.of("program.send.target", NO_MATCH, target=target)
        from labctl.core.programs import signals

        signals.send(lab, program_files(ctx), text)


def users_environment(ctx: Context) -> Mapping[str, str]:
    """Return the environment for a program; LabError unless the user has asked."""
    if ctx.caller.environment is None:
        raise LabError.of("program.not-typed", USAGE)
    return ctx.caller.environment


def program_files(ctx: Context) -> "list[ProgramFile]":
    """Return the files of the command's programs, in its order."""
    from labctl.core.files.program_files import read_programs

    files = {program.name: program for program in read_programs(ctx.folder)}
    return [files[name] for name in ctx.programs if name in files]
