"""A small HTTP server (h11 on asyncio) with limits on size, time and connections.

h11 is already a dependency of the AdminServer. starlette and uvicorn would add five
packages, and they do not limit how long a client may take to send its headers.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import NamedTuple

import h11

HEADERS_MAX = 1 << 17  # bytes; they include other local applications' cookies
BODY_MAX = 1 << 12
REQUEST_TIMEOUT_S = 10.0  # to send a whole request, or the next one
DRAIN_TIMEOUT_S = 30.0  # for the client to read what was written
CONNECTIONS_MAX = 300
_WRITE_BUFFER_BYTES = 1 << 16  # bytes that wait for a slow reader

Headers = Sequence[tuple[str, str]]


class HttpRequest(NamedTuple):
    """One request with its body."""

    method: str
    target: str
    headers: dict[str, str]  # names in lower case
    body: bytes


class Response(NamedTuple):
    """A complete, non-streaming HTTP response."""

    status: int
    content_type: str
    body: bytes
    headers: Headers = ()


Stream = AsyncIterator[bytes]  # a response of server-sent events
Handler = Callable[[HttpRequest], Awaitable[Response | Stream]]

_COMMON_HEADERS = (
    ("Cache-Control", "no-store"),
    ("X-Content-Type-Options", "nosniff"),
    ("Referrer-Policy", "no-referrer"),
    ("Content-Security-Policy", "frame-ancestors 'none'"),
    ("Cross-Origin-Resource-Policy", "same-origin"),
)


class HttpServer:
    """Accepts connections and passes complete requests to `respond`."""

    def __init__(self, respond: Handler) -> None:
        self.respond = respond
        self.server: asyncio.Server | None = None
        self.idle_connections: dict[asyncio.StreamWriter, None] = {}  # the oldest first
        self.open: set[asyncio.StreamWriter] = set()
        self.tasks: set[asyncio.Task[None] | None] = set()

    async def listen(self, host: str, port: int) -> None:
        """Listen; OSError if the port is taken."""
        self.server = await asyncio.start_server(
            self._handle_connection, host, port, limit=HEADERS_MAX
        )

    async def close(self) -> None:
        """Stop listening and close all connections."""
        if self.server is not None:
            self.server.close()
        for writer in self.open:
            writer.transport.abort()
        tasks = [task for task in self.tasks if task is not None]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks)

    async def _handle_connection(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        if not self._free_connection_slot():
            writer.transport.abort()
            return
        self.open.add(writer)
        task = asyncio.current_task()
        self.tasks.add(task)
        writer.transport.set_write_buffer_limits(_WRITE_BUFFER_BYTES)
        connection = Connection(reader, writer)
        try:
            await self._serve(connection)
        except (OSError, TimeoutError, h11.ProtocolError, asyncio.CancelledError):
            pass  # the client has left or is too slow, or the server is closing
        finally:
            self.tasks.discard(task)
            self.open.discard(writer)
            self.idle_connections.pop(writer, None)
            if connection.broken:
                writer.transport.abort()
            else:
                writer.close()

    def _free_connection_slot(self) -> bool:
        """Close the oldest idle connection if needed; False if none can be closed."""
        if len(self.open) < CONNECTIONS_MAX:
            return True
        if not self.idle_connections:
            return False
        oldest = next(iter(self.idle_connections))
        self.idle_connections.pop(oldest)
        self.open.discard(oldest)
        oldest.transport.abort()
        return True

    async def _serve(self, connection: "Connection") -> None:
        while True:
            self.idle_connections[connection.writer] = None
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                request = await connection.request()
            self.idle_connections.pop(connection.writer, None)
            if request is None:
                return
            if isinstance(request, Response):  # it could not be understood
                await connection.send(request, close=True)
                return
            response = await self.respond(request)
            if isinstance(response, AsyncIterator):
                await connection.stream(response)
                return
            await connection.send(response)
            if not connection.prepare_next_request():
                return


class Connection:
    """Reads requests from one client and writes the responses."""

    def __init__(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.reader = reader
        self.writer = writer
        self.http = h11.Connection(h11.SERVER, max_incomplete_event_size=HEADERS_MAX)
        self.broken = False

    async def request(self) -> HttpRequest | Response | None:
        """Return the next request, an error for a malformed one, or None at the end."""
        head: h11.Request | None = None
        body = b""
        while True:
            try:
                event = self.http.next_event()
            except h11.RemoteProtocolError as error:
                status = error.error_status_hint
                return text_response(status, HTTPStatus(status).phrase)
            if event is h11.NEED_DATA:
                self.http.receive_data(await self.reader.read(1 << 14))
            elif isinstance(event, h11.Request):
                head = event
            elif isinstance(event, h11.Data):
                body += event.data
                if len(body) > BODY_MAX:
                    return text_response(413, "commands are short")
            elif isinstance(event, h11.EndOfMessage) and head is not None:
                headers = {n.decode(): v.decode("latin-1") for n, v in head.headers}
                target = head.target.decode("latin-1")
                return HttpRequest(head.method.decode(), target, headers, body)
            else:
                return None

    async def send(self, response: Response, *, close: bool = False) -> None:
        """Send a complete response."""
        headers = [
            ("Content-Type", response.content_type),
            ("Content-Length", str(len(response.body))),
            *_COMMON_HEADERS,
            *response.headers,
        ]
        if close or self.http.our_state is h11.MUST_CLOSE:
            headers.append(("Connection", "close"))
        await self._write(h11.Response(status_code=response.status, headers=headers))
        for offset in range(0, len(response.body), _WRITE_BUFFER_BYTES):
            part = response.body[offset : offset + _WRITE_BUFFER_BYTES]
            await self._write(h11.Data(data=part))  # each has its own timeout
        await self._write(h11.EndOfMessage())

    async def stream(self, parts: Stream) -> None:
        """Send parts until there are no more, or the client disconnects.

        Without the final chunk, a browser treats the connection as broken and may drop
        the last events.
        """
        headers = [
            ("Content-Type", "text/event-stream"),
            ("Connection", "close"),
            *_COMMON_HEADERS,
        ]
        await self._write(h11.Response(status_code=200, headers=headers))
        disconnected = asyncio.create_task(self._wait_for_disconnect())
        self.broken = True
        try:
            async for part in parts:
                if disconnected.done():
                    return
                await self._write(h11.Data(data=part))
            await self._write(h11.EndOfMessage())
            self.broken = False
        finally:
            disconnected.cancel()

    def prepare_next_request(self) -> bool:
        """Prepare for another request; False if the connection must close."""
        if self.http.our_state is not h11.DONE or self.http.their_state is not h11.DONE:
            return False
        self.http.start_next_cycle()
        return True

    async def _wait_for_disconnect(self) -> None:
        """Wait for the client to disconnect, discarding anything it sends."""
        with suppress(OSError):
            while await self.reader.read(1 << 12):
                pass

    async def _write(self, event: h11.Event) -> None:
        self.writer.write(self.http.send(event) or b"")
        async with asyncio.timeout(DRAIN_TIMEOUT_S):
            await self.writer.drain()


def text_response(status: int, message: str) -> Response:
    """Return a one-line plain text response."""
    return Response(status, "text/plain; charset=utf-8", f"{message}\n".encode())
