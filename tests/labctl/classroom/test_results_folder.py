"""`grade --results` on the JUnit files of the teacher's test runs."""

import csv
import json
import subprocess
import sys
from html import unescape
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import DONE, INCONCLUSIVE, NO_MATCH, USAGE
from labctl.classroom.teacher import FORMATS
from tests.labctl.classroom.test_python_files import save
from tests.support.desk import Desk
from tests.support.messages import says

# Each test's name is what it earns: "none" is no score.
TESTS = """
import pytest
from labctl.base.errors import LabError, ProgramFailed

@pytest.fixture(autouse=True)
def program(zookeeper_program): ...

@pytest.fixture
def crashing(): raise ProgramFailed.of("program.no-session", 4, names=("A",))

@pytest.fixture
def no_lab(): raise LabError.of("api.closed", 3)

@pytest.fixture
def unclean():
    yield
    raise OSError("disk full")

def test_1_of_1(): ...
@pytest.mark.points(2.5)
def test_2_of_2(): ...
@pytest.mark.points(3)
def test_0_of_3(): assert 1 == 2
def test_0_fail(): pytest.fail("B must wait")
def test_0_fixture(crashing): ...
def test_none_lab(no_lab): ...
def test_none_teardown(unclean): ...
def test_none_both(unclean): assert 1 == 2
def test_none_typo(): undefined
def test_none_skip(): pytest.skip("no Java")
@pytest.mark.points("many")
def test_none_points(): ...
"""
MOODLE = "{name}_{id}_assignsubmission_file/{file}"
CANVAS = "{short}_{id}_90{id}_{file}"
STUDENTS = ("Ana Lima", "Bo Wu", "Cy Li", "Di Po")


@pytest.fixture
def desk(tmp_path):
    return Desk(tmp_path / "desk")


def junit(*passes, suite="election"):
    """Return a result as pytest writes it without our plugin; None skips a test."""
    endings = {
        True: "",
        False: '<failure message="no">B must &lt;wait&gt;</failure>',
        None: '<skipped message="no Java"/>',
    }
    cases = "".join(
        f'<testcase classname="a.test_store" name="test_{n}">{endings[x]}</testcase>'
        for n, x in enumerate(passes)
    )
    return f'<testsuites><testsuite name="{suite}">{cases}</testsuite></testsuites>'


def scores(desk, paths=""):
    result = desk.run(f"grade {paths} --results results --json")
    rows = json.loads(result.out)["submissions"]
    return result.code, {row["student"]: row["score"] for row in rows}


def run_pytest(folder, *options):
    (folder / "test_it.py").write_text(TESTS)
    arguments = ["--strict-markers", "--junitxml=run.xml", "--zk-program=x", *options]
    command = [sys.executable, "-m", "pytest", *arguments]
    subprocess.run(command, cwd=folder, capture_output=True, check=False)
    return ET.parse(folder / "run.xml")


@pytest.mark.system
def test_only_the_programs_failures_cost_points(desk):
    cases = list(run_pytest(desk.folder).iter("testcase"))
    for name in {case.get("name") for case in cases}:  # each as a run of its own
        suite = ET.Element("testsuite", name=name)
        suite.extend(case for case in cases if case.get("name") == name)
        for count in suite.iterfind(".//property[@name='tests_collected']"):
            count.set("value", "1")
        save(desk.folder, {f"results/{name}.xml": ET.tostring(suite)})
    rows = json.loads(desk.run("grade --results results --json").out)["submissions"]
    points = {row["file"][5:-4]: (row["score"], row["max_score"]) for row in rows}
    unscored = ("lab", "teardown", "both", "typo", "skip", "points")
    assert points == {
        "1_of_1": (1, 1),
        "2_of_2": (2.5, 2.5),
        "0_of_3": (0, 3),
        "0_fail": (0, 1),
        "0_fixture": (0, 1),
        **{f"none_{name}": (None, None) for name in unscored},
    }


@pytest.mark.system
def test_a_run_that_stops_at_its_first_failure_gives_no_score(desk):
    run = run_pytest(desk.folder, "-x")
    save(desk.folder, {"results/ana.xml": ET.tostring(run.getroot())})
    assert scores(desk) == (INCONCLUSIVE, {"ana": None})


@pytest.mark.parametrize(
    "content",
    [
        junit(True, None),
        junit(True),
        junit(),
        junit(True, True).replace("</testsuite>", '<testcase time="0"/></testsuite>'),
        junit(True, False).replace("failure", "error"),
        junit(True, True)[:-20],
        "",
    ],
    ids=["skipped", "lacking", "no test", "interrupted", "error", "cut", "empty"],
)
def test_a_broken_run_is_no_zero(desk, content):
    files = {"results/ana.xml": junit(True, False), "results/bo.xml": content}
    save(desk.folder, files | {"roster.csv": "Name\nAna\nBo\n"})
    assert scores(desk) == (INCONCLUSIVE, {"ana": 1, "bo": None})
    result = desk.run("grade --results results --roster roster.csv")
    rows = [row[:2] for row in csv.reader(result.out.splitlines()[1:])]
    assert (result.code, rows) == (INCONCLUSIVE, [["Ana", "1"]])
    assert "bo.xml" in result.err.splitlines()[-1]


def upload(desk, form, student, file, result):
    """Save an upload, and the teacher's result for it if there is one."""
    short = "".join(reversed(student.lower().split()))
    number = STUDENTS.index(student) + 1
    name = form.format(name=student, short=short, id=number, file=file)
    save(desk.folder / "in", {name: junit(True, True) if ".xml" in file else name})
    if result is not None:
        save(desk.folder / "results", {f"{name}.xml": result})
    return desk.folder / "in" / name


def imported(desk, form, grades=("", "", "", "")):
    """Grade the download; return the exit code, the scores to import and the output."""
    head = "Student,ID,Section,Lab 2: Election (7)\nPoints Possible,,,10\n"
    rows = [f"{x},{n + 1},A,{grades[n]}" for n, x in enumerate(STUDENTS)]
    if form == MOODLE:
        head = "Name,Identifier,Maximum Grade,Grade\n"
        rows = [
            f"{x},Participant {n + 1},10,{grades[n]}" for n, x in enumerate(STUDENTS)
        ]
    save(desk.folder, {"export.csv": head + "\n".join(rows)})
    result = desk.run("grade in --results results --roster export.csv -o grades.csv")
    table = csv.reader((desk.folder / "grades.csv").read_text("utf-8").splitlines())
    return result.code, {x[0]: x[-3] for x in table if x[0] in STUDENTS}, result.out


@pytest.mark.parametrize("form", [MOODLE, CANVAS], ids=["moodle", "canvas"])
def test_a_download_gets_scores_from_the_teachers_results_alone(desk, form):
    upload(desk, form, "Ana Lima", "Ana Lima and Bo Wu.java", junit(True, False))
    upload(desk, form, "Cy Li", "election.py", junit(False, False))
    upload(desk, form, "Cy Li", "election.py.xml", None)
    expected = {"Ana Lima": "5", "Bo Wu": "5", "Cy Li": "0"}
    code, cells, output = imported(desk, form)
    assert (code, cells) == (DONE, expected)
    assert says(output, "sub.junit")
    assert says(output, "grade.tests.failed", why="B must <wait>")

    upload(desk, form, "Di Po", "result.xml", None)
    code, cells, output = imported(desk, form)
    assert (code, cells) == (INCONCLUSIVE, expected)
    assert says(output.splitlines()[-1], "sub.tests.none")


@pytest.mark.parametrize("form", [MOODLE, CANVAS], ids=["moodle", "canvas"])
def test_a_second_round_changes_only_the_late_work(desk, form):
    upload(desk, form, "Ana Lima", "election.py", junit(True, True))
    upload(desk, form, "Bo Wu", "election.py", junit(True, False))
    upload(desk, form, "Cy Li", "first.py", junit(True, True)).unlink()
    upload(desk, form, "Cy Li", "second.py", junit(True, False))
    assert imported(desk, form, ("0", "5", "", ""))[:2] == (DONE, {"Cy Li": "5"})
    assert "Ana Lima" in (desk.folder / "grades-replacements.csv").read_text("utf-8")


def test_a_file_without_a_score_holds_back_its_students_other_file(desk):
    upload(desk, CANVAS, "Ana Lima", "election.py", junit(False, False))
    upload(desk, CANVAS, "Ana Lima", "Election.java", "")
    assert imported(desk, CANVAS)[:2] == (INCONCLUSIVE, {})
    assert desk.run("grade in --results results -o pages/").code == INCONCLUSIVE
    assert not list(desk.folder.glob("pages/*"))


@pytest.mark.parametrize("form", [MOODLE, CANVAS], ids=["moodle", "canvas"])
def test_the_same_source_is_a_copy_unless_a_pair_uploads_it(desk, form):
    for student in STUDENTS[:2]:
        path = upload(desk, form, student, "Ana Lima and Bo Wu.py", junit(True))
        path.write_text("ours")
    for student in STUDENTS[2:]:
        upload(desk, form, student, "election.py", junit(True)).write_text("copied")
    assert says(imported(desk, form)[2], "book.sum.copies", count=2)


@pytest.mark.parametrize(
    ("form", "page"),
    [
        (MOODLE, "Ana Lima_1_assignsubmission_file_election.html"),
        (CANVAS, "limaana_1_901_Election.html"),
    ],
)
def test_the_feedback_page_has_the_report_of_a_failed_test(desk, form, page):
    upload(desk, form, "Ana Lima", "Election.java", junit(True, False))
    desk.ok("grade in --results results -o pages/")
    content = (desk.folder / "pages" / page).read_text("utf-8")
    assert "<pre>B must &lt;wait&gt;</pre>" in content
    assert says(unescape(content), "feedback.total", score=1, most=2)


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        ("in", NO_MATCH),
        ("in/own/ana.xml", INCONCLUSIVE),
        ("in --results in", USAGE),
        ("in --results in/own", USAGE),
        ("in --results .", USAGE),
        ("--results in/own/ana.xml", NO_MATCH),
        ("", USAGE),
    ],
)
def test_a_result_among_the_students_files_does_not_count(desk, arguments, code):
    save(desk.folder, {"in/own/ana.xml": junit(True)})
    result = desk.run(f"grade {arguments}")
    assert result.code == code
    assert not says(result.out, "ex.sum")


@pytest.mark.parametrize("name", sorted({"text", *FORMATS} - {"github"}))
def test_every_format_reports_a_result(desk, name):
    save(desk.folder, {"results/ana.xml": junit(True, False, suite="pytest")})
    assert desk.run(f"grade --results results -f {name}").code == DONE
    assert "store" in desk.ok("grade --results results")
    save(desk.folder, {"results/ana.xml": junit(None)})
    result = desk.run(f"grade --results results -f {name}")
    assert result.code == INCONCLUSIVE
    assert says(unescape(result.out).replace("\\", ""), "sub.tests.skipped")
    assert not any(zero in result.out for zero in ('score": 0', ",0,", "0/0", "\n0"))


@pytest.mark.parametrize("form", [MOODLE, CANVAS], ids=["moodle", "canvas"])
def test_a_withdrawn_upload_loses_its_score(desk, form):
    paths = [upload(desk, form, x, "election.py", junit(True)) for x in STUDENTS]
    paths[0].unlink()
    assert imported(desk, form)[:2] == (DONE, dict.fromkeys(STUDENTS[1:], "10"))


def test_an_upload_that_differs_from_the_tested_copy_has_no_score(desk):
    for student in STUDENTS[:2]:
        path = upload(desk, CANVAS, student, "election.py", junit(True))
        save(desk.folder / "results", {path.name: path.read_text()})
    path.write_text("a new version")
    code, cells, output = imported(desk, CANVAS)
    assert (code, cells) == (INCONCLUSIVE, {"Ana Lima": "10"})
    assert says(output, "sub.tests.changed")
