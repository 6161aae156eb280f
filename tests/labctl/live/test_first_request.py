"""A page that opens while the lab's history is being read gets that history."""

import asyncio
from types import SimpleNamespace
from unittest.mock import Mock

from labctl.live import serve
from labctl.live.app import Site
from labctl.live.guard import Guard
from labctl.live.http import HttpRequest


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
    history = SimpleNamespace(records=[])
    monkeypatch.setattr(serve, "follow", lambda *_, **__: (history, Mock()))
    empty, answered = asyncio.run(feeds_before_and_at_first_answer(lab))
    assert answered is not empty
