"""A picture of a long run leaves out only routine events, and says how many."""

import json
import re
from itertools import accumulate

import pytest

from labctl.core.events.lab_events import NodeEnded
from labctl.core.lab.runs import write
from labctl.web.live.feed import Feed
from labctl.web.pictures import thinning
from labctl.web.pictures.frames import apply_changes
from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import Scope, full_scope, layout
from tests.labctl.web.pictures.exported import entries_of
from tests.support.busy_runs import busy_run
from tests.support.desk import Desk


@pytest.fixture
def lower_limits(monkeypatch):
    def lower():
        limits = {"EVENTS_MAX": 300, "NEWEST_KEPT": 20, "_CONTEXT": 20, "_GAP_MIN": 50}
        for name, limit in (limits | {"_SUMMED_MAX": 150}).items():
            monkeypatch.setattr(thinning, name, limit)

    return lower


def lasting_facts(scene):
    clients = scene["clients"]
    return (
        [scene[name] for name in ("servers", "logs", "quorum", "faults", "alarm")],
        [
            (z["path"], z["owner"])
            for z in clients["znodes"]
            if z["owner"] and z["change"] != "deleted"
        ],
        [(client["name"], client["claim"]) for client in clients["clients"]],
        clients["watches"],
    )


def notices_in(entries):
    captions = (entry["caption"]["what"][0] for entry in entries if "caption" in entry)
    return [int(x[1]) for it in captions if (x := re.match(r"… (\d+) routine", it))]


@pytest.mark.parametrize("seed", range(2))
def test_page_shows_the_same_facts_at_each_event_that_it_draws(seed, lower_limits):
    run = busy_run(seed, 110)
    whole = entries_of(html(run, full_scope(run), "en"))
    lower_limits()
    thinned = entries_of(html(run, full_scope(run), "en"))
    assert len(thinned) == len(whole) == len(run.records)
    assert not notices_in(whole)
    first, second = notices_in(thinned)
    is_drawn = [entry.keys() != {"ms"} for entry in thinned]
    assert is_drawn.count(False) >= first + second - 2 > len(whole) / 2
    scenes = (
        accumulate((entry.get("changes", {}) for entry in entries), apply_changes)
        for entries in (whole, thinned)
    )
    kill = next(n for n, r in enumerate(run.records) if isinstance(r.event, NodeEnded))
    assert thinned[kill]["caption"] == whole[kill]["caption"]
    for index, (expected, scene) in enumerate(zip(*scenes, strict=True)):
        if is_drawn[index] and expected.get("clients", {}).get("clients"):
            assert lasting_facts(scene) == lasting_facts(expected), index
        if "line" in thinned[index]:
            assert thinned[index]["line"] == whole[index]["line"]


def test_diagram_keeps_the_numbers_of_what_it_draws(lower_limits):
    run = busy_run(1, 110)
    part = Scope(400, 450)
    whole, whole_part = layout(run, full_scope(run)), layout(run, part)
    lower_limits()
    thinned = layout(run, full_scope(run))

    def marks(diagram):
        return [(mark.number, mark.sid, mark.state) for mark in diagram.marks]

    def proposals(diagram):
        return {it.arrow for it in diagram.arrows if it.arrow.kind == "PROPOSAL"}

    assert len(thinned.gaps) == 2
    assert marks(thinned) == marks(whole)
    assert set() < proposals(thinned) < proposals(whole)
    assert [thinned.row_y[it.number] for it in thinned.marks] == [
        it.y for it in thinned.marks
    ]
    assert layout(run, part) == whole_part  # a short part is drawn in full


@pytest.mark.parametrize("file_format", ["svg", "text", "mermaid", "csv"])
def test_export_says_what_it_leaves_out(tmp_path, lower_limits, file_format):
    desk, run = Desk(tmp_path / "desk"), busy_run(1, 110)
    write(desk.folder / "run.jsonl.gz", run.records)
    lower_limits()
    result = desk.run(f"export run.jsonl.gz -f {file_format}")
    left_out = sum(map(int, re.findall(r"(\d+) routine events", result.out)))
    if file_format == "csv":
        assert (left_out, result.err) == (0, "")
    else:
        assert f"{left_out} of {len(run.records)} events are routine" in result.err


def test_live_page_reaches_every_earlier_entry_across_gaps(lower_limits, monkeypatch):
    lower_limits()
    monkeypatch.setattr("labctl.web.live.feed.NEWEST_KEPT", thinning.NEWEST_KEPT)
    monkeypatch.setattr("labctl.web.live.feed.CHUNK_ENTRIES", 20)
    run = busy_run(1, 110)
    feed = Feed("x", run.voters, run.observers)
    feed.extend(run.records, thinning.EVENTS_MAX)
    entries = []
    while text := feed.window(feed.newest + 1 - len(entries)):
        entries[:0] = json.loads(text)["entries"]
    feed.close()
    assert len(notices_in(entries)) == 2
    assert entries == entries_of(html(run, full_scope(run), "en"))
