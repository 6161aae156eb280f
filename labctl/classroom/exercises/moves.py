"""The moves of a level. Each is one `labctl` command with one target."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from string import ascii_uppercase
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.classroom.exercises.exercise import Puzzle
from labctl.core.events.cluster_state import ClusterState
from labctl.core.execution.parser import Invocation, parse

_SERVER = r"n?\d+|leader"
_LINK = r"n?\d+(-|<->)n?\d+"
# These change how a command reports or asks, and not what it does.
_NEUTRAL_PARAMS = ("format", "json", "out_of_model")


class _Move(NamedTuple):
    """A command, and the patterns that its arguments and options must match."""

    command: str
    arguments: str
    options: Mapping[str, str] = {}  # by parameter name; each may be left out


_MOVES = {
    "write": _Move("do", r"set /x \S+", {"node": _SERVER}),
    "read": _Move("call", "get /x"),
    "send": _Move("send", ""),
    "kill": _Move("kill", _SERVER),
    "start": _Move("start", _SERVER),
    "pause": _Move("pause", _SERVER),
    "resume": _Move("resume", _SERVER),
    "wipe": _Move("wipe", _SERVER),
    "add": _Move("add", _SERVER),
    "remove": _Move("remove", _SERVER),
    "cut": _Move("cut", _LINK),
    "hold": _Move("hold", _LINK),
    "heal": _Move("heal", rf"{_LINK}|f\d+"),
}


def move_name(args: Sequence[str]) -> str:
    """Return the puzzle move that a command makes, or "" if it is not a move."""
    return _move_name(tuple(args))


@lru_cache(maxsize=1024)  # every new move has all earlier ones counted again
def _move_name(args: tuple[str, ...]) -> str:
    try:
        invocation = parse(args)
    except LabError:
        return ""
    if invocation.wants_help or invocation.shared.lab:
        return ""
    for name, move in _MOVES.items():
        if _is_move(invocation, move):
            return name
    return ""


def _is_move(invocation: Invocation, move: _Move) -> bool:
    if invocation.command is None or invocation.name != move.command:
        return False
    arguments: list[str] = []
    for param in invocation.command.params:
        if param.name not in invocation.given or param.name in _NEUTRAL_PARAMS:
            continue
        given = invocation.given[param.name]
        if param.positional:
            arguments += given
            continue
        pattern = move.options.get(param.name)
        if pattern is None or not re.fullmatch(pattern, "".join(given)):
            return False
    return re.fullmatch(move.arguments, " ".join(arguments)) is not None


def wipes_running_server(args: Sequence[str], cluster: ClusterState) -> bool:
    """Return whether a move would kill and wipe at once, which takes two moves."""
    if move_name(args) != "wipe":
        return False
    target = "".join(parse(args).given["targets"]).removeprefix("n")
    running = {str(peer.sid) for peer in cluster.peers.values() if peer.up}
    return target == "leader" or target in running


def unused_value(commands: Iterable[Sequence[str]]) -> str:
    """Return the first letter that none of these commands has written to /x."""
    typed = " ".join(arg for args in commands for arg in args)
    return next((value for value in ascii_uppercase if f"/x {value}" not in typed), "Z")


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
