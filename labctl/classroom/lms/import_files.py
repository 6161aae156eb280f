"""Writes a gradebook's files, and tells the teacher what is in them."""

from collections.abc import Sequence
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import is_stream, write_output
from labctl.base.system.outputs import refuse_overwrite
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.grading import Graded
from labctl.classroom.lms import advice, layouts
from labctl.classroom.lms.gradebook import CLASS_TABLE, Gradebook, Sheet
from labctl.classroom.reports.terminal import scoring_rules


def write_gradebook(
    book: Gradebook,
    graded: Sequence[Graded],
    output: Path | None,
    console: Console,
    report: Console,
) -> bool:
    """Write the files; return whether they hold every score, and can be imported.

    Without `output`, the first file goes to `console`. `report` is for the teacher.
    """
    sheets = book.sheets()
    warnings = list(advice.warnings(book))
    if sheets[1:] and (output is None or is_stream(output)):
        warnings.append(Text("book.sheets.unwritten", {"ids": _names(*sheets[1:])}))
        del sheets[1:]
    files = {}
    if output is None:
        console.file(layouts.render(book, sheets[0], console.page_lang))
    else:
        files = _write_files(book, sheets, output, console.page_lang)
    _print_remarks(book, graded, report)
    for message in (*advice.notices(book), *warnings):
        report.warning(message)
    if len(files) > 1:
        report.print(Text("book.sheets"))
        for path, sheet in files.items():
            params = {"path": path, "count": len(sheet.rows), "ids": _names(sheet)}
            report.item(Mark.NONE, Text("book.sheet", params))
    elif not sheets[0].rows:
        report.print(Text("book.nothing-new"))
    is_complete = book.has_every_score and not warnings
    report.result(Mark.of(is_complete), _summary(book, graded))
    return is_complete


def _names(*sheets: Sheet) -> tuple[str, ...]:
    return tuple(public_name(name) for sheet in sheets for name in sheet.exercises)


def _write_files(
    book: Gradebook, sheets: Sequence[Sheet], output: Path, lang: str
) -> dict[Path, Sheet]:
    """Write the first sheet to `output`, and the others beside it."""
    files = {output: sheets[0]}
    for sheet in sheets[1:]:
        path = output.with_stem(f"{output.stem}-{_names(sheet)[0]}")
        refuse_overwrite(path)
        files[path] = sheet
    for path, sheet in files.items():
        write_output(path, layouts.render(book, sheet, lang).encode("utf-8", "replace"))
    return files


def _print_remarks(book: Gradebook, graded: Sequence[Graded], report: Console) -> None:
    problems = [*book.files.unassigned, *book.files.uncredited]
    remarks = [(row.student, remark) for row in book.rows for remark in row.remarks]
    remarks.sort(key=lambda pair: pair[1] in book.changes)  # last, where they are seen
    for student, remark in remarks:
        if remark not in problems:
            report.print(Text("book.row", {"student": student.label, "what": remark}))
    for message in scoring_rules(graded):
        report.note(message)
    for message in problems:
        report.warning(message)


def _summary(book: Gradebook, graded: Sequence[Graded]) -> Text:
    layout = Text("book.layout.lms", {"name": book.layout.capitalize()})
    params = {
        "students": len(book.rows),
        "graded": sum(bool(row.exercises & {*book.exercises}) for row in book.rows),
        "unassigned": len(book.files.unassigned),
        "damaged": sum(result.why is not None for result in graded),
        "copies": sum(bool(result.copies) for result in graded),
        "misnamed": book.files.misnamed_count,
        "layout": Text("book.layout.table") if book.layout == CLASS_TABLE else layout,
    }
    summary = Text("book.sum", params)
    if not book.columns:
        return summary
    counts = {
        "new": book.new_count,
        "lowered": book.lowered_count,
        "kept": book.kept_count,
    }
    return Text("book.sum.compared", {"summary": summary, **counts})
