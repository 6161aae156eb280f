"""Stores attempts on disk between commands.

LABCTL_HOME/classroom/ID/attempt.json   student, start time, lab, a copy of the exercise
LABCTL_HOME/classroom/ID/lab.jsonl      steps, predictions and hints, as events
LABCTL_HOME/classroom/ID/done.jsonl.gz  the lab's events up to the last step done
LABCTL_HOME/classroom/ID/files/         the student's copy of the exercise's files
LABCTL_HOME/classroom/ID/code/          the student's code, as it was at each check
LABCTL_HOME/classroom/current           the exercise in progress; empty if it was left
LABCTL_HOME/classroom/student           the name that `ex start` was given last
"""

import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from labctl.base.errors import CONFLICT, NO_MATCH, LabError, UnknownExercise
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.classroom.attempts.attempt import (
    Attempt,
    classroom,
    damaged_error,
    is_complete,
    step_of,
    uses_lab,
)
from labctl.classroom.exercises import library
from labctl.classroom.exercises.origin import origin_from
from labctl.classroom.exercises.versions import (
    Begun,
    from_copy,
    matching_version,
    unchanged_version,
)
from labctl.classroom.journal import (
    is_paused,
    read_records,
)
from labctl.classroom.scoring.marking import Marks
from labctl.core.events.recorder import FILE
from labctl.core.files.home import home
from labctl.core.files.lock import locked_in_turn
from labctl.core.files.ownership import may_replace
from node.events.events import Record
from node.system.folder_lock import LockHeldError

_CURRENT_CONTENT = r"[a-z0-9-]*\s*"  # an exercise's id
_LOCK_WAIT_S = 30.0


@contextmanager
def locked(command: str) -> Iterator[None]:
    """Keep other commands from changing any attempt, from reading it to appending.

    There is one lock for all attempts, because a command for one may pause the others.
    """
    with ExitStack() as stack:
        try:
            path = home() / ".classroom.lock"
            stack.enter_context(locked_in_turn(path, command, _LOCK_WAIT_S))
        except LockHeldError as holder:
            raise LabError.of("ex.busy", CONFLICT, command=str(holder)) from None
        yield


def exercise_name(name: str) -> str:
    """Return `name`; if the library lacks it, the file of a stored attempt at it."""
    try:
        library.path_of(name)
    except UnknownExercise:
        if earlier := stored_attempts().get(name):
            return earlier.path
        raise
    return name


def current() -> Attempt:
    """Return the attempt that was begun or resumed last."""
    if not may_set_current():
        raise LabError.of("ex.no-attempt", NO_MATCH)
    try:
        name = (classroom() / "current").read_text(encoding="utf-8").strip()
        return read_attempt(classroom() / name)
    except FileNotFoundError:
        raise LabError.of("ex.no-attempt", NO_MATCH) from None


def current_if_any() -> Attempt | None:
    """Return the current attempt; None if there is none, but not if it is damaged."""
    try:
        return current()
    except LabError as error:
        if error.code != NO_MATCH:
            raise
        return None


def leave() -> Text:
    """Make no attempt the current one, and return the message that says so.

    The next lab command then pauses the attempt, as it does for another exercise.
    """
    active = current()
    set_current("")
    return Text("ex.left", {"name": active.exercise.public_name, "id": active.name})


def may_set_current() -> bool:
    """Return False if the file `current` is the user's own, and not ours."""
    return may_replace(classroom() / "current", _CURRENT_CONTENT)


def set_current(name: str) -> None:
    """Make the attempt at this exercise the current one; "" for none."""
    write_atomically(classroom() / "current", f"{name}\n".encode(), durable=True)


def stored_attempts() -> dict[str, Attempt]:
    """Return all readable stored attempts, keyed by exercise."""
    attempts = {}
    for path in sorted(classroom().glob("*/attempt.json")):
        with suppress(LabError):  # `ex start` reports the damage
            attempt = read_attempt(path.parent)
            step_of(attempt)
            attempts[path.parent.name] = attempt
    return attempts


def unfinished_attempts(lab: str, *, paused: bool = True) -> Iterator[Attempt]:
    """Yield the readable attempts in this lab that have work left.

    With `paused` off, paused attempts are skipped without loading their exercises.
    """
    for path in sorted(classroom().glob("*/attempt.json")):
        with suppress(LabError, OSError, ValueError):
            if paused or not is_paused(read_journal(path.parent)):
                attempt = read_attempt(path.parent)
                if uses_lab(attempt, lab):
                    yield attempt


def read_attempt(folder: Path) -> Attempt:
    """Return the attempt in this folder; LabError if it is damaged."""
    content = folder.joinpath("attempt.json").read_text(encoding="utf-8")
    try:
        header = dict(json.loads(content))
        origin = origin_from(header.get("origin", {}))
        seed = origin.seed_for(header["student"], header["exercise"])
        name = header["path"] or header["exercise"]
        begun = Begun(name, header["variant"], origin, seed, header.get("copy", ""))
        exercise = unchanged_version(begun) or matching_version(begun)
        return Attempt(
            exercise or from_copy(begun, library.path_of(name)),
            header["student"],
            header["lab"],
            header["began_ms"],
            header["path"],
            read_journal(folder),
            header.get("earlier_runs"),
            origin,
            begun.copy,
            header.get("release", ""),
            is_outdated=exercise is None,
            unreviewed_step=header.get("unreviewed_step", ""),
            final_points=header.get("final_points", ()),
            was_submitted=header.get("was_submitted", False),
            code_paths=header.get("code_paths", {}),
        )
    except (ValueError, LookupError, TypeError):
        raise damaged_error(folder) from None


def reread(attempt: Attempt) -> Attempt:
    """Return the attempt with whatever has been stored since it was read."""
    return read_attempt(attempt.folder)


def read_journal(folder: Path) -> list[Record]:
    """Return the journal of the attempt in this folder."""
    path = folder / FILE
    lines = path.read_text("utf-8", "replace").splitlines() if path.exists() else []
    return read_records(lines)


def clock_offset_ms(attempt: Attempt) -> float:
    """Return what is added to the times of new events, since the clock was set back."""
    if not attempt.journal:  # it is being created
        return 0.0
    header = json.loads((attempt.folder / "attempt.json").read_bytes())
    return float(header.get("clock_offset_ms", 0))


def update_header(attempt: Attempt, **fields: object) -> None:
    """Change these fields of the attempt's file."""
    path = attempt.folder / "attempt.json"
    header = json.loads(path.read_bytes()) | fields
    write_atomically(path, json.dumps(header).encode(), durable=True)


def set_scale(attempt: Attempt, scale: int) -> None:
    """Put a new attempt on the scale of the one in the browser that it replays."""
    update_header(attempt, origin=attempt.origin._replace(scale=scale)._asdict())


def set_reviewed(attempt: Attempt, marks: Marks) -> None:
    """Record that the student has been shown the finished step's verdicts."""
    points = (marks.score, marks.max_score) if is_complete(attempt) else ()
    update_header(attempt, unreviewed_step="", final_points=points)


def set_submitted(attempt: Attempt) -> None:
    """Record that a complete attempt has been written to a file."""
    if is_complete(attempt):
        update_header(attempt, was_submitted=True)


def set_code_path(attempt: Attempt, track: str, path: str) -> None:
    """Record which file was checked. The path is not handed in."""
    update_header(attempt, code_paths={**attempt.code_paths, track: path})
