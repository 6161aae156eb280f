"""A lab saved in the browser by a released site still opens, as does its link.

`browser.json.gz` is Chromium's IndexedDB record, saved after some unrelated commands
and the first step of the exercise "The leader dies", with 6 of 12 points earned.
`storage.json.gz` is what `browser_storage.py` left, at the same point of that exercise.
"""

import gzip
import json
from contextlib import closing

import pytest

from labctl.site.tab import Tab
from node.events.events import LeaderEstablished
from tests.browser.storage import restore
from tests.released.entries import HERE, entries_with
from tests.support.messages import says
from tests.support.next_release import NOTICE, next_release

STORED_RECORD_JSON = gzip.decompress(
    (HERE / "7d925a5f/browser.json.gz").read_bytes()
).decode()
STORAGE = {
    entry: json.loads(gzip.decompress((HERE / entry / "storage.json.gz").read_bytes()))
    for entry in entries_with("storage.json.gz")
}


def saved_at(lab):
    return lab.get("savedAt", lab["id"])  # up to 0.9.0, the id was the time


SAVED_LABS = {
    "7d925a5f": json.loads(STORED_RECORD_JSON),
    **{entry: max(s["labs"], key=saved_at) for entry, s in STORAGE.items()},
}


@pytest.fixture
def tab(tmp_path):
    with closing(Tab(tmp_path)) as tab:
        yield tab


def ask(tab, target, **request):
    return json.loads(tab.ask(target, json.dumps(request)))


@pytest.mark.system
@pytest.mark.parametrize(
    ("entry", "next_leader", "most"),
    [
        ("7d925a5f", 1, 12),
        ("f3567cf8", 2, 12),
        ("6bcbc3a2", 2, 12),
        ("1ccadfda", 2, 12),
        ("2b6a516e", 2, 6),
        ("0238ed93", 2, 6),
        ("61361131", 2, 6),
        ("b47ec624", 2, 6),
        ("042d60e20", 2, 6),
        ("eb7b50e3a", 2, 6),
        ("afb028c83", 2, 6),
    ],
)
def test_a_saved_attempt_keeps_its_score_and_can_be_finished(
    tab, entry, next_leader, most
):
    lab = SAVED_LABS[entry]
    restore(tab, lab["state"])
    assert ask(tab, "events")["link"] == lab["link"]
    assert ask(tab, "exercise")["score"] == most / 2
    for line in ("ex next", f"ex predict {next_leader}"):
        assert ask(tab, "do", line=line)["code"] == 0
    for line in ask(tab, "exercise")["commands"]:
        assert ask(tab, "do", line=line)["code"] == 0
    exercise_status = ask(tab, "exercise")
    assert (exercise_status["score"], exercise_status["most"]) == (most, most)


def test_link_from_a_release_reproduces_the_same_leaders_and_data(tab):
    ask(tab, "follow", link=json.loads(STORED_RECORD_JSON)["link"])
    leaders = [
        (record.node, record.event.epoch)
        for record in tab.box.records()
        if isinstance(record.event, LeaderEstablished)
    ]
    assert leaders == [(2, 1), (3, 2)]
    assert "/pear = 1" in tab.box.run('do "get /pear"').out


@pytest.mark.parametrize("entry", STORAGE)
def test_saved_code_exercise_keeps_its_score(tab, entry):
    attempts = json.loads(STORAGE[entry]["settings"]["quorumlab /lab/ code attempts"])
    ask(tab, "restore", seed=1, files=attempts)
    step = ask(tab, "code", action="open", track="counter")["step"]
    assert (step["score"], step["most"], len(step["hints"])) == (2.5, 15, 1)


@pytest.mark.system(in_quick=["afb028c83"])
@pytest.mark.parametrize("entry", STORAGE)
def test_saved_lab_that_runs_differently_is_restarted_and_gives_no_link(tab, entry):
    lab = SAVED_LABS[entry]
    with next_release():
        assert NOTICE in ask(tab, "restore", **lab["state"])["notice"]
        card = ask(tab, "exercise")
        assert card["score"] == card["most"] / 2
        assert ask(tab, "restore", **ask(tab, "save"))["notice"] == ""
        assert "fig = 1" in tab.box.run("tree").out
        ask(tab, "do", line="ex next")
        ask(tab, "do", line="ex predict 1")
        assert says(ask(tab, "exercise")["obstacle"], "blocked.upgraded")
        assert "Export" in ask(tab, "link")["error"]
        address = ask(tab, "events")["link"]
        assert address.startswith(lab["link"])
        assert "the events differ" in ask(tab, "follow", link=address)["notice"]
