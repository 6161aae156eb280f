"""A student corrects a name, and the next one begins without deleting anything."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.grader.grading import grade
from tests.browser.axe import axe_violations, load_axe
from tests.browser.exercises import hand_in
from tests.browser.tabs import SOURCE_JS, Tabs, finish, ticked, type_code
from tests.support.messages import wording
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow, pytest.mark.full]


def hand_over(tabs, selector):
    tabs.reader.click(".student")
    choose(tabs, selector)


def choose(tabs, selector):
    tabs.page.evaluate("void (window.isOldPage = true)")
    tabs.page.evaluate(
        f"void setTimeout(() => document.querySelector('{selector}').click())"
    )
    tabs.page.until("!window.isOldPage && document.body.dataset.status === 'ready'")
    tabs.settle()


def test_corrected_name_signs_every_attempt_and_keeps_its_points(still_reader, url):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#exercise=start-order")
    finish(reader, "Mai Chen")
    points = reader.texts("#card h2 small")
    tabs.go("code=counter&as=exercise")
    reader.click("#code-start")
    tabs.go("exercise=next-in-line")
    finish(reader)
    reader.click(".student")
    load_axe(reader.page)
    assert axe_violations(reader.page) == []
    reader.paste("#student-name", "Mei Chen")
    reader.click("#student-correct")
    assert reader.texts("#ex-result small") == [
        wording("tab.ex.signed", names="Mei Chen")
    ]
    tabs.go("exercise=start-order")
    assert reader.texts("#card h2 small") == points
    files = [reader.downloads / hand_in(reader)]
    tabs.go("code=counter")
    reader.click("#code-submit")
    files.append(reader.downloads / "write-recipes-Mei_Chen.sub.gz")
    wait_for(lambda: all(file.exists() for file in files), "the downloads")
    for graded in (grade(file, Console("en")) for file in files):
        assert (graded.student, graded.why) == ("Mei Chen", None)


def test_next_student_begins_afresh_and_the_first_finds_everything(still_reader, url):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#code=counter")
    type_code(reader, "#a")
    tabs.go("exercise=start-order")
    result = finish(reader, "Ada")
    hand_over(tabs, "#student-new")
    assert reader.page.evaluate("document.querySelector('#student').value") == ""
    tabs.go("code=counter")
    assert not reader.page.evaluate(f"{SOURCE_JS}.value").startswith("#a")
    tabs.go("exercise=next-in-line")
    assert "Bo" in finish(reader, "Bo")
    tabs.go("exercises=all")
    assert ticked(reader) == {"next-in-line"}
    hand_over(tabs, "#students button")
    assert ticked(reader) == {"start-order"}
    tabs.go("exercise=start-order")
    assert reader.texts("#ex-result") == [result]
    tabs.go("code=counter")
    assert reader.page.evaluate(f"{SOURCE_JS}.value").startswith("#a")


def test_another_name_on_a_start_form_changes_nothing_until_the_student_chooses(
    still_reader, url
):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#exercise=start-order")
    result = finish(reader, "Ada")
    tabs.go("exercise=next-in-line")
    reader.paste("#student", "Bo")
    reader.click("#ex-begin")
    reader.click("#student-name")
    reader.page.press("Enter")
    choose(tabs, "#student-new")
    assert reader.page.evaluate("document.querySelector('#student').value") == "Bo"
    reader.click(".student")
    reader.paste("#student-name", "Ada")
    reader.click("#student-correct")
    assert reader.page.evaluate("document.querySelector('#student-name:invalid').value")
    choose(tabs, "#students button")
    tabs.go("exercise=start-order")
    assert reader.texts("#ex-result") == [result]
