"""HTTP as a node serves it: one request per connection, parsed by h11."""

import asyncio
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from ipaddress import ip_address
from typing import Any, Protocol

import h11

from node.faults.commands import CommandHandler

IDLE_TIMEOUT_S = 30.0  # zookeeper.admin.idleTimeout
BODY_MAX = 1 << 16  # bytes: commands are short, but for a tree that is restored
TURN_BYTES = 32 << 10  # from one caller before the others have their turn
TOKEN = b"x-quorumlab-token"
STRANGE_NAME = (
    b"under this name the server only tells how it is: call it by its address,"
    b" or send the header Host: localhost\n"
)


class Download(Protocol):
    """A body that is made while it is sent."""

    def sizes(self) -> Iterator[int]:
        """Yield numbers whose sum is its length."""

    def headers(self, length: int) -> Mapping[str, str]:
        """Return more headers, once the length is known."""

    def chunks(self) -> Iterator[bytes]:
        """Yield it, piece by piece."""

    def close(self) -> None:
        """It is sent, or nobody wants it any more."""


Answer = (  # status, content type, body, and perhaps more headers
    tuple[int, str, bytes | Download]
    | tuple[int, str, bytes | Download, Mapping[str, str]]
)


class Intake(Protocol):
    """Takes in what somebody posts, piece by piece."""

    def feed(self, piece: bytes) -> Answer | None:
        """Take a piece; an answer ends it here."""

    def end(self, reply: Callable[[Answer], None], /) -> None:
        """All of it is here: reply, now or later."""


class Site(Protocol):
    """What is served: it answers requests, and may take fault commands."""

    @property
    def token(self) -> str:
        """The lab's secret; empty: there is none."""

    def admits(self, method: str, target: str, host: bytes) -> bool:
        """Return whether this may be asked for under this name, a Host header."""

    def respond(
        self, method: str, target: str, authorization: str | None
    ) -> Answer | Intake:
        """Return status, content type and body, or who takes what is posted."""

    def handler(self, target: str) -> CommandHandler | None:
        """Return who takes the fault commands that are sent there, if anybody does."""

    def command(self, method: str, handler: CommandHandler, body: bytes) -> Answer:
        """Carry a fault command out."""


class Collected:
    """A short body, handled when it is whole."""

    def __init__(self, act: Callable[[bytes], Answer]) -> None:
        """`act` gets the body and answers."""
        self.act = act
        self.body = b""

    def feed(self, piece: bytes) -> Answer | None:
        """Take a piece; what is too long is refused."""
        self.body += piece
        if len(self.body) <= BODY_MAX:
            return None
        return 413, "text/plain", b"commands are short\n"

    def end(self, reply: Callable[[Answer], None]) -> None:
        """Handle it."""
        reply(self.act(self.body))


class Unwanted:
    """What is posted all the same: read to its end, or the answer would get lost."""

    def __init__(self, answer: Answer) -> None:
        """`answer` is sent once the whole body was read."""
        self.answer = answer

    def feed(self, _piece: bytes) -> Answer | None:
        """Drop it."""
        return None

    def end(self, reply: Callable[[Answer], None]) -> None:
        """Say why."""
        reply(self.answer)


class Exchange(asyncio.Protocol):
    """One connection: one request, one answer."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.http = h11.Connection(h11.SERVER)
        self.transport: Any = None
        self.timer: asyncio.TimerHandle | None = None
        self.method = ""
        self.intake: Intake | None = None
        self.sending: asyncio.Task[None] | None = None
        self.drained = asyncio.Event()

    def connection_made(self, transport: Any) -> None:
        """Give the caller IDLE_TIMEOUT_S."""
        self.transport = transport
        self.drained.set()
        self._wait_again()

    def _wait_again(self) -> None:
        """Something moved: the caller has its time again."""
        if self.timer is not None:
            self.timer.cancel()
        loop = asyncio.get_running_loop()
        self.timer = loop.call_later(IDLE_TIMEOUT_S, self.transport.abort)

    def pause_writing(self) -> None:
        """The caller reads slower than we write."""
        self.drained.clear()

    def resume_writing(self) -> None:
        """The caller has caught up."""
        self.drained.set()

    def data_received(self, data: bytes) -> None:
        """Answer the first whole request and close.

        After a piece of a large body the others of this loop have their turn.
        """
        self.http.receive_data(data)
        try:
            while not self.transport.is_closing():
                event = self.http.next_event()
                if event is h11.NEED_DATA or event is h11.PAUSED:
                    break
                self._take(event)
        except h11.RemoteProtocolError as error:
            self._answer((error.error_status_hint, "text/plain", b"not HTTP\n"))
        if len(data) >= TURN_BYTES and not self.transport.is_closing():
            self.transport.pause_reading()
            asyncio.get_running_loop().call_soon(self._read_on)

    def _read_on(self) -> None:
        if not self.transport.is_closing():
            self.transport.resume_reading()

    def _take(self, event: Any) -> None:
        """Take in one part of the request."""
        if isinstance(event, h11.Request):
            self.method = event.method.decode("latin-1")
            outcome = self._begin(event)
            asks_first = self.http.they_are_waiting_for_100_continue
            if isinstance(outcome, tuple) and (asks_first or self.method != "POST"):
                self._answer(outcome)
                return
            self.intake = Unwanted(outcome) if isinstance(outcome, tuple) else outcome
            if asks_first:
                go_on = h11.InformationalResponse(status_code=100, headers=[])
                self.transport.write(self.http.send(go_on))
        elif isinstance(event, h11.Data) and self.intake is not None:
            if not isinstance(self.intake, Unwanted):
                self._wait_again()
            if (refused := self.intake.feed(bytes(event.data))) is not None:
                self.intake = Unwanted(refused)
        elif isinstance(event, h11.EndOfMessage) and self.intake is not None:
            self.intake.end(self._answer)

    def _begin(self, request: h11.Request) -> "Answer | Intake":
        """Return the answer, or who takes the body that follows."""
        target = request.target.decode("latin-1")
        hosts = [value for name, value in request.headers if name == b"host"]
        if not all(self.site.admits(self.method, target, host) for host in hosts):
            return 421, "text/plain", STRANGE_NAME
        handler = self.site.handler(target)
        if handler is None:
            if self.method == "POST" and _is_from_a_page(request):
                return 403, "text/plain", b"not from a web page\n"
            shown = dict(request.headers).get(b"authorization")
            who = None if shown is None else shown.decode("latin-1")
            return self.site.respond(self.method, target, who)
        if _is_from_a_page(request) or not (
            _is_local(self.transport) or _has_token(request, self.site.token)
        ):
            return 403, "text/plain", b"only from this machine's tools\n"
        return Collected(partial(self.site.command, self.method, handler))

    def connection_lost(self, exc: Exception | None) -> None:
        """Nothing more to wait for."""
        if self.timer is not None:
            self.timer.cancel()
        if self.sending is not None:
            self.sending.cancel()

    def _answer(self, answer: Answer) -> None:
        """Send an answer and close; of a download only the beginning leaves now."""
        if self.transport.is_closing():
            return
        status, content_type, body, *more = answer
        headers = [("Content-Type", content_type), ("Connection", "close")]
        headers += [one for mapping in more for one in mapping.items()]
        if not isinstance(body, bytes):
            sending = self._send_download(status, headers, body)
            self.sending = asyncio.get_running_loop().create_task(sending)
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
        if self.method != "HEAD":  # that wants to know how long the answer would be
            self.transport.write(self.http.send(h11.Data(data=body)))
        self.transport.write(self.http.send(h11.EndOfMessage()) or b"")
        self.transport.close()

    async def _send_download(
        self, status: int, headers: list[tuple[str, str]], body: "Download"
    ) -> None:
        """Measure it, then send it, piece by piece; others have their turn between."""
        try:
            length = 0
            for size in body.sizes():
                length += size
                await asyncio.sleep(0)
            self._send_head(status, [*headers, *body.headers(length).items()], length)
            for chunk in body.chunks() if self.method != "HEAD" else ():
                self._wait_again()
                self.transport.write(self.http.send(h11.Data(data=chunk)))
                await self.drained.wait()
                await asyncio.sleep(0)
            self._send_end(b"")
        finally:
            body.close()


def is_address(name: str) -> bool:
    """Return whether this is an IP address: no page's name can be one."""
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


def _is_local(transport: Any) -> bool:
    """Return whether the caller sits on this very machine."""
    host = (transport.get_extra_info("peername") or ("",))[0].partition("%")[0]
    return is_address(host) and ip_address(host).is_loopback


def _has_token(request: h11.Request, token: str) -> bool:
    """Return whether the caller knows the lab's secret; never if there is none."""
    import hmac

    shown = next((value for name, value in request.headers if name == TOKEN), b"")
    return bool(token) and hmac.compare_digest(shown, token.encode())


def _is_from_a_page(request: h11.Request) -> bool:
    """Return whether a browser sends this for some web page: those say so."""
    return any(name == b"origin" for name, _ in request.headers)
