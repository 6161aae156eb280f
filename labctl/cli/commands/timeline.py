"""Commands for step mode, undo, and replaying recordings."""

import math
import shlex
from functools import partial
from typing import Annotated

import typer

from labctl.base.console.results import Result
from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.cli.commands import completers
from labctl.cli.commands.common import RecordingArgument
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Access, command
from labctl.core.execution.params import Traits
from labctl.core.files.home import has_started_exercise

timeline_command = partial(command, topic="stepping")


@timeline_command("labctl step", access=Access.CHANGE, page_args=(r"\d{1,3}",))
def step(
    ctx: Context,
    count: Annotated[
        int | None, typer.Argument(metavar="[N]", min=0, max=10_000)
    ] = None,
) -> Result:
    """Enter step mode, which holds all peer messages; or deliver the oldest ones."""
    from labctl.core.faults import stepping

    with ctx.changing() as lab:
        return stepping.step(lab, count)


@timeline_command(
    'labctl deliver "n2>n1#1"',
    access=Access.CHANGE,
    page_args=(r"n\d{1,3}>n\d{1,3}#\d{1,9}",),
)
def deliver(
    ctx: Context,
    message: Annotated[str, typer.Argument(metavar="ID"), Traits(names_nodes=True)],
    out_of_model: bool = False,
) -> Result:
    """Deliver one message that step mode is holding."""
    from labctl.core.faults import stepping

    with ctx.changing() as lab:
        return stepping.deliver(lab, message, out_of_model=out_of_model)


@timeline_command("labctl go", access=Access.CHANGE, page_args=())
def go(ctx: Context) -> None:
    """Leave step mode."""
    from labctl.core.faults import stepping

    with ctx.changing() as lab:
        stepping.leave_step_mode(lab)


@timeline_command("labctl undo 3", access=Access.REWIND, reveals_outcome=False)
def undo(ctx: Context, count: Annotated[int, typer.Argument(min=1)] = 1) -> None:
    """Take back the last commands of a simulated lab."""
    from labctl.base.system import clock
    from labctl.core.config.rewrites import reporting_rewrites
    from labctl.core.execution.simulated import simulation_of
    from labctl.core.files.home import lab_folder
    from labctl.core.lab.conclusion import conclude
    from labctl.core.runtimes.sim_script import CachedClock, read_script, simulated

    if has_started_exercise() and not lab_folder(ctx.lab).exists():
        from labctl.classroom.attempts.sim_time import refuse_undo

        refuse_undo(ctx.lab)
    folder = ctx.open_lab().folder
    if not simulated(folder):
        raise LabError.of("undo.real", USAGE, hint="sim.only.hint")
    simulation = simulation_of(ctx)
    with simulation.locked("undo"):
        script = read_script(folder)
        kept_commands = script.commands[:-count]
        most = len(script.commands) - script.base - 1
        if count > most:
            key = "undo.upgraded" if script.base else "undo.too-far"
            raise LabError.of(key, NO_MATCH, most=most)
        if has_started_exercise():
            from labctl.classroom.attempts.sim_time import rewind_journal

            rewind_journal(ctx.lab, kept_commands[-1].at_ms, count)
        with reporting_rewrites(folder, ctx.console.remark):
            simulation.rewind(script._replace(commands=kept_commands), ctx.console)
    ctx.console.heading(Text("undo.done", {"count": count}))
    for undone_entry in reversed(script.commands[-count:]):
        ctx.console.print(shlex.join(undone_entry.args))
    with clock.use_clock(CachedClock(folder)):
        conclude(ctx.open_lab())


@timeline_command("labctl runs")
def runs(ctx: Context) -> Result:
    """List the recordings."""
    from labctl.cli.reports.runs import RunList
    from labctl.core.lab.runs import summaries

    return RunList(*summaries(ctx.console))


@timeline_command("labctl replay latest --speed 0.2")
def replay(
    ctx: Context,
    run: RecordingArgument = "",
    speed: Annotated[float | None, typer.Option(min=0)] = None,
    from_s: Annotated[
        float, typer.Option("--from", min=0), Traits(in_seconds=True)
    ] = 0.0,
    to_s: Annotated[
        float, typer.Option("--to", min=0), Traits(in_seconds=True)
    ] = math.inf,
    step: bool = False,
) -> None:
    """Narrate a recording again."""
    from labctl.cli.reports import replay
    from labctl.core.lab.runs import find

    recording = find(run, ctx.lab, ctx.console)
    period = replay.TimeRange(from_s, to_s)
    if step:
        ctx.warn_unused("--step", "speed")
        replay.step(recording, ctx.console, period)
        return
    if speed is None:
        speed = 1 if ctx.console.out.is_terminal else 0
    replay.replay(recording, ctx.console, period, speed)


@timeline_command("labctl diff RUN RUN")
def diff(
    ctx: Context,
    a: Annotated[
        str, typer.Argument(metavar="RUN"), Traits(complete=completers.recordings)
    ],
    b: Annotated[
        str, typer.Argument(metavar="RUN"), Traits(complete=completers.recordings)
    ],
) -> Result:
    """Show where two recordings first differ; exit 1 if they do."""
    from labctl.cli.reports.runs import RunDiff
    from labctl.core.lab.runs import find
    from labctl.core.narration.diff import compare

    first = find(a, ctx.lab, ctx.console)
    second = find(b, ctx.lab, ctx.console)
    return RunDiff(first, second, *compare(first, second))
