"""Finds the version of an exercise that an attempt was begun on.

The attempt's copy of the file decides, since a number means nothing once a file has
changed without being archived. Attempts of earlier releases have only the number.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.classroom.exercises import library
from labctl.classroom.exercises.essence import changed_answers, is_same_task, marking_of
from labctl.classroom.exercises.exercise import Exercise
from labctl.classroom.exercises.folders import versions
from labctl.classroom.exercises.load import load_validated
from labctl.classroom.exercises.origin import Origin
from labctl.classroom.exercises.wording import reworded_questions


class Begun(NamedTuple):
    """What an attempt or a submission says about its exercise."""

    name: str  # an id, or a file
    variant: str
    origin: Origin
    seed: int
    copy: str  # of the file; empty if the attempt has none


def unchanged_version(begun: Begun) -> Exercise | None:
    """Return an attempt's exercise if its file has not changed since it began."""
    name, variant, origin, seed, copy = begun
    path = versions(library.path_of(name)).get(origin.version)
    if not path or not copy or path.read_bytes() != copy.encode():
        return None
    exercise = load_validated(path, copy, variant, seed if origin.personal else None)
    return library.with_rules_of(origin, exercise)


def matching_version(begun: Begun) -> Exercise | None:
    """Return the version that marks the student as their copy would, if any."""
    name, variant, origin, seed, copy = begun
    if not copy:
        return library.load_for_attempt(name, variant, origin, seed)
    for path in _candidates(begun):
        exercise = library.load_as_begun(path, variant, origin, seed)
        if exercise.source == copy:
            return exercise
        if marking_of(exercise, seed) == marking_of(from_copy(begun, path), seed):
            return exercise
    return None


def corrected_version(begun: Begun) -> Exercise | None:
    """Return the newest version that asks the same of the student as their copy.

    A reworded question is the same only if it keeps the answer that the teacher last
    gave to the student's wording.
    """
    if not begun.copy:
        return None
    given = from_copy(begun, library.path_of(begun.name))
    last_with_wording = given
    candidates = []
    for exercise in _versions_of_task(begun):
        candidates.append(exercise)
        if not reworded_questions(given, exercise):
            last_with_wording = exercise
            break
    for exercise in candidates:
        changed = changed_answers(last_with_wording, exercise, begun.seed)
        if not changed & reworded_questions(given, exercise):
            return exercise
    return None


def _versions_of_task(begun: Begun) -> Iterator[Exercise]:
    """Yield the versions with the copy's task, however worded, newest first."""
    for path in _candidates(begun, newest_first=True):
        given = from_copy(begun, path)
        common = library.load_cached(path, begun.variant)
        # More cases change who draws which, but the student has done theirs.
        if given.case < given.cases and given.case < common.cases:
            drawn = library.load_cached(path, begun.variant, given.case)
        else:
            drawn = common
        if is_same_task(drawn, given, begun.seed):
            yield library.with_rules_of(begun.origin, drawn)


def from_copy(begun: Begun, path: Path) -> Exercise:
    """Load the attempt's copy as if it were this file; its logs are beside that."""
    _, variant, origin, seed, copy = begun
    exercise = library.load_as_begun(path, variant, origin, seed, copy)
    return exercise._replace(version=origin.version)


def _candidates(begun: Begun, *, newest_first: bool = False) -> Iterator[Path]:
    """Yield the files with the attempt's variant, by default its own number first."""
    paths = versions(library.path_of(begun.name))
    numbers = sorted(paths, reverse=True)
    if not newest_first:
        numbers.sort(key=lambda number: number != begun.origin.version)
    for number in numbers:
        variants = library.load_cached(paths[number]).variants
        if begun.variant in ("", *(variant.id for variant in variants)):
            yield paths[number]
