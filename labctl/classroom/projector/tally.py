"""Counts the predictions in a folder of submissions, as answers to the presented case.

Students have drawn different cases, so an answer counts by what it means.
"""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.glyphs import one_line
from labctl.base.i18n.text import ENGLISH, Text
from labctl.classroom.attempts.submission import is_submission_file
from labctl.classroom.exercises import answers
from labctl.classroom.exercises.exercise import Exercise, Question, Step, Variables
from labctl.classroom.exercises.matching import UnresolvedVariable
from labctl.classroom.grader.downloads import FILES_MAX
from labctl.classroom.grader.grading import Graded, grade_by_file
from labctl.classroom.projector.talk import Talk
from labctl.classroom.reports.class_answers import Answer, class_answers, latest_files

OTHER = "?"  # stands for every answer that has no button, or no equal in this case


def count_predictions(talk: Talk, step_id: str, question_id: str) -> Counter[str]:
    """Count the students who gave each answer, if the talk has a folder."""
    exercise = talk.exercise
    step = exercise.step(step_id)
    question = next(x for x in step.questions if x.id == question_id)
    return Counter(
        _as_presented(answer, talk, step, question)
        for key, given in class_answers(graded_files(talk)).items()
        if (key.exercise, key.version) == (exercise.name, exercise.version)
        for answer in given
        if answer.mark.id == f"{step_id}/{question_id}"
    )


def graded_files(talk: Talk) -> list[Graded]:
    """Grade the folder's submissions; a file is read again only when it changes."""
    graded = []
    for path in [*filter(is_submission_file, _files(talk.folder))][:FILES_MAX]:
        with suppress(OSError):
            graded.append(_graded(path, path.lstat().st_mtime_ns, talk.file))
    return graded


def folder_report(talks: Sequence[Talk]) -> list[Text]:
    """Say how many files of the talks' folder are used, and why each other is not."""
    folder = talks[0].folder
    if folder is None:
        return []
    if not folder.exists():
        return [Text("present.from.missing", {"folder": folder})]
    unread = Text("present.from.unread", {"most": FILES_MAX})
    reasons: dict[str, Text | None] = {path.name: unread for path in _files(folder)}
    for talk in talks:
        graded = graded_files(talk)
        latest = {result.file for result in latest_files(graded)}
        for result in graded:
            if (
                reasons.get(result.file) is unread
                or result.exercise == talk.exercise.id
            ):
                reasons[result.file] = _why_left_out(result, talk.exercise, latest)
    left_out = [
        Text("present.from.left-out", {"file": one_line(name), "why": why})
        for name, why in reasons.items()
        if why
    ]
    counts = {"used": len(reasons) - len(left_out), "left": len(left_out)}
    return [Text("present.from", {"folder": folder, **counts}), *left_out]


def _why_left_out(result: Graded, exercise: Exercise, latest: set[str]) -> Text | None:
    if result.exercise and result.exercise != exercise.id:
        return Text("present.from.other", {"name": one_line(result.exercise)})
    if result.why or not result.marks:
        return result.why
    theirs = result.marks.exercise
    if (theirs.name, theirs.version) != (exercise.name, exercise.version):
        params = {"name": theirs.name, "version": theirs.version}
        return Text("present.from.version", params)
    if result.file not in latest:
        return Text("present.from.superseded")
    return None if class_answers([result]) else Text("present.from.unpredicted")


def _files(folder: Path | None) -> list[Path]:
    """Return what `--from` names, without hidden files unless they are submissions."""
    if folder is None:
        return []
    if folder.is_file():
        return [folder]
    paths = sorted(folder.glob("*"))
    return [x for x in paths if not x.name.startswith(".") or is_submission_file(x)]


@cache
def _graded(path: Path, _mtime_ns: int, exercise_file: Path | None) -> Graded:
    return grade_by_file(path, exercise_file, Console(ENGLISH))


def _as_presented(answer: Answer, talk: Talk, step: Step, question: Question) -> str:
    """Return the answer that means the same in the talk's case, or else `OTHER`."""
    given = answer.mark.predicted
    their_question = answer.mark.question
    assert their_question is not None
    truth = _normalized(question, talk.variables)
    their_truth = _normalized(their_question, answer.variables)
    if not (truth and their_truth):  # it is an open question, or has yet to be run
        is_same_case = answer.exercise.case == talk.exercise.case
        return given if is_same_case or question.answer is None else OTHER
    if their_truth == truth:
        return given
    if answers.right(their_question, given, answer.variables):
        return truth
    theirs = answer.exercise.misconceptions_of(step, their_question)
    ours = talk.exercise.misconceptions_of(step, question)
    for their_mistake, mistake in zip(theirs, ours, strict=False):
        mistaken = their_question._replace(answer=their_mistake.answer)
        equal = _normalized(question._replace(answer=mistake.answer), talk.variables)
        if answers.right(mistaken, given, answer.variables) and equal not in (
            "",
            truth,
        ):
            return equal
    return OTHER


def _normalized(question: Question, variables: Variables) -> str:
    """Return a question's answer as a prediction stores it; "" if it is unknown."""
    if question.answer is None:
        return ""
    try:
        return answers.normalize(question, answers.correct_answer(question, variables))
    except (UnresolvedVariable, answers.InvalidAnswer):
        return ""
