"""Parse a client command line, such as `create -e /a 1`, into a `Command`.

The lab adds `check`, `watch` and `multi` to the grammar in `node/cli_grammar.py`.
"""

import shlex
from collections.abc import Sequence
from typing import NamedTuple

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from node import cli_grammar
from node.cli_grammar import GrammarError, Syntax

# `Command.flags`: those of a create request, then -s and -R of the other commands
EPHEMERAL = cli_grammar.EPHEMERAL
SEQUENTIAL = cli_grammar.SEQUENTIAL
WITH_STAT = 4
RECURSIVE = 8

_COMMANDS = {
    **cli_grammar.COMMANDS,
    "watch": Syntax("watch", "path"),
    "check": Syntax("check", "path version", takes_version=True),
    "multi": Syntax("multi", '"create /a 1" "set /b 2" …'),
}
NAMES = frozenset({*_COMMANDS, *cli_grammar.ALIASES})
WRITES = frozenset({"create", "set", "delete", "deleteall", "multi"})
MULTI_OPS = frozenset({"create", "set", "delete", "check"})


class Command(NamedTuple):
    """A parsed client command; submissions store these fields as a row."""

    kind: str  # as in `history.Call`, or check | multi | watch | getAcl | deleteall
    path: str
    data: str = ""
    version: int = -1  # -1: whatever it has
    flags: int = 0
    watch: bool = False
    parts: tuple["Command", ...] = ()  # of a multi

    @property
    def writes(self) -> bool:
        """Whether the command creates a transaction."""
        return self.kind in WRITES

    @property
    def create_flags(self) -> int:
        """The flags that are sent to the server."""
        return self.flags & (EPHEMERAL | SEQUENTIAL)


def as_lines(args: Sequence[str]) -> list[str]:
    """Return the typed commands: one per argument, or a single unquoted one.

    `'create /a 1' 'get /a'` are two; `create /a 1` is one.
    """
    name, *rest = args
    has_arguments = bool(rest) and rest[0].partition(" ")[0] not in (*NAMES, "help")
    is_command = name == "multi" or (name in NAMES and has_arguments)
    return [shlex.join(args)] if is_command else [*args]


def parse_command(line: str) -> Command:
    """Parse a command line; LabError (exit 2) explains an invalid one."""
    try:
        name, *args = cli_grammar.split(line)
        if name == "multi":
            return _parse_multi(args, line)
        parsed = cli_grammar.parse(name, args, _COMMANDS)
    except GrammarError as error:
        raise _usage_error(f"data.{error.reason}", line=line, **error.params) from None
    flags = parsed.create_flags
    if parsed.with_stat:
        flags |= WITH_STAT
    if "R" in parsed.options:
        flags |= RECURSIVE
    data = parsed.data or ""
    watch = "w" in parsed.options
    return Command(parsed.kind, parsed.path, data, parsed.version, flags, watch)


def help_texts() -> list[Text]:
    """Return the lines that `help` prints."""
    usages = cli_grammar.usage_lines(_COMMANDS)
    return [*(Text("as-is", {"text": usage}) for usage in usages), Text("data.sh.help")]


def _parse_multi(args: list[str], line: str) -> Command:
    parts = tuple(parse_command(arg) for arg in args)
    if not parts:
        raise _usage_error("data.empty-multi")
    for part in parts:
        if part.kind not in MULTI_OPS:
            raise _usage_error("data.not-in-multi", kind=part.kind, line=line)
    return Command("multi", parts[0].path, parts=parts)


def _usage_error(key: str, **params: object) -> LabError:
    return LabError.of(key, USAGE, "data.grammar", **params)
