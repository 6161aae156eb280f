"""What `labctl code new` and `labctl code check` do."""

from collections.abc import Callable
from contextlib import suppress
from io import StringIO
from pathlib import Path

from labctl.code import show
from labctl.code.check import TRACKS, check
from labctl.code.recipes.track import SETUP_COMMAND
from labctl.code.report import Failure, Report, Status
from labctl.console.streams import redirected
from labctl.errors import ASKED_FALSE, CONFLICT, DONE, USAGE, LabError
from labctl.execution.context import Context
from labctl.i18n.text import Text
from labctl.runtimes.sim_script import Script, read_script, simulated
from labctl.system import clock
from labctl.system.home import lab_folder
from labctl.usercode.source import Source, read_source

LAB = "code"  # holds the latest counterexample
_POLL_S = 0.3

# Called after a check has been shown, so that an exercise can record it.
OnReport = Callable[[Source, Report], None]


def write_starter(ctx: Context, name: str) -> None:
    """Write NAME.py into the current folder; never overwrite a file."""
    if name not in TRACKS:
        raise LabError.of("code.unknown", USAGE, name=name, names=tuple(TRACKS))
    path = Path(f"{name}.py")
    try:
        with path.open("x", encoding="utf-8") as file:
            file.write(TRACKS[name].starter(ctx.console.page_lang))
    except FileExistsError:
        raise LabError.of("code.exists", CONFLICT, path=str(path)) from None
    ctx.console.print(Text("code.written", {"path": str(path)}))
    ctx.console.print(Text("code.written.next", {"path": str(path)}))


def check_file(ctx: Context, path: Path, source: Source, on_report: OnReport) -> int:
    """Check a file, report, and leave a failing run open; return the exit code."""
    console = ctx.console
    with show.progress_bar(console) as progress:
        report = check(source, progress)
    for line in show.lines(report, source):
        console.print(line)
    if report.failure and report.failure.commands:
        _open_lab(ctx, path, report.failure)
    on_report(source, report)
    if console.quiet:
        console.document(show.document(report, console))
    return DONE if report.status is Status.PASSED else ASKED_FALSE


def watch_file(ctx: Context, path: Path, on_report: OnReport) -> None:
    """Check a file again whenever its text changes, until interrupted."""
    source = read_source(path)
    while True:
        check_file(ctx, path, source, on_report)
        ctx.console.print(Text("code.watching", {"path": str(path)}))
        checked = source
        while source == checked or not source.text:
            clock.sleep(_POLL_S)
            with suppress(LabError):  # an editor may save by deleting and renaming
                source = read_source(path)


def _shows_code(script: Script) -> bool:
    """Return whether a lab runs a student's rules, or repeats a recipe's run."""
    after_up = script.commands[1].args if len(script.commands) > 1 else ()
    return bool(script.rules) or after_up[: len(SETUP_COMMAND)] == SETUP_COMMAND


def _open_lab(ctx: Context, path: Path, failure: Failure) -> None:
    """Repeat the failing run in a lab; only an earlier run of code is replaced."""
    name = ctx.options.lab or (ctx.lab if ctx.caller.sandbox else LAB)
    folder = lab_folder(name)
    commands = failure.lab_commands(str(path))
    if (folder / "lab.json").exists():
        if not simulated(folder) or not _shows_code(read_script(folder)):
            ctx.console.print(Text("code.lab-taken", {"name": name}))
            return
        commands.insert(0, ["down"])
    caller = ctx.caller._replace(lab=name, mute=True, restoring=True)
    with redirected("", StringIO(), StringIO()):
        for args in commands:
            ctx.run_nested(args, caller)
    if (folder / "lab.json").exists():
        ctx.console.print(Text("code.lab-open", {"name": name}))
