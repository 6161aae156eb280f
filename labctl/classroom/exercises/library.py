"""Finds exercises: bundled ones by id, a teacher's own by path."""

import difflib
import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import product
from pathlib import Path

from labctl.base.errors import NO_MATCH, LabError, UnknownExercise
from labctl.base.i18n.text import Text
from labctl.base.shipped import SHIPPED
from labctl.classroom.exercises.course import CHAPTER_OF
from labctl.classroom.exercises.exercise import FILE_SCALE, Exercise, case_of, fill
from labctl.classroom.exercises.folders import (
    by_id,
    current_versions,
    ids,
    is_file_name,
    version_of,
    versions,
)
from labctl.classroom.exercises.load import load, load_cases, load_summary
from labctl.classroom.exercises.names import id_of, public_name
from labctl.classroom.exercises.origin import Origin
from labctl.classroom.exercises.scale import on_current_scale


def files() -> list[Path]:
    """Return all exercise files, easiest first; the user's override bundled ones."""
    return sorted(
        by_id().values(), key=lambda path: (load_cached(path).level, path.stem)
    )


def code_files() -> list[Path]:
    """Return the bundled coding exercises, the `rules` assignment first."""
    return sorted(SHIPPED.glob("conf/exercises/code/*.yaml"), reverse=True)


def summaries() -> list[Exercise]:
    """Return the exercises without their steps: the course's, then the user's own."""
    paths = {path.stem: path for path in code_files()} | by_id()
    course = [load_summary(paths.pop(name)) for name in CHAPTER_OF if name in paths]
    others = map(load_summary, paths.values())
    return [*course, *sorted(others, key=lambda other: (other.level, other.id))]


def find(name: str, variant: str = "", *, personal: bool = False) -> Exercise:
    """Load the version of an exercise, by id or path, that a new attempt would use.

    Of several current versions, one without cases is preferred unless `personal`.
    """
    newest_first = [*reversed(current_versions(path_of(name)).values())]
    suitable_paths = (
        path for path in newest_first if personal or not load_cached(path).cases
    )
    return load_cached(next(suitable_paths, newest_first[0]), variant)


def load_for_attempt(name: str, variant: str, origin: Origin, seed: int) -> Exercise:
    """Load the version whose number an attempt names, in its case and on its scale."""
    path = versions(path_of(name)).get(origin.version)
    if path is None:
        raise LabError.of("ex.no-version", NO_MATCH, name=name, version=origin.version)
    return load_as_begun(path, variant, origin, seed)


def load_as_begun(
    path: Path, variant: str, origin: Origin, seed: int, text: str = ""
) -> Exercise:
    """Load a file, or a `text` in its place, in an attempt's case and on its scale."""
    exercise = load_cached(path, variant, None, text)
    if origin.personal:
        exercise = load_cached(path, variant, case_of(seed, exercise.cases), text)
    return with_rules_of(origin, exercise)


def with_rules_of(origin: Origin, exercise: Exercise) -> Exercise:
    """Return an exercise with the comparison and the scale of this attempt."""
    exercise = exercise._replace(comparison=origin.comparison)
    if origin.scale == FILE_SCALE:
        return exercise
    return on_current_scale(exercise, saw_solution=origin.earlier_solutions > 0)


def source_files(exercise: Exercise) -> Iterator[Path]:
    """Yield the files that using this exercise may read, other exercises' too."""
    for path in (*by_id().values(), *exercise.folder.glob("*")):
        if is_file_name(path.name):
            yield from versions(path).values()
    yield from _named_files(exercise)


def files_for_students(path: Path) -> set[Path]:
    """Return every version of an exercise's file, and the files that those name."""
    found = set(versions(path).values())
    for version in found.copy():
        for variant in ("", *(x.id for x in load_cached(version).variants)):
            for exercise in load_cases(version, variant):
                found.update(_named_files(exercise))
    return found


def _named_files(exercise: Exercise) -> Iterator[Path]:
    """Yield the contents of an exercise's `files`, and the logs of any student."""
    if exercise.files:
        yield from (exercise.folder / exercise.files).rglob("*")
    for name in (name for step in exercise.steps for name in step.logs):
        choices = {k: v for k, v in exercise.choices.items() if f"{{{k}}}" in name}
        for values in product(*choices.values()):
            drawn = fill(name, dict(zip(choices, values, strict=True)))
            path = exercise.folder / re.sub(r"\{\w+\}", "*", drawn)  # a captured value
            yield from path.parent.glob(path.name)


def has_cases(name: str) -> bool:
    """Return whether the exercise is personalized by the student's name."""
    return find(name, personal=True).cases > 1


def load_cached(
    path: Path, variant: str = "", case: int | None = None, text: str = ""
) -> Exercise:
    """Load a file as `load` does, unless that was done since it last changed."""
    status = path.stat()
    stamp = (status.st_mtime_ns, status.st_size)
    exercise = _load_at(path, stamp, variant, case, text)
    return exercise._replace(version=version_of(path))  # the archive may have grown


@lru_cache(maxsize=256)
def _load_at(
    path: Path, _stamp: object, variant: str, case: int | None, text: str
) -> Exercise:
    return load(path, variant, case, text)


def path_of(name: str) -> Path:
    """Return the file of the exercise with this id or path."""
    if is_file_name(name) and Path(name).is_file():
        return Path(name)
    listed = by_id()
    if name in listed:
        return listed[name]
    # These need Apache ZooKeeper, so they are not listed with the course's.
    java_exercises = {file.stem: file for file in SHIPPED.glob("conf/java/*.yaml")}
    levels = {file.stem: file for file in SHIPPED.glob("conf/exercises/levels/*.yaml")}
    code_exercises = {file.stem: file for file in code_files()}
    paths = java_exercises | levels | code_exercises | listed
    if path := paths.get(name) or paths.get(id_of(name)):
        return path
    if Path(name).is_file():
        raise UnknownExercise.of("ex.suffix", NO_MATCH, name=name)
    known = [*ids(), *map(public_name, ids()), *code_exercises]
    suggestions = difflib.get_close_matches(name, known, 1, 0.6)
    hint = Text("ex.none.hint")
    if suggestions:
        hint = Text("ex.none.near", {"name": public_name(suggestions[0])})
    raise UnknownExercise(Text("ex.none", {"name": name}), hint, NO_MATCH)
