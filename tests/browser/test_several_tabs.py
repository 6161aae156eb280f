"""No finished work and no typed code is lost or hidden, whatever the tabs do."""

import gzip
import json
from random import Random

import pytest

from labctl.base.console.console import Console
from labctl.classroom.grader.grading import grade
from tests.browser.exercises import hand_in
from tests.browser.levels import click_move, solve_level
from tests.browser.storage import saved_files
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
ACTIONS = 24


class Student:
    """Works in any tab at random, and remembers what has been achieved."""

    def __init__(self, tabs: Tabs, rng: Random) -> None:
        self.tabs = tabs
        self.reader = tabs.reader
        self.rng = rng
        self.addresses: dict[str, str] = {}  # by tab
        self.results: dict[str, str] = {}  # by address
        self.solved: set[str] = set()
        self.typed = ""

    def open_links(self, *addresses: str) -> None:
        self.addresses = {self.tabs.open(address): address for address in addresses}

    def act(self) -> None:
        tab = self.rng.choice(list(self.addresses))
        self.tabs.choose(tab)
        action = self.rng.choices(("work", "go", "reload"), (5, 4, 1))[0]
        if action == "go":
            self.addresses[tab] = self.rng.choice(ADDRESSES)
            self.tabs.go(self.addresses[tab])
        if action == "reload":
            self.reader.reload()
            self.tabs.settle()
        self.work(self.addresses[tab])

    def work(self, address: str) -> None:
        kind, _, name = address.partition("=")
        if kind == "code":
            self.check_code()
            text = f"#{self.rng.randrange(1000)}"
            type_code(self.reader, text)
            self.typed = text + self.typed
        elif kind == "level" and name not in self.solved:
            solve_level(self.reader, name)
            self.solved.add(name)
        elif kind == "exercise":
            self.work_on_exercise(address, self.rng.choice((1, 3, 40)))

    def work_on_exercise(self, address: str, clicks: int) -> None:
        if address in self.results:
            assert self.reader.texts("#ex-result") == [self.results[address]]
        for _ in range(clicks):
            if not press_next_button(self.reader):
                break
        for result in self.reader.texts("#ex-result"):
            self.results[address] = result

    def check_code(self) -> None:
        source = self.reader.page.evaluate(f"{SOURCE_JS}.value")
        assert source.startswith(f'{self.typed}"""')

    def check_everything(self) -> None:
        tabs, reader = self.tabs, self.reader
        tabs.go("exercises=all")
        finished = {address.partition("=")[2] for address in self.results}
        reader.page.until("Boolean(document.querySelector('#ex-list'))")
        tabs.settle()
        assert ticked(reader) == finished
        tabs.go("levels")
        assert set(reader.texts(".tile[data-solved] code")) == self.solved
        tabs.go(CODE)
        self.check_code()


@pytest.mark.full
@pytest.mark.long(in_full=[f"{browser}-1" for browser in ALL_BROWSERS])
@pytest.mark.parametrize("seed", [1, *fresh_seeds(2)])
@pytest.mark.parametrize("browser", ALL_BROWSERS)
def test_work_survives_tabs_reloads_and_restarts(browser, seed, url, tmp_path):
    rng = Random(seed)
    with open_reader(browser, tmp_path) as reader:
        tabs = Tabs(reader, url)
        student = Student(tabs, rng)
        for _ in range(2):
            student.open_links(*rng.choices(ADDRESSES, k=rng.choice((2, 3))))
            for _ in range(ACTIONS // 2):
                student.act()
            for tab in tabs.handles:
                tabs.choose(tab)
                student.check_everything()
            tabs.restart_browser()
        tabs.open("levels")
        student.check_everything()
        assert student.results or student.solved or student.typed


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
    assert reader.texts("#notice") == [wording("tab.ex.elsewhere")]
    assert reader.commands == commands
    assert len(my_labs(reader)) == 1


@pytest.mark.full
def test_save_that_loses_a_race_is_kept_as_another_version(tabs):
    reader = tabs.reader
    tabs.open("exercise=kill-leader")
    press_next_button(reader)
    reader.page.evaluate("void (window.begun = quorumlab.lab.saved)")
    press_next_button(reader)
    reader.page.evaluate(
        "import('quorumlab/site/attempts.js').then((attempts) =>"
        " attempts.saveAttempt({...begun, savedAt: Date.now()}, begun))"
    )
    reader.reload()
    assert reader.texts("#ex-run code") == ["labctl up --nodes 5"]
    title = "The leader dies"
    assert my_labs(reader) == [wording("tab.labs.copy", title=title), title]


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
    reader.click(".saved-lab > :first-child", rows.index(other))
    reader.page.until("Boolean(document.querySelector('#ex-run'))")
    tabs.settle()
    swapped = my_labs(reader)
    assert sorted(swapped) == sorted(rows)
    oldest = max(index for index, row in enumerate(swapped) if row == other)
    reader.click(".saved-lab > :first-child", oldest)
    reader.page.until("Boolean(document.querySelector('#ex-result'))")
