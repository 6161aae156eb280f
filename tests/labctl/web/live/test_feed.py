"""The feed of a live page: numbered, complete, and bounded in memory."""

import asyncio
import json

import pytest

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import NodeAdded
from labctl.core.lab.runs import load
from labctl.web.live.feed import CHUNK_ENTRIES, CHUNKS_IN_MEMORY, Feed
from labctl.web.pictures.entries import Entries
from tests.labctl.web.pictures.test_pictures import RECORDINGS_DIR
from tools.harness.generated_runs import big_run


def feed_with_events(events: int) -> Feed:
    run = big_run(3, events)
    feed = Feed("x", run.voters, run.observers)
    for record in run.records:
        feed.append(record)
    return feed


def test_live_feed_has_the_same_entries_as_the_export() -> None:
    run = load(RECORDINGS_DIR / "pictures-snap.jsonl.gz")
    feed = Feed("x", run.voters, run.observers)
    for record in run.records:
        feed.append(record)
    all_entries = Entries(initial_state(run.voters, run.observers))
    expected_entries = json.loads(
        json.dumps([all_entries.add(record) for record in run.records])
    )
    entries = feed.since(0)
    assert entries is not None
    assert [json.loads(entry) for entry in entries] == expected_entries
    feed.close()


@pytest.mark.slow
def test_feed_memory_is_bounded_and_old_entries_load_on_demand() -> None:
    events = (CHUNKS_IN_MEMORY + 3) * CHUNK_ENTRIES
    feed = feed_with_events(events)
    assert len(feed.chunks) == CHUNKS_IN_MEMORY
    assert feed.since(0) is None
    assert feed.since(events) == []
    before, seen = events + 1, 0
    while (text := feed.window(before)) is not None:
        window = json.loads(text)
        assert window["before"] + len(window["entries"]) == before - 1
        seen, before = seen + len(window["entries"]), window["before"] + 1
    assert seen == events
    feed.close()


@pytest.mark.system
def test_feed_window_starts_with_the_complete_scene_state() -> None:
    run = big_run(3, 3 * CHUNK_ENTRIES)
    feed = feed_with_events(3 * CHUNK_ENTRIES)
    entries = Entries(initial_state(run.voters, run.observers))
    for record in run.records[:CHUNK_ENTRIES]:
        entries.add(record)
    window = json.loads(feed.window() or "")
    assert window["before"] == CHUNK_ENTRIES
    assert window["scene"] == json.loads(json.dumps(entries.frames.scene))
    feed.close()


def test_new_record_wakes_a_waiting_subscriber() -> None:
    async def run_scenario() -> list[str] | None:
        run = big_run(3, 20)
        feed = Feed("x", run.voters, run.observers)
        seen = feed.version
        waiter = asyncio.create_task(feed.changed(seen))
        await asyncio.sleep(0)
        feed.append(run.records[0])
        await waiter
        feed.close()
        return feed.since(0)

    assert len(asyncio.run(run_scenario()) or []) == 1


def test_added_node_is_drawn_and_forces_pages_to_reload() -> None:
    feed = feed_with_events(10)
    before = feed.boot
    node_added = (
        big_run(3, 10).records[-1]._replace(id="0.x.99", node=0, event=NodeAdded(9))
    )
    feed.append(node_added)
    assert feed.sids[-1] == 9
    assert feed.boot != before
    assert "n9" in feed.diagram("en")
    feed.close()
