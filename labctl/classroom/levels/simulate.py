"""Plays levels in the simulator, for `ex lint` and `grade --rerun`."""

import shlex
from collections.abc import Iterator, Sequence

from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises.exercise import LEVEL_SEED, Exercise, split_command
from labctl.classroom.journal import (
    CommandGiven,
    HintTaken,
    PredictionLocked,
    SolutionShown,
    StepBegan,
    StepRetried,
)
from labctl.classroom.levels.marks import CLAIM_ID, played_moves
from labctl.classroom.levels.moves import are_legal, move_name
from labctl.classroom.scoring.marking import Marks, mark, split
from labctl.errors import LabError
from labctl.i18n.text import Text
from node.events import Record

MOVES_MAX = 200


def play(
    level: Exercise, moves: Sequence[Sequence[str]], journal: Sequence[object] = ()
) -> Marks:
    """Set the level up, record the journal events, play the moves, and score them."""
    (step,) = level.steps
    with ScriptedLab(LEVEL_SEED) as lab:
        lab.note(StepBegan(level.id, step.id, ""))
        for line in level.setup_commands(step):
            lab.perform(line)
        lab.note(StepRetried(step.id, ready=True, seal=""))
        for event in journal:
            lab.note(event)
        for args in moves[:MOVES_MAX]:
            if move_name(args):
                lab.note(CommandGiven(tuple(args)))
                lab.try_run(args)
        return mark(level, lab.records, LEVEL_SEED)


def rerun_level(level: Exercise, records: Sequence[Record]) -> Marks:
    """Score a submission's moves again, from the level's own starting state."""
    window = split(level, records).get(level.steps[0].id)
    if window is None:
        return mark(level, (), LEVEL_SEED)
    kinds = PredictionLocked | HintTaken | SolutionShown
    journal = [
        record.event for record in window.tries if isinstance(record.event, kinds)
    ]
    return play(level, played_moves(window.records), journal)


def level_problems(level: Exercise) -> Iterator[Text]:
    """Yield errors in a level's solution, move target and listed wrong attempts."""
    try:
        yield from _find_problems(level)
    except LabError as error:
        yield Text("lint.cannot", {"seed": LEVEL_SEED, "why": error.message})


def _find_problems(level: Exercise) -> Iterator[Text]:
    (step,) = level.steps
    puzzle = level.puzzle
    assert puzzle is not None
    solution = [split_command(line, {})[1:] for line in step.solve]
    claims = []
    if puzzle.impossible:
        claims.append(PredictionLocked(step.id, CLAIM_ID, puzzle.impossible, ""))
    if play(level, solution, claims).percent < 100:
        yield Text("level.lint.solution", {"par": puzzle.par})
    # Judge an impossible goal by its checks here: a wrong attempt might reach it.
    solvable_step = step._replace(puzzle=puzzle._replace(impossible=""))
    for lines in ((), *puzzle.wrong):
        moves = [split_command(line, {})[1:] for line in lines]
        params = {"moves": "; ".join(map(shlex.join, moves)) or "-"}
        if not are_legal(puzzle, moves):
            yield Text("level.lint.illegal", params)
        elif not play(level._replace(steps=(solvable_step,)), moves).unfinished_steps():
            yield Text("level.lint.wrong", params)
