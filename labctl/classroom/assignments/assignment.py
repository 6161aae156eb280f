"""Implements `labctl code new` and `labctl code check`."""

import sys
from collections.abc import Callable
from io import StringIO
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from labctl.base.console.json_console import JsonConsole
from labctl.base.console.progress_bar import progress_bar
from labctl.base.console.streams import redirected
from labctl.base.console.theme import Mark
from labctl.base.errors import (
    ASKED_FALSE,
    CONFLICT,
    DONE,
    USAGE,
    CodeTooLarge,
    LabError,
)
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import write_new
from labctl.base.usercode.source import Source, read_source
from labctl.classroom.assignments import show
from labctl.classroom.assignments.check import TRACKS, check
from labctl.classroom.assignments.handouts import HANDOUTS, write_handout
from labctl.classroom.assignments.recipes.constants import SETUP_COMMAND
from labctl.classroom.assignments.report import Failure, Report, Status
from labctl.classroom.assignments.track import filename_of
from labctl.core.clients.stored_input import RENEWAL_MARKER
from labctl.core.execution.context import Context
from labctl.core.files.home import lab_folder
from labctl.core.runtimes.sim_script import Script, read_script, simulated
from node.usercode.parts import REPLICATION

LAB = "code"  # holds the latest counterexample
_POLL_S = 0.3

# Called while a check is shown, so that an exercise can record it.
ReportCallback = Callable[[Source, Report], None]


def write_starter(ctx: Context, name: str) -> None:
    """Write a starter file into the current folder; never overwrite a file."""
    if name in HANDOUTS:
        write_handout(name, ctx.console)
        return
    if name not in TRACKS:
        raise LabError.of("code.unknown", USAGE, name=name, names=(*TRACKS, *HANDOUTS))
    path = Path(filename_of(name))
    try:
        write_new(path, TRACKS[name].starter(ctx.console.page_lang).encode())
    except FileExistsError:
        raise LabError.of("code.exists", CONFLICT, path=str(path)) from None
    params = {"path": str(path)}
    ctx.console.result(Mark.GOOD, Text("code.written", params))
    ctx.console.print(Text("code.written.wrong"))
    if not ctx.caller.sandbox:  # a browser has its own editor
        ctx.console.note(Text("code.written.editor", {"python": sys.executable}))
    ctx.console.suggest(Text("code.next.check", params))


def check_file(
    ctx: Context,
    path: Path,
    on_report: ReportCallback,
    *,
    real: bool = False,
    first_seed: int | None = None,
) -> int:
    """Check a file, report, and replay any failure in a lab; return the exit code."""
    source = read_source(path)
    with progress_bar(ctx.console) as progress:
        report = check(source, progress, first_seed)
    steps = _show_report(ctx, _Checked(path, source, report), on_report, real=real)
    if report.status is not Status.PASSED and report.search_seed is None:
        steps.append(Text("code.next.again", {"path": str(path)}))
    ctx.console.suggest(*steps)
    return DONE if report.status is Status.PASSED else ASKED_FALSE


def watch_file(
    ctx: Context,
    path: Path,
    on_report: ReportCallback,
    *,
    real: bool = False,
    first_seed: int | None = None,
) -> None:
    """Check a file again whenever its text changes, until interrupted."""
    source = read_source(path)
    for number in count(1):
        params = {"path": str(path), "number": number}
        ctx.console.heading(Text("code.checking", params))
        try:
            report = _check_until_saved(ctx, path, source, first_seed)
        except _FileChanged:
            source = _reread(path, source)
            continue
        steps = _show_report(ctx, _Checked(path, source, report), on_report, real=real)
        ctx.console.suggest(*steps, Text("code.watching", params))
        while (saved_source := _reread(path, source)) == source:
            clock.sleep(_POLL_S)
        source = saved_source


class _Checked(NamedTuple):
    path: Path
    source: Source
    report: Report


class _FileChanged(Exception):
    """The student's file changed while it was being checked."""


def _check_until_saved(
    ctx: Context, path: Path, source: Source, first_seed: int | None
) -> Report:
    with progress_bar(ctx.console) as draw:

        def progress(done: int, total: int) -> None:
            if _reread(path, source) != source:
                raise _FileChanged
            draw(done, total)

        return check(source, progress, first_seed)


def _reread(path: Path, last: Source) -> Source:
    """Reread the file; return `last` if it is missing or empty during a save."""
    try:
        source = read_source(path)
    except CodeTooLarge:
        raise
    except LabError:
        return last
    return source if source.text else last


def _show_report(
    ctx: Context, checked: _Checked, on_report: ReportCallback, *, real: bool
) -> list[Text]:
    """Print a report and open its failing run; return the commands that show it."""
    path, source, report = checked
    console = ctx.console
    if report.next_step:  # the check knows the file's name, but not its folder
        report = report._replace(next_step=report.next_step.with_params(file=str(path)))
    show.print_story(console, report.failure)
    show.print_stages(console, report)
    # A failure's verdict comes last, so that it stays on a small screen. The grader
    # does not play the runs of a long search, so they cost no points.
    if report.failure and report.search_seed is None:
        on_report(source, report)
    show.print_result(console, report, source)
    if real:
        report = _confirm(ctx, source, report)
    steps = []
    if report.failure and report.failure.commands:
        steps = _open_lab(ctx, path, source, report.failure)
    if not report.failure:
        on_report(source, report)
    if report.search_seed is not None:
        params = {"path": str(path), "seed": report.search_seed}
        steps.append(Text("code.next.seed", params))
    if isinstance(console, JsonConsole):
        console.document(show.document(report, console))
    return steps


def _confirm(ctx: Context, source: Source, report: Report) -> Report:
    """Repeat a recipe's failing run with kazoo and real servers, and report it."""
    from labctl.classroom.assignments.recipes.real.launch import confirm

    ctx.console.gap()
    failure = report.failure
    if failure is None or failure.plan is None:
        ctx.console.note(Text("recipes.real.nothing"))
        return report
    try:
        is_confirmed, text = confirm(failure.plan, source, failure.kind)
    except LabError as error:  # the verdict stands, and must still be recorded
        ctx.console.warning(error.message)
        return report
    ctx.console.warning(text, Mark.BAD if is_confirmed else Mark.WARNING)
    return report._replace(is_confirmed=is_confirmed)


def _runs_student_code(script: Script) -> bool:
    """Return whether the lab was created by `labctl code check` or on such a file."""
    second_args = script.commands[1].args if len(script.commands) > 1 else ()
    is_recipe = second_args[: len(SETUP_COMMAND)] == SETUP_COMMAND
    return bool(script.rules or script.code_references()) or is_recipe


def _open_lab(ctx: Context, path: Path, source: Source, failure: Failure) -> list[Text]:
    """Replay the failing run in a lab; only a lab from an earlier check is replaced."""
    name = ctx.options.lab or (ctx.lab if ctx.caller.sandbox else LAB)
    folder = lab_folder(name)
    commands = []
    if (folder / "lab.json").exists():
        if not simulated(folder) or not _runs_student_code(read_script(folder)):
            ctx.console.gap()
            ctx.console.warning(Text("code.lab-taken", {"name": name}))
            return []
        commands.append(["down", "--yes"])
    caller = ctx.caller._replace(lab=name, mute=True, restoring=True, may_debug=False)
    if not failure.runs_on_servers:
        caller = caller._replace(stored_input=RENEWAL_MARKER)
    with TemporaryDirectory() as temporary, redirected("", StringIO(), StringIO()):
        copy = Path(temporary, source.filename)  # of rules, the lab keeps its own
        copy.write_text(source.without(failure.replaced).text, encoding="utf-8")
        commands += failure.lab_commands(str(copy if failure.uses_rules else path))
        for args in commands:
            ctx.run_nested(args, caller)
    if not (folder / "lab.json").exists():
        return []
    key = "code.lab-open" if failure.runs_on_servers else "recipes.lab-open"
    if failure.server_code and failure.server_code.part == REPLICATION:
        key = "replication.lab-open"
    steps = [Text(key, {"name": name})]
    if failure.step and failure.marked_line and ctx.caller.may_debug:
        steps.append(_debugging_step(failure, path, name))
    return steps


def _debugging_step(failure: Failure, path: Path, lab: str) -> Text:
    """Return the commands that go back in the kept run, and stop at the marked line."""
    args, *later = failure.lab_commands(str(path))[failure.step - 1 :]
    back = ["undo", str(1 + len(later))] if failure.step > 1 else ["down", "--yes"]
    server = f"@{failure.sid}" if failure.sid else ""
    again = [*args, "--break", f"{path.name}:{failure.marked_line}{server}"]
    first, then = (join_command(["labctl", *x, "--lab", lab]) for x in (back, again))
    return Text("code.next.debug", {"first": first, "then": then})
