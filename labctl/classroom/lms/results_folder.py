"""`grade --results`: the JUnit files of the teacher's own test runs.

The result for an upload PATH, a file or a folder of the download, is PATH.xml in that
folder. So its name says whose it is, as the upload's does.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.classroom.attempts.submission import NAME_LENGTH_MAX, Refused
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT
from labctl.classroom.grader.downloads import (
    Downloads,
    Skipped,
    SubmissionFile,
    result_files,
    uploader_of,
)
from labctl.classroom.grader.grading import Graded
from labctl.classroom.grader.junit import Run, read_run
from labctl.classroom.lms.path_names import PathNames
from labctl.classroom.lms.roster import Roster
from node.usercode.runner import printable

_REPLACED = Text("skip.replaced")


def find_results(folder: Path, downloads: Sequence[Path]) -> list[SubmissionFile]:
    """Return a folder's results; LabError if students' files could be among them."""
    own = folder.resolve()
    for path in downloads:
        if own.is_relative_to(path.resolve()) or path.resolve().is_relative_to(own):
            raise LabError.of("grade.results.mixed", USAGE, folder=folder, path=path)
    if not folder.is_dir():
        raise LabError.of("grade.results.folder", NO_MATCH, folder=folder)
    if not (files := result_files(folder)):
        raise LabError.of("grade.results.none", NO_MATCH, folder=folder)
    return files


def grade_results(
    files: Sequence[SubmissionFile],
    downloads: Downloads,
    roster: Roster | None,
    lang: str,
) -> list[Graded]:
    """Score each result; an upload without one gets no score."""
    runs = {file: read_run(file) for file in _current(files, downloads)}
    tests = _tests_by_assignment(runs.values())
    usual = max(tests, key=lambda name: tests[name].total(), default="")
    paths = PathNames(dict.fromkeys(runs, usual), roster)
    graded = []
    for file, run in runs.items():
        names = [printable(x.text) or DEFAULT_STUDENT for x in paths.student_of(file)]
        result = Graded(
            file.name,
            "/".join(names)[:NAME_LENGTH_MAX],
            run.assignment if run.assignment in tests else usual,
            None,
            _change_since(file, downloads)
            or run.problem(tests.get(run.assignment, ())),
            lang=lang,
            rival_names=tuple(names) if len(names) > 1 else (),
            is_test_result=True,
        )
        if result.why:
            graded.append(result._replace(is_unscored=True))
        else:
            graded.append(_scored(result, run, file, downloads))
    return [*graded, *_untested(graded, downloads, usual)]


def _current(
    files: Sequence[SubmissionFile], downloads: Downloads
) -> Iterator[SubmissionFile]:
    """Leave out the result of an upload that was since replaced or withdrawn."""
    names = [*downloads.tested, *(x.name for x in downloads.visible_skipped)]
    is_from_lms = any(map(_owner, names))
    for file in files:
        if file.name in downloads.tested or not (is_from_lms and _owner(file.name)):
            yield file
        else:
            downloads.skipped.append(Skipped(file.name, _REPLACED))


def _change_since(result: SubmissionFile, downloads: Downloads) -> Text | None:
    """Compare an upload with the copy that was tested, if one is beside its result."""
    copy = Path(result.path).with_suffix("")
    with suppress(Refused):
        for upload in downloads.tested.get(result.name, ()):
            if copy.is_file() and upload.read() != copy.read_bytes():
                return Text("sub.tests.changed")
    return None


def _tests_by_assignment(runs: Iterable[Run]) -> dict[str, Counter[str]]:
    """Count the tests that have judged any student's program."""
    tests: dict[str, Counter[str]] = defaultdict(Counter)
    for run in runs:
        if judging := [x.test for x in run.outcomes if not x.problem]:
            tests[run.assignment].update(judging)
    return dict(tests)


def _scored(
    result: Graded, run: Run, file: SubmissionFile, downloads: Downloads
) -> Graded:
    marks = run.marks(Path(file.path).parent)
    result = result._replace(
        marks=marks, code_reasons=run.reasons(), code_remarks=run.remarks()
    )
    uploads = downloads.tested.get(file.name)
    if uploads and result.score:
        with suppress(Refused):
            content = b"".join(sorted(upload.read() for upload in uploads))
            fingerprint = sha256(content).hexdigest()
            return result._replace(fingerprints=frozenset([fingerprint]))
    return result


def _untested(
    graded: Sequence[Graded], downloads: Downloads, assignment: str
) -> Iterator[Graded]:
    """Yield a row for each student who has uploaded something, but has no result."""
    others = (*downloads.found, *downloads.python_files)
    owners = {_owner(x.file) for x in graded} | {_owner(x.name) for x in others}
    for file in downloads.visible_skipped:
        uploader = uploader_of(file.name)
        if uploader and file.why != _REPLACED and _owner(file.name) not in owners:
            owners.add(_owner(file.name))
            why = Text("sub.tests.none")
            row = Graded(file.name, uploader.name, assignment, None, why)
            yield row._replace(is_test_result=True, is_unscored=True)


def _owner(name: str) -> tuple[str, str] | None:
    uploader = uploader_of(name)
    return (uploader.lms, uploader.id) if uploader else None
