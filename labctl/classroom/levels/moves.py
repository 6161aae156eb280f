"""The moves of a level. Each is one `labctl` command with one target."""

import re
from collections import Counter
from collections.abc import Sequence

from labctl.classroom.exercises.exercise import Puzzle

_SERVER_PATTERN = r"(n?\d+|leader)"
_LINK_PATTERN = r"n?\d+(-|<->)n?\d+"
_NODE_OPTION = rf"(--node[ =]{_SERVER_PATTERN})"
_PATTERNS = {
    "write": rf"do ({_NODE_OPTION} )?set /x \S+( {_NODE_OPTION})?",
    "read": r"call get /x",
    "send": r"send",
    "kill": rf"kill {_SERVER_PATTERN}",
    "start": rf"start {_SERVER_PATTERN}",
    "pause": rf"pause {_SERVER_PATTERN}",
    "resume": rf"resume {_SERVER_PATTERN}",
    "wipe": rf"wipe {_SERVER_PATTERN}",
    "add": rf"add {_SERVER_PATTERN}",
    "remove": rf"remove {_SERVER_PATTERN}",
    "cut": rf"cut {_LINK_PATTERN}",
    "hold": rf"hold {_LINK_PATTERN}",
    "heal": rf"heal ({_LINK_PATTERN}|f\d+)",
}
# Options that do not change what a command does.
_NEUTRAL_OPTIONS = "--yes -y --brief -v --plain --ascii --out-of-model".split()


def move_name(args: Sequence[str]) -> str:
    """Return the puzzle move that a command makes, or "" if it is not a move."""
    line = " ".join(arg for arg in args if arg not in _NEUTRAL_OPTIONS)
    for name, pattern in _PATTERNS.items():
        if re.fullmatch(pattern, line):
            return name
    return ""


def available_moves(puzzle: Puzzle, played: Sequence[Sequence[str]]) -> list[str]:
    """Return the level's moves that are still allowed after these commands."""
    counts = Counter(map(move_name, played))
    return [name for name in puzzle.moves if counts[name] != puzzle.limits.get(name)]


def are_legal(puzzle: Puzzle, played: Sequence[Sequence[str]]) -> bool:
    """Return whether each command was an available move when it was played."""
    return all(
        move_name(args) in available_moves(puzzle, played[:index])
        for index, args in enumerate(played)
    )
