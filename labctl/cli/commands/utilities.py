"""The commands that need no lab: `doctor`, `sim`, `render`, `version` and `help`."""

from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from labctl.base.console.results import Result
from labctl.base.console.theme import Mark
from labctl.base.errors import DONE, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.cli.commands import completers
from labctl.cli.commands.common import OutputFile
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import (
    TOPIC_ALIASES,
    TOPICS,
    Command,
    command,
    subcommands,
)
from labctl.core.execution.params import Traits
from node import VERSION

admin = partial(command, topic="admin")

_RENDER_FORMATS = ("compose", "kubernetes", "procfile", "swarm", "systemd")


@admin(
    "labctl doctor zoo1.cfg zoo2.cfg zoo3.cfg",
    needs_machine=lambda values: not values["files"],
)
def doctor(
    _ctx: Context,
    files: Annotated[list[Path] | None, typer.Argument(), Traits(globs=True)] = None,
) -> Result:
    """Lint a ZooKeeper configuration, or check this machine."""
    from labctl.base.shipped import resolve_conf_path
    from labctl.diagnosis.doctor import report

    return report.doctor([resolve_conf_path(file) for file in files or []])


@admin("labctl sim --nodes 5 --seed 7")
def sim(
    ctx: Context,
    seed: int = 1,
    nodes: Annotated[int, typer.Option(min=0, max=9)] = 0,
    faults: Annotated[
        str | None, typer.Option(), Traits(complete=completers.simulated_faults)
    ] = None,
    bug: Annotated[
        str | None, typer.Option(), Traits(complete=completers.planted_bugs)
    ] = None,
    bugs: bool = False,
    drills: bool = True,
    schedules: Annotated[int, typer.Option(min=1)] = 1,
    export: Annotated[str, typer.Option(metavar="html")] = "",
    file: OutputFile = None,
    gallery: Annotated[Path | None, typer.Option(metavar="FOLDER")] = None,
) -> int:
    """Run random schedules in the simulator; exit 8 if a guarantee is broken."""
    from labctl.cli.reports.simulation import SimRequest, list_bugs, simulate
    from labctl.core.files.outputs import refuse_overwrite

    run_options = (*SimRequest._fields, "export")
    if bugs:
        ctx.refuse_options("sim.bugs.alone", *run_options, "gallery")
        list_bugs(ctx.console)
        return DONE
    if gallery is not None:
        from labctl.classroom.gallery import write_gallery

        ctx.refuse_options("sim.gallery.alone", *run_options)
        write_gallery(gallery, ctx.console)
        return DONE
    if export not in ("", "html") or bool(export) != (file is not None):
        raise LabError.of("sim.export", USAGE)
    if export and schedules > 1:
        raise LabError.of("sim.export.one", USAGE)
    refuse_overwrite(file)
    request = SimRequest(seed, nodes, faults, bug, schedules, drills, file)
    return simulate(request, ctx.console)


@admin("labctl render compose")
def render(
    ctx: Context,
    tool: Annotated[
        str, typer.Argument(metavar="FORMAT"), Traits(complete=_RENDER_FORMATS)
    ],
    folder: OutputFile = None,
) -> None:
    """Write the lab as files for another tool."""
    from labctl.core.deploy.formats import show, write

    if tool not in _RENDER_FORMATS:
        raise LabError.of("output.format", USAGE, format=tool, formats=_RENDER_FORMATS)
    lab = ctx.open_lab()
    if folder is None:
        ctx.console.file("\n".join(show(lab, tool)))
        return
    for path in write(lab, tool, folder):
        ctx.console.field("written", str(path))
    ctx.console.result(Mark.GOOD, Text("render.done", {"tool": tool}))
    ctx.console.suggest(Text(f"render.{tool}.next", {"folder": folder}))


@admin("labctl version")
def version(ctx: Context) -> None:
    """Show the version of labctl."""
    ctx.console.raw(f"labctl {VERSION}")


@admin("labctl help kill", name="help")
def help_command(
    ctx: Context,
    subject: Annotated[
        list[str] | None,
        typer.Argument(metavar="[COMMAND|TOPIC]"),
        Traits(complete=lambda _folder: (*subcommands(), *TOPICS, "options")),
    ] = None,
    everything: Annotated[bool, typer.Option("--all", "-a")] = False,
) -> None:
    """Show the help of a command or a topic, or list all commands."""
    from shutil import get_terminal_size

    from labctl.core.execution.help import (
        help_page,
        options_page,
        show_page,
        topic_page,
    )

    name = " ".join(subject or ())
    name = TOPIC_ALIASES.get(name, name)
    lang = ctx.console.lang
    if name:
        ctx.warn_unused(name, "everything")
    if name in TOPICS or (everything and not name):
        topics = [name] if name else TOPICS
        rows = topic_page(topics, lang, get_terminal_size().columns)
    elif name == "options":
        rows = options_page(lang, get_terminal_size().columns)
    else:
        rows = help_page(_help_subject(name) if name else None, lang)
    if ctx.wants_json:
        for row in rows:
            ctx.console.raw("".join(span.text for span in row) + "\n")
    else:
        show_page(rows, ctx.console.pipe.stream)


def _help_subject(name: str) -> Command:
    """Return the command of this name; the error also suggests topics and terms."""
    from labctl.core.execution.parser import find_command

    try:
        return find_command(name, other_names=(*TOPICS, *TOPIC_ALIASES, "options"))
    except LabError as error:
        from labctl.core.glossary.explain import is_term

        if not error.hint and is_term(name):
            error.hint = Text("usage.term.hint", {"term": name})
        raise
