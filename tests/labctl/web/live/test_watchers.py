"""A stalled viewer of the live page does not affect fifty others."""

import asyncio
import json

import pytest

from labctl.web.live.feed import CHUNK_ENTRIES, CHUNKS_IN_MEMORY
from tests.labctl.web.live.test_security import LiveServer, play
from tools.harness.generated_runs import big_run

WATCHER_COUNT = 50
EVENT_COUNT = 3_000
LINE_BYTES = 1 << 24  # a browser has no limit, and a busy server sends larger batches


async def watch(web: LiveServer, last_entry_number: int, *, after: int) -> list[int]:
    """Follow the event stream like a browser, resuming and reloading as needed."""
    seen: list[int] = []
    while after < last_entry_number:
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", web.port, limit=LINE_BYTES
        )
        last = f"Last-Event-ID: {web.feed.boot}-{after}"
        head = ("GET /events HTTP/1.1", web.host, web.cookie, last, "", "")
        writer.write("\r\n".join(head).encode())
        while after < last_entry_number and (line := await reader.readline()):
            assert b"reload" not in line, "who reads in time is never left behind"
            if line.startswith(b"data: ["):
                count = len(json.loads(line[6:]))
                seen += range(after + 1, after + count + 1)
                after += count
        writer.close()
    return seen


@pytest.mark.slow
def test_stalled_viewer_does_not_affect_fifty_others() -> None:
    async def scene(web: LiveServer) -> None:
        run = big_run(3, 300 + EVENT_COUNT)
        start = web.feed.newest
        _, slow = await asyncio.open_connection("127.0.0.1", web.port)
        after = f"GET /events?after={web.feed.boot}-0 HTTP/1.1"
        slow.write("\r\n".join((after, web.host, web.cookie, "", "")).encode())
        end = start + EVENT_COUNT
        watchers = [
            asyncio.create_task(watch(web, end, after=start))
            for _ in range(WATCHER_COUNT)
        ]
        for index, record in enumerate(run.records[300:]):
            web.feed.append(record)  # returns at once, whoever reads or not
            if index % 100 == 99:
                await asyncio.sleep(0.06)
        for seen in await asyncio.gather(*watchers):
            assert seen == list(range(start + 1, end + 1))
        assert len(web.feed.chunks) <= CHUNKS_IN_MEMORY
        slow.close()

    play(scene)


@pytest.mark.slow
def test_viewer_with_a_stale_position_is_told_to_reload() -> None:
    async def scene(web: LiveServer) -> None:
        for record in big_run(3, (CHUNKS_IN_MEMORY + 2) * CHUNK_ENTRIES).records[300:]:
            web.feed.append(record)
        for position in (f"{web.feed.boot}-10", "another-10", "x"):
            reader, writer = await asyncio.open_connection("127.0.0.1", web.port)
            line = f"GET /events?after={position} HTTP/1.1"
            writer.write("\r\n".join((line, web.host, web.cookie, "", "")).encode())
            assert b"event: reload" in await reader.readuntil(b"\r\n0\r\n\r\n")
            writer.close()

    play(scene)
