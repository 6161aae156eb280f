"""Plays a student who pastes the listed commands and gets every prediction wrong."""

from collections.abc import Sequence

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises.exercise import Exercise
from labctl.classroom.exercises.scale import on_current_scale
from labctl.classroom.scoring.marking import Marks, mark
from labctl.classroom.scoring.predictions import mispredicted
from labctl.classroom.solutions import perform_solution
from node.events.events import Record


class _ForgivingLab(ScriptedLab):
    """A lab whose user carries on after an error."""

    def perform(self, line: str) -> Text | None:
        try:
            return super().perform(line)
        except LabError as error:
            return error.message


def paster_marks(exercise: Exercise, seed: int, solved: Sequence[Record]) -> Marks:
    """Return what a paster earns in a new attempt.

    `solved` is the reference solution's recording. It is the paster's too, unless a
    step's solution differs from its listed commands.
    """
    records = solved
    if any(step.solution != step.do for step in exercise.steps):
        listed = tuple(step._replace(solve=()) for step in exercise.steps)
        with _ForgivingLab(seed) as lab:
            records = perform_solution(
                exercise._replace(steps=listed), seed, lab
            ).records
    variables = mark(exercise, records, seed).variables
    with_predictions = mispredicted(exercise, records, variables)
    return mark(on_current_scale(exercise), with_predictions, seed)
