"""Writes a gradebook as CSV that Moodle or Canvas imports."""

import csv
import io

from labctl.base.i18n.text import Text, text
from labctl.classroom.lms.columns import export_time_position, number_in, unused_heading
from labctl.classroom.lms.gradebook import Gradebook, Sheet
from labctl.classroom.lms.roster import Roster, Student
from labctl.classroom.lms.rows import Row
from labctl.classroom.reports.formats import safe_cell

LAYOUTS = ("moodle", "canvas")
_BYTE_ORDER_MARK = "\ufeff"  # Excel needs it to read UTF-8
_READ_ONLY = "(read only)"  # Canvas does not import a column with this maximum


def render(book: Gradebook, sheet: Sheet, lang: str) -> str:
    """Return one file of the gradebook, as CSV in its LMS's layout."""
    make_table = _canvas_table if book.layout == "canvas" else _moodle_table
    out = io.StringIO()
    csv.writer(out, lineterminator="\n").writerows(make_table(book, sheet, lang))
    return _BYTE_ORDER_MARK + out.getvalue()


def _canvas_table(book: Gradebook, sheet: Sheet, lang: str) -> list[list[str]]:
    titles = [_canvas_heading(book, name) for name in sheet.exercises]
    max_scores = [_points_possible(book, name) for name in sheet.exercises]
    identity = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"]
    table = [
        [*identity, *titles, *_own_headings(book, lang)],
        ["Points Possible", "", "", "", "", *max_scores, _READ_ONLY, _READ_ONLY],
    ]
    for row in sheet.rows:
        identity = _canvas_identity(row.student, book.roster)
        table.append([*map(safe_cell, identity), *_results(book, sheet, row, lang)])
    return table


def _moodle_table(book: Gradebook, sheet: Sheet, lang: str) -> list[list[str]]:
    """Return the table in Moodle's layout, which the class's own table shares."""
    columns = [kind for kind in book.roster.headings if kind != "status"]
    identity = [safe_cell(book.roster.headings[kind]) for kind in columns]
    table = [[*identity, *sheet.exercises, *_own_headings(book, lang)]]
    for row in sheet.rows:
        identity = [safe_cell(row.student.get(kind)) for kind in columns]
        table.append([*identity, *_results(book, sheet, row, lang)])
    position = export_time_position(book.roster)
    if position and book.layout == "moodle":
        times = [book.roster.header, *(row.student.row for row in sheet.rows)]
        for line, exported in zip(table, times, strict=True):
            line.append(safe_cell(exported[position]))
    return table


def _own_headings(book: Gradebook, lang: str) -> list[str]:
    keys = ("book.total", "book.remarks")
    return [unused_heading(book.roster, text(Text(key), lang)) for key in keys]


def _results(book: Gradebook, sheet: Sheet, row: Row, lang: str) -> list[str]:
    """Return a student's scores, their total, and the remarks."""
    cells = [book.cell(row, name) for name in sheet.exercises]
    total = f"{sum(number_in(cell) or 0 for cell in cells):g}"
    remarks = safe_cell("; ".join(text(remark, lang) for remark in row.remarks))
    return [*cells, total, remarks]


def _canvas_heading(book: Gradebook, exercise: str) -> str:
    """Return the exported heading, which has the assignment's id, or else a new one."""
    column = book.columns.get(exercise)
    header = book.roster.header
    if column is None:
        return unused_heading(book.roster, exercise) if exercise in header else exercise
    return safe_cell(column.heading)


def _points_possible(book: Gradebook, exercise: str) -> str:
    """Return the assignment's maximum; Canvas would adopt any other number."""
    column = book.columns.get(exercise)
    if column and column.maximum is not None:
        return f"{column.maximum:g}"
    return f"{book.maxima[exercise]:g}"


def _canvas_identity(student: Student, roster: Roster) -> list[str]:
    """Return Canvas's identity cells; ID is filled only from a Canvas roster."""
    canvas_id = student.get("id") if roster.from_canvas else ""
    number = student.get("number") or ("" if roster.from_canvas else student.get("id"))
    login = student.get("login") or student.get("email")
    return [student.name, canvas_id, number, login, student.get("section")]
