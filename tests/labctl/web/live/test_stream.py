"""The event stream ends properly, so that browsers receive its last event."""

import asyncio
from collections.abc import AsyncIterator

from labctl.web.live.http import HttpRequest, Stream
from labctl.web.live.http_server import listening


async def parts() -> AsyncIterator[bytes]:
    yield b"event: over\ndata: {}\n\n"


async def respond(_request: HttpRequest) -> Stream:
    return parts()


async def read_response() -> bytes:
    """Return all that the server sends until it closes."""
    async with listening(respond, "127.0.0.1", 0) as port:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(
            b"GET /events HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        )
        answer = await reader.read()
        writer.close()
    return answer


def test_event_stream_ends_with_the_final_chunk_marker() -> None:
    """Without the final chunk, Chromium drops the data that it has buffered."""
    assert asyncio.run(read_response()).endswith(
        b"event: over\ndata: {}\n\n\r\n0\r\n\r\n"
    )
