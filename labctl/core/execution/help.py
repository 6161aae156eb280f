"""The help pages, generated from the declarations."""

import math
from collections.abc import Iterable, Iterator
from pathlib import Path
from shutil import get_terminal_size
from typing import TextIO

from labctl.base.console.content import Content, Row, Styled, resolve
from labctl.base.console.layout import hang, pad, spaces
from labctl.base.console.spans import Span, write_spans
from labctl.base.console.theme import NOTE, THEME
from labctl.base.console.wrap import wrap
from labctl.base.errors import PIPE_ERRNOS
from labctl.base.i18n.markup import COMMAND, STRONG, Piece
from labctl.base.i18n.text import CATALOG, Text, text
from labctl.core.execution.declaration import Command, subcommands
from labctl.core.execution.params import Param
from labctl.core.execution.shared_options import SHARED_PARAMS

_LABEL_WIDTH = 9
_COMMAND_WIDTH = 11
_PARAM_WIDTH = 25  # a longer name gets a line of its own
_MAX_WIDTH = 100  # a longer line is hard to read
_WIDTH_FOR_EXAMPLES = 124
_EXAMPLE_COLUMN = 85
_INDENT = "  "


def help_page(command: Command | None, lang: str) -> Iterator[Row]:
    """Return the help of a command, or of labctl itself."""
    width = get_terminal_size().columns
    if command:
        return command_page(command, lang, min(width, _MAX_WIDTH))
    return overview(lang, width)


def show_page(rows: Iterable[Row], out: TextIO) -> None:
    """Print a help page, or as much of it as a pipe's reader takes.

    The console is not used, because loading rich would double the time of `--help`.
    """
    spans = []
    for row in rows:
        spans += [*(Span(piece.text, THEME[piece.role]) for piece in row), Span("\n")]
    try:
        write_spans(out, spans)
    except OSError as error:
        if error.errno not in PIPE_ERRNOS:
            raise


def overview(lang: str, width: int) -> Iterator[Row]:
    """Yield the lines of `labctl --help`: the common commands, on one screen."""
    commands = subcommands().values()
    panels = {
        "start": {item.learning: item for item in commands if item.learning},
        "everyday": {item.common: item for item in commands if item.common},
    }
    yield from _paragraph(Text("help.title"), lang, width)
    for title, by_place in panels.items():
        yield from ([], _heading(f"panel.{title}", lang))
        yield from _command_rows([by_place[n] for n in sorted(by_place)], lang, width)
    yield []
    yield from _paragraph(Text("help.more"), lang, width)


def topic_page(topics: Iterable[str], lang: str, width: int) -> Iterator[Row]:
    """Yield the commands of these topics."""
    for topic in topics:
        yield _heading(f"panel.{topic}", lang)
        members = (item for item in subcommands().values() if item.topic == topic)
        yield from (*_command_rows(members, lang, width), [])
    yield from _paragraph(Text("help.more.topic"), lang, width)


def command_page(command: Command, lang: str, width: int) -> Iterator[Row]:
    """Yield the lines of `labctl COMMAND --help`."""
    yield from _paragraph(Styled(Text(command.help_key), STRONG), lang, width)
    yield []
    usage = Text("help.usage.verb", {"words": synopsis(command)})
    example = Styled(command.example, COMMAND)
    fields: dict[str, Content] = {"usage": usage, "example": example}
    for title, content in fields.items():
        yield pad(_heading(f"table.{title}", lang), _LABEL_WIDTH) + _row(content, lang)
    if command.handler is None:
        yield from ([], _heading("table.verbs", lang))
        yield from _command_rows(subcommands(command.name).values(), lang, width)
        return
    arguments = [param for param in command.params if param.positional]
    options = [param for param in command.params if not param.positional]
    for title, params in {"arguments": arguments, "options": options}.items():
        if rows := param_rows(params, command.name, lang):
            yield from ([], _heading(f"table.{title}", lang))
            for name, description in rows:
                yield from _entry(name, description, _PARAM_WIDTH, width)
    yield []
    yield from _paragraph(Text("help.shared"), lang, width)


def options_page(lang: str, width: int) -> Iterator[Row]:
    """Yield the lines of `labctl help options`: the options of every command."""
    yield _heading("table.shared", lang)
    for name, description in param_rows(SHARED_PARAMS, "", lang):
        yield from _entry(name, description, _PARAM_WIDTH, min(width, _MAX_WIDTH))


def _row(content: Content, lang: str) -> Row:
    return resolve(content, lang, "")


def _heading(key: str, lang: str) -> Row:
    return _row(Styled(Text(f"help.{key}"), STRONG), lang)


def _paragraph(content: Content, lang: str, width: int) -> list[Row]:
    return wrap(_row(content, lang), width)


def _command_rows(commands: Iterable[Command], lang: str, width: int) -> Iterator[Row]:
    for command in commands:
        name, summary = command.name.split()[-1], text(Text(command.help_key), lang)
        first, *rest = _entry(name, summary, _COMMAND_WIDTH, width)
        if width >= _WIDTH_FOR_EXAMPLES:
            first = [*pad(first, _EXAMPLE_COLUMN), Piece(command.example, NOTE)]
        yield from (first, *rest)


def _entry(name: str, description: str, column: int, width: int) -> list[Row]:
    """Return a name and its description, which hangs in a column of its own."""
    head = [Piece(_INDENT), Piece(name, COMMAND)]
    if len(name) >= column:
        return [head, *hang(spaces(len(_INDENT) + column), [Piece(description)], width)]
    return hang(pad(head, len(_INDENT) + column, gap=1), [Piece(description)], width)


def synopsis(command: Command) -> str:
    """Return a command with its arguments and required options."""
    if command.handler is None:
        return f"labctl {command.name} COMMAND"
    arguments = [param for param in command.params if param.positional]
    options = [param for param in command.params if not param.positional]
    required = [param for param in options if param.required]
    words = [_signature(param) for param in (*arguments, *required)]
    if choice := [param for param in options if param.label in command.needs_one_of]:
        words.append(f"({'|'.join(map(_signature, choice))})")
    return " ".join(["labctl", command.name, *words])


def param_rows(
    params: Iterable[Param], command: str, lang: str
) -> list[tuple[str, str]]:
    """Return the syntax and the description of each of a command's parameters."""
    shown = [param for param in params if not param.hidden]
    return [(_signature(param), _description(param, command, lang)) for param in shown]


def help_key(param: Param, command: str) -> str:
    """Return a parameter's help key: the command-specific one, or the shared one."""
    name = param.name.lstrip("_")
    key = ".".join(["option", *command.split(), name])
    return key if key in CATALOG else f"option.{name}"


def _signature(param: Param) -> str:
    """Return `LINK`, `[NODES]` or `-o, --output text|json`."""
    if param.positional:
        name = param.name.upper()
        return param.metavar or (name if param.required else f"[{name}]")
    flags = sorted(param.flags, key=len)
    if param.default is True:
        flags += param.negated_flags
    if param.count == 0:
        return ", ".join(flags)
    type_placeholder = {int: "N", float: "N", Path: "PATH"}.get(param.type, "TEXT")
    placeholder = param.metavar or "|".join(param.choices) or type_placeholder
    return f"{', '.join(flags)} {placeholder}"


def _description(param: Param, command: str, lang: str) -> str:
    """Return a parameter's help, with its default in square brackets."""
    description = text(Text(help_key(param, command)), lang)
    default = param.default
    if param.required or param.count == 0 or default in (None, "", 0, math.inf):
        return description
    if isinstance(default, float):
        default = f"{default:g}"
    full_stop = description[-1:] if description.endswith((".", "。")) else ""
    note = text(Text("help.default", {"value": default}), lang)
    return f"{description.removesuffix(full_stop)} {note}{full_stop}"
