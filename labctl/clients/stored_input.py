"""Replay stored `sh` input without the lines that were refused when they were typed.

A simulated lab is rebuilt from everything that was typed into it. Earlier releases
refused `deleteall /a`, so replaying that line today would delete the user's data.
Input that uses the newer syntax is therefore stored with a marker.
"""

import re
import shlex

from labctl.clients.grammar import RECURSIVE, WITH_STAT, parse_command
from labctl.errors import LabError

MARKER = "# syntax 2"  # typed comments are never stored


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
