"""Executes a command; every caller (CLI, API, browser) goes through here."""

import re
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from labctl.base.errors import (
    BUG,
    DONE,
    INTERRUPTED,
    TIMED_OUT,
    USAGE,
    LabError,
    os_error,
)
from labctl.base.i18n.text import CATALOG, Text
from labctl.core.execution.breakpoint_hook import ignoring_breakpoints
from labctl.core.execution.context import Caller, Context, Outcome, lab_name
from labctl.core.execution.declaration import Access
from labctl.core.execution.language import usable_language
from labctl.core.execution.parser import Invocation, parse, try_tokenize
from labctl.core.files.home import home, make_home_private
from node import VERSION

# Each is called around a command. The classroom records it, or locks the attempt, here.
RUN_HOOKS: list[Callable[[Context, Callable[[], int]], int]] = []
# Each is called before an error is printed. It may change the remedy.
ERROR_HOOKS: list[Callable[[Context, LabError], None]] = []
# Each is called last, with the command's outcome. It says what to type next.
FINAL_HOOKS: list[Callable[[Context, Outcome], None]] = []


@ignoring_breakpoints()
def execute(invocation: Invocation, caller: Caller) -> Outcome:
    """Run a parsed command, and print its error if it fails."""
    make_home_private()
    ctx = Context(invocation, caller, _run_nested)
    try:
        outcome = _record_and_run(ctx)
    except LabError as error:
        for error_hook in ERROR_HOOKS:
            error_hook(ctx, error)
        outcome = _fail(error, invocation.words, caller)
    for hook in FINAL_HOOKS:
        hook(ctx, outcome)
    return outcome


def _run_nested(args: Sequence[str], caller: Caller) -> Outcome:
    """Run a command line that the user has not typed, so it starts no program."""
    return run_command_line(args, caller._replace(environment=None))


def _record_and_run(ctx: Context) -> Outcome:
    invocation, caller = ctx.invocation, ctx.caller
    if not ctx.command.json and "json" in invocation.given:
        raise LabError.of("json.interactive", USAGE, command=invocation.name)
    if ctx.options.breaks:
        from labctl.core.execution.debugging import take_breakpoints

        take_breakpoints(ctx)
    _upgrade_simulated_lab(ctx)  # before an attempt records the command
    run = partial(_run_on_runtime, ctx)
    for hook in RUN_HOOKS:
        run = partial(hook, ctx, run)
    code = run()
    if not caller.replaying:
        _print_default_document(ctx)
        _warn_of_format_as_file(ctx)
    return Outcome(code, result=ctx.result)


def _upgrade_simulated_lab(ctx: Context) -> None:
    from labctl.core.runtimes.sim_script import simulated

    command = ctx.command
    needs_servers = command.scriptable or command.access is Access.REWIND
    reads_recording = command.access is Access.RECORDING or command.locks_attempt
    if command.removes_lab or ctx.caller.replaying:
        return
    if (needs_servers or reads_recording) and simulated(home() / "labs" / ctx.lab):
        from labctl.core.execution.simulated import try_upgrade_lab, upgrade_lab

        if needs_servers:
            upgrade_lab(ctx)
        else:
            try_upgrade_lab(ctx)


def _print_default_document(ctx: Context) -> None:
    """Give a command without JSON of its own a document: the text it would print."""
    from labctl.base.console.json_console import (
        JsonConsole,  # `--help` needs no console
    )

    console = ctx.console
    if not isinstance(console, JsonConsole) or console.has_document:
        return
    document: dict[str, object] = {"v": 1, "command": ctx.command.name}
    document["output"] = console.lines
    if ctx.command.changes_lab and ctx.has_lab:
        from labctl.core.lab.status import status_of
        from labctl.core.programs.listing import program_states

        lab = ctx.open_lab()
        document["status"] = status_of(lab.topology, lab.look()).document(console)
        if programs := program_states(lab.folder):
            document["programs"] = [*map(vars, programs)]
    console.document(document)


def _warn_of_format_as_file(ctx: Context) -> None:
    """Warn if `-o json` was given to a command whose `-o` expects a file name."""
    for position, param in ctx.invocation.owners.items():
        flag, name = ctx.invocation.words[position - 1], ctx.invocation.words[position]
        is_output_file = flag in ("-o", "--output") and param.type is Path
        if is_output_file and name in ("json", "text", "csv", "html", "svg"):
            ctx.console.remark(Text("output.is-file", {"flag": flag, "name": name}))


def _run_on_runtime(ctx: Context) -> int:
    """Run the handler, in virtual time if the lab is simulated."""
    from labctl.core.runtimes.sim_script import simulated

    uses_lab = ctx.command.access is not Access.NONE
    is_simulated = uses_lab and simulated(home() / "labs" / ctx.lab)
    if ctx.command.real_only and (is_simulated or ctx.caller.sandbox):
        own_key = f"sim.refused.{ctx.command.name}"
        key = own_key if own_key in CATALOG else "impl.runtime"
        raise LabError.of(key, USAGE, runtime="sim")
    run = partial(_call_handler, ctx)
    if is_simulated or ctx.caller.replaying:
        from labctl.core.execution.simulated import run_simulated

        run = partial(run_simulated, ctx, run)
    return run()


def _call_handler(ctx: Context) -> int:
    handler = ctx.command.handler or ctx.command.guide
    assert handler is not None
    values = dict(ctx.invocation.values)
    for name in ("format", "json"):  # the console takes care of these
        values.pop(name, None)
    try:
        return ctx.render(handler(ctx, **values))
    except LabError as error:
        if error.code == TIMED_OUT and ctx.has_lab:
            from labctl.core.faults.timeouts import name_active_faults

            name_active_faults(error, ctx.folder)
        raise


def run_command_line(args: Sequence[str], caller: Caller) -> Outcome:
    """Parse and execute a command line. Errors are printed, never raised."""
    try:
        if _asks_for_version(args):
            sys.stdout.write(f"labctl {VERSION}\n")
            return Outcome(DONE)
        invocation = parse(args)
        if not invocation.wants_help or _asks_for_guide(invocation, caller):
            return execute(invocation, caller)
        from labctl.core.execution.help import help_page, show_page

        lang = usable_language(invocation.shared.lang)
        show_page(help_page(invocation.command, lang), caller.out or sys.stdout)
        return Outcome(DONE if invocation.shared.help else USAGE)
    except KeyboardInterrupt:
        return Outcome(INTERRUPTED)
    except SystemExit as stop:
        return Outcome(
            stop.code if isinstance(stop.code, int) else int(bool(stop.code))
        )
    except Exception as error:  # noqa: BLE001  (the last resort: no traceback)
        return _fail(as_lab_error(error), args, caller)


def _asks_for_guide(invocation: Invocation, caller: Caller) -> bool:
    """Return whether a person at a terminal has typed a group that has a guide."""
    if invocation.shared.help or not (invocation.command and invocation.command.guide):
        return False
    return Context(invocation, caller, run_command_line).console.is_interactive


def _asks_for_version(args: Sequence[str]) -> bool:
    """Return whether `--version` stands before any command."""
    if "--version" not in args:
        return False
    before = try_tokenize(args[: args.index("--version")])
    return before is not None and before.command is None


def as_lab_error(error: Exception) -> LabError:
    """Convert any exception to a LabError; a bug's traceback is saved to a file."""
    if isinstance(error, LabError):
        return error
    if isinstance(error, OSError):
        lab_error = os_error(error)
        lab_error.__cause__ = error
        return lab_error
    import traceback

    from labctl.base.system.server_source import is_caused_by_edit, source_error

    if is_caused_by_edit(error) and (edit_error := source_error(error)):
        return edit_error
    path = home() / "crash.txt"
    with suppress(OSError):
        path.parent.mkdir(parents=True, exist_ok=True)
        python_version = sys.version.split()[0]
        header = f"labctl {VERSION}, Python {python_version}, {sys.platform}\n"
        lines = [header, *traceback.format_exception(error)]
        path.write_text("".join(lines), encoding="utf-8")
    return LabError.of("bug", BUG, why=f"{type(error).__name__}: {error}", path=path)


def _fail(error: LabError, args: Sequence[str], caller: Caller) -> Outcome:
    from labctl.base.console.console import Console
    from labctl.base.i18n.quoting import lab_option

    console = Console(usable_language(_option_value("--lang", args)))
    console.lab = lab_option(lab_name(_option_value("--lab", args), caller))
    console.fail(error)
    return Outcome(error.code, error)


def _option_value(flag: str, args: Sequence[str]) -> str:
    """Find an option's value in a command line that may not parse."""
    values = re.findall(rf"(?:^|\0){flag}[=\0]([^\0]*)", "\0".join(args))
    return values[-1] if values else ""
