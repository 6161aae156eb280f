"""What a teacher must know before importing a gradebook."""

import re
from collections.abc import Iterator

from labctl.base.i18n.text import Text
from labctl.classroom.exercises.names import public_name
from labctl.classroom.grader.downloads import uploader_of
from labctl.classroom.lms.columns import is_excusal, number_in
from labctl.classroom.lms.gradebook import (
    CLASS_TABLE,
    NO_GRADE,
    NOT_ASSIGNED,
    Gradebook,
)

_NO_UPLOAD = re.compile("no submission|未提交|没有提交", re.IGNORECASE)


def notices(book: Gradebook) -> Iterator[Text]:
    """Yield how the scores came about."""
    if book.claimed_count:
        yield Text("book.partner.count", {"count": book.claimed_count})
    for name in book.exercises:
        params = _params(book, name)
        if len(max_scores := book.files.max_scores[name]) > 1:
            each = tuple(f"{points:g}" for points in sorted(max_scores))
            yield Text("book.maxima", params | {"each": each})
        elif book.maximum(name) != book.maxima[name]:
            yield Text("book.scaled", params)
        is_compared = name in book.columns or book.is_gradebook or book.is_worksheet
        if not is_compared and book.layout != CLASS_TABLE:
            yield Text("book.no-column", params)


def warnings(book: Gradebook) -> Iterator[Text]:
    """Yield each reason not to import the file as it is."""
    yield from book.files.strays
    for name in book.exercises:
        if name == book.only_exercise:
            yield from _worksheet_warnings(book, name)
        elif book.is_worksheet and name not in book.columns:
            yield Text("book.other-worksheet", _params(book, name))
        if warning := _unit_warning(book, name):
            yield warning


def _worksheet_warnings(book: Gradebook, exercise: str) -> Iterator[Text]:
    rows = [row for row in book.rows if exercise in row.exercises]
    if 2 * len(rows) <= len(book.rows):  # too few to say which exercise it is for
        counts = {"count": len(rows), "students": len(book.rows)}
        yield Text("book.worksheet", {"exercise": public_name(exercise), **counts})
    if count := sum(book.has_hidden_grade(row, exercise) for row in rows):
        yield Text("book.overridden", {"count": count})
    uploaders = [
        row.student
        for row in rows
        if any(uploader_of(own.file) for own in row.files.get(exercise, ()))
    ]
    if late := [x.label for x in uploaders if _NO_UPLOAD.match(x.get("status"))]:
        yield Text("book.old-worksheet", {"student": late[0]})


def _unit_warning(book: Gradebook, exercise: str) -> Text | None:
    """Return a warning unless the scores are known to fit the assignment's points."""
    params = _params(book, exercise)
    column = book.columns.get(exercise)
    if column is None:
        if book.uses_export and book.named_columns[exercise]:
            return Text("book.no-points", params)
        return Text("book.unmatched", params) if book.is_gradebook else None
    cells = {column.cell_of(row.student) for row in book.rows}
    cells -= {*NO_GRADE, NOT_ASSIGNED}
    has_words = any(number_in(x) is None and not is_excusal(x) for x in cells)
    if column.has_scale or has_words:
        return Text("book.words", params)
    if column.maximum:
        return None
    lms = "canvas" if book.roster.from_canvas else "moodle"
    highest = max((number_in(cell) or 0 for cell in cells), default=0)
    params |= {"highest": f"{highest:g}", "remedy": Text(f"book.mixed.{lms}")}
    if highest > book.maxima[exercise]:
        return Text("book.mixed", params)
    is_imported = book.layout != CLASS_TABLE and book.rows_with_new_scores(exercise)
    return Text("book.unscaled", params) if is_imported else None


def _params(book: Gradebook, exercise: str) -> dict[str, object]:
    column = book.columns.get(exercise)
    return {
        "exercise": exercise,
        "name": public_name(exercise),
        "own": f"{book.maxima[exercise]:g}",
        "most": f"{book.maximum(exercise):g}",
        "column": column.heading if column else "",
    }
