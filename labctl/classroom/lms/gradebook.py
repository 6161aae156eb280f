"""One row for each student on the roster, as CSV that Moodle or Canvas imports."""

import csv
import io
import re
from collections.abc import Sequence
from typing import NamedTuple

from labctl.classroom.grader.grading import Graded
from labctl.classroom.lms.downloads import Skipped, uploader_of
from labctl.classroom.lms.identify import RosterIndex
from labctl.classroom.lms.roster import Roster, Student
from labctl.classroom.reports.formats import safe_cell
from labctl.i18n.text import Text, text

LAYOUTS = ("moodle", "canvas")
_BYTE_ORDER_MARK = "\ufeff"  # Excel needs it to read UTF-8
_READ_ONLY = "(read only)"  # Canvas does not import a column with this maximum
_LATE = re.compile(r"\blate\b|迟交|晚交", re.IGNORECASE)


class Row(NamedTuple):
    """One student's results."""

    student: Student
    files: dict[str, list[Graded]]  # by exercise; only those that have marks
    remarks: list[Text]
    damaged: list[Graded]  # files that could not be graded


class Gradebook:
    """Graded files, assigned to the students of a roster."""

    def __init__(
        self, roster: Roster, graded: Sequence[Graded], skipped: Sequence[Skipped]
    ) -> None:
        self.roster = roster
        self.unassigned: list[Text] = []  # files that are in nobody's row
        self.misnamed_count = 0  # files signed by another student than their uploader
        self.maxima: dict[str, float] = {}  # by exercise
        self._roster_index = RosterIndex(roster)
        self.rows = [Row(student, {}, [], []) for student in roster.students]
        self._rows = {row.student.line: row for row in self.rows}
        for result in graded:
            self._assign_to_row(result)
        for file in skipped:
            owners = self._roster_index.candidates(uploader_of(file.name), "")
            if len(owners) == 1 and file.why.key != "skip.hidden":
                params = {"file": file.name, "why": file.why}
                self._rows[owners[0].line].remarks.append(Text("book.ungraded", params))
        self.exercises = sorted(self.maxima)
        for row in self.rows:
            self._add_row_remarks(row)

    def _assign_to_row(self, result: Graded) -> None:
        if result.marks:
            known_max_score = self.maxima.get(result.exercise, 0)
            self.maxima[result.exercise] = max(known_max_score, result.max_score)
        uploader = uploader_of(result.file)
        owners = self._roster_index.candidates(uploader, result.student)
        params: dict[str, object] = {"file": result.file, "exercise": result.exercise}
        params |= {
            "signed": result.student,
            "score": f"{result.score:g}",
            "why": result.why,
        }
        if len(owners) != 1:
            params["students"] = tuple(owner.label for owner in owners)
            problem = Text("book.ambiguous" if owners else "book.nobody", params)
            self.unassigned.append(problem)
            for owner in owners:
                self._rows[owner.line].remarks.append(problem)
            return
        row = self._rows[owners[0].line]
        if result.marks is None:
            row.remarks.append(Text("book.ungraded", params))
            row.damaged.append(result)
            return
        row.files.setdefault(result.exercise, []).append(result)
        remarks = [remark for remark in result.remarks() if remark.key != "rerun.seed"]
        if not result.why and (steps := result.marks.unfinished_steps()):
            counts = {"left": len(steps), "steps": len(result.marks.exercise.steps)}
            remarks.insert(0, Text("book.unfinished", counts))
        if (uploader and uploader.late) or _LATE.search(row.student.get("status")):
            remarks.insert(0, Text("book.late"))
        signers = self._roster_index.signers(result.student)
        if signers and row.student not in signers:
            self.misnamed_count += 1
            name_remark = Text("book.other-name", params)
            row.remarks.insert(0, Text("book.about", params | {"what": name_remark}))
        row.remarks.extend(
            Text("book.about", params | {"what": remark}) for remark in remarks
        )

    def _add_row_remarks(self, row: Row) -> None:
        for exercise, files in row.files.items():
            if len(files) > 1:
                params = {"exercise": exercise, "count": len(files)}
                row.remarks.append(Text("book.several", params))
        damaged = {self._exercise_of(result) for result in row.damaged}
        submitted_files = {*row.files, *damaged}
        if absent_ids := tuple(sorted(self.maxima.keys() - submitted_files)):
            # A damaged file that names no exercise may be any of these.
            key = "book.unscored" if "" in damaged else "book.missing"
            row.remarks.append(Text(key, {"ids": absent_ids}))

    def _exercise_of(self, result: Graded) -> str:
        """Infer a damaged submission's exercise from its content or name, or ""."""
        name = result.file.rpartition("/")[2]
        named = [exercise_id for exercise_id in self.exercises if exercise_id in name]
        return result.exercise or max(named, key=len, default="")

    def scores(self, row: Row) -> list[float | None]:
        """Return the best score for each exercise; None where work is missing."""
        return [
            max(map(self._scaled_score, row.files.get(name, ())), default=None)
            for name in self.exercises
        ]

    def _scaled_score(self, result: Graded) -> float:
        """Scale a score to the exercise's maximum; a variant's maximum may differ."""
        if not result.max_score:
            return 0.0
        return round(result.score * self.maxima[result.exercise] / result.max_score, 2)


def render(book: Gradebook, layout: str, lang: str) -> str:
    """Return the gradebook as CSV in the given LMS layout."""
    is_canvas = layout == "canvas"
    headings = [text(Text(f"book.{name}"), lang) for name in ("total", "remarks")]
    columns = [kind for kind in book.roster.headings if kind != "status"]
    if is_canvas:
        max_scores = [f"{book.maxima[name]:g}" for name in book.exercises]
        identity = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"]
        table = [
            [*identity, *book.exercises, *headings],
            ["Points Possible", "", "", "", "", *max_scores, _READ_ONLY, _READ_ONLY],
        ]
    else:
        identity = [safe_cell(book.roster.headings[kind]) for kind in columns]
        table = [[*identity, *book.exercises, *headings]]
    for row in book.rows:
        if is_canvas:
            identity = _canvas_identity(row.student, book.roster)
        else:
            identity = [row.student.get(kind) for kind in columns]
        scores = book.scores(row)
        no_grade = "" if is_canvas else "-"  # how each of them writes "no grade"
        cells = [no_grade if score is None else f"{score:g}" for score in scores]
        total = f"{sum(score or 0 for score in scores):g}"
        remarks = safe_cell("; ".join(text(remark, lang) for remark in row.remarks))
        table.append([*map(safe_cell, identity), *cells, total, remarks])
    out = io.StringIO()
    csv.writer(out, lineterminator="\n").writerows(table)
    return _BYTE_ORDER_MARK + out.getvalue()


def _canvas_identity(student: Student, roster: Roster) -> list[str]:
    """Return Canvas's identity cells; ID is filled only from a Canvas roster."""
    canvas_id = student.get("id") if roster.from_canvas else ""
    number = student.get("number") or ("" if roster.from_canvas else student.get("id"))
    login = student.get("login") or student.get("email")
    return [student.name, canvas_id, number, login, student.get("section")]
