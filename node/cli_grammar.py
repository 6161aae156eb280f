"""The grammar of client commands, shared by `labctl` and the image's `zkCli.sh`.

The syntax is zkCli's, with zk-shell's short names; data may be quoted.
"""

import re
import shlex
from collections.abc import Mapping
from typing import NamedTuple

from node.wire.client import Perm

EPHEMERAL = 1
SEQUENTIAL = 2
_CREATE_FLAGS = {"e": EPHEMERAL, "s": SEQUENTIAL}
_WATCH_WORDS = ("true", "watch", "1")  # what tutorials write after the path
_UNDELETABLE = ("/", "/zookeeper")  # `deleteall` would fail halfway
_PERMISSIONS = {
    "c": Perm.CREATE,
    "d": Perm.DELETE,
    "r": Perm.READ,
    "w": Perm.WRITE,
    "a": Perm.ADMIN,
}


class Syntax(NamedTuple):
    """What a command does, and what may follow its name."""

    kind: str
    usage: str
    options: str = ""  # the letters of those without a value
    takes_data: bool = False
    takes_version: bool = False  # as its last argument, in place of -v


COMMANDS = {
    "create": Syntax("create", "[-s] [-e] path [data]", "se", takes_data=True),
    "delete": Syntax("delete", "[-v version] path", takes_version=True),
    "deleteall": Syntax("deleteall", "path"),
    "get": Syntax("get", "[-s] [-w] path", "sw"),
    "getAcl": Syntax("getAcl", "[-s] path", "s"),
    "ls": Syntax("children", "[-s] [-w] [-R] path", "swR"),
    "set": Syntax(
        "set", "[-s] [-v version] path data", "s", takes_data=True, takes_version=True
    ),
    "stat": Syntax("exists", "[-w] path", "w"),
    "sync": Syntax("sync", "path"),
}
ALIASES = {"cat": "get", "exists": "stat", "rm": "delete"}


class ParsedLine(NamedTuple):
    """A valid command line."""

    kind: str
    path: str
    data: str | None  # None if it was omitted
    version: int  # -1: any
    options: str
    is_old_form: bool = False  # `get PATH true`, for `get -w PATH`

    @property
    def create_flags(self) -> int:
        """The flags of a create request; 0 for any other command."""
        if self.kind != "create":
            return 0
        return sum(_CREATE_FLAGS[letter] for letter in set(self.options))

    @property
    def with_stat(self) -> bool:
        """Whether -s asks for the znode's stat; as in zkCli, `ls -R` ignores it."""
        return "s" in self.options and "R" not in self.options and self.kind != "create"


class GrammarError(Exception):
    """An invalid command line; each program words the reason for its own users."""

    def __init__(self, reason: str, **params: str) -> None:
        super().__init__(reason)
        self.reason = reason
        self.params = params


def split(line: str) -> list[str]:
    """Split a line into a command's name and its arguments."""
    try:
        args = shlex.split(line)
    except ValueError as error:
        raise GrammarError("unclear", why=str(error)) from None
    if not args:
        raise GrammarError("nothing")
    return args


def parse(
    name: str, args: list[str], commands: Mapping[str, Syntax] = COMMANDS
) -> ParsedLine:
    """Parse one of these commands; GrammarError if it is invalid."""
    syntax = commands.get(ALIASES.get(name, name))
    if syntax is None:
        raise GrammarError("unknown-verb", verb=name)
    options, version, operands = _parse_options(syntax, args)
    path, *rest = operands or ["/" if syntax.kind == "children" else ""]
    _check_path(syntax.kind, path, options)
    data = rest.pop(0) if rest and syntax.takes_data else None
    if syntax.kind == "set" and data is None:
        raise GrammarError("no-data")
    is_old_form = "w" in syntax.options and len(rest) == 1 and rest[0] in _WATCH_WORDS
    if is_old_form:
        options += "w"
        rest.clear()
    if extra := (rest[1:] if syntax.takes_version else rest):
        raise GrammarError("too-much", word=extra[0])
    if rest:
        version = _parse_version(rest[0])
    return ParsedLine(syntax.kind, path, data, version, options, is_old_form)


def usage_lines(commands: Mapping[str, Syntax] = COMMANDS) -> list[str]:
    """Return how each command is typed."""
    return [f"{name} {syntax.usage}" for name, syntax in commands.items()]


def permission_letters(perms: int) -> str:
    """Return an ACL entry's permissions in zkCli's notation, such as `cdrwa`."""
    return "".join(letter for letter, bit in _PERMISSIONS.items() if perms & bit)


def _parse_options(syntax: Syntax, args: list[str]) -> tuple[str, int, list[str]]:
    """Return the option letters, the version, and the other arguments."""
    options = ""
    version = -1
    operands: list[str] = []
    remaining = iter(args)
    for arg in remaining:
        is_data = syntax.takes_data and len(operands) == 1 and arg != "-v"
        if is_data:  # it may look like an option
            operands.append(arg)
        elif arg == "--":
            operands.extend(remaining)
        elif match := re.fullmatch(r"-([a-zA-Z]*)v(-?\d+)?", arg):
            if syntax.kind == "deleteall":  # it must not seem to be conditional
                raise GrammarError("unknown-flag", flag="-v")
            options += match[1]
            version = _parse_version(match[2] or next(remaining, ""))
        elif arg.startswith("-") and arg[1:].isalpha():
            options += arg[1:]
        else:
            operands.append(arg)
    for letter in options:
        if letter not in syntax.options:
            raise GrammarError("unknown-flag", flag=f"-{letter}")
    return options, version, operands


def _parse_version(arg: str) -> int:
    try:
        version = int(arg)
    except ValueError:
        raise GrammarError("no-number", word=arg) from None
    if not -(2**31) <= version < 2**31:
        raise GrammarError("big-number", word=arg)
    return version


def _check_path(kind: str, path: str, options: str) -> None:
    if not path:
        raise GrammarError("no-path")
    # The sequence number completes the path, so it may end with a slash.
    may_end_with_slash = path == "/" or (kind == "create" and "s" in options)
    has_empty_name = "//" in path or (path.endswith("/") and not may_end_with_slash)
    if not path.startswith("/") or has_empty_name:
        raise GrammarError("bad-path", path=path)
    if kind == "deleteall" and path in _UNDELETABLE:
        raise GrammarError("undeletable", path=path)
