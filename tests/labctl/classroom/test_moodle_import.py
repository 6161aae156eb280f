"""Random gradebooks are graded, and imported into a model of Moodle, twice in a row.

The model follows Moodle's `gradeimport_csv_load_data` and `update_final_grade`.
"""

import csv
import random

import pytest

from tests.labctl.classroom.handing_in import hand_in, idle_records, solved
from tests.support.desk import Desk

STUDENTS = ("Ada", "Bo", "Cy", "Di")
FIRST, SECOND = "first-quorum", "kill-leader"
SCORES = {
    ("Ada", FIRST): 10,
    ("Bo", FIRST): 8,
    ("Cy", FIRST): 0,
    ("Bo", SECOND): 0,
    ("Di", SECOND): 0,
}


class Moodle:
    def __init__(self, grades, time_heading):
        self.grades = dict(grades)  # by student and assignment
        self.overridden = set()  # the assignment's own grading no longer changes these
        self.now = 1_800_000_000
        self._graded_at = {}
        self._time_heading = time_heading
        self.added = ("", "")  # the heading and the cell of a column of the teacher's

    def export(self):
        lines = [f"Name,{FIRST} (Real),{SECOND} (Real),{self._time_heading}"]
        lines[0] += self.added[0]
        for student in STUDENTS:
            grades = (self.grades[student, name] for name in (FIRST, SECOND))
            cells = ["-" if grade is None else f"{grade:.2f}" for grade in grades]
            lines.append(",".join([student, *cells, str(self.now)]) + self.added[1])
        return "\n".join(lines)

    def set_grade(self, key, grade):
        self.now += 1
        self.grades[key], self._graded_at[key] = grade, self.now

    def import_file(self, path):
        """Import all of a file or nothing; return whether it was accepted."""
        cells = {}
        for row in csv.DictReader(path.read_text("utf-8-sig").splitlines()):
            exported_at = int(row.get(self._time_heading, self.now))
            for name in {FIRST, SECOND} & row.keys():
                if exported_at < self._graded_at.get((row["Name"], name), 0):
                    return False
                cells[row["Name"], name] = row[name]
        for key, cell in cells.items():
            self.set_grade(key, None if cell in ("", "-") else float(cell))
            self.overridden.add(key)
        return True


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    desk = Desk(tmp_path_factory.mktemp("moodle") / "desk")
    records = {
        10: solved(FIRST, "Ada"),
        8: solved(FIRST, "Bo", ("in-order", "leader", "3")),
    }
    for (student, name), score in SCORES.items():
        work = records.get(score) or idle_records(name)
        hand_in(desk.folder / name, name, student, work)
    return desk


def graded_files(desk, moodle, *, has_new_scores=True):
    (desk.folder / "export.csv").write_text(moodle.export(), encoding="utf-8")
    result = desk.run(f"grade {FIRST} {SECOND} --roster export.csv -o grades.csv")
    assert result.code == (9 if has_new_scores else 0), result  # it gives no maximum
    return sorted(desk.folder.glob("grades*.csv"))


@pytest.mark.parametrize("seed", range(8))
def test_an_import_raises_grades_and_touches_nothing_else(desk, seed):
    rng = random.Random(seed)
    keys = [(student, name) for student in STUDENTS for name in (FIRST, SECOND)]
    before = {key: rng.choice([None, None, None, 0, 3, 6]) for key in keys}
    before["Bo", FIRST] = rng.choice([None, 7, 8, 9])
    raised = {
        key: score
        for key, score in SCORES.items()
        if before[key] is None or before[key] < score
    }
    moodle = Moodle(before, "Last downloaded from this course")
    filled = {key: score for key, score in raised.items() if before[key] is None}
    files = graded_files(desk, moodle)
    assert all(moodle.import_file(x) for x in files if "replacements" not in x.name)
    assert (moodle.grades, moodle.overridden) == (before | filled, set(filled))
    for expected in (raised.keys() - filled.keys(), {}):
        moodle.overridden.clear()
        files = graded_files(desk, moodle, has_new_scores=bool(expected))
        assert all(map(moodle.import_file, files))
        assert (moodle.grades, moodle.overridden) == (before | raised, set(expected))


@pytest.mark.parametrize(
    "heading", ["Last downloaded from this course", "Dernier téléchargement"]
)
@pytest.mark.parametrize("added", [("", ""), (",Notes", ",late")])
def test_a_grade_given_after_the_export_is_safe(desk, heading, added):
    empty = {(student, name): None for student in STUDENTS for name in (FIRST, SECOND)}
    moodle = Moodle(empty, heading)
    moodle.added = added
    files = graded_files(desk, moodle)
    moodle.set_grade(("Bo", FIRST), 10)
    assert [moodle.import_file(path) for path in files].count(False) == 1
    assert moodle.grades["Bo", FIRST] == 10
