"""The input that is stored with `do` and `sh`, to repeat them in a lab or a link.

A line of `sh` is stored even if it is refused. Earlier releases refused `deleteall /a`,
and running it now would delete the user's data. So a line in the newer syntax is stored
with a marker, and is not repeated without one.
"""

import re
import shlex
from collections.abc import Callable
from typing import NamedTuple

from labctl.clients.grammar import RECURSIVE, WITH_STAT, parse_command
from labctl.errors import LabError
from labctl.system import clock

MARKER = "# syntax 2"  # typed comments are never stored
# A recipe's named client opens a new session after an expiry, as kazoo does.
RENEWAL_MARKER = "# renews its session"


class Input(NamedTuple):
    """Where a command's input comes from, and who else keeps it."""

    stored: str | None = None  # None: the command is new
    on_line: Callable[[str], None] | None = None  # an attempt's journal

    @property
    def renews_session(self) -> bool:
        """Whether a request is sent in a new session if its own has expired."""
        return RENEWAL_MARKER in (self.stored or "").split("\n")

    def record(self, line: str) -> None:
        """Store a line with the command, so that it can be repeated."""
        clock.current().record_input(line)
        if self.on_line:
            self.on_line(line)


def is_newer_syntax(line: str) -> bool:
    """Return whether a line is valid, but was refused before the marker existed."""
    try:
        command = parse_command(line)
    except LabError:
        return False
    _, *args = shlex.split(line)
    if command.kind == "multi":
        return any(map(is_newer_syntax, args))
    if command.kind in ("deleteall", "getAcl") or command.flags & RECURSIVE:
        return True
    if command.flags & WITH_STAT and command.kind != "children":
        return True
    path_index = args.index(command.path) if command.path in args else len(args)
    before, after = args[:path_index], args[path_index + 1 :]
    if command.data in after:
        after.remove(command.data)
    # Options had to precede the path, except -v, which had to stand alone.
    if any(re.match("-[-a-zA-Z]", arg) and arg != "-v" for arg in after):
        return True
    return any(arg == "--" or ("v" in arg and arg != "-v") for arg in before)


def refused_lines(stored: str) -> set[str]:
    """Return the lines of stored input that must not run now."""
    lines = stored.split("\n")
    return set() if MARKER in lines else set(filter(is_newer_syntax, lines))


def without_refused_lines(stored: str) -> str:
    """Return stored input as it can be typed into a new lab."""
    refused = refused_lines(stored)
    return "\n".join(line for line in stored.split("\n") if line not in refused)
