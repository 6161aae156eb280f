"""Tornado's HTTP server, with limits on size, time and the number of connections."""

import asyncio
import logging
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager
from http import HTTPStatus
from typing import Any, cast

from tornado.http1connection import HTTP1Connection
from tornado.httpserver import HTTPServer
from tornado.httputil import HTTPHeaders, HTTPServerRequest, ResponseStartLine
from tornado.iostream import IOStream, StreamClosedError
from tornado.netutil import bind_sockets

from labctl.web.live.http import Handler, HttpRequest, Response, Stream

HEADERS_MAX = 1 << 17  # bytes; they include other local applications' cookies
BODY_MAX = 1 << 12
REQUEST_TIMEOUT_S = 10.0  # to send a request's headers, and again for its body
DRAIN_TIMEOUT_S = 30.0  # for the client to read one part of a response
CONNECTIONS_MAX = 300
_PART_BYTES = 1 << 16

_COMMON_HEADERS = {
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "no-referrer",
    "Content-Security-Policy": "frame-ancestors 'none'",
    "Cross-Origin-Resource-Policy": "same-origin",
}

logger = logging.getLogger(__name__)
# It logs a traceback for some malformed requests, which anyone on the network can send.
logging.getLogger("tornado").setLevel(logging.CRITICAL)


@asynccontextmanager
async def listening(respond: Handler, host: str, port: int) -> AsyncIterator[int]:
    """Serve during the block, and yield the port; OSError if it is taken."""
    sockets = bind_sockets(port, host)
    server = _Server(respond)
    server.add_sockets(sockets)
    try:
        yield sockets[0].getsockname()[1]
    finally:
        server.stop()
        await server.close_all_connections()


class _Server(HTTPServer):
    """Passes complete requests to `respond`."""

    def initialize(self, respond: Handler) -> None:  # type: ignore[override]  # Tornado's __init__
        super().initialize(
            self._on_request,
            max_header_size=HEADERS_MAX,
            max_body_size=BODY_MAX,
            max_buffer_size=2 * HEADERS_MAX,
            idle_connection_timeout=REQUEST_TIMEOUT_S,
            body_timeout=REQUEST_TIMEOUT_S,
        )
        self._respond = respond
        self._streams: list[IOStream] = []  # the oldest first
        self._answering: dict[asyncio.Task[None], IOStream] = {}

    def handle_stream(self, stream: IOStream, address: tuple[Any, ...]) -> None:
        """Past the limit, close the oldest idle connection; it may be the new one."""
        super().handle_stream(stream, address)
        self._streams = [x for x in (*self._streams, stream) if not x.closed()]
        if len(self._streams) > CONNECTIONS_MAX:
            busy = set(self._answering.values())
            next(x for x in self._streams if x not in busy).close()

    def _on_request(self, request: HTTPServerRequest) -> None:
        connection = cast(HTTP1Connection, request.connection)
        headers = {name.lower(): value for name, value in request.headers.items()}
        method, target = request.method or "", request.uri or ""
        received = HttpRequest(method, target, headers, request.body)
        task = asyncio.create_task(self._answer(received, connection))
        self._answering[task] = connection.stream
        task.add_done_callback(self._answering.pop)

    async def _answer(self, request: HttpRequest, connection: HTTP1Connection) -> None:
        try:
            answer = await self._respond(request)  # a command outlives its client
            sending = _send(connection, answer, has_body=request.method != "HEAD")
            task = asyncio.create_task(sending)
            connection.set_close_callback(cast(Callable[[], None], task.cancel))
            await task
        except (StreamClosedError, TimeoutError):
            connection.close()
        except Exception:
            logger.exception("cannot answer a request")
            connection.close()


async def _send(
    connection: HTTP1Connection, answer: Response | Stream, *, has_body: bool
) -> None:
    headers = HTTPHeaders(_COMMON_HEADERS)
    if isinstance(answer, Response):
        status = HTTPStatus(answer.status)
        headers["Content-Type"] = answer.content_type
        headers["Content-Length"] = str(len(answer.body))
        headers.update(answer.headers)
        parts = _in_parts(answer.body)
    else:
        status = HTTPStatus.OK
        headers["Content-Type"] = "text/event-stream"
        connection.stream.set_nodelay(True)
        parts = answer
    connection.write_headers(ResponseStartLine("", status, status.phrase), headers)
    if has_body:
        async with aclosing(parts):
            async for part in parts:
                async with asyncio.timeout(DRAIN_TIMEOUT_S):
                    await connection.write(part)
    connection.finish()


async def _in_parts(body: bytes) -> Stream:
    """Yield a body in parts, each with its own timeout."""
    for offset in range(0, len(body), _PART_BYTES):
        yield body[offset : offset + _PART_BYTES]
