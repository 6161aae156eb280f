"""Runs a command on a simulated lab, as its declared access requires."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from typing import TYPE_CHECKING

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import (
    CONFLICT,
    DONE,
    NO_SPACE_ERRNOS,
    USAGE,
    LabError,
    SourceFailed,
)
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.server_source import SourceError
from labctl.core.execution.context import Caller, Context
from labctl.core.execution.debugging import stopping_at_breakpoints
from labctl.core.execution.declaration import Access
from labctl.core.execution.language import usable_language
from labctl.core.runtimes.sim_script import (
    UPGRADE,
    CachedClock,
    Script,
    is_cached_status_stale,
    needs_upgrade,
)
from node.usercode.parts import REPLICATION

if TYPE_CHECKING:
    from labctl.core.simlab.simulation import Simulation

Action = Callable[[], int]  # returns the exit code


class _WouldBlock(Exception):
    """Raised when a command would wait for another command, which a sandbox forbids."""


class _NonBlockingClock(CachedClock):
    """The clock of a read-only command in a sandbox."""

    def sleep(self, seconds: float) -> None:
        raise _WouldBlock


class _RewindAwareClock(CachedClock):
    """The clock of a command that monitors a lab which `undo` may rewind."""

    latest_ms = 0.0
    rewound = False

    def sleep(self, seconds: float) -> None:
        self.latest_ms = max(self.latest_ms, self.now_ms())
        super().sleep(seconds)
        if 0 < self.now_ms() < self.latest_ms:
            self.rewound = True
            raise LabError.of("undo.followed", CONFLICT)


def run_simulated(ctx: Context, action: Action) -> int:
    """Run a command using its simulated lab's virtual clock."""
    command = ctx.command
    if ctx.caller.replaying:  # the virtual clock is running already
        return action() if command.scriptable else USAGE
    if ctx.caller.sandbox and (command.removes_lab or not command.scriptable):
        ctx.caller.sandbox.write_out()
    if command.scriptable and ctx.has_lab:
        return run_in_virtual_time(ctx, action)
    if command.access is not Access.STATUS or not ctx.has_lab:
        return action()
    if ctx.caller.sandbox is None:
        if is_cached_status_stale(ctx.folder) or needs_upgrade(ctx.folder):
            _replay_with_current_source(ctx)
        return _run_read_only(ctx, action)
    upgrade_lab(ctx)
    with clock.use_clock(_NonBlockingClock(ctx.folder)), suppress(_WouldBlock):
        return action()
    ctx.console.print(Text("sim.watch"))
    return DONE


def _replay_with_current_source(ctx: Context) -> None:
    """Bring the lab to the state that the next command would find."""
    try:
        upgrade_lab(ctx)
        run_in_virtual_time(ctx, lambda: DONE)
    except PermissionError:
        pass  # somebody else's lab: no command of ours can change it
    except LabError as error:
        if error.code != CONFLICT:  # else a command is running, and will cache it
            raise


def upgrade_lab(ctx: Context) -> None:
    """Take over the command's lab, if another release has left it."""
    sandbox = ctx.caller.sandbox
    is_loaded = sandbox and sandbox.machine(ctx.folder)
    if not is_loaded and ctx.has_lab and needs_upgrade(ctx.folder):
        from labctl.core.operations.upgrade import upgrade

        simulation = simulation_of(ctx)
        with simulation.locked(ctx.command.name):
            upgrade(simulation, Console(usable_language(ctx.options.lang)))


def try_upgrade_lab(ctx: Context) -> None:
    """Upgrade for a command that can read the lab's recording even if that fails."""
    with suppress(LabError, OSError):  # a command that needs the servers reports it
        upgrade_lab(ctx)


def _run_read_only(ctx: Context, action: Action) -> int:
    """Run a command on the cached status; start it again after an `undo`."""
    while True:
        cached_clock = _RewindAwareClock(ctx.folder)
        try:
            with clock.use_clock(cached_clock):
                code = action()
            if not cached_clock.rewound:
                return code
        except LabError:
            if not cached_clock.rewound:
                raise
        ctx.console.print(Text("undo.followed"))


def run_in_virtual_time(ctx: Context, action: Action, new: Script | None = None) -> int:
    """Run a command on its simulated lab, or on a new one, and add it to the script."""
    console = Console(usable_language(ctx.options.lang))
    simulation = simulation_of(ctx)
    may_debug = ctx.caller.may_debug and not ctx.wants_json
    debugger = stopping_at_breakpoints(ctx) if may_debug else None
    with simulation.locked(ctx.command.name):
        args = ctx.invocation.args
        if ctx.command.removes_lab:
            with _report_violations(ctx):
                return simulation.remove(args, action, console)
        script = new or simulation.state.stored_script()
        has_bug = script.bug or script.rules
        if has_bug:  # the evidence of a bug is in the steps that a summary omits
            ctx.console.prefers_summary = False
        has_monitor = has_bug or script.code_references([REPLICATION])
        reports = has_monitor and not ctx.console.is_mute
        with _report_violations(ctx) if reports else nullcontext():
            return simulation.perform(script, args, action, console, debugger)


@contextmanager
def _report_violations(ctx: Context) -> Iterator[None]:
    """Print the guarantee violations that a command caused; `down` prints all."""
    from labctl.core.narration.guarantees import recorded_verdicts, verdict_line

    old_verdicts = recorded_verdicts(ctx.folder)
    try:
        yield
    finally:
        if not ctx.has_lab:
            for verdict in old_verdicts:
                ctx.console.result(Mark.BAD, verdict_line(verdict))
        elif new := recorded_verdicts(ctx.folder)[len(old_verdicts) :]:
            ctx.open_lab().print_alarms([verdict_line(verdict) for verdict in new])


def simulation_of(ctx: Context) -> "Simulation":
    """Return the simulation of the command's lab; a sandbox has it in memory."""
    from labctl.core.simlab.simulation import Simulation  # it imports the whole server
    from labctl.core.simlab.state import LabState

    caller = Caller(ctx.lab, mute=True, replaying=True)
    name, run_nested = ctx.lab, ctx.run_nested

    def replay(args: Sequence[str], stdin: str) -> int:
        if args[0] == UPGRADE:
            from labctl.core.operations.upgrade_restart import restart_from_disks

            restart_from_disks(name, *args[1:])
            return DONE
        code, error, _ = run_nested(args, caller._replace(stored_input=stdin))
        cause = error.__cause__ if error else None
        if isinstance(cause, OSError) and cause.errno in NO_SPACE_ERRNOS:
            raise cause  # the run did not play out differently
        if isinstance(error, SourceFailed):
            raise SourceError(error)
        return code

    if ctx.caller.sandbox:
        return ctx.caller.sandbox.simulation(ctx.folder, replay)
    return Simulation(LabState(ctx.folder), replay)
