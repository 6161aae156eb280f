"""Prints grades: one submission in full, or a table of the class."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.theme import ATTENTION, NOTE, Mark
from labctl.base.i18n.text import Text
from labctl.classroom.attempts.checklist import show_marks
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.downloads import Skipped
from labctl.classroom.grader.grading import Graded


def skipped_message(file: Skipped) -> Text:
    """Say why a file was not graded."""
    return Text("grade.skipped", {"file": file.name, "why": file.why})


def scoring_rules(graded: Sequence[Graded]) -> Iterator[Text]:
    """Say how the exercises score predictions."""
    ids_by_rule: dict[str, set[str]] = defaultdict(set)
    for result in graded:
        if result.marks is None:
            continue
        exercise = result.marks.exercise
        if any(step.questions for step in exercise.steps):
            ids_by_rule[exercise.scoring].add(exercise.public_name)
    for scoring, ids in sorted(ids_by_rule.items()):
        rule = Text(f"scoring.{scoring}")
        yield Text("grade.scoring", {"ids": tuple(sorted(ids)), "rule": rule})


def print_all(
    graded: Sequence[Graded], path: str, skipped: Sequence[Skipped], console: Console
) -> None:
    """Print every result, the skipped files, and duplicate submissions."""
    if len(graded) == 1 and graded[0].marks:
        print_result(graded[0], Path(path), console)
    else:
        _print_class(graded, console)
    for message in (*map(skipped_message, skipped), *scoring_rules(graded)):
        console.note(message)
    files: dict[tuple[str, str], list[str]] = defaultdict(list)
    for result in graded:
        files[result.student, result.exercise].append(result.file)
    for (student, _), names in files.items():
        if student and len(names) > 1:
            params = {"student": student, "files": tuple(names)}
            console.warning(Text("grade.twice", params))


def _print_class(graded: Sequence[Graded], console: Console) -> None:
    """Print a row for each submission, and how many were graded."""
    console.heading(Text("grade.head.class", {"count": len(graded)}))
    accepted = [result for result in graded if result.marks]
    console.table([_row_of(x, console) for x in accepted], optional=["submission"])
    console.gap()
    for result in graded:
        if result.marks is None:
            params = {"file": result.file, "why": result.why}
            key = "grade.unscored" if result.is_unscored else "grade.refused"
            console.item(Mark.BAD, Text(key, params))
    counts = {"count": len(accepted), "all": len(graded)}
    if not accepted:
        console.result(Mark.BAD, Text("grade.sum.none"))
    elif len(accepted) < len(graded):
        console.result(Mark.BAD, Text("grade.sum.refused", counts))
    else:
        console.result(Mark.GOOD, Text("grade.sum", counts))


def _row_of(result: Graded, console: Console) -> dict[str, Content]:
    remarks = "; ".join(map(console.text, result.remarks()))
    return {
        "student": result.student,
        "exercise": public_name(result.exercise),
        "points": Text("ex.points", _points_of(result)),
        "%": f"{result.percent:g}",
        "submission": result.file,
        "remarks": Styled(remarks, ATTENTION if result.why or result.copies else NOTE),
    }


def _points_of(result: Graded) -> dict[str, str]:
    return {
        "score": f"{result.score:g}",
        "most": f"{result.max_score:g}",
        "percent": f"{result.percent:g}",
    }


def print_result(result: Graded, path: Path, console: Console) -> None:
    """Print a graded submission's scored items, and its points."""
    assert result.marks is not None
    names = {"student": result.student, "exercise": public_name(result.exercise)}
    console.heading(Text("grade.head", names))
    console.field("submission", result.file)
    for remark in result.remarks():
        console.field("remarks", remark)
    show_marks(result.lines, result.marks, result.evidence, console, result.moments)
    _print_code_reports(result, console)
    if console.is_verbose and any(x.name for x in result.evidence.values()):
        console.note(Text("grade.why", {"file": path}))
    sign = Mark.GOOD if result.score == result.max_score else Mark.NONE
    console.result(Mark.BAD if result.why else sign, Text("ex.sum", _points_of(result)))


def _print_code_reports(result: Graded, console: Console) -> None:
    """Print what `code check` said of each file that lost points, or a failed test."""
    remarks = set(map(console.text, result.code_remarks))
    titles = {line.id: line.title.en for line in result.lines}
    for mark_id, reason in result.code_reasons.items():
        report = reason.report.get(console.lang)
        if report and report not in remarks:
            console.gap()
            if result.is_test_result:
                console.item(Mark.BAD, titles[mark_id])
            for line in report.splitlines():
                console.print(line)
