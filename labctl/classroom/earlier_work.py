"""Keeps a student's earlier work when a new submission or attempt replaces it."""

import os
from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_new
from labctl.classroom.attempts import code_files, storage, submission
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.partners import partners_of
from labctl.classroom.attempts.step_status import StepStatus
from labctl.classroom.attempts.submission import SUFFIX, Refused, Submission
from labctl.classroom.exercises.exercise import Step
from labctl.classroom.journal import CodeAttached, is_journal_record
from labctl.classroom.scoring.marking import Marks
from labctl.classroom.scoring.verdicts import is_action
from labctl.core.events.lab_events import LabOpened
from labctl.core.files.home import home
from labctl.core.files.outputs import holds_submission
from node.events.events import Record


def submission_of(active: Attempt, records: list[Record], lang: str) -> Submission:
    """Return an attempt's submission, given its records and the student's language."""
    exercise = active.exercise
    records = _without_earlier_lab(exercise.steps[0], records)
    records += code_files.attachments(active.folder, records)
    return Submission(
        exercise.id,
        exercise.variant,
        active.student,
        records,
        active.origin,
        partners=partners_of(active),
        copy=active.copy,
        release=active.release,
        lang=lang,
    )


def _without_earlier_lab(first_step: Step, records: list[Record]) -> list[Record]:
    """Leave out the lab that was up when the attempt began, unless it was worked in."""
    if first_step.needs_lab and not first_step.starts_lab:
        return list(records)
    has_begun = False
    for index, record in enumerate(records):
        has_begun = has_begun or is_journal_record(record)
        if has_begun and isinstance(record.event, LabOpened):
            return [*filter(is_journal_record, records[:index]), *records[index:]]
        if has_begun and is_action(record) and not is_journal_record(record):
            return list(records)
    return list(filter(is_journal_record, records))


def unused_path(path: Path, active: Attempt) -> Path:
    """Return a path that does not overwrite another attempt's submission."""
    numbered = _numbered_paths(path, first=2)
    while path.exists() and not _continues(active, path):
        path = next(numbered)
    return path


def keep_submission(
    path: Path, active: Attempt, marks: Marks, console: Console
) -> None:
    """Copy a submission to a numbered name if it is other work, or has more points."""
    if not holds_submission(path):
        return
    if not _continues(active, path):
        notice = Text("ex.kept.file", {"path": path})
    elif (score := _stored_score(path, active)) > marks.score:
        notice = Text("ex.kept.better", {"path": path, "score": f"{score:g}"})
    else:
        return
    copy = _write_numbered(path, path.read_bytes())
    console.warning(notice.with_params(copy=copy))


def _stored_score(path: Path, active: Attempt) -> float:
    from labctl.classroom.grader.grading import verify  # only `ex submit` needs it

    try:
        return verify(path.read_bytes(), active.exercise).score
    except Refused:
        return 0.0


def keep_attempt(exercise_id: str, console: Console) -> None:
    """Save an attempt that has points as a submission, before it is started over."""
    earlier = storage.stored_attempts().get(exercise_id)
    if earlier is None:
        return
    # Starting over is the remedy for an attempt that is damaged or too large.
    with suppress(LabError, Refused):
        status = StepStatus(earlier, console)
        marks, records = status.marks, status.records
        if not marks.score:
            return
        content = submission.pack(submission_of(earlier, records, console.page_lang))
        folder = home() / "earlier-attempts"
        folder.mkdir(exist_ok=True)
        name = submission.file_name(exercise_id, earlier.student)
        params = {"score": f"{marks.score:g}", "most": f"{marks.max_score:g}"}
        params["path"] = str(_write_numbered(folder / name, content))
        console.note(Text("ex.kept.attempt", params))


def _continues(active: Attempt, path: Path) -> bool:
    """Return whether the file is an earlier or equal state of this attempt."""
    try:
        stored = submission.read(Path(os.path.realpath(path)))
    except Refused:
        return False
    journal = [
        record
        for record in stored.records
        if is_journal_record(record) and not isinstance(record.event, CodeAttached)
    ]
    # The token alone is not enough: an attempt restored from a backup has it too.
    is_same_attempt = stored.origin.token == active.origin.token
    return is_same_attempt and journal == active.journal[: len(journal)]


def _write_numbered(path: Path, content: bytes) -> Path:
    """Store the content under the first numbered name that is free, or has it."""
    numbered = _numbered_paths(path, first=1)
    while True:
        copy = next(numbered)
        with suppress(FileExistsError):
            write_new(copy, content, durable=True)
        if copy.is_file() and copy.read_bytes() == content:
            return copy


def _numbered_paths(path: Path, first: int) -> Iterator[Path]:
    suffix = SUFFIX if path.name.endswith(SUFFIX) else path.suffix
    stem = path.name.removesuffix(suffix)
    return (path.with_name(f"{stem}-{number}{suffix}") for number in count(first))
