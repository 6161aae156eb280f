"""A lab on an engine behind a named pipe, as with Docker Desktop.

`test_stand_ins.py` runs this file under wine, and names Linux's engine in TEST_ENGINE.
"""

import asyncio
import os
import re
import threading
from contextlib import suppress
from urllib.parse import urlsplit

import pytest

from tests.support.messages import says

_STATUS_LINE = re.compile(rb"\AHTTP/1.1 .*\r\n")


async def _copy(reader, writer):
    with suppress(OSError):
        while data := await reader.read(1 << 16):
            # Desktop's proxy adds this to some answers; here every answer gets it.
            writer.write(_STATUS_LINE.sub(rb"\g<0>Connection: close\r\n", data))
            await writer.drain()
    writer.close()


async def _forward(from_client, to_client):
    url = urlsplit(os.environ["TEST_ENGINE"])
    from_engine, to_engine = await asyncio.open_connection(url.hostname, url.port)
    await asyncio.gather(_copy(from_client, to_engine), _copy(from_engine, to_client))


@pytest.fixture
def pipe_url():
    def protocol():
        return asyncio.StreamReaderProtocol(asyncio.StreamReader(), _forward)

    loop = asyncio.ProactorEventLoop()
    loop.run_until_complete(loop.start_serving_pipe(protocol, r"\\.\pipe\test_engine"))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return "npipe:////./pipe/test_engine"


def test_up_kill_and_down(pipe_url, cli):
    cli.environment["DOCKER_HOST"] = pipe_url
    cli.runtime = "docker"
    cli.name()
    assert says(cli.up(), "verdict.yes", leader=2)
    cli.ok("kill", "2")
    status = cli.status()
    assert (status["runtime"], status["leader"], status["epoch"]) == ("docker", 3, 2)
    assert says(cli.ok("down", "--yes"), "down.done")
