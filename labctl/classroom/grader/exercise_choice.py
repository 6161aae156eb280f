"""Chooses the teacher's file by which a submission is marked, or declines to."""

from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.base.shipped import is_bundled
from labctl.base.system.yaml_lines import YamlError, check_depth
from labctl.classroom.attempts.submission import Refused, Submission
from labctl.classroom.exercises import library
from labctl.classroom.exercises.copies import UnknownCopy
from labctl.classroom.exercises.essence import changed_answers, marking_of
from labctl.classroom.exercises.exercise import Exercise
from labctl.classroom.exercises.folders import versions
from labctl.classroom.exercises.versions import (
    Begun,
    corrected_version,
    from_copy,
    matching_version,
)
from labctl.classroom.exercises.wording import changed_texts
from node import VERSION

_FILLED_CHARS_MAX = 200_000_000  # if every placeholder stood for the whole file


class Choice(NamedTuple):
    """The exercise that marks a submission."""

    exercise: Exercise
    remarks: tuple[Text, ...] = ()
    archived: Path | None = None  # the file, if a regrade used an archived version
    is_corrected: bool = False  # it marks otherwise than the student's copy
    corrected_answers: frozenset[str] = frozenset()  # mark ids


class Declined(Refused):
    """None of the teacher's versions is the one that the student did."""

    def __init__(self, key: str, copy: UnknownCopy) -> None:
        super().__init__(key, name=copy.path.stem, id=copy.id)
        self.copy = copy


def choose_exercise(
    submission: Submission, *, regrade: bool, file: Path | None = None
) -> Choice:
    """Return the student's version; with `regrade`, the newest with the same task.

    `file` takes the place of the library's exercise with the same id.
    """
    is_of_file = file is not None and file.stem == submission.exercise
    begun = Begun(
        str(file) if is_of_file else submission.exercise,
        submission.variant,
        submission.origin,
        submission.seed,
        submission.copy,
    )
    path = library.path_of(begun.name)
    if begun.copy and begun.copy != library.load_cached(path).source:
        _check_copy(begun, path)
    exercise = matching_version(begun)
    if regrade and (corrected := corrected_version(begun)):
        is_same = exercise is not None and exercise.source == corrected.source
        return _regraded(begun, corrected, path, is_same=is_same)
    if exercise:
        return Choice(exercise)
    if is_bundled(path):
        params = {"name": begun.name, "theirs": submission.release, "ours": VERSION}
        raise Refused("other-bundled", **params)
    key = "other-task" if regrade else "other-exercise"
    raise Declined(key, UnknownCopy(begun.copy, path))


def _regraded(
    begun: Begun, corrected: Exercise, path: Path, *, is_same: bool
) -> Choice:
    """Return the choice of a corrected version, and how it differs from the copy."""
    given, seed = from_copy(begun, path), begun.seed
    remarks = []
    archived = None
    if corrected.version != max(versions(path)):
        archived = versions(path)[corrected.version]
        remarks.append(Text("conduct.regraded.older", {"path": archived}))
    elif not is_same:
        remarks.append(Text("conduct.regraded", {"version": corrected.version}))
    # Even one letter can change a question's meaning, so the teacher sees each change.
    for _, before, after in changed_texts(given, corrected):
        lang = "zh" if before.en == after.en else "en"
        old, new = (repr(words.render(lang, {})) for words in (before, after))
        remarks.append(Text("conduct.reworded", {"old": old, "new": new}))
    is_corrected = marking_of(given, seed) != marking_of(corrected, seed)
    answers = frozenset(changed_answers(given, corrected, seed))
    return Choice(corrected, tuple(remarks), archived, is_corrected, answers)


def _check_copy(begun: Begun, path: Path) -> None:
    """Refuse a copy that is no exercise, or that would exhaust the stack or memory."""
    if begun.copy.count("{") * len(begun.copy) > _FILLED_CHARS_MAX:
        raise Refused("bad-copy")
    try:
        check_depth(begun.copy)
        from_copy(begun, path)
    except (LabError, YamlError):
        raise Refused("bad-copy") from None
