"""The live page of a real lab serves fifty viewers while another one stalls."""

import asyncio
import json
from pathlib import Path

import pytest

from tests.support.messages import says
from tools.harness.browser.live import LiveServer, live_server
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]
VIEWER_COUNT = 50
LINE_MAX_BYTES = 1 << 22
Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


def port_of(web: LiveServer) -> int:
    return int(web.root.rsplit(":", 1)[1].strip("/"))


def connections(web: LiveServer) -> list[str]:
    """Return the connections that the page's server holds, open or half closed."""
    table = Path("/proc/net/tcp").read_text(encoding="ascii").splitlines()[1:]
    rows = [line.split() for line in table]
    address = f"0100007F:{port_of(web):04X}"
    return [row[2] for row in rows if row[1] == address and row[3] in {"01", "08"}]


async def ask(web: LiveServer, path: str) -> Streams:
    port = port_of(web)
    connection = await asyncio.open_connection("127.0.0.1", port, limit=LINE_MAX_BYTES)
    cookie = f"Cookie: quorumlab-{port}={web.token}"
    header_lines = (f"GET {path} HTTP/1.1", f"Host: 127.0.0.1:{port}", cookie, "", "")
    connection[1].write("\r\n".join(header_lines).encode())
    return connection


async def newest_entry(web: LiveServer) -> tuple[str, int]:
    """Return the feed's boot id and the number of its newest entry."""
    reader, writer = await ask(web, "/window")
    header_lines = await reader.readuntil(b"\r\n\r\n")
    (size,) = (
        line for line in header_lines.split(b"\r\n") if line.startswith(b"Content-Len")
    )
    window = json.loads(await reader.readexactly(int(size.split()[1])))
    writer.close()
    return window["boot"], window["before"] + len(window["entries"])


async def count_entries(
    connection: Streams, start: int, end: asyncio.Future[int]
) -> int:
    """Read the event stream to its end; return the number of entries."""
    reader, writer = connection
    index = start
    while not (end.done() and index >= end.result()):
        line = await reader.readline()
        assert line, "the stream ended"
        if line.startswith(b"id: "):
            number = int(line.split(b"-")[1])
        elif line.startswith(b"data: ["):
            index += len(json.loads(line[6:]))
            assert index == number, "nothing is left out"
    writer.close()
    return index - start


def test_live_page_serves_fifty_viewers_despite_a_stalled_one(cli: Cli) -> None:
    async def scene(web: LiveServer) -> None:
        boot, start = await newest_entry(web)
        slow_connection = await ask(web, f"/events?after={boot}-0")
        streams = [
            await ask(web, f"/events?after={boot}-{start}") for _ in range(VIEWER_COUNT)
        ]
        end: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        viewers = [
            asyncio.create_task(count_entries(connection, start, end))
            for connection in streams
        ]
        killed = await asyncio.to_thread(cli.ok, "kill", "leader")
        assert says(killed, "short.LeaderEstablished")
        started = await asyncio.to_thread(cli.ok, "start", "down")
        assert says(started, "verdict.yes", have=3, voters=3)
        await asyncio.to_thread(cli.ok, "do", "create /watched 1")
        _, now = await newest_entry(web)
        end.set_result(now)
        await asyncio.to_thread(cli.ok, "do", "create /last 1")  # wakes who has all
        for count in await asyncio.gather(*viewers):
            assert count >= now - start
        slow_connection[1].close()

    cli.up()
    with live_server(cli, "--read-only") as web:
        asyncio.run(scene(web))
        wait_for(lambda: not connections(web), "every connection to be closed")
        assert web.process.poll() is None
    replay = cli.ok("replay", "latest", "--speed", "0")
    assert "last  watched" in cli.ok("do", "ls /")
    assert "$ labctl kill" in replay
