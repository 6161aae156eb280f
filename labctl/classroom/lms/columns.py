"""Finds an exercise's column in a gradebook export, with the grades that it holds.

An import overwrites the column, so only a title that names the exercise matches.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import NamedTuple

from labctl.classroom.exercises.names import public_name
from labctl.classroom.lms.roster import Roster, Student, plain

# Canvas appends the assignment's id, Moodle the form of the grade: "(Real)".
_HEADING = re.compile(
    r"(?P<title>.*?)\s*(?:[(（](?P<suffix>[^()（）]*)[)）])?", re.DOTALL
)
_PERCENTAGE = re.compile(r"percentage|百分", re.IGNORECASE)
_LETTER = re.compile(r"letter|字母|分数段", re.IGNORECASE)
_FEEDBACK = re.compile(r"feedback|反馈", re.IGNORECASE)
_TOTAL = re.compile(r"(\btotal|总分|总计)$", re.IGNORECASE)
_NUMBER = re.compile(r"-?[0-9]+(\.[0-9]+)?")
_DECIMAL_COMMA = re.compile(r"-?[0-9.]+,[0-9]{1,2}")
_THOUSANDS_COMMA = re.compile(r"-?[0-9]{1,3}(,[0-9]{3})+(\.[0-9]+)?")
_TIME = re.compile(r"[12][0-9]{9}")  # in seconds since 1970
_DOWNLOADED = re.compile(r"download|下载", re.IGNORECASE)
_WORKSHEET_GRADE = ("grade", "成绩")
_WORKSHEET_MAXIMUM = ("maximumgrade", "最高分", "最高成绩")
_WORKSHEET_CHANGEABLE = re.compile(r"gradecanbechanged|可.*[改变]")
_WORKSHEET_SCALE = ("scale", "等级", "量表")


class Column(NamedTuple):
    """A column of grades in the export."""

    position: int
    heading: str
    title: str  # the heading without what the LMS appends
    maximum: float | None  # None if the export does not say
    suffix: str = ""
    has_scale: bool = False  # grades are words, such as "Competent"

    def cell_of(self, student: Student) -> str:
        """Return the student's grade as exported, but with a decimal point."""
        if _PERCENTAGE.search(self.suffix):
            return _cell([cell.strip("% ") for cell in student.row], self.position)
        return _cell(student.row, self.position)


def find_column(
    roster: Roster, named: Sequence[Column], exercise: str
) -> Column | None:
    """Return the column with the exercise's points, of those that name the exercise."""
    matches = [column for column in named if _holds_points(roster, column.suffix)]
    if not matches:
        return None
    column = next((item for item in matches if item.title == exercise), matches[0])
    if column.maximum is None:
        return column._replace(maximum=_derived_maximum(roster, column, named))
    return column


def named_columns(
    roster: Roster, titles: Mapping[str, Collection[str]]
) -> dict[str, list[Column]]:
    """Return each exercise's grades in every form: points, percentages or letters.

    `titles` are those of the exercises, by id. They need not be unique, so they count
    only where they pair one exercise with one assignment, and no id does.
    """
    named = {name: _columns_named(roster, (name, public_name(name))) for name in titles}
    titled = {x: _columns_named(roster, titles[x]) for x in titles if not named[x]}
    claims = Counter(chain(*named.values(), *titled.values()))
    for name, columns in titled.items():
        assignments = {x.heading if roster.from_canvas else x.title for x in columns}
        if len(assignments) == 1 and all(claims[column] == 1 for column in columns):
            named[name] = columns
    return named


def _columns_named(roster: Roster, names: Collection[str]) -> list[Column]:
    plain_names = set(map(plain, names)) - {""}
    columns = []
    for position, heading in enumerate(roster.header):
        title, suffix = _split_heading(heading)
        parts = re.split("[:：]", title)  # "Assignment: Lab 1: kill-leader"
        endings = {plain("".join(parts[start:])) for start in range(len(parts))}
        maximum = number_in(_cell(roster.maxima, position))
        is_notes = bool(roster.maxima) and not suffix and maximum is None  # Canvas's
        if endings & plain_names and not (is_notes or _FEEDBACK.search(suffix)):
            columns.append(Column(position, heading.strip(), title, maximum, suffix))
    return columns


def assignment_columns(roster: Roster) -> Iterator[Column]:
    """Yield the grades of every assignment in a gradebook export."""
    for position, heading in enumerate(roster.header):
        title, suffix = _split_heading(heading)
        is_grade = suffix.isdigit() if roster.from_canvas else bool(suffix)
        if is_grade and not (_FEEDBACK.search(suffix) or _TOTAL.search(title)):
            yield Column(position, heading.strip(), title, None, suffix)


def unused_heading(roster: Roster, heading: str) -> str:
    """Return a heading that an import cannot take for a column of the export.

    Canvas would overwrite a notes column of that title, and skip one assignment.
    """
    taken = {_split_heading(other)[0] for other in roster.header}
    while heading in taken:
        heading = f"labctl: {heading}"
    return heading


def _split_heading(heading: str) -> tuple[str, str]:
    parts = _HEADING.fullmatch(heading.strip())
    assert parts is not None  # every part of the pattern is optional
    return parts["title"], parts["suffix"] or ""


def _derived_maximum(
    roster: Roster, points: Column, named: Sequence[Column]
) -> float | None:
    """Return the roundest maximum that explains the percentage beside every grade."""
    pairs = [
        (points.cell_of(student), column.cell_of(student))
        for column in named
        if column.title == points.title and _PERCENTAGE.search(column.suffix)
        for student in roster.students
    ]
    pairs = [pair for pair in pairs if all((number_in(x) or 0) > 0 for x in pair)]
    if not pairs:
        return None
    grade, percentage = max(pairs, key=lambda pair: float(pair[1]))  # the most precise
    estimate = 100 * float(grade) / float(percentage)
    for digits in (-1, 0, 1, 2):
        maximum = round(estimate, digits)
        if maximum and all(_agrees(*pair, maximum) for pair in pairs):
            return maximum
    return None


def _agrees(grade: str, percentage: str, maximum: float) -> bool:
    tolerance = _rounding_error(grade) + _rounding_error(percentage) * maximum / 100
    return abs(float(grade) - float(percentage) * maximum / 100) <= tolerance


def _rounding_error(number: str) -> float:
    return 0.5 * 0.1 ** len(number.partition(".")[2])


def is_excusal(cell: str) -> bool:
    """Return whether a cell excuses the student from the assignment."""
    return cell.casefold() in ("ex", "excused")


def number_in(cell: str) -> float | None:
    """Return the number in a cell; None for text such as "EX" or "-"."""
    return float(cell) if _NUMBER.fullmatch(cell) else None


def _holds_points(roster: Roster, suffix: str) -> bool:
    if roster.from_canvas:
        return not suffix or suffix.isdigit()
    return not (_PERCENTAGE.search(suffix) or _LETTER.search(suffix))


def worksheet_column(roster: Roster) -> Column | None:
    """Return the grades of Moodle's grading worksheet, which is for one assignment."""
    if "participant" not in roster.headings:
        return None
    column = maximum = None
    for position, heading in enumerate(roster.header):
        if plain(heading) in _WORKSHEET_GRADE:
            column = Column(position, heading, heading, None)
        elif plain(heading) in _WORKSHEET_MAXIMUM:
            maximum = number_in(_cell(roster.students[0].row, position))
    has_scale = any(plain(heading) in _WORKSHEET_SCALE for heading in roster.header)
    return column._replace(maximum=maximum, has_scale=has_scale) if column else None


def is_overridden(roster: Roster, student: Student) -> bool:
    """Return whether a worksheet says that the gradebook has a grade of its own."""
    return any(
        _WORKSHEET_CHANGEABLE.search(plain(heading)) and plain(cell) in ("no", "否")
        for heading, cell in zip(roster.header, student.row, strict=False)
    )


def export_time_position(roster: Roster) -> int | None:
    """Return where Moodle's column "Last downloaded from this course" is, if anywhere.

    With it, Moodle refuses to replace a grade that was given after the export. It is
    the last one unless the teacher has added others, and its heading is in the
    teacher's language.
    """
    positions = [
        position
        for position, heading in enumerate(roster.header)
        if heading.strip() not in ("", *roster.headings.values())
        and all(_TIME.fullmatch(_cell(x.row, position)) for x in roster.students)
    ]
    named = [x for x in positions if _DOWNLOADED.search(roster.header[x])]
    # Moodle stamps the rows as it writes them, whereas ten-digit ids all differ.
    return min(
        reversed(named or positions),
        key=lambda position: len({_cell(x.row, position) for x in roster.students}),
        default=None,
    )


def _cell(row: Sequence[str], position: int) -> str:
    cell = row[position].strip() if position < len(row) else ""
    if _DECIMAL_COMMA.fullmatch(cell):
        return cell.replace(".", "").replace(",", ".")
    return cell.replace(",", "") if _THOUSANDS_COMMA.fullmatch(cell) else cell
