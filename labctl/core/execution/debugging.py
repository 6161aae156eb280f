"""Checks a command's `--break` options, and runs the command under the debugger."""

from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import TYPE_CHECKING

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config import topology
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.execution.breakpoint_hook import handling_breakpoints
from labctl.core.execution.context import Context
from labctl.core.execution.parser import parse
from labctl.core.files.home import default_runtime
from labctl.core.runtimes.sim_script import simulated

if TYPE_CHECKING:
    from labctl.core.debugger.server_pdb import ServerPdb


def take_breakpoints(ctx: Context) -> None:
    """Move `--break` from the command line, which gets stored, to the context."""
    if not ctx.caller.may_debug or ctx.wants_json:
        raise LabError.of("break.no-prompt", USAGE)
    if not ctx.command.scriptable:
        raise LabError.of("break.no-servers", USAGE, command=ctx.command.name)
    if not _is_simulated(ctx):
        raise LabError.of("break.real", USAGE)
    from labctl.core.debugger.locations import locate_all
    from labctl.core.debugger.student_files import student_files

    files = student_files(ctx.folder, ctx.invocation.values)
    for spec in ctx.options.breaks or ():
        ctx.breakpoints += locate_all(spec, files)
    lab = topology.load(ctx.folder)
    if lab is not None and not lab.dynamic:  # else the command may add the server
        for location in ctx.breakpoints:
            if location.sid not in (None, *lab.sids):
                raise LabError.of(
                    "break.no-node", NO_MATCH, sid=location.sid, nodes=tuple(lab.sids)
                )
    ctx.invocation = parse(ctx.invocation.rewrite_args(without=["breaks"]))


def _is_simulated(ctx: Context) -> bool:
    if ctx.has_lab or not ctx.command.creates_lab:
        return simulated(ctx.folder)
    runtime: str = ctx.invocation.values["runtime"]
    if runtime == "auto":
        runtime = default_runtime()
    return has(runtime, VirtualTime)


@contextmanager
def stopping_at_breakpoints(ctx: Context) -> Iterator[None]:
    """Stop a simulated command at its `--break`s, and at any `breakpoint()`."""
    debugger: ServerPdb | None = None

    def get_debugger() -> "ServerPdb":
        from labctl.core.debugger.server_pdb import (
            ServerPdb,  # most commands need no pdb
        )
        from labctl.core.debugger.student_files import student_files

        nonlocal debugger
        if debugger is None:
            files = student_files(ctx.folder, ctx.invocation.values)
            debugger = ServerPdb(ctx.console, files)
        return debugger

    def stop_after(frame: FrameType) -> None:
        get_debugger().stop_after(frame)

    try:
        with handling_breakpoints(stop_after):
            if ctx.breakpoints:
                get_debugger().start(ctx.breakpoints)
            yield
    finally:
        if debugger is not None:
            debugger.close()
    if ctx.breakpoints and not get_debugger().has_stopped:
        names = tuple(ctx.options.breaks or ())
        ctx.console.print(Text("break.not-reached", {"names": names}))
