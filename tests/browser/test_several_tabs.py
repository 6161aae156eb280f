"""No work is lost, hidden or credited to the wrong student, whatever the tabs do."""

import gzip
import json
from dataclasses import dataclass, field
from random import Random

import pytest

from labctl.base.console.console import Console
from labctl.classroom.grader.grading import grade
from tests.browser.exercises import answer, hand_in
from tests.browser.levels import click_move, solve_level
from tests.browser.storage import saved_files
from tests.browser.students import change, credited_by, names_shown, text_in_view_of
from tests.browser.tabs import (
    FREEZE_JS,
    SOURCE_JS,
    Tabs,
    finish,
    press_next_button,
    ticked,
    type_code,
)
from tests.browser.test_exercises import saved_state
from tests.released.entries import HERE
from tests.support.messages import wording
from tests.support.seeds import fresh_seeds
from tools.harness.browser.site import ALL_BROWSERS, open_reader

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

EXERCISES = ("start-order", "next-in-line", "kill-leader")
LEVELS = ("two-of-three", "next-leader")
CODE = "code=counter"
ADDRESSES = (
    *(f"exercise={name}" for name in EXERCISES),
    *(f"level={name}" for name in LEVELS),
    CODE,
    CODE,
)
PHONE = (390, 750)
DESKTOP = (1440, 900)
ACTIONS = 24
COPIES_JS = """import('quorumlab/site/saved-labs.js').then((labs) => labs.savedLabs())
  .then((labs) => labs.map(({id}) => `${id}`).filter((id) => id.startsWith('copy')))"""


@dataclass
class Student:
    """What one of the students has entered and achieved."""

    name: str = ""
    partners: list[str] = field(default_factory=list)
    results: dict[str, str] = field(default_factory=dict)  # the points, by address
    solved: set[str] = field(default_factory=set)
    typed: str = ""


class SharedBrowser:
    """Two students take turns, and work in any tab at random."""

    def __init__(self, tabs: Tabs, rng: Random) -> None:
        self.tabs = tabs
        self.reader = tabs.reader
        self.rng = rng
        self.addresses: dict[str, str] = {}  # by tab
        self.student, self.other = Student(), Student()
        self.names: list[str] = []  # all that were ever typed

    def new_name(self) -> str:
        self.names.append(f"Kim{len(self.names):02}")
        return self.names[-1]

    def open_links(self, *addresses: str) -> None:
        self.addresses = {self.tabs.open(address): address for address in addresses}

    def act(self) -> None:
        tab = self.rng.choice(list(self.addresses))
        self.tabs.choose(tab)
        actions = ("work", "go", "reload", "partners", "correct")
        action = self.rng.choices(actions, (4, 5, 1, 2, 1))[0]
        if action == "go":
            self.addresses[tab] = self.rng.choice(ADDRESSES)
            self.tabs.go(self.addresses[tab])
        if action == "reload":
            self.reader.reload()
            self.tabs.settle()
        if action == "partners" and self.student.name:
            self.student.partners = [self.new_name()] * self.rng.choice((0, 1, 1))
            change(self.reader, partners="".join(self.student.partners))
        if action == "correct" and self.student.name:
            self.student.name = self.new_name()
            change(self.reader, name=self.student.name)
        self.work(self.addresses[tab])

    def work_with_a_partner_and_then_alone(self) -> None:
        """Take the steps that chance may have left out."""
        for partners in ([self.new_name()], []):
            for address in (f"exercise={EXERCISES[0]}", f"level={LEVELS[0]}"):
                self.tabs.go(address)
                if self.student.name and self.student.partners != partners:
                    self.student.partners = partners
                    change(self.reader, partners="".join(partners))
                self.work(address)

    def hand_over(self) -> None:
        if not self.student.name:
            return
        self.reader.click("#panel .student")
        self.student, self.other = self.other, self.student
        self.tabs.hand_over("#students button")  # the other student, or else a new one

    def work(self, address: str) -> None:
        kind, _, name = address.partition("=")
        if kind == "code":
            self.work_on_code()
        elif kind == "level":
            self.work_on_level(name)
        else:
            self.work_on_exercise(address, self.rng.choice((1, 3, 40)))

    def work_on_code(self) -> None:
        self.check_code()
        text = f"#{self.rng.randrange(1000)}"
        type_code(self.reader, text)
        self.student.typed = text + self.student.typed
        if self.reader.texts("#code-exercise:not([open])"):
            self.reader.click("#code-exercise summary")
        if self.reader.texts("#code-start"):
            self.give_names("#code-student")
            self.reader.click("#code-start")
        self.check_file("#code-submit")

    def work_on_level(self, name: str) -> None:
        if name not in self.student.solved:
            self.check_name_in_view("#level-hint")
            solve_level(self.reader, name)
            self.student.solved.add(name)
        if self.student.name:
            self.check_file("#level-hand-in")

    def work_on_exercise(self, address: str, clicks: int) -> None:
        reader, results = self.reader, self.student.results
        if address in results:
            assert self.points() == results[address]
        self.give_names("#student")
        for _ in range(clicks):
            if reader.texts("#card .question"):
                self.check_name_in_view(".question button")
            if not press_next_button(reader):
                break
        if reader.texts("#ex-result"):
            results[address] = self.points()
        elif reader.texts("#ex-menu:not([open])"):
            reader.click("#ex-menu summary")
        self.check_file("#ex-submit")

    def points(self) -> str:
        (result,) = self.reader.texts("#ex-result")
        return result.removesuffix(self.reader.texts("#ex-result small")[0])

    def give_names(self, name_field: str) -> None:
        if not self.student.name:
            self.student.name = self.new_name()
            self.student.partners = [self.new_name()]
            self.reader.fill(name_field, self.student.name)
            self.reader.fill(f"{name_field}-partners", self.student.partners[0])

    def check_name_in_view(self, selector: str) -> None:
        assert self.student.name in text_in_view_of(self.reader, selector)

    def check_file(self, selector: str) -> None:
        shown = names_shown(self.reader, self.names)
        credited = credited_by(self.reader, selector)
        assert credited == [self.student.name, *self.student.partners]
        assert set(credited) == shown

    def check_code(self) -> None:
        source = self.reader.page.evaluate(f"{SOURCE_JS}.value")
        assert source.startswith(f'{self.student.typed}"""')

    def check_everything(self) -> None:
        tabs, reader = self.tabs, self.reader
        tabs.go("exercises=all")
        finished = {address.partition("=")[2] for address in self.student.results}
        reader.page.until("Boolean(document.querySelector('#ex-list'))")
        tabs.settle()
        assert ticked(reader) == finished
        tabs.go("levels")
        assert set(reader.texts(".tile[data-solved] code")) == self.student.solved
        assert reader.page.evaluate(COPIES_JS) == []
        tabs.go(CODE)
        self.check_code()


@pytest.mark.full
@pytest.mark.long(in_full=[f"{browser}-1" for browser in ALL_BROWSERS])
@pytest.mark.parametrize("seed", [1, *fresh_seeds(2)])
@pytest.mark.parametrize("browser", ALL_BROWSERS)
def test_work_survives_tabs_reloads_and_restarts(browser, seed, url, tmp_path):
    rng = Random(seed)
    with open_reader(browser, tmp_path) as reader:
        size = rng.choice((PHONE, DESKTOP)) if browser == "chromium" else DESKTOP
        tabs = Tabs(reader, url, size)
        shared = SharedBrowser(tabs, rng)
        for _ in range(2):
            shared.open_links(*rng.choices(ADDRESSES, k=rng.choice((2, 3))))
            turn = rng.randrange(3, ACTIONS // 2)
            for number in range(ACTIONS // 2):
                if number == turn:
                    shared.hand_over()
                shared.act()
            for tab in tabs.handles:
                tabs.choose(tab)
                shared.check_everything()
            tabs.restart_browser()
        tabs.open("levels")
        shared.check_everything()
        shared.work_with_a_partner_and_then_alone()


@pytest.mark.full
def test_three_links_opened_at_once_on_a_phone_are_all_handed_in(url, tmp_path):
    with open_reader("chromium", tmp_path) as reader:
        tabs = Tabs(reader, url, PHONE)
        handles = [tabs.open(f"exercise={name}") for name in EXERCISES]
        for handle in handles:
            tabs.choose(handle)
            finish(reader)
        tabs.restart_browser()
        tabs.open("exercises=all")
        assert ticked(reader) == set(EXERCISES)
        for name in EXERCISES:
            tabs.go(f"exercise={name}")
            file = tmp_path / hand_in(reader)
            file.write_bytes(saved_files(saved_state(reader))[f"files/{file.name}"])
            graded = grade(file, Console("en"))
            assert (graded.student, graded.why, graded.unfinished) == ("Ada", None, {})


@pytest.fixture
def tabs(still_reader, url):
    tabs = Tabs(still_reader, url)
    yield tabs
    tabs.close_all()


def my_labs(reader) -> list[str]:
    reader.click("#labs")
    reader.page.until("document.querySelector('dialog').open")
    return reader.texts(".saved-lab code")


def dismiss_dialog(reader) -> str:
    (text,) = reader.texts("dialog[open] #dialog-body")
    reader.click("#dialog form button")
    return text


def test_click_in_a_tab_that_fell_behind_shows_the_finished_attempt(tabs):
    reader = tabs.reader
    behind = tabs.open("exercise=next-in-line")
    while not reader.texts("#ex-run"):
        press_next_button(reader)
    reader.page.evaluate(FREEZE_JS)
    tabs.open("exercise=next-in-line")
    result = finish(reader)
    commands = reader.commands
    tabs.choose(behind)
    reader.click("#ex-run")
    assert reader.texts("#ex-result") == [result]
    assert dismiss_dialog(reader) == wording("tab.ex.elsewhere")
    assert reader.commands == commands
    assert len(my_labs(reader)) == 1


# Python answers this request only after `release()`.
HOLD_JS = """{
  const {python} = quorumlab.session;
  const request = python.request.bind(python);
  const released = new Promise((resolve) => (window.release = resolve));
  python.request = async (target, body) => {
    if (target === "%s") {
      window.isHeld = true;
      await released;
    }
    return request(target, body);
  };
  null;
}"""
LAST_ANSWER_JS = "void document.querySelector('.question button:last-child').click()"


@pytest.mark.full
@pytest.mark.parametrize(
    ("held", "message", "copies"),
    [("save", "tab.ex.conflict.kept", 1), ("restore", "tab.ex.elsewhere", 0)],
)
def test_tab_whose_answer_came_second_says_so(tabs, held, message, copies):
    """It answers just before the other tab does, or while it is catching up."""
    reader, page = tabs.reader, tabs.page
    loser = tabs.open("exercise=kill-leader")
    press_next_button(reader)
    page.evaluate(HOLD_JS % held)
    if held == "save":
        page.evaluate(LAST_ANSWER_JS)
    tabs.open("exercise=kill-leader")
    answer(reader)
    predicted = reader.texts(".predicted")
    page.driver.switch_to.window(loser)
    page.until("window.isHeld")
    if held == "restore":
        page.evaluate(LAST_ANSWER_JS)
    page.evaluate("void release()")
    tabs.settle()
    assert dismiss_dialog(reader) == wording(message)
    assert reader.texts(".predicted") == predicted
    assert len(page.evaluate(COPIES_JS)) == copies


@pytest.mark.full
def test_visible_tab_that_follows_saves_nothing(tabs):
    reader, page = tabs.reader, tabs.page
    follower = tabs.open("exercise=kill-leader")
    page.evaluate(FREEZE_JS.replace("true", "false"))  # as in a second window
    page.evaluate(HOLD_JS % "save")
    tabs.open("exercise=kill-leader")
    result = finish(reader)
    page.driver.switch_to.window(follower)
    page.until("window.isHeld || Boolean(document.querySelector('#ex-result'))")
    assert not page.evaluate("Boolean(window.isHeld)")
    tabs.settle()
    assert reader.texts("#ex-result") == [result]
    assert page.evaluate(COPIES_JS) == []
    tabs.go("exercises=all")
    assert ticked(reader) == {"kill-leader"}


@pytest.mark.full
def test_deleting_one_exercise_keeps_the_other(tabs):
    reader = tabs.reader
    tabs.open("exercise=start-order")
    finish(reader)
    reader.type("ex start next-in-line")
    finish(reader)
    assert "✓ start-order" in reader.type("ex ls")
    assert len(my_labs(reader)) == 2
    reader.page.evaluate("window.confirm = () => true")
    reader.click(".saved-lab > :last-child")
    reader.page.until("document.querySelectorAll('.saved-lab').length === 1")
    reader.page.until("Boolean(document.querySelector('#ex-list'))")
    tabs.settle()
    assert ticked(reader) == {"start-order"}


@pytest.mark.full
def test_key_in_a_tab_that_missed_a_change_keeps_the_code(tabs):
    reader = tabs.reader
    tabs.open(CODE)
    # A page gets no event for its own write, and a frozen tab none for any.
    reader.page.evaluate("localStorage['quorumlab /lab/ code counter'] = '\"mine\"'")
    type_code(reader, " ")
    assert reader.texts("#code-error") == [wording("tab.code.elsewhere")]
    reader.reload()
    assert reader.page.evaluate(f"{SOURCE_JS}.value") == "mine"


@pytest.mark.full
def test_level_is_solved_although_the_player_leaves_during_the_winning_move(
    animated_reader, url
):
    reader = animated_reader
    reader.visit(f"{url}#level=two-of-three")
    click_move(reader, "labctl start 1")
    reader.click("#moves [data-move=write]")
    assert not reader.texts(".success")
    reader.click("#to-levels")
    assert reader.texts(".tile[data-solved] code") == ["two-of-three"]


@pytest.mark.full
def test_forked_copies_of_a_release_open_with_the_furthest_of_each_attempt(tabs):
    """In 0.9.0, two tabs finished exercises, and the newest ran only one command."""
    reader = tabs.reader
    labs = json.loads(gzip.decompress((HERE / "eb7b50e3a/forks.json.gz").read_bytes()))
    tabs.open("levels")
    for lab in labs:
        save = f"(labs) => labs.saveLab({json.dumps(lab)}, null)"
        reader.page.evaluate(f"import('quorumlab/site/saved-labs.js').then({save})")
    tabs.open("exercises=all")
    assert ticked(reader) == set(EXERCISES)
    for name in EXERCISES:
        tabs.go(f"exercise={name}")
        assert reader.texts("#ex-result")
    rows = my_labs(reader)
    other = wording("tab.labs.copy", title="The leader dies")
    assert (len(rows), rows.count(other)) == (5, 2)
    reader.page.evaluate("window.confirm = (text) => Boolean(window.asked = text)")
    reader.click(".saved-lab > :first-child", rows.index(other))
    assert reader.page.evaluate("asked") == wording("tab.labs.copy.sure")
    reader.page.until("Boolean(document.querySelector('#ex-run'))")
    tabs.settle()
    swapped = my_labs(reader)
    assert sorted(swapped) == sorted(rows)
    oldest = max(index for index, row in enumerate(swapped) if row == other)
    reader.click(".saved-lab > :first-child", oldest)
    reader.page.until("Boolean(document.querySelector('#ex-result'))")
