"""A class's predictions, one per student, as the class page and the slides count."""

from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from labctl.classroom.exercises.exercise import DEFAULT_STUDENT, Exercise, Variables
from labctl.classroom.grader.grading import Graded, author_of
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import ON_TIME


class Answer(NamedTuple):
    """A prediction, with the case that its student has drawn."""

    exercise: Exercise
    variables: Variables
    mark: Mark


class QuestionKey(NamedTuple):
    """One question of one version of an exercise."""

    exercise: str  # with its variant
    version: int
    position: int  # among the marks


def class_answers(graded: Sequence[Graded]) -> dict[QuestionKey, list[Answer]]:
    """Return the predictions that were made in time, by question."""
    by_question: dict[QuestionKey, list[Answer]] = defaultdict(list)
    for result in latest_files(graded):
        assert result.marks is not None
        exercise = result.marks.exercise
        for position, mark in enumerate(result.lines):
            if mark.timing == ON_TIME:  # a check has no timing
                key = QuestionKey(exercise.name, exercise.version, position)
                by_question[key].append(Answer(exercise, result.variables, mark))
    return by_question


def latest_files(graded: Sequence[Graded]) -> list[Graded]:
    """Return one valid file for each student or team, and exercise."""
    valid = [result for result in graded if result.marks and not result.why]
    # Files of one attempt differ in their names if the student has corrected that.
    by_attempt = {x.origin.token or x.file: x for x in sorted(valid, key=_progress)}
    by_author = {}
    for attempt, result in sorted(by_attempt.items(), key=lambda x: _progress(x[1])):
        assert result.marks is not None
        author = author_of(result)
        if author == DEFAULT_STUDENT:
            author = attempt
        by_author[author.casefold(), result.marks.exercise.name] = result
    return list(by_author.values())


def _progress(result: Graded) -> tuple[int, int]:
    reached = [x for x in result.lines if x.predicted or x.passed is not None]
    return result.origin.restarts, len(reached)
