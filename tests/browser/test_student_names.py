"""A student corrects a name, and the next one begins without deleting anything."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts.submission import PARTNERS_MAX
from labctl.classroom.grader.grading import grade
from labctl.classroom.lms.identify import RosterIndex
from labctl.classroom.lms.name_lists import split_names
from labctl.classroom.lms.roster import Roster, Student
from tests.browser.axe import axe_violations, load_axe
from tests.browser.exercises import begin, hand_in
from tests.browser.levels import solve_level
from tests.browser.students import (
    change,
    credited_by,
    text_in_view_while_scrolling,
    working,
)
from tests.browser.tabs import SOURCE_JS, Tabs, finish, ticked, type_code
from tests.support.messages import wording
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow, pytest.mark.full]


def hand_over(tabs, selector):
    tabs.reader.click(".student")
    tabs.hand_over(selector)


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
    reader.click("#student-save")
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


@pytest.mark.parametrize("size", [(390, 600), (1366, 650)], ids=["phone", "laptop"])
def test_name_never_scrolls_out_of_view_while_work_is_recorded(still_reader, url, size):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#exercise=kill-leader", size)
    begin(reader, "kill-leader")
    nameless = []
    for address in (
        "exercise=kill-leader",
        "level=two-of-three",
        "code=counter",
        "course=election",
    ):
        tabs.go(address)
        if not all("Ada" in text for text in text_in_view_while_scrolling(reader)):
            nameless.append(address)
    assert nameless == []


def test_dialog_takes_no_more_partners_than_the_grader_credits(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercise=start-order")
    begin(reader, "start-order")
    names = [f"{family}和平" for family in "赵钱孙李周吴郑王"][: PARTNERS_MAX + 1]
    students = [Student(line, {"name": name}) for line, name in enumerate(names)]
    index = RosterIndex(Roster({"name": "name"}, students))
    for separator in ("; ", ", ", " & ", " and ", " 与 ", *"；，、/+和"):
        too_many, allowed = separator.join(names), separator.join(names[1:])
        assert split_names(too_many, index) == names
        before = working(reader)
        reader.click("#panel .student")
        for partners, shown in ((too_many, before), (allowed, f"Ada; {allowed}")):
            reader.paste("#student-name-partners", partners)
            reader.click("#student-save")
            assert working(reader) == shown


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


def test_another_name_changes_nothing_until_the_student_chooses(still_reader, url):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#exercise=start-order")
    finish(reader, "Ada")
    change(reader, partners="Cy")
    result = reader.texts("#ex-result")
    tabs.go("level=two-of-three")
    solve_level(reader, "two-of-three")
    reader.click("#panel .student")
    reader.paste("#student-name", "Bo")
    reader.page.press("Enter")
    assert working(reader) == "Ada; Cy"
    tabs.hand_over("#student-new")
    assert working(reader) == "Bo"
    reader.click("#panel .student")
    reader.paste("#student-name", "Ada")
    reader.click("#student-save")
    assert reader.page.evaluate("document.querySelector('#student-name:invalid').value")
    tabs.hand_over("#students button")
    tabs.go("exercise=start-order")
    assert reader.texts("#ex-result") == result


def test_names_typed_in_the_terminal_are_the_ones_on_the_screen(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercises=all")
    reader.type("ex start kill-leader --student Ada")
    reader.type("ex submit --partner Bo")
    assert working(reader) == "Ada; Bo"
    change(reader, "Ida", "Cy")
    reader.type("ex start start-order")
    reader.type("ex submit")
    assert credited_by(reader, "#screen pre:last-child .file") == ["Ida", "Cy"]


def test_partners_that_a_release_stored_count_until_they_are_changed(still_reader, url):
    reader, tabs = still_reader, Tabs(still_reader, url)
    reader.visit(f"{url}#exercises=all")
    stored = {"student": "Ada", "partners kill-leader": "Bo", "last partners": "Cy"}
    for name, value in stored.items():
        reader.page.evaluate(f"localStorage['quorumlab /lab/ {name}'] = '\"{value}\"'")
    for name, partner in (("start-order", "Cy"), ("kill-leader", "Bo")):
        begin(reader, name)
        assert working(reader) == f"Ada; {partner}"
        reader.click("#ex-menu summary")
        assert credited_by(reader, "#ex-submit") == ["Ada", partner]
    change(reader, partners="")
    reader.click("#ex-menu summary")
    assert credited_by(reader, "#ex-submit") == ["Ada"]
    tabs.go("exercise=start-order")
    assert working(reader) == "Ada"


def test_names_last_until_a_reload_in_a_browser_that_stores_nothing(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#exercises=all")
    reader.page.evaluate("void (Storage.prototype.setItem = () => { throw Error(); })")
    begin(reader, "kill-leader")
    change(reader, "Ida", "Bo")
    reader.click("#ex-menu summary")
    assert credited_by(reader, "#ex-submit") == ["Ida", "Bo"]
