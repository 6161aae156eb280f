"""Reads a roster or a gradebook export, as an LMS or a spreadsheet saves it."""

import csv
import io
import re
import unicodedata
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.decoding import decode_text, encoding_of
from labctl.base.system.inputs import read_limited

BYTES_MAX = 8 << 20
_TITLE_ROWS_MAX = 20
_CHINESE_PATTERN = re.compile("[\u3400-\u9fff\U00020000-\U000323af]+")
# What a column holds -> its headings, without case, spaces and punctuation.
_HEADINGS = {
    "name": "name fullname student studentname 姓名 学生 学生姓名 全名",
    "first": "firstname givenname 名 名字",
    "last": "lastname surname familyname 姓 姓氏",
    "number": "idnumber studentid studentnumber studentno sisuserid 学号 学生编号 id号",
    "id": "id",  # Canvas's own; in any other roster, the student's number
    "login": "username login sisloginid 用户名",
    "email": "email emailaddress 邮箱 电子邮件 电子邮件地址 电子邮箱 email地址",
    "participant": "identifier 标识符",  # in Moodle's grading worksheet
    "status": "status 状态",
    "section": "section class 班级",
}
_COLUMNS = {word: kind for kind, words in _HEADINGS.items() for word in words.split()}
IDS = ("number", "id", "login", "email")
_SUMMARY_ROWS = ("total", "average", "合计", "总计", "平均", "平均分")
_NAME_COLUMNS = ("name", "first", "last")


class Student(NamedTuple):
    """One row of the roster."""

    line: int
    cells: Mapping[str, str]  # by what the column holds
    row: Sequence[str] = ()  # all cells, grades included

    def get(self, kind: str) -> str:
        """Return a cell; "" if the roster has no such column."""
        return self.cells.get(kind, "")

    @property
    def name(self) -> str:
        """The student's name, or an id if the roster has no name."""
        first, last = self.get("first"), self.get("last")
        is_chinese = _CHINESE_PATTERN.fullmatch(last + first)
        parts = last + first if is_chinese else f"{first} {last}".strip()
        return self.get("name") or parts or next(filter(None, map(self.get, IDS)), "")

    @property
    def label(self) -> str:
        """The name plus an id, to distinguish students with the same name."""
        known = next(filter(None, map(self.get, IDS)), "")
        return self.name if known in ("", self.name) else f"{self.name} ({known})"


class Roster(NamedTuple):
    """The students of a class, in the roster's order."""

    headings: Mapping[str, str]  # what a column holds -> its heading as written
    students: Sequence[Student]
    header: Sequence[str] = ()  # all headings
    maxima: Sequence[str] = ()  # Canvas's "Points Possible" row
    encoding: str = "utf-8"
    path: Path = Path()

    @property
    def from_canvas(self) -> bool:
        """Whether the roster is a Canvas gradebook export."""
        has_canvas_ids = self.headings.get("id") == "ID" and "section" in self.headings
        names = (self.headings.get("name"), self.headings.get("last"))
        return has_canvas_ids and ("Student" in names or "LastName" in names)


def plain(text: str) -> str:
    """Normalize text for matching: NFKC, casefolded, only letters and digits."""
    return re.sub(r"[\W_]+", "", unicodedata.normalize("NFKC", text).casefold())


def read_roster(path: Path) -> Roster:
    """Return the roster in this file; LabError says what is wrong with it."""
    content = _read_bytes(path)
    text = decode_text(content)
    tables = [_parse_table(text, delimiter) for delimiter in ",;\t|"]
    columns, headings, rows = max(tables, key=lambda table: len(table[0]))
    if not {*_NAME_COLUMNS, *IDS} & set(columns):
        raise LabError.of("roster.no-heading", USAGE, path=path)
    students: list[Student] = []
    seen = set()
    maxima: Sequence[str] = ()
    for line, row in rows:
        cells = {
            kind: row[index].strip()
            for kind, index in columns.items()
            if index < len(row)
        }
        student = Student(line, cells, row)
        if plain(student.name) == "pointspossible":
            maxima = row
        ids = tuple(map(student.get, IDS))
        is_blank = not any(map(plain, (student.name, *ids)))  # Excel saves 张伟 as "??"
        if is_blank or row in (maxima, headings):
            continue
        if not any(ids) and plain(student.name) in _SUMMARY_ROWS:
            continue
        if not (any(ids) and (student.name, ids) in seen):  # listed twice
            students.append(student)
        seen.add((student.name, ids))
    if not students:
        raise LabError.of("roster.empty", USAGE, path=path)
    known = {kind: headings[index].strip() for kind, index in columns.items()}
    return Roster(known, students, headings, maxima, encoding_of(content), path)


def _read_bytes(path: Path) -> bytes:
    try:
        content = read_limited(path, BYTES_MAX, "roster.shorten")
    except OSError as error:
        cause = error.strerror or "?"
        raise LabError.of("roster.unreadable", NO_MATCH, path=path, why=cause) from None
    if content.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        raise LabError.of("roster.workbook", USAGE, path=path)
    return content


_Rows = list[tuple[int, list[str]]]  # each with its line number


def _parse_table(text: str, delimiter: str) -> tuple[dict[str, int], list[str], _Rows]:
    """Return the known columns, the heading row and the rows below it."""
    reader = csv.reader(
        io.StringIO(text, newline=""), delimiter=delimiter, skipinitialspace=True
    )
    try:
        rows = [(reader.line_num, row) for row in reader if any(map(str.strip, row))]
    except csv.Error:
        return {}, [], []
    if not rows:
        return {}, [], []
    candidates = [_known_columns(row) for _, row in rows[:_TITLE_ROWS_MAX]]
    columns = max(candidates, key=len)
    index = candidates.index(columns)
    return columns, rows[index][1], rows[index + 1 :]


def _known_columns(row: Sequence[str]) -> dict[str, int]:
    columns: dict[str, int] = {}
    for index, heading in enumerate(row):
        if kind := _COLUMNS.get(plain(heading)):
            columns.setdefault(kind, index)
    return columns
