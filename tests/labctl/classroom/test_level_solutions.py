"""Every bundled level's solution meets its move target, and no shorter one is found."""

import pytest

from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import LEVEL_SEED, split_command
from labctl.classroom.exercises.folders import versions
from labctl.classroom.exercises.load import load
from labctl.classroom.levels.board import Board
from labctl.classroom.levels.level_map import level_ids
from labctl.classroom.levels.solver import solve
from labctl.classroom.lint.levels import IMPOSSIBLE_DEPTH, level_problems, reaches_goal
from labctl.core.execution.sandbox import Sandbox
from labctl.site.levels import Game

pytestmark = [
    pytest.mark.slow,
    pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning"),
]
DEAD_END_LEVELS = [name for name in level_ids() if library.find(name).puzzle.dead_end]


@pytest.mark.full(in_system=["two-of-three", "next-leader", "amnesia", "read-the-past"])
@pytest.mark.parametrize("name", level_ids())
def test_level_solution_meets_the_move_target_and_wrong_attempts_fail(name):
    level = library.find(name)
    assert list(level_problems(level)) == []
    if not level.puzzle.impossible:
        solution = [split_command(line, {}) for line in level.steps[0].solve]
        assert len(solution) == level.puzzle.par


@pytest.mark.parametrize("name", DEAD_END_LEVELS)
def test_level_solution_never_reaches_a_dead_end(name):
    with Sandbox() as box:
        game = Game(name, box)
        for line in library.find(name).steps[0].solve:
            game.play(split_command(line, {})[1:], "en")
            assert not game.status()["deadEnd"], line


@pytest.mark.full(in_system=["two-of-three", "next-leader", "catch-up"])
@pytest.mark.long(in_full=["crown-the-smallest", "any-one-crash", "read-the-past"])
@pytest.mark.parametrize("name", level_ids())
def test_no_run_beats_par_or_reaches_an_impossible_goal(name):
    level = library.find(name)
    puzzle = level.puzzle
    depth = IMPOSSIBLE_DEPTH if puzzle.impossible else puzzle.par - 1
    commands_max = 1500 if puzzle.impossible else 10**6
    search = solve(level, depth, commands_max)
    assert search.solutions == ()
    assert search.is_exhaustive or search.depth >= min(depth, 3)
    assert puzzle.impossible or search.is_exhaustive or search.depth == depth


@pytest.mark.full
def test_search_shows_the_solution_that_missed_the_lesson():
    first, second = map(load, versions(library.path_of("longer-log-loses")).values())
    _, other = solve(first, depth_max=5, commands_max=10**6).solutions
    assert " ".join(map(" ".join, other)) == "start 1 start 2 kill 2 start 3 start 2"
    assert reaches_goal(first, other)
    assert not reaches_goal(second, other)


@pytest.mark.full
@pytest.mark.long(in_full=["read-the-past"])
@pytest.mark.parametrize("name", ["crown-the-smallest", "amnesia", "read-the-past"])
def test_merging_runs_hides_no_position(name):
    level = library.find(name)
    depth = 3
    with ScriptedLab(LEVEL_SEED) as lab:
        board = Board(level, lab)
        runs, positions = [()], set()
        for _ in range(depth):
            found = [reached for moves in runs for reached in board.successors(moves)]
            positions |= {reached.position for reached in found}
            runs = [reached.moves for reached in found if not reached.is_goal]
    assert solve(level, depth, commands_max=10**6).positions == len(positions)
