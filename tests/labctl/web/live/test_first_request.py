"""A page that opens while the lab's history is being read gets that history."""

import asyncio
import json
from types import SimpleNamespace
from unittest.mock import Mock

from labctl.web.live import serve
from labctl.web.live.app import Site
from labctl.web.live.guard import Guard
from labctl.web.live.http import HttpRequest
from tests.support.busy_runs import busy_run


class FeedEcho(Site):
    async def respond(self, request):
        return self.feed


async def feeds_before_and_at_first_answer(lab):
    empty = serve._new_feed(lab.topology)
    site = FeedEcho(empty, Guard("token", 80, exposed=False), "en", None)
    stream = serve.LabStream(site, Mock(), lab.folder)
    answer = asyncio.create_task(stream.respond(HttpRequest("GET", "/", {}, b"")))
    await asyncio.to_thread(stream.follow, lab)
    answered = await answer
    site.feed.close()
    return empty, answered


def test_early_request_is_not_answered_from_the_empty_feed(tmp_path, monkeypatch):
    topology = SimpleNamespace(lab="default", voters=(1, 2, 3), observers=())
    lab = SimpleNamespace(folder=tmp_path, topology=topology)
    history = SimpleNamespace(records=[], left_out=0)
    monkeypatch.setattr(serve, "current_recording", lambda *_: history)
    monkeypatch.setattr(serve, "follow", lambda *_, **__: (history, Mock()))
    empty, answered = asyncio.run(feeds_before_and_at_first_answer(lab))
    assert answered is not empty


def test_old_lab_is_shown_as_it_stands_before_its_history_is_read(
    tmp_path, monkeypatch
):
    topology = SimpleNamespace(lab="default", voters=(1, 2, 3), observers=())
    lab = SimpleNamespace(folder=tmp_path, topology=topology)
    run = busy_run(1, 20)
    shown = []
    monkeypatch.setattr(serve, "_PREVIEW_EVENTS_MIN", 100)
    monkeypatch.setattr(serve, "current_recording", lambda *_: run)
    monkeypatch.setattr(serve, "follow", lambda *_, **__: (run, Mock()))
    monkeypatch.setattr(FeedEcho, "show", lambda _, feed: shown.append(feed))
    asyncio.run(feeds_before_and_at_first_answer(lab))
    preview, whole = shown
    (entry,) = json.loads(preview.window())["entries"]
    assert f"{len(run.records)} events" in entry["caption"]["what"][0]
    assert whole.newest == len(run.records)
    assert (
        preview.entries.frames.scene["servers"] == whole.entries.frames.scene["servers"]
    )
    assert entry["changes"]["servers"]["3"]["state"] == "DOWN"
    for feed in shown:
        feed.close()
