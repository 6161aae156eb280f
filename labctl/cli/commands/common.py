"""Parameters that several commands share."""

from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from labctl.base.errors import USAGE, BadTarget, LabError
from labctl.base.i18n.text import Text
from labctl.cli.commands import completers
from labctl.core.execution.context import Context
from labctl.core.execution.params import Traits

# Patterns for `page_args`.
NODE_RE = r"0|[1-9]\d{0,2}|down"
LINK_RE = r"\d{1,3}(->|-)\d{1,3}"
NAMED_RE = r"client:[A-Za-z0-9]{1,20}"  # a program, or a client of `do --client`
CLIENT_RE = rf"{NAMED_RE}|0x[0-9a-f]{{1,16}}"
TEXT_RE = r"(?!-)[^\0\n]{1,500}"


_FORMAT_ALIASES = {"md": "markdown", "mmd": "mermaid", "xml": "junit", "htm": "html"}
_UNSUPPORTED_EXTENSIONS = (
    "png jpg jpeg gif webp bmp tif tiff eps mp4 pdf doc docx odt xls xlsx ods ppt pptx"
).split()


def format_of(ctx: Context, file: Path, formats: tuple[str, ...]) -> str:
    """Return the format that a file's extension names; "text" if it names none."""
    extension = file.suffix.lower().removeprefix(".")
    if extension in _UNSUPPORTED_EXTENSIONS:
        params = {"path": str(file), "extension": extension, "formats": formats}
        ctx.console.remark(Text("output.is-text", params))
    name = _FORMAT_ALIASES.get(extension, extension)
    return name if name in formats else "text"


def no_targets() -> LabError:
    """Return the error for a command that names no nodes."""
    return BadTarget.of("target.none", USAGE, hint="target.hint")


NODES = Traits(complete=completers.nodes, names_nodes=True, if_missing=no_targets)
Targets = Annotated[list[str], typer.Argument(metavar="NODES"), NODES]
OptionalTargets = Annotated[list[str] | None, typer.Argument(metavar="[NODES]"), NODES]
_OR_PROGRAMS = replace(
    NODES, complete=completers.nodes_and_programs, names_programs=True
)
NodesOrPrograms = Annotated[list[str], typer.Argument(metavar="NODES"), _OR_PROGRAMS]
OptionalNodesOrPrograms = Annotated[
    list[str] | None, typer.Argument(metavar="[NODES]"), _OR_PROGRAMS
]

RecordingArgument = Annotated[
    str, typer.Argument(metavar="[RUN]"), Traits(complete=completers.recordings)
]
RecordingOption = Annotated[
    str, typer.Option("--run", metavar="RUN"), Traits(complete=completers.recordings)
]

ForOption = Annotated[
    str, typer.Option("--for", metavar="TIME"), Traits(is_duration=True)
]
OutputFile = Annotated[Path | None, typer.Option("--output", "--out", "-o")]
BasePort = Annotated[int | None, typer.Option(min=1024, max=65000)]
WebPort = Annotated[int, typer.Option(min=0, max=65535)]
