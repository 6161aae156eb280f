"""`ex lint` for a level: its solution and wrong attempts, then a search for others."""

import shlex
from collections.abc import Iterator, Sequence

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.classroom.assignments.track import Progress
from labctl.classroom.exercises.exercise import LEVEL_SEED, Exercise, split_command
from labctl.classroom.exercises.moves import are_legal
from labctl.classroom.journal import PredictionLocked
from labctl.classroom.levels.board import Moves
from labctl.classroom.levels.simulate import play, record_play
from labctl.classroom.levels.solver import Search, solve
from labctl.classroom.lint.notes import Doubt, Note
from labctl.classroom.scoring.level_marks import CLAIM_ID
from labctl.classroom.scoring.marking import mark
from node.events.events import Record

COMMANDS_PER_SEED = 150  # a command takes about 50 ms of one core
IMPOSSIBLE_DEPTH = 12
_LISTED_SOLUTIONS_MAX = 5


def search_level(level: Exercise, seeds: int, progress: Progress) -> list[Text]:
    """Search a level's moves; return the errors that this shows, and notes."""
    puzzle = level.puzzle
    assert puzzle is not None
    depth = IMPOSSIBLE_DEPTH if puzzle.impossible else puzzle.par + 1
    search = solve(level, depth, seeds * COMMANDS_PER_SEED, progress)
    return list(_findings(level, search))


def level_problems(level: Exercise) -> Iterator[Text]:
    """Yield errors in a level's solution, move target and listed wrong attempts."""
    try:
        yield from _find_problems(level)
    except LabError as error:
        yield Text("lint.cannot", {"seed": LEVEL_SEED, "why": error.message})


def solution_records(level: Exercise) -> list[Record]:
    """Return the recording of a level's solution, without predictions."""
    (step,) = level.steps
    claims = []
    if step.puzzle and step.puzzle.impossible:
        claims.append(PredictionLocked(step.id, CLAIM_ID, step.puzzle.impossible, ""))
    return record_play(level, _moves_of(step.solve), claims)


def _find_problems(level: Exercise) -> Iterator[Text]:
    puzzle = level.puzzle
    assert puzzle is not None
    marks = mark(level, solution_records(level), LEVEL_SEED).marks
    if any(item.score < item.max_score for item in marks if not item.question):
        yield Text("level.lint.solution", {"par": puzzle.par})
    for moves in map(_moves_of, ((), *puzzle.wrong)):
        if not are_legal(puzzle, moves):
            yield Text("level.lint.illegal", {"moves": _listed(moves)})
        elif reaches_goal(level, moves):
            yield Text("level.lint.wrong", {"moves": _listed(moves)})


def _findings(level: Exercise, search: Search) -> Iterator[Text]:
    """Yield how far a search went, and what it says about par or impossibility."""
    (step,) = level.steps
    puzzle = level.puzzle
    assert puzzle is not None
    key = "lint.note.searched-all" if search.is_exhaustive else "lint.note.searched"
    yield Note(key, {"depth": search.depth, "positions": search.positions})
    shortest = search.solutions[0] if search.solutions else None
    if shortest and puzzle.impossible:
        yield Text("level.lint.possible", {"moves": _listed(shortest)})
    elif shortest and len(shortest) < puzzle.par:
        params = {"par": puzzle.par, "count": len(shortest), "moves": _listed(shortest)}
        yield Text("level.lint.shorter", params)
    elif not puzzle.impossible:
        if search.depth < puzzle.par - 1 and not search.is_exhaustive:
            yield Doubt("lint.doubt.par", {"par": puzzle.par})
        others = [moves for moves in search.solutions if moves != _moves_of(step.solve)]
        for moves in others[:_LISTED_SOLUTIONS_MAX]:
            yield Note("lint.note.solution", {"moves": _listed(moves)})


def reaches_goal(level: Exercise, moves: Moves) -> bool:
    """Return whether the moves pass the checks, even those of an impossible level."""
    (step,) = level.steps
    assert step.puzzle is not None
    solvable_step = step._replace(puzzle=step.puzzle._replace(impossible=""))
    return not play(level._replace(steps=(solvable_step,)), moves).unfinished_steps()


def _moves_of(lines: Sequence[str]) -> Moves:
    return tuple(tuple(split_command(line, {})[1:]) for line in lines)


def _listed(moves: Moves) -> str:
    return "; ".join(map(shlex.join, moves)) or "-"
