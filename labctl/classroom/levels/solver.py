"""Searches a level's allowed moves breadth first, on the simulated lab."""

from collections.abc import Hashable, Sequence
from functools import partial
from math import ceil
from typing import NamedTuple

from labctl.base.system.parallel import mapped
from labctl.classroom.assignments.track import Progress, no_progress
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises.exercise import LEVEL_SEED, Exercise
from labctl.classroom.levels.board import Board, Moves, Reached

# The positions of one batch share a lab, whose setup costs as much as ten moves.
_BATCH_MIN = 3
_BATCHES_MAX = 8


class Search(NamedTuple):
    """What a search found, and how far it went."""

    solutions: tuple[Moves, ...]  # shortest first; one for each final position
    depth: int  # every run of up to this many moves was covered
    positions: int
    is_exhaustive: bool  # longer runs lead to no other position


def solve(
    level: Exercise,
    depth_max: int,
    commands_max: int,
    progress: Progress = no_progress,  # gets the commands run, and allowed
) -> Search:
    """Search whole depths, until the next is expected to exceed `commands_max`."""
    solutions: list[Moves] = []
    seen: set[Hashable] = set()
    frontier: list[Moves] = [()]
    depth = commands = expanded = 0
    while frontier and depth < depth_max:
        if expanded and commands * (1 + len(frontier) / expanded) > commands_max:
            break
        expanded += len(frontier)
        batches = _batches(frontier)
        frontier = []
        with mapped(partial(_expand, level), batches) as results:
            for successors, command_count in results:
                for moves, position, is_goal in successors:
                    if position not in seen:
                        seen.add(position)
                        (solutions if is_goal else frontier).append(moves)
                commands += command_count
                progress(min(commands, commands_max), commands_max)
        depth += 1
    return Search(tuple(solutions), depth, len(seen), is_exhaustive=not frontier)


def _batches(frontier: Sequence[Moves]) -> list[Sequence[Moves]]:
    size = max(_BATCH_MIN, ceil(len(frontier) / _BATCHES_MAX))
    return [frontier[first : first + size] for first in range(0, len(frontier), size)]


def _expand(level: Exercise, batch: Sequence[Moves]) -> tuple[list[Reached], int]:
    """Return the successors of these positions, and how many commands that took."""
    with ScriptedLab(LEVEL_SEED) as lab:
        board = Board(level, lab)
        successors = [found for moves in batch for found in board.successors(moves)]
        return successors, board.command_count
