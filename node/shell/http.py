"""A minimal HTTP server: one request per connection, parsed by h11."""

import asyncio
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from ipaddress import ip_address
from typing import Any, Protocol

import h11

from node.faults.commands import CommandHandler

IDLE_TIMEOUT_S = 30.0  # zookeeper.admin.idleTimeout
BODY_MAX = 1 << 16  # bytes; only a restore may post more
BYTES_PER_TURN = 32 << 10  # read from one client before yielding to others
TOKEN_HEADER = b"x-quorumlab-token"
LAB_PATH = "/quorumlab/"  # guarded like a fault command: it shows data
EVENTS_PATH = f"{LAB_PATH}events"
KEEPER_PATH = f"{LAB_PATH}keeper"
UNKNOWN_HOST_MESSAGE = (
    b"under this name the server only tells how it is: call it by its address,"
    b" or send the header Host: localhost\n"
)


class StreamedBody(Protocol):
    """A response body that is generated while it is sent."""

    def sizes(self) -> Iterator[int]:
        """Yield the sizes of the chunks; their sum is the body's length."""

    def headers(self, length: int) -> Mapping[str, str]:
        """Return additional response headers, given the body's length."""

    def chunks(self) -> Iterator[bytes]:
        """Yield the body in chunks."""

    def close(self) -> None:
        """Release resources once the body is sent or the client has gone."""


Response = (  # status, content type, body, and perhaps more headers
    tuple[int, str, bytes | StreamedBody]
    | tuple[int, str, bytes | StreamedBody, Mapping[str, str]]
)


class BodyConsumer(Protocol):
    """Consumes a request body in chunks."""

    def feed(self, piece: bytes) -> Response | None:
        """Consume a chunk; returning a response rejects the rest."""

    def end(self, reply: Callable[[Response], None], /) -> None:
        """Handle the end of the body: call `reply`, now or later."""


Outcome = Response | BodyConsumer | asyncio.Protocol


class Site(Protocol):
    """An HTTP application: it answers requests and may accept fault commands."""

    @property
    def token(self) -> str:
        """The lab's access token; empty if there is none."""

    def allows_request(self, method: str, target: str, host: bytes) -> bool:
        """Return whether this request is allowed with this Host header."""

    def respond(self, method: str, target: str, authorization: str | None) -> Outcome:
        """Return the response, or what takes the request's body or its connection."""

    def handler(self, target: str) -> CommandHandler | None:
        """Return the fault command handler at this URL, if there is one."""

    def command(self, method: str, handler: CommandHandler, body: bytes) -> Response:
        """Execute a fault command."""


class BufferedBody:
    """Buffers a short request body and handles it once it is complete."""

    def __init__(self, handle: Callable[[bytes], Response]) -> None:
        """`handle` is called with the complete body, and returns the response."""
        self.handle = handle
        self.body = b""

    def feed(self, piece: bytes) -> Response | None:
        """Buffer a chunk; reject a body that is too long."""
        self.body += piece
        if len(self.body) <= BODY_MAX:
            return None
        return 413, "text/plain", b"commands are short\n"

    def end(self, reply: Callable[[Response], None]) -> None:
        """Handle the complete body and reply."""
        reply(self.handle(self.body))


class DiscardedBody:
    """Drains the body of a rejected request, or the response could be lost."""

    def __init__(self, response: Response) -> None:
        """Store the `response` to send once the whole body has been read."""
        self.response = response

    def feed(self, _piece: bytes) -> Response | None:
        """Discard a chunk."""
        return None

    def end(self, reply: Callable[[Response], None]) -> None:
        """Send the rejection."""
        reply(self.response)


class HttpConnection(asyncio.Protocol):
    """One HTTP connection: one request, one response."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.http = h11.Connection(h11.SERVER)
        self.transport: Any = None
        self.timer: asyncio.TimerHandle | None = None
        self.method = ""
        self.consumer: BodyConsumer | None = None
        self.send_task: asyncio.Task[None] | None = None
        self.drained = asyncio.Event()

    def connection_made(self, transport: Any) -> None:
        """Start the idle timer."""
        self.transport = transport
        self.drained.set()
        self._reset_idle_timer()

    def _reset_idle_timer(self) -> None:
        """Restart the idle timer."""
        if self.timer is not None:
            self.timer.cancel()
        loop = asyncio.get_running_loop()
        self.timer = loop.call_later(IDLE_TIMEOUT_S, self.transport.abort)

    def pause_writing(self) -> None:
        """Pause a download: the client reads more slowly than we write."""
        self.drained.clear()

    def resume_writing(self) -> None:
        """Resume a download: the client has caught up."""
        self.drained.set()

    def data_received(self, data: bytes) -> None:
        """Answer the first whole request and close.

        After a large chunk, reading pauses so that other connections get a turn.
        """
        self.http.receive_data(data)
        try:
            while not self.transport.is_closing():
                event = self.http.next_event()
                if event is h11.NEED_DATA or event is h11.PAUSED:
                    break
                self._handle_event(event)
        except h11.RemoteProtocolError as error:
            self._respond((error.error_status_hint, "text/plain", b"not HTTP\n"))
        if len(data) >= BYTES_PER_TURN and not self.transport.is_closing():
            self.transport.pause_reading()
            asyncio.get_running_loop().call_soon(self._resume_reading)

    def _resume_reading(self) -> None:
        if not self.transport.is_closing():
            self.transport.resume_reading()

    def _handle_event(self, event: Any) -> None:
        """Handle one h11 event of the request."""
        if isinstance(event, h11.Request):
            self.method = event.method.decode("latin-1")
            outcome = self._route(event)
            if isinstance(outcome, asyncio.Protocol):
                self._switch_to(outcome)
                return
            expects_continue = self.http.they_are_waiting_for_100_continue
            if isinstance(outcome, tuple) and (
                expects_continue or self.method != "POST"
            ):
                self._respond(outcome)
                return
            self.consumer = (
                DiscardedBody(outcome) if isinstance(outcome, tuple) else outcome
            )
            if expects_continue:
                continue_response = h11.InformationalResponse(
                    status_code=100, headers=[]
                )
                self.transport.write(self.http.send(continue_response))
        elif isinstance(event, h11.Data) and self.consumer is not None:
            if not isinstance(self.consumer, DiscardedBody):
                self._reset_idle_timer()
            if (refused := self.consumer.feed(bytes(event.data))) is not None:
                self.consumer = DiscardedBody(refused)
        elif isinstance(event, h11.EndOfMessage) and self.consumer is not None:
            self.consumer.end(self._respond)

    def _switch_to(self, protocol: asyncio.Protocol) -> None:
        self.connection_lost(None)
        self.transport.write(b"HTTP/1.1 101 Switching Protocols\r\n\r\n")
        self.transport.set_protocol(protocol)
        protocol.connection_made(self.transport)

    def _route(self, request: h11.Request) -> Outcome:
        """Return the response, or what takes the request's body or its connection."""
        target = request.target.decode("latin-1")
        hosts = [value for name, value in request.headers if name == b"host"]
        if not all(
            self.site.allows_request(self.method, target, host) for host in hosts
        ):
            return 421, "text/plain", UNKNOWN_HOST_MESSAGE
        handler = self.site.handler(target)
        is_for_lab = handler is not None or target.startswith(LAB_PATH)
        if is_for_lab and not self._is_from_lab(request):
            return 403, "text/plain", b"only from this machine's tools\n"
        if handler is None:
            if self.method == "POST" and _is_from_browser(request):
                return 403, "text/plain", b"not from a web page\n"
            header_value = dict(request.headers).get(b"authorization")
            authorization = (
                None if header_value is None else header_value.decode("latin-1")
            )
            return self.site.respond(self.method, target, authorization)
        return BufferedBody(partial(self.site.command, self.method, handler))

    def _is_from_lab(self, request: h11.Request) -> bool:
        if _is_from_browser(request):
            return False
        return _is_local(self.transport) or _has_token(request, self.site.token)

    def connection_lost(self, exc: Exception | None) -> None:
        """Cancel the idle timer and any download."""
        if self.timer is not None:
            self.timer.cancel()
        if self.send_task is not None:
            self.send_task.cancel()

    def _respond(self, response: Response) -> None:
        """Send a response and close; a streamed body is sent in the background."""
        if self.transport.is_closing():
            return
        status, content_type, body, *extra_headers = response
        headers = [("Content-Type", content_type), ("Connection", "close")]
        headers += [
            header for header_map in extra_headers for header in header_map.items()
        ]
        if not isinstance(body, bytes):
            download = self._send_download(status, headers, body)
            self.send_task = asyncio.get_running_loop().create_task(download)
            return
        self._send_head(status, headers, len(body))
        self._send_end(body)

    def _send_head(
        self, status: int, headers: list[tuple[str, str]], length: int
    ) -> None:
        headers = [*headers, ("Content-Length", str(length))]
        head = h11.Response(status_code=status, headers=headers)
        self.transport.write(self.http.send(head))

    def _send_end(self, body: bytes) -> None:
        if self.method != "HEAD":  # HEAD gets only the headers
            self.transport.write(self.http.send(h11.Data(data=body)))
        self.transport.write(self.http.send(h11.EndOfMessage()) or b"")
        self.transport.close()

    async def _send_download(
        self, status: int, headers: list[tuple[str, str]], body: "StreamedBody"
    ) -> None:
        """Measure a streamed body, then send it, yielding between chunks."""
        try:
            length = 0
            for size in body.sizes():
                length += size
                await asyncio.sleep(0)
            self._send_head(status, [*headers, *body.headers(length).items()], length)
            for chunk in body.chunks() if self.method != "HEAD" else ():
                self._reset_idle_timer()
                self.transport.write(self.http.send(h11.Data(data=chunk)))
                await self.drained.wait()
                await asyncio.sleep(0)
            self._send_end(b"")
        finally:
            body.close()


def is_address(name: str) -> bool:
    """Return whether this is an IP address, which DNS rebinding cannot fake."""
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


def _is_local(transport: Any) -> bool:
    """Return whether the client connected from a loopback address or a Unix socket."""
    if isinstance(transport.get_extra_info("sockname"), bytes | str):
        return True
    host = (transport.get_extra_info("peername") or ("",))[0].partition("%")[0]
    return is_address(host) and ip_address(host).is_loopback


def _has_token(request: h11.Request, token: str) -> bool:
    """Return whether the request has the lab's token; False if none is set."""
    import hmac

    header_value = next(
        (value for name, value in request.headers if name == TOKEN_HEADER), b""
    )
    return bool(token) and hmac.compare_digest(header_value, token.encode())


def _is_from_browser(request: h11.Request) -> bool:
    """Return whether a web page sent the request: it has an Origin header."""
    return any(name == b"origin" for name, _ in request.headers)
