"""Writes a gradebook's files, and tells the teacher what is in them."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import is_stream, write_output
from labctl.classroom.exercises.folders import by_id
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.grading import Graded
from labctl.classroom.lms import advice, layouts
from labctl.classroom.lms.gradebook import CLASS_TABLE, Gradebook, Sheet
from labctl.classroom.reports.terminal import scoring_rules
from labctl.core.files.outputs import is_gradebook, refuse_overwrite

_REPLACEMENTS = "replacements"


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
    notices = list(advice.notices(book))
    if output is None or is_stream(output):
        warnings += _unwritten(sheets[1:])
        files = {output: sheets[0]} if output else {}
    else:
        files = _file_names(sheets, output)
    for path in files:
        refuse_overwrite(path, [book.roster.path])
    if output is None:
        console.file(layouts.render(book, sheets[0], console.page_lang))
    elif not is_stream(output):
        notices += _remove_stale_files(book, output, files)
    for path, sheet in files.items():
        content = layouts.render(book, sheet, console.page_lang)
        write_output(path, content.encode("utf-8", "replace"))
    is_complete = book.has_every_score and not warnings
    _print_remarks(book, report, is_urgent=False)
    for message in scoring_rules(graded):
        report.note(message)
    for message in notices:
        report.warning(message)
    report.result(Mark.of(is_complete), _summary(book, graded))
    if not any(sheet.rows for sheet in sheets):
        report.print(Text("book.nothing-new"))
    _list_files(files, report)
    _print_remarks(book, report, is_urgent=True)
    for message in (*book.files.unassigned, *book.files.uncredited, *warnings):
        report.warning(message)
    return is_complete


def _print_remarks(book: Gradebook, report: Console, *, is_urgent: bool) -> None:
    """Print the remarks on students that need the teacher, or else the others."""
    problems = [*book.files.unassigned, *book.files.uncredited]
    urgent = [*book.changes, *book.files.ungraded]
    show = report.warning if is_urgent else report.print
    for row in book.rows:
        for remark in row.remarks:
            if remark not in problems and (remark in urgent) == is_urgent:
                show(Text("book.row", {"student": row.student.label, "what": remark}))


def _names(*sheets: Sheet) -> tuple[str, ...]:
    return tuple(public_name(name) for sheet in sheets for name in sheet.exercises)


def _unwritten(sheets: Sequence[Sheet]) -> Iterator[Text]:
    if filling := [sheet for sheet in sheets if not sheet.replaces]:
        yield Text("book.sheets.unwritten", {"ids": _names(*filling)})
    if len(filling) < len(sheets):
        yield Text("book.replacements.unwritten")


def _file_names(sheets: Sequence[Sheet], output: Path) -> dict[Path, Sheet]:
    """Give `output` to the first sheet, and names beside it to the others."""
    files = {output: sheets[0]}
    for sheet in sheets[1:]:
        path = _beside(output, _REPLACEMENTS) if sheet.replaces else output
        if path in files:
            path = _beside(path, _names(sheet)[0])
        files[path] = sheet
    return files


def _beside(path: Path, word: str) -> Path:
    return path.with_name(f"{path.stem}-{word}{path.suffix}")


def _remove_stale_files(
    book: Gradebook, output: Path, files: dict[Path, Sheet]
) -> Iterator[Text]:
    """Delete what an earlier round wrote beside `output`; say what became of each."""
    names = sorted({public_name(name) for name in (*by_id(), *book.exercises)})
    replacements = _beside(output, _REPLACEMENTS)
    paths = [_beside(path, name) for path in (output, replacements) for name in names]
    for path in (replacements, *paths):
        if path in files or not path.is_file() or path.samefile(book.roster.path):
            continue
        if is_gradebook(path):
            path.unlink()
            yield Text("book.stale.removed", {"path": path})
        else:
            yield Text("book.stale.foreign", {"path": path})


def _list_files(files: dict[Path, Sheet], report: Console) -> None:
    """Say what to import, unless there is only the file that the teacher has named."""
    if len(files) < 2:
        return
    for replaces, key in ((False, "book.sheets"), (True, "book.replacements")):
        listed = {p: x for p, x in files.items() if x.rows and x.replaces == replaces}
        if listed:
            report.print(Text(key))
        for path, sheet in listed.items():
            params = {"path": path, "count": len(sheet.rows), "ids": _names(sheet)}
            report.item(Mark.NONE, Text("book.sheet", params))


def _summary(book: Gradebook, graded: Sequence[Graded]) -> Text:
    """Return the counts that are not zero; the last ones need the teacher."""
    is_compared = bool(book.columns)
    counts = {
        "graded": sum(bool(row.exercises & {*book.exercises}) for row in book.rows),
        "new": is_compared and book.count(replaces=False),
        "kept": book.kept_count,
        "differing": book.count(replaces=True),
        "copies": sum(bool(result.copies) for result in graded),
        "misnamed": book.files.misnamed_count,
        "damaged": sum(bool(x.why) and not x.is_unscored for x in graded),
        "unscored": sum(result.is_unscored for result in graded),
        "unassigned": len(book.files.unassigned),
    }
    layout = Text("book.layout.lms", {"name": book.layout.capitalize()})
    if book.layout == CLASS_TABLE:
        layout = Text("book.layout.table")
    summary = Text("book.sum", {"layout": layout, "students": len(book.rows)})
    for name, count in counts.items():
        if count:
            part = Text(f"book.sum.{name}", {"count": count})
            summary = Text("book.sum.and", {"summary": summary, "part": part})
    return summary
