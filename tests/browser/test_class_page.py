"""The class results page in a real browser: lost points and their diagrams."""

from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.classroom.exercises.exercise import THINKING_SCALE
from labctl.classroom.grader.grading import grade
from labctl.classroom.reports import student_page
from labctl.classroom.reports.page import render
from tests.browser.axe import axe_violations, load_axe
from tests.browser.test_exported_page import VIEWPORT_SIZES, screenshot_path
from tests.labctl.classroom.handing_in import hand_in, solved, submissions
from tools.harness.browser.chromium import Page

pytestmark = pytest.mark.browser

EXERCISE = "kill-leader"
WRONG_ANSWER_BY_STUDENT = {  # whose prediction differs from the right one, and how
    "ada": ("", "", ""),
    "bob": ("equal", "next", "1"),
    "eve": ("newer", "next", "3"),
    "kim": ("newer", "next", "3"),
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Four students' submissions, and one file that is not a submission."""
    found = tmp_path_factory.mktemp("class")
    for student, wrong_answer in WRONG_ANSWER_BY_STUDENT.items():
        records = solved(EXERCISE, student, wrong_answer)
        hand_in(found, EXERCISE, student, records, scale=THINKING_SCALE)
    (found / "notes.sub.gz").touch()
    return found


@pytest.mark.parametrize("lang", ["en", "zh"])
def test_class_page_fits_the_window_in_screenshots(
    browser: Page,
    folder: Path,
    tmp_path: Path,
    lang: str,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.chdir(folder)  # the picture names no folder of this machine
    graded = [grade(path, Console(lang)) for path in submissions(Path())]
    file = tmp_path / "class.html"
    file.write_text(render(graded, lang), encoding="utf-8")
    browser.open_fresh_tab()
    for name, (width, height) in VIEWPORT_SIZES.items():
        browser.set_size(width, height, is_phone=name == "phone")
        browser.open(file.as_uri())
        assert browser.evaluate("document.documentElement.scrollWidth") <= width
    browser.set_size(1920, 1080)
    projected = browser.evaluate("document.body.innerText")
    assert not [name for name in WRONG_ANSWER_BY_STUDENT if name in projected.split()]
    size_js = "getComputedStyle(document.querySelector('section .f')).fontSize"
    assert browser.evaluate(f"parseFloat({size_js})") >= 28
    browser.set_size(1024, 900)
    browser.open(file.as_uri())
    browser.evaluate("document.querySelector('summary').click()")
    browser.evaluate("document.querySelectorAll('td details')[1].open = true")
    browser.until("document.querySelector('td details[open] img').naturalWidth > 300")
    assert "eve" in browser.evaluate("document.body.innerText").split()
    load_axe(browser)
    assert axe_violations(browser) == []
    end = "" if lang == "en" else ".zh"
    browser.picture(screenshot_path(tmp_path, f"class{end}.png"))
    assert browser.console_errors == []
    assert [r for r in browser.requests if not r.startswith(("file:", "data:"))] == []


def test_feedback_page_fits_a_phone(
    browser: Page, folder: Path, tmp_path: Path
) -> None:
    result = grade(folder / f"{EXERCISE}-eve.sub.gz", Console("zh"))
    file = tmp_path / "eve.html"
    file.write_text(student_page.render(result, "eve"), encoding="utf-8")
    width, height = VIEWPORT_SIZES["phone"]
    browser.open_fresh_tab()
    browser.set_size(width, height, is_phone=True)
    browser.open(file.as_uri())
    browser.until("document.querySelector('img').naturalWidth > 300")
    assert browser.evaluate("document.documentElement.scrollWidth") <= width
    load_axe(browser)
    assert axe_violations(browser) == []
    assert [r for r in browser.requests if not r.startswith(("file:", "data:"))] == []
