"""`grade -o FOLDER/` writes a private page for each student, for an LMS to return."""

import base64
import html
import re
import zipfile
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.classroom.attempts import code_checks
from labctl.classroom.exercises import library, reading
from labctl.classroom.exercises.course import CHAPTER_OF, OPTIONAL
from labctl.core.execution.sandbox import Sandbox
from labctl.core.glossary.explain import find_term
from labctl.site.build import bundle_and_contents
from tests.labctl.classroom.own_exercise import EXERCISE, ok, save, submission
from tests.support.messages import says, wording


@pytest.fixture(scope="module")
def right(tmp_path_factory):
    return submission(tmp_path_factory.mktemp("ana"), "Ana Lima", "--partner=Cy Young")


@pytest.fixture(scope="module")
def wrong(tmp_path_factory):
    return submission(tmp_path_factory.mktemp("wei"), "张伟", "--lang=zh", leader=3)


@pytest.fixture
def box(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LABCTL_EXERCISES", str(save(tmp_path, EXERCISE).parent))
    with Sandbox() as box:
        yield box


def pages_of(box, files, code=0):
    with zipfile.ZipFile("download.zip", "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    result = box.run(["grade", "download.zip", "-o", "feedback/"])
    assert result.code == code, result
    return {path.name: path.read_text("utf-8") for path in Path("feedback").iterdir()}


def test_page_gives_the_reasons_in_the_language_of_the_attempt(box, right, wrong):
    pages = pages_of(box, {"ana.sub.gz": right, "wei.sub.gz": wrong})
    ana, wei = pages["ana.html"], pages["wei.html"]
    for words in ("4.5 of 5", "Hints cost 0.5", "Two of three", "Why more than half"):
        assert words in ana
    for words in ("张伟", "1.5/5", "你预测的是 n3", "实际是 n2", "为什么是过半"):
        assert words in wei
    assert ("leads epoch" in ana, "leads epoch" in wei) == (True, False)
    assert (ana.count("<img"), wei.count("<img")) == (0, 1)


def test_page_holds_no_other_name_and_no_suspicion(box, right, wrong):
    files = {
        "Bo Wu_7_assignsubmission_file/mine-Ana_Lima.sub.gz": right,
        "Di Eng_8_assignsubmission_file/张伟.sub.gz": wrong,
        "Ed Fox_9_assignsubmission_file/张伟.sub.gz": wrong,
    }
    pages = pages_of(box, files)
    assert "same work as" in ok(box, "grade", "download.zip")
    private = "Bo Wu|Di Eng|Ed Fox|Lima|Young|张伟|同一份|same work"
    assert len(pages) == len(files)
    for name, page in pages.items():
        assert re.findall(private, page) == [name.partition("_")[0]]


def test_moodle_finds_the_participant_and_gets_the_best_file(box, right, wrong):
    files = {
        "Ana Lima_31_assignsubmission_file/a.sub.gz": wrong,
        "Ana Lima_31_assignsubmission_file/b.sub.gz": right,
        "张伟_32_assignsubmission_file_/work.zip/c.sub.gz": wrong,
        "张伟_33_assignsubmission_file_d_1_2.sub.gz": wrong,
    }
    pages = {
        tuple(name.split("_", 4)[1:]): page
        for name, page in pages_of(box, files).items()
    }
    ending = ("assignsubmission", "file", "mine.html")
    assert sorted(pages) == [(number, *ending) for number in ("31", "32", "33")]
    assert "4.5 of 5" in pages["31", *ending]


def test_canvas_finds_the_student_and_the_upload(box, right, wrong):
    files = {
        "limaana_LATE_11_900_mine-Ana.sub.gz": right,
        "张伟_12_901_7_8.sub.gz": wrong,
        "张伟_13_902_work.zip/inner/mine.sub.gz": wrong,
    }
    ids = [
        [part for part in name.split("_") if part.isdecimal()][:2]
        for name in pages_of(box, files)
    ]
    assert sorted(ids) == [["11", "900"], ["12", "901"], ["13", "902"]]


def test_names_in_an_archive_neither_collide_nor_leave_the_folder(box, wrong):
    names = ("a/w.sub.gz", "a-w.sub.gz", "A-W.sub", "../../w.sub.gz", "/tmp/w.sub.gz")
    assert len(pages_of(box, dict.fromkeys(names, wrong))) == len(names)


def test_texts_stay_text(box, right, tmp_path):
    save(tmp_path, EXERCISE.replace("Two of three", "<script>`<b>`"))
    (page,) = pages_of(box, {"<i>_5_assignsubmission_file/a.sub.gz": right}).values()
    assert "&lt;script&gt;<code>&lt;b&gt;</code>" in page
    assert not re.search("<script|<i>|<b>", page)


def test_refused_submission_gets_no_page(box, right):
    assert list(pages_of(box, {"a.sub.gz": right, "b.sub.gz": b"x"}, 9)) == ["a.html"]


@pytest.mark.parametrize("option", ["--format=csv", "--json", "--roster=class.csv"])
def test_folder_is_refused_for_other_reports(box, right, option):
    Path("a.sub.gz").write_bytes(right)
    result = box.run(["grade", "a.sub.gz", option, "-o", "out/"])
    assert (result.code, "is a folder" in result.err) == (2, True)
    assert not Path("out").exists()


def test_sections_exist_in_both_languages_and_match_the_course():
    for number, heading, names in reading.SECTIONS:
        assert reading.section(number, heading, "en").heading == heading
        assert not reading.section(number, heading, "zh").heading.isascii()
        for name in set(names.split()) - OPTIONAL:
            assert CHAPTER_OF.get(name, number) == number


@pytest.mark.slow
def test_every_bundled_exercise_has_a_section_and_every_name_is_known():
    exercises = [library.find(str(x)) for x in library.files() + library.code_files()]
    names = {name for *_, names in reading.SECTIONS for name in names.split()}
    ids = {exercise.id for exercise in exercises}
    assert ids <= names
    assert all(find_term(term) == term for term in names - ids)
    assert reading.sections_for(library.find("two-of-three"), "en")


def test_copied_file_without_an_lms_does_not_name_its_signer(box, wrong):
    pages = pages_of(box, {"wei.sub.gz": wrong, "colin.sub.gz": wrong})
    assert ["张伟" in page for page in pages.values()] == [False, False]


def test_student_who_gave_up_after_a_wrong_prediction_gets_the_answer(box):
    ok(box, "ex", "start", "mine", "--student", "Bob")
    ok(box, "ex", "predict", 2)
    ok(box, "ex", "predict", "lost")
    ok(box, "ex", "submit", "-o", "bob.sub.gz", "--yes")
    (page,) = pages_of(box, {"bob.sub.gz": Path("bob.sub.gz").read_bytes()}).values()
    assert page.count("it was") == page.count("mark failed") > 0


def test_site_refuses_an_exercise_that_only_the_fast_parser_reads(tmp_path):
    asking = EXERCISE.replace("steps:", "title: {en: Who leads?, zh: 谁}\nsteps:", 1)
    save(tmp_path, re.sub(r"(?m)^title: (?!{en: Who).*\n", "", asking))
    with pytest.raises(LabError, match="a browser cannot read line"):
        bundle_and_contents(None, tmp_path, Console("en"))


def page_after(box, *lines):
    for line in lines:
        box.run(line)
    ok(box, "ex", "submit", "-o", "w.sub.gz")
    (page,) = pages_of(box, {"w.sub.gz": Path("w.sub.gz").read_bytes()}).values()
    return page


def test_picture_of_an_election_has_the_votes_and_circles_the_winner(box, wrong):
    (page,) = pages_of(box, {"w.sub.gz": wrong}).values()
    wide, narrow = re.findall(r"base64,([\w+/=]+)", page)
    for encoded in (wide, narrow):
        picture = ET.fromstring(base64.b64decode(encoded))
        labels = {item.text: item.get("x") for item in picture.iterfind(".//{*}text")}
        (circle,) = picture.iterfind("*[@data-focus]")
        assert "n2 (0, 0x0)" in labels
        assert circle.get("cx") == labels["n2"]
        assert f"e{circle.get('data-focus')} n2 ▲" in page
    assert re.search(r"以 e\d+ 这类编号", page)


@pytest.mark.system
@pytest.mark.parametrize(
    ("lines", "key", "params"),
    [
        (["up", "ex predict 2", "kill 1"], "feedback.late", {}),
        (["up"], "feedback.stopped", {"command": "labctl kill 1"}),
        (["up", "kill 9"], "feedback.command.refused", {"command": "labctl kill 9"}),
        (["up", "kill 1 2", "do 'create /x 1'"], "feedback.command.unserved", {}),
        (["up", "kill 3"], "blocked.down.instead", {"command": "labctl kill 1"}),
        (
            ["up", "kill 1", "do 'create /x/y 1'"],
            "feedback.command.failed",
            {"errors": "create /x/y: NO_NODE"},
        ),
        (["up --nodes 2"], "blocked.size", {"needs": 3}),
    ],
)
def test_mark_that_no_event_decided_has_a_reason_and_no_picture(
    box, lines, key, params
):
    page = page_after(box, "ex start mine", *lines)
    assert says(html.unescape(page), key, **params)
    assert "<img" not in page


@pytest.mark.system
@pytest.mark.parametrize(
    ("body", "reason"),
    [
        (
            'return zk.get("/config")[0]',
            wording("recipes.harm.raise", client="A", error="ConnectionLoss"),
        ),
        ('raise KeyError("<script>")', "&lt;script&gt;"),
        ("return (", "was never closed"),
    ],
    ids=["uncaught", "markup", "syntax"],
)
def test_lost_stage_of_code_has_the_report_of_the_last_check(box, body, reason):
    path = Path("Ana Lima", "reader.py")
    path.parent.mkdir()
    ok(box, "ex", "start", "read-latest")
    for line in ("return 1 / 0", body):
        path.write_text(f"def read_latest(zk):\n    {line}\n")
        box.run(["code", "check", str(path)])
    page = page_after(box)
    (report,) = re.findall("<pre>(.*?)</pre>", page, re.DOTALL)
    assert reason in report
    assert "reader.py:2" in report
    assert says(html.unescape(page), "feedback.code.not-run")
    assert not re.search("Lima|<script|ZeroDivision", page)
    assert "reader.py:2" in ok(box, "grade", "w.sub.gz", "--format", "gradescope")


@pytest.mark.system
@pytest.mark.parametrize("report", [None, {"en": 1}])
def test_code_without_a_report_says_how_to_get_one(box, monkeypatch, report):
    assert says(page_after(box, "ex start read-latest"), "feedback.code.unchecked")
    monkeypatch.setattr(code_checks, "printed_report", lambda *_: report)
    Path("reader.py").write_text("def read_latest(zk): 1 / 0")
    assert says(page_after(box, "code check reader.py"), "feedback.code.no-report")
