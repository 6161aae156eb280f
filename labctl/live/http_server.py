"""An aiohttp server with limits on size, time and the number of connections."""

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from aiohttp import web
from aiohttp.http import HttpProcessingError

from labctl.live.http import Handler, HttpRequest, Response, Stream

HEADER_BYTES_MAX = 1 << 17  # a cookie header includes other local applications' cookies
BODY_MAX = 1 << 12
REQUEST_TIMEOUT_S = 10.0  # to send a request's headers, and again for its body
DRAIN_TIMEOUT_S = 30.0  # for the client to read one part of a response
CONNECTIONS_MAX = 300
_PART_BYTES = 1 << 16
_SHUTDOWN_S = 0.01  # an event stream need not end by itself

_COMMON_HEADERS = {
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "no-referrer",
    "Content-Security-Policy": "frame-ancestors 'none'",
    "Cross-Origin-Resource-Policy": "same-origin",
}
_CLIENT_ERRORS = (HttpProcessingError, web.RequestPayloadError, ConnectionError)


def _is_our_error(record: logging.LogRecord) -> bool:
    """Return False for a malformed request or a lost connection."""
    return not (record.exc_info and isinstance(record.exc_info[1], _CLIENT_ERRORS))


_log = logging.getLogger(__name__)
_log.addFilter(_is_our_error)


@asynccontextmanager
async def listening(respond: Handler, host: str, port: int) -> AsyncIterator[int]:
    """Serve during the block, and yield the port; OSError if it is taken."""
    runner = web.ServerRunner(_Server(respond), shutdown_timeout=_SHUTDOWN_S)
    await runner.setup()
    try:
        await web.TCPSite(runner, host, port).start()
        yield runner.addresses[0][1]
    finally:
        await runner.cleanup()


class _Server(web.Server):
    """Passes complete requests to `respond`."""

    def __init__(self, respond: Handler) -> None:
        super().__init__(
            self._handle,
            handler_cancellation=True,
            keepalive_timeout=REQUEST_TIMEOUT_S,
            max_field_size=HEADER_BYTES_MAX,
            auto_decompress=False,
            lingering_time=0,
            logger=_log,
        )
        self._respond = respond
        self._busy: set[web.RequestHandler] = set()

    def connection_made(
        self, handler: web.RequestHandler, transport: asyncio.Transport
    ) -> None:
        """Past the limit, close the oldest idle connection; it may be the new one."""
        super().connection_made(handler, transport)
        connections = [other for other in self.connections if other.connected]
        if len(connections) > CONNECTIONS_MAX:
            _abort(next(other for other in connections if other not in self._busy))

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        try:
            received = await _receive(request)
            self._busy.add(request.protocol)
            return await _send(request, await self._respond(received))
        except TimeoutError:
            _abort(request.protocol)
            return web.Response(status=408)
        finally:
            self._busy.discard(request.protocol)


def _abort(connection: web.RequestHandler) -> None:
    """Close a connection without waiting for its client to read what is buffered."""
    if connection.transport:
        connection.transport.abort()
    connection.force_close()


async def _receive(request: web.BaseRequest) -> HttpRequest:
    async with asyncio.timeout(REQUEST_TIMEOUT_S):
        body = await request.clone(client_max_size=BODY_MAX).read()
    headers = {
        name.decode().lower(): value.decode("latin-1")
        for name, value in request.raw_headers
    }
    return HttpRequest(request.method, request.raw_path, headers, body)


async def _send(
    request: web.BaseRequest, answer: Response | Stream
) -> web.StreamResponse:
    response = web.StreamResponse(headers=_COMMON_HEADERS)
    if isinstance(answer, Response):
        response.set_status(answer.status)
        response.headers["Content-Type"] = answer.content_type
        response.headers.extend(answer.headers)
        response.content_length = len(answer.body)
        parts = _in_parts(answer.body)
    else:
        response.content_type = "text/event-stream"
        response.force_close()
        parts = answer
    await response.prepare(request)
    if request.method != "HEAD":
        async for part in parts:
            async with asyncio.timeout(DRAIN_TIMEOUT_S):
                await response.write(part)
    return response


async def _in_parts(body: bytes) -> Stream:
    """Yield a body in parts, so that no copy of it waits for a slow reader."""
    for offset in range(0, len(body), _PART_BYTES):
        yield body[offset : offset + _PART_BYTES]
