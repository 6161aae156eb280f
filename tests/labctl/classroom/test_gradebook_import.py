"""Importing the gradebook undoes no grade, and full marks stay full marks."""

import csv

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.lms.columns import named_columns
from labctl.classroom.lms.roster import read_roster
from tests.labctl.classroom.handing_in import hand_in, idle_records, solved
from tests.support.desk import Desk
from tests.support.messages import says

NAME = "first-quorum"
WRONG_ANSWER = ("in-order", "leader", "3")  # 8 of 10


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    desk = Desk(tmp_path_factory.mktemp("gradebook") / "desk")
    hand_in(desk.folder / "in", NAME, "Ada", solved(NAME, "Ada", WRONG_ANSWER))
    return desk


def gradebook(desk, export, options="", code=0):
    """Return what `grade` prints, and the heading, cells and remarks that it writes."""
    (desk.folder / "export.csv").write_text(export, encoding="utf-8")
    result = desk.run(f"grade in --roster export.csv -o grades.csv {options}")
    assert result.code == code, result
    lines = (desk.folder / "grades.csv").read_text("utf-8-sig").splitlines()
    rows = list(csv.reader(lines))
    return result.out, [row[-3] for row in rows], [row[-1] for row in rows]


def replacements(desk):
    """Return the scores in Canvas's file of replacements."""
    path = desk.folder / "grades-replacements.csv"
    lines = path.read_text("utf-8-sig").splitlines() if path.exists() else []
    return [row[-3] for row in csv.reader(lines[2:])]


def canvas(heading, maximum, *cells):
    names = ("Ada", "Bo", "Cy", "Di")
    rows = [
        f"Student;ID;SIS User ID;SIS Login ID;Section;Quiz (5);{heading}",
        ";;;;;;Manual Posting",
        f"    Points Possible;;;;;5;{maximum}",
        *(f"{names[n]};{n};;;A;1;{cell}" for n, cell in enumerate(cells)),
    ]
    return "\n".join(rows)


@pytest.mark.system(in_quick=["2,50-expected1"])
@pytest.mark.parametrize(
    ("maximum", "expected"),
    [
        ("100.00", ["100", "80"]),
        ("2,50", ["2.5", "2"]),
        ("1,000.00", ["1000", "800"]),
        ("10.00", ["10", "8"]),
        ("0.00", ["0", "8"]),
        ("", ["10", "8"]),
    ],
)
def test_canvas_scores_are_scaled_to_the_assignment(desk, maximum, expected):
    code = 9 if maximum in ("", "0.00") else 0
    output, cells, _ = gradebook(desk, canvas(f"{NAME} (77)", maximum, ""), code=code)
    assert cells == [f"{NAME} (77)", *expected]
    notice = f"scaled from 10 points to {expected[0]}"
    assert (notice in output) == (expected[1] != "8")


def test_class_table_shows_the_grades_that_stay(desk):
    export = canvas(f"{NAME} (77)", "100", "90", "EX", "61,5", "")
    _, cells, remarks = gradebook(desk, export, "-f csv")
    assert cells[1:] == ["90", "EX", "61.5", "-"]
    assert remarks[1:] == [
        f"{NAME}: marked on the old scale; 66.7 % on the current one; "
        f"{NAME}: the gradebook's 90 is kept, although the work scores 80",
        f"{NAME}: the gradebook's EX is kept",
        f"missing: {NAME}; {NAME}: the gradebook's 61.5 is kept",
        f"missing: {NAME}",
    ]


def test_a_canvas_assignment_with_a_longer_title_is_named_by_its_id(desk):
    heading = "Lab 1: First Quorum (77)"
    assert gradebook(desk, canvas(heading, "20", ""))[1] == [heading, "20", "16"]


def test_another_assignment_is_left_alone_with_a_warning(desk):
    export = canvas(f"{NAME} quiz (77)", "20", "1", "2")
    output, cells, _ = gradebook(desk, export, code=9)
    assert cells == [NAME, "10", "8"]
    assert f"no column of the export matches {NAME}" in output


def test_the_advice_on_naming_an_assignment_gives_no_answer_away(tmp_path):
    desk, name = Desk(tmp_path / "desk"), "trunc-uncommitted"
    hand_in(desk.folder / "in", name, "Ada", idle_records(name))
    output, _, _ = gradebook(desk, canvas("Lab 3 (77)", "20", "", "", "5"), code=9)
    assert 'title with ": lone-write"' in output


def test_canvas_grades_are_not_copied_into_a_file_for_moodle(desk):
    export = canvas(f"{NAME} (77)", "100", "", "EX")
    assert gradebook(desk, export, "-f moodle")[1] == [NAME, "8"]


@pytest.mark.parametrize(
    "heading", [f"Assignment: {NAME} (Real)", f"作业：{NAME} (实数)", NAME]
)
def test_moodle_keeps_the_grades_of_students_without_work(desk, heading):
    export = f"Name,Assignment: {NAME} (Percentage),{heading}\n"
    export += "Ada,-,-\nBo,70 %,7.00\nCy,-,\nDi,,-1.00\nEd,,=1+1\n"
    output, cells, _ = gradebook(desk, export, code=9)
    assert cells == [NAME, "8"]
    _, cells, _ = gradebook(desk, export, "-f csv", code=9)
    assert cells == [NAME, "8", "7.00", "-", "-1.00", "'=1+1"]
    assert "no column" not in output


def test_moodle_worksheet_gives_the_grades_and_the_maximum(desk):
    export = "Identifier,Full name,Status,Grade,Maximum Grade\n"
    export += "Participant 1,Ada,,,50.00\nParticipant 2,Bo,,35.00,50.00\n"
    assert gradebook(desk, export, code=9)[1] == [NAME, "40"]


def moodle(*cells):
    title = "Assignment: Lab 1: First Quorum"
    rows = [f"{name};{cell}" for name, cell in zip(("Bo", "Cy"), cells, strict=False)]
    return "\n".join([f"Name;{title} (Real);{title} (Percentage)", "Ada;-;-", *rows])


@pytest.mark.parametrize(
    ("cells", "score"),
    [
        (("85.50;85.50 %", "0.00;0.00 %"), "80"),
        (("20,00;66,67 %", "1,00;3,33 %"), "24"),
        (("1.00;13.33 %",), "6"),
        (("7;70 %",), "8"),
    ],
)
def test_moodle_percentages_reveal_the_maximum(desk, cells, score):
    output, written, _ = gradebook(desk, moodle(*cells))
    assert written[1] == score
    assert "warning" not in output


@pytest.mark.parametrize(
    ("export", "remedy"),
    [
        (moodle("85.50;"), "both Real and Percentage"),
        (moodle("50.00;50.00 %", "50.00;25.00 %"), "both Real and Percentage"),
        (canvas(f"{NAME} (7)", "0", "", "85"), "Set the assignment's points"),
        (canvas(f"{NAME} (7)", "10", "", "complete"), "graded in words"),
        ("Identifier,Name,Grade,Scale\nParticipant 1,Ada,,Good", "graded in words"),
    ],
)
def test_scores_that_do_not_fit_the_column_come_with_a_warning(desk, export, remedy):
    warning = gradebook(desk, export, code=9)[0].splitlines()[-1]
    assert "do not import" in warning
    assert remedy in warning


def test_a_grade_known_only_as_a_percentage_is_not_erased(desk):
    export = f"Name,Assignment: {NAME} (Percentage)\nAda,-\nBo,70 %\nCy,-\n"
    output, cells, _ = gradebook(desk, export, code=9)
    assert cells == [NAME, "8"]
    assert "but not as points" in output


@pytest.mark.parametrize(
    ("cell", "options", "written", "kept"),
    [
        ("EX", "", [], 1),
        ("90", "", [], 1),
        ("80", "", [], 0),
        ("70", "", ["80"], 0),
        ("EX", "--regrade", [], 1),
        ("90", "--regrade", ["80"], 0),
    ],
)
def test_a_grade_is_replaced_by_another_file_and_lowered_by_a_regrade(
    desk, cell, options, written, kept
):
    export = canvas(f"{NAME} (77)", "100", cell, "EX", "99")
    output, cells, _ = gradebook(desk, export, options)
    assert (cells[2:], replacements(desk)) == ([], written)
    assert bool(says(output, "book.sheet", path="grades-replacements.csv")) == bool(
        written
    )
    assert bool(says(output, "book.sum.kept")) == bool(kept)
    assert bool(says(output, "book.sum.differing")) == bool(written)


def test_replacements_are_not_printed_with_the_new_scores(desk):
    (desk.folder / "export.csv").write_text(canvas(f"{NAME} (77)", "100", "0"))
    result = desk.run("grade in --roster export.csv")
    assert (result.code, "Ada" in result.out) == (9, False)
    assert says(result.err, "book.replacements.unwritten")


def test_no_file_of_canvas_undoes_another(tmp_path):
    desk, other = Desk(tmp_path / "desk"), "kill-leader"
    for student in ("Ada", "Bo"):
        hand_in(desk.folder / "in", NAME, student, solved(NAME, student))
        hand_in(desk.folder / "in", other, student, idle_records(other))
    (desk.folder / "export.csv").write_text(
        f"Student,ID,Section,{NAME} (1),{other} (2)\nPoints Possible,,,10,6\n"
        "Ada,1,A,3,\nBo,2,A,,\n"
    )
    desk.ok("grade in --roster export.csv -o out.csv")
    cells = [
        (row["Student"], cell)
        for path in desk.folder.glob("out*")
        for row in csv.DictReader(path.read_text("utf-8-sig").splitlines())
        if (cell := row.get(f"{NAME} (1)")) is not None and row["ID"]
    ]
    assert sorted(cells) == [("Ada", "10"), ("Bo", "10")]


def test_only_our_own_files_of_an_earlier_round_are_removed(desk):
    gradebook(desk, canvas(f"{NAME} (77)", "100", "0"))
    earlier = (desk.folder / "grades-replacements.csv").read_bytes()
    files = {"kill-leader": earlier, "week-1": earlier, "observers": b"my notes"}
    for name, content in files.items():
        (desk.folder / f"grades-{name}.csv").write_bytes(content)
    output, _, _ = gradebook(desk, canvas(f"{NAME} (77)", "100", "80"))
    left = sorted(desk.folder.glob("grades-*"))
    assert [path.stem for path in left] == ["grades-observers", "grades-week-1"]
    assert says(output, "book.stale.foreign", path="grades-observers.csv")
    for path in left:
        path.unlink()


def test_a_stray_file_changes_no_grade_in_a_worksheet(desk):
    folder = desk.folder / "more"
    hand_in(folder, NAME, "Bo", idle_records(NAME))
    stray = hand_in(folder, "kill-leader", "Cy", idle_records("kill-leader"))
    export = "Identifier,Full name,Grade,Maximum Grade\n"
    export += "Participant 1,Ada,,50\nParticipant 2,Bo,,50\nParticipant 3,Cy,35,50\n"
    output, cells, _ = gradebook(desk, export, "more", code=9)
    assert cells == [NAME, "40", "0"]
    assert f"{stray.name} is for kill-leader" in output


@pytest.mark.parametrize("own_cell", ["", "8.00"], ids=["first import", "regrading"])
@pytest.mark.parametrize("is_canvas", [True, False])
def test_an_assignment_with_another_name_keeps_its_grades(desk, own_cell, is_canvas):
    export = canvas("Lab 1 (77)", "10", own_cell, "7", "")
    if not is_canvas:
        export = (
            "Name,Quiz: Intro (Real),Assignment: Lab 1 (Real),Course total (Real)\n"
        )
        export += f"Ada,1,{own_cell},-\nBo,1,7,8\nCy,1,-,1\n"
    _, cells, _ = gradebook(desk, export, code=9)
    assert cells[1 + is_canvas :] == ["8"]  # only Ada


WORKSHEET = """Identifier,Full name,Status,Grade,Maximum Grade
Participant 1,Ada,2 hours late,,50
Participant 2,Bo,,35,50
"""


def worksheet_table(desk, paths):
    (desk.folder / "export.csv").write_text(WORKSHEET)
    desk.ok(f"grade {paths} --roster export.csv -f csv -o grades.csv")
    lines = (desk.folder / "grades.csv").read_text("utf-8-sig").splitlines()
    return list(csv.DictReader(lines))


def test_another_assignments_download_is_matched_by_name(desk):
    other = "kill-leader"
    folder = desk.folder / "first" / "Ada_1_assignsubmission_file"
    hand_in(folder, NAME, "Ada", solved(NAME, "Ada", WRONG_ANSWER))
    for number in (205, 206):  # more files than the worksheet's own assignment has
        folder = desk.folder / "second" / f"Ada_{number}_assignsubmission_file"
        hand_in(folder, other, "nickname", idle_records(other))
    ada, bo = worksheet_table(desk, "first second")
    assert [(row[NAME], row[other]) for row in (ada, bo)] == [("40", "0"), ("35", "-")]
    assert f"{NAME}: late" in ada["Remarks"]
    assert f"{other}: late" not in ada["Remarks"]
    assert [row[other] for row in worksheet_table(desk, "second")] == ["0", "-"]


@pytest.mark.parametrize(
    ("folder", "signer"), [("Pair A_2", "Ada"), ("Participant_1", "nickname")]
)
def test_only_a_participants_number_finds_a_row_of_the_worksheet(desk, folder, signer):
    path = desk.folder / signer / f"{folder}_assignsubmission_file"
    hand_in(path, NAME, signer, idle_records(NAME))
    assert [row[NAME] for row in worksheet_table(desk, signer)] == ["0", "35"]


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("assignment", [f"{NAME} (77)", "Quiz (5)"])
def test_no_heading_equals_a_notes_column_of_canvas(desk, lang, assignment):
    notes = ["备注", "评分备注", "总分", "Total", "Remarks", "labctl: Remarks", NAME]
    blanks = "," * len(notes)
    export = (
        f"Student,ID,Section,{','.join(notes)},{assignment}\n"
        f"Points Possible,,{blanks},10\nAda,1,A{blanks},\n"
    )
    _, cells, _ = gradebook(
        desk, export, f"--lang {lang}", 0 if NAME in assignment else 9
    )
    heading = assignment if NAME in assignment else f"labctl: {NAME}"
    assert cells == [heading, "10", "8"]
    header = (desk.folder / "grades.csv").read_text("utf-8-sig").splitlines()[0]
    assert not set(header.split(",")) & set(notes)


@pytest.mark.parametrize("cell", ["90", "70", "0", "80.00", ""])
def test_every_change_of_a_filled_cell_is_listed(desk, cell):
    output, _, _ = gradebook(
        desk, canvas(f"{NAME} (77)", "100", cell, "5"), "--regrade"
    )
    after_routine_remarks = output.rpartition("Bo")[2]
    assert (f"{cell} → 80" in after_routine_remarks) == (cell not in ("80.00", ""))


@pytest.mark.parametrize(
    ("cell", "key", "written"),
    [
        ("7", "book.replaced.likely", ["8"]),
        ("9", "book.left-out", []),
        ("EX", "book.left-out", []),
    ],
)
def test_a_guessed_column_is_protected_too(desk, cell, key, written):
    for student in ("Bo", "Cy"):
        hand_in(desk.folder / "idle", NAME, student, idle_records(NAME))
    export = canvas("Lab 1 (77)", "10", cell, "", "")
    output, cells, _ = gradebook(desk, export, "idle", code=9)
    assert (cells[2:], replacements(desk)) == (["0", "0"], written)
    assert says(output, key, column="Lab 1 (77)", cell=cell, score=8)


@pytest.mark.parametrize(
    "form",
    ["{0}_{1}_9{1}_w.sub.gz", "{0}_{1}_assignsubmission_file/w.sub.gz", "{0}.sub"],
)
def test_a_file_in_another_weeks_download_replaces_no_grade(tmp_path, form):
    desk, other = Desk(tmp_path / "desk"), "kill-leader"
    uploads = [("Ada", "two", NAME), ("Bo", "two", other), ("Cy", "two", other)]
    for number, (student, week, name) in enumerate([*uploads, ("Di", "one", NAME)]):
        path = desk.folder / week / form.format(student, number)
        hand_in(path.parent, name, student, idle_records(name)).rename(path)
    export = canvas(f"{NAME} (77)", "10", "10", "10", "10", "10")
    (desk.folder / "export.csv").write_text(export)

    def lowered(paths):
        result = desk.run(f"grade {paths} --roster export.csv --regrade -f csv")
        rows = csv.DictReader(result.out.lstrip("\ufeff").splitlines())
        return [row["Student"] for row in rows if row[NAME] != "10"]

    assert lowered("one two") == ["Di"]
    assert lowered(f"two/{form.format('Ada', 0)}") == ["Ada"]


def test_a_stray_file_that_would_raise_a_grade_is_reported(tmp_path):
    desk, other = Desk(tmp_path / "desk"), "kill-leader"
    hand_in(desk.folder / "in", NAME, "Ada", solved(NAME, "Ada"))
    for student in ("Bo", "Cy"):
        hand_in(desk.folder / "in", other, student, idle_records(other))
    output, cells, _ = gradebook(
        desk, f"Name,{NAME},{other}\nAda,3,\nBo,,\nCy,,", code=9
    )
    assert cells == [other, "0", "0"]
    assert says(output, "book.misplaced", score=10)


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_an_assignment_may_carry_the_exercises_title(desk, lang):
    heading = f"Lab 1: {library.find(NAME).title.render(lang, {})} (77)"
    assert gradebook(desk, canvas(heading, "20", ""))[1] == [heading, "20", "16"]


@pytest.mark.parametrize(
    ("headings", "titles", "matched"),
    [
        ("Lab 1: Zab: a write", {"x": ["Zab: A write"]}, ["Lab 1: Zab: a write"]),
        ("Votes,x", {"x": ["Votes"]}, ["x"]),
        ("Quiz: Votes,Lab: Votes", {"x": ["Votes"]}, []),
        ("Votes", {"x": ["Votes"], "y": ["Votes"]}, []),
        ("Votes", {"x": ["Votes"], "votes": ["Other"]}, []),
    ],
)
def test_a_title_matches_only_without_doubt(tmp_path, headings, titles, matched):
    (tmp_path / "export.csv").write_text(f"Name,{headings}\nAda,1,1\n")
    columns = named_columns(read_roster(tmp_path / "export.csv"), titles)
    assert [column.heading for column in columns["x"]] == matched


def test_grades_that_were_not_compared_are_not_reported_as_unchanged(desk):
    output, _, _ = gradebook(desk, "Name,Homework 1 (Real)\nAda,10\n", code=9)
    assert f"no column of the export matches {NAME}" in output
    assert "new score" not in output
    assert "warning" not in gradebook(desk, "Name\nAda\n")[0]


def test_an_optional_exercise_without_a_column_gets_a_new_one(tmp_path):
    desk, main = Desk(tmp_path / "desk"), "kill-leader"
    hand_in(desk.folder / "in", NAME, "Ada", solved(NAME, "Ada", WRONG_ANSWER))
    for student in ("Ada", "Bo"):
        hand_in(desk.folder / "in", main, student, idle_records(main))
    (desk.folder / "export.csv").write_text(canvas(f"{main} (77)", "6", "", ""))
    result = desk.run("grade in --roster export.csv")
    assert (result.code, NAME in result.out.splitlines()[0]) == (9, False)
    assert says(result.err, "book.sheets.unwritten", ids=NAME)
    desk.ok("grade in --roster export.csv -o out.csv")
    tables = {
        path.name: [row[5] for row in csv.reader(path.read_text("utf-8").splitlines())]
        for path in desk.folder.glob("out*")
    }
    assert tables == {
        "out.csv": [f"{main} (77)", "6", "0", "0"],
        f"out-{NAME}.csv": [NAME, "10", "8"],
    }


def test_scores_for_a_column_without_a_maximum_are_called_unscaled(desk):
    assert says(gradebook(desk, moodle("-;-"), code=9)[0], "book.unscaled", own=10)
    assert "unscaled" not in gradebook(desk, moodle("4.00;40.00 %"))[0]


def test_a_worksheet_with_few_files_names_the_exercise_that_it_assumes(desk):
    assert f"taken to be for {NAME}" in gradebook(desk, WORKSHEET, code=9)[0]
    only_ada = WORKSHEET.partition("Participant 2")[0]
    assert "warning" not in gradebook(desk, only_ada)[0]


def test_a_worksheet_replaces_no_grade_that_only_the_gradebook_has(desk):
    export = "Identifier,Full name,Grade,Maximum Grade,Grade can be changed\n"
    output, cells, _ = gradebook(desk, f"{export}Participant 1,Ada,,50,No", code=9)
    assert (cells, bool(says(output, "book.overridden", count=1))) == ([NAME], True)
    assert gradebook(desk, f"{export}Participant 1,Ada,,50,Yes")[1] == [NAME, "40"]


def test_a_file_to_which_the_teacher_has_added_a_column_is_not_replaced(desk):
    (desk.folder / "export.csv").write_text("Name\nAda\n")
    path = desk.folder / "mine.csv"
    for line in ("grade in -o mine.csv", "grade in --roster export.csv -o mine.csv"):
        desk.ok(line)
        heading, row = path.read_text("utf-8").splitlines()
        path.write_text(f"{heading},Midterm\n{row},7\n", encoding="utf-8")
        assert desk.run(line).code == 5
        path.unlink()


@pytest.mark.parametrize(
    ("row", "key"),
    [
        ("Participant 9,Ada,Submitted,,50", "book.other-worksheet"),
        ("Participant 1,Ada,No submission,,50", "book.old-worksheet"),
    ],
)
def test_the_wrong_worksheet_is_no_success(tmp_path, row, key):
    desk = Desk(tmp_path / "desk")
    folder = desk.folder / "in" / "Ada_1_assignsubmission_file"
    hand_in(folder, NAME, "Ada", idle_records(NAME))
    export = f"Identifier,Full name,Status,Grade,Maximum Grade\n{row}"
    assert says(gradebook(desk, export, code=9)[0], key)
