"""A student who looks things up in the middle of an attempt gets the same marks."""

import json
import random

import pytest

from labctl.classroom.attempts import submission
from labctl.classroom.journal import CommandGiven, events_of, is_journal_record
from labctl.core.execution.sandbox import Sandbox
from tests.browser.course import experiment, open_chapter
from tests.browser.exercises import begin
from tests.browser.levels import wait_until_settled
from tests.browser.test_exercises import submit
from tools.harness.browser.site import IS_IDLE_JS

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

CARD = "#card > :not(.printout)"
ON_LAB_JS = "document.body.dataset.screen === 'lab'"


def read_the_course(reader, rng):
    reader.click("#to-course")
    chapter = rng.choice(["election", "partitions", "sessions"])
    open_chapter(reader, chapter, rng.choice(["", "predict", "a-new-case"]))
    experiment(reader)
    reader.type(rng.choice(["kill leader", 'do "create /diary private"', "down"]))
    reader.click("#to-exercises")


def play_a_level(reader, _rng):
    reader.click("#to-levels")
    reader.click(".tile")
    wait_until_settled(reader)
    if reader.texts(
        ".server:enabled"
    ):  # or else an earlier visit has used up the moves
        reader.click(".server:enabled")
        reader.click("#moves .move")
    reader.click("#to-exercises")


def try_a_link(reader, _rng):
    reader.page.evaluate("quorumlab.app.navigate('do=up&do=kill+1')")
    reader.type('do "create /diary private"')
    reader.click("#to-exercises")
    reader.page.until(f"Boolean(document.querySelector('#ex-submit')) && {IS_IDLE_JS}")


def leave_and_go_back(reader, rng):
    reader.click(rng.choice(["#to-course", "#to-code", "#to-stories"]))
    reader.page.evaluate("history.back()")
    reader.page.until(f"{ON_LAB_JS} && {IS_IDLE_JS}")


def reload_elsewhere(reader, rng):
    reader.click(rng.choice(["#to-course", "#to-levels"]))
    reader.reload()
    reader.click("#to-exercises")


def reload_here(reader, _rng):
    reader.reload()


DETOURS = (
    *(read_the_course, play_a_level, try_a_link),
    *(leave_and_go_back, reload_elsewhere, reload_here),
)


def do_exercise(reader, name, after_each_action):
    """Give the first answer to every question, and run every command."""
    begin(reader, name)
    while not reader.texts("#ex-result"):
        after_each_action()
        if reader.texts(".question input"):
            reader.fill(".question input", "1")
        reader.run(".question button, #ex-run, #ex-next")
        assert reader.texts("#ex-obstacle") == []


def marks_and_journal(file):
    with Sandbox() as box:
        result = box.run(["grade", str(file), "--format", "json"])
    (graded,) = json.loads(result.out)["submissions"]
    records = submission.read(file).records
    assert "private" not in str(records)
    journal = [record.event for record in records if is_journal_record(record)]
    words = [event.words for event in events_of(CommandGiven, records)]
    marks = [(mark["id"], mark["score"], mark["passed"]) for mark in graded["results"]]
    return graded["score"], marks, [type(event).__name__ for event in journal], words


@pytest.mark.full
@pytest.mark.long(in_full=["kill-leader-1"])
@pytest.mark.parametrize(
    ("name", "seed"), [("kill-leader", 1), ("no-majority", 2), ("stale-read", 3)]
)
def test_wandering_changes_no_mark_and_records_no_retry(
    name, seed, still_reader, url, tmp_path
):
    rng = random.Random(seed)
    detours = []

    def wander():
        detours[:] = detours or rng.sample(DETOURS, len(DETOURS))
        detour = detours.pop()
        before = reader.texts(CARD), reader.leader
        detour(reader, rng)
        assert (reader.texts(CARD), reader.leader) == before, detour.__name__

    reader = still_reader
    results = []
    for after_each_action in (lambda: None, wander):
        reader.visit(f"{url}#exercises")
        do_exercise(reader, name, after_each_action)
        results.append(marks_and_journal(submit(reader, "chromium", tmp_path)))
        reader.page.forget_reader()
    assert results[0][0] > 0
    assert results[1] == results[0]
