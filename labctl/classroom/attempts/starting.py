"""Begins or resumes an attempt, and names its student."""

import json
import secrets
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import CONFLICT, LabError
from labctl.base.system.atomic import replacing_folder, write_atomically
from labctl.base.system.inputs import read_text
from labctl.classroom.attempts.attempt import Attempt, classroom
from labctl.classroom.attempts.journaling import append, note
from labctl.classroom.attempts.storage import (
    current,
    may_set_current,
    read_attempt,
    read_journal,
    set_current,
)
from labctl.classroom.attempts.student_name import remembered_name
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    STRICT_COMPARISON,
    fill,
)
from labctl.classroom.exercises.folders import is_file_name, is_finder_file
from labctl.classroom.exercises.origin import Origin, origin_from
from labctl.classroom.exercises.scale import scale_of_new_attempt
from labctl.classroom.journal import (
    HintTaken,
    SolutionShown,
    StepBegan,
    StudentNamed,
    events_of,
)
from labctl.core.files.layout import ATTEMPT
from labctl.core.files.ownership import check_free, contents, copy_foreign
from labctl.core.lab.runs import (
    run_id,
    saved_paths,
)
from node import VERSION
from node.events.events import Record


class StartOptions(NamedTuple):
    """The options that a student started the exercise with."""

    name: str
    variant: str
    student: str
    lab: str
    again: bool
    seed: int | None = None


class Started(NamedTuple):
    """An attempt that was just begun or resumed."""

    attempt: Attempt
    is_new: bool


def begin(options: StartOptions) -> Started:
    """Start or resume an exercise."""
    if not may_set_current():
        hint = "folder.taken.attempt"
        raise LabError.of(
            "folder.taken", CONFLICT, hint, folder=classroom(), name="current"
        )
    folder = classroom() / library.find(options.name, options.variant).id
    if options.again or not folder.joinpath("attempt.json").exists():
        return Started(_create(options, folder, _new_origin(folder)), is_new=True)
    attempt = read_attempt(folder)
    if options.variant not in ("", attempt.exercise.variant):
        raise _conflict_error(attempt)
    has_name = options.student or remembered_name(classroom())
    if (has_name or options.seed is not None) and can_reseed(attempt):
        options = options._replace(variant=attempt.exercise.variant)
        return Started(_create(options, folder, attempt.origin), is_new=True)
    if options.seed not in (None, attempt.origin.seed):
        raise _conflict_error(attempt)
    set_student(attempt, options.student)
    set_current(folder.name)
    return Started(attempt, is_new=False)


def can_reseed(attempt: Attempt) -> bool:
    """Return whether no work is done yet, so the seed may still be changed."""
    has_only_begun = len(attempt.journal) == 1  # its first step
    is_untouched = has_only_begun and bool(attempt.origin.token)
    has_files = bool(attempt.exercise.files)  # edits of its files leave no event
    return not attempt.origin.personal and is_untouched and not has_files


def _create(options: StartOptions, folder: Path, origin: Origin) -> Attempt:
    name, variant, _, lab, _, seed = options
    student, has_own_case = _student_for(options)
    is_personal = has_own_case or seed is not None
    newest = library.find(name, personal=is_personal)
    origin = origin._replace(
        version=newest.version,
        personal=is_personal,
        seed=seed,
        scale=scale_of_new_attempt(newest),
    )
    if any(step.has_scenario for step in library.find(name, variant).steps):
        origin = origin._replace(comparison=STRICT_COMPARISON)
    student_seed = origin.seed_for(student, folder.name)
    exercise = library.load_for_attempt(name, variant, origin, student_seed)
    path = str(Path(name).absolute()) if is_file_name(name) else ""
    earlier_runs = [run_id(run) for run in saved_paths()]
    began_ms = time.time() * 1000
    attempt = Attempt(exercise, student, lab, began_ms, path, [], earlier_runs, origin)
    header = {
        "exercise": exercise.id,
        "variant": variant,
        "student": student,
        "lab": lab,
        "path": path,
        "began_ms": began_ms,
        "earlier_runs": earlier_runs,
        "origin": origin._asdict(),
        "release": VERSION,
        "copy": exercise.source,
    }
    check_free(folder, ATTEMPT)
    with replacing_folder(folder) as draft:
        write_atomically(
            draft / "attempt.json", json.dumps(header).encode(), durable=True
        )
        copy_foreign(folder, draft, ATTEMPT)
        if exercise.files:
            _copy_files(attempt, draft / attempt.files.name)
        append(attempt, StepBegan(exercise.id, exercise.steps[0].id, ""), draft)
    set_current(exercise.id)
    return read_attempt(folder)


def _student_for(options: StartOptions) -> tuple[str, bool]:
    """Return a new attempt's student, and whether the name selects the case."""
    if given_name := _printable_name(options.student):
        return given_name, True
    student, has_own_case = DEFAULT_STUDENT, False
    with suppress(LabError):  # the name carries over from the last exercise
        last = current()
        student = last.student or DEFAULT_STUDENT
        has_own_case = last.origin.personal and last.initial_student != DEFAULT_STUDENT
    own_name = remembered_name(classroom())
    if own_name and student in (DEFAULT_STUDENT, own_name):
        return own_name, True
    return student, has_own_case


def _new_origin(folder: Path) -> Origin:
    """Return a new attempt's metadata, keeping the counts of any replaced attempt."""
    token = secrets.token_hex(8)
    if not contents(folder, ATTEMPT).files:
        return Origin(token)
    before = Origin()
    journal: list[Record] = []
    with suppress(OSError, ValueError, LookupError, TypeError):
        journal = read_journal(folder)
        before = origin_from(
            json.loads((folder / "attempt.json").read_bytes())["origin"]
        )
    hints = before.earlier_hints + len(events_of(HintTaken, journal))
    solution_count = before.earlier_solutions + len(events_of(SolutionShown, journal))
    return Origin(token, before.restarts + 1, hints, solution_count)


def _copy_files(attempt: Attempt, destination: Path) -> None:
    """Copy the exercise's files, filling in this student's variables."""
    source = attempt.exercise.folder / attempt.exercise.files
    variables = {**attempt.exercise.variables_for(attempt.seed), "files": attempt.files}
    for path in sorted(source.rglob("*")):
        if path.is_file() and not is_finder_file(path):
            copy = destination / path.relative_to(source)
            copy.parent.mkdir(parents=True, exist_ok=True)
            text = read_text(path)
            write_atomically(copy, fill(text, variables).encode())


def set_student(attempt: Attempt, student: str) -> None:
    """Set the attempt's student name; LabError if it already has another."""
    if _printable_name(student) in ("", attempt.student):
        return
    if attempt.student != DEFAULT_STUDENT:
        raise _conflict_error(attempt)
    note(attempt, StudentNamed(_printable_name(student), ""))


def correct_student(attempt: Attempt, student: str) -> None:
    """Replace the attempt's student name; the case that it has drawn stays."""
    note(attempt, StudentNamed(_printable_name(student), "", attempt.student))


def _printable_name(student: str) -> str:
    return "".join(char if char.isprintable() else " " for char in student)[:200]


def _conflict_error(attempt: Attempt) -> LabError:
    exercise = attempt.exercise
    name = exercise.public_name
    if exercise.variant:
        name += f" --variant {exercise.variant}"
    return LabError.of(
        "ex.other",
        CONFLICT,
        name=name,
        student=attempt.student,
        id=attempt.name,
    )
