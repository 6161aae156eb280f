"""The client port: connects client sockets to `node.clients.service`.

All input from one event loop iteration is handled before any output is written, so each
client gets all its replies in one write.
"""

import asyncio
import socket
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple, Protocol

from node.clients.connection import Connection
from node.clients.service import Service
from node.effects import Note, note
from node.events.events import ListenerOpened, PortUnavailable
from node.shell.addresses import Listeners
from node.shell.election_port import set_socket_options
from node.shell.secure import Sockets, format_address
from node.tls.names import subject

UNSENT_BYTES_HIGH = 1 << 20  # bytes waiting for a slow reader before we stop reading it
UNSENT_BYTES_MAX = 64 << 20  # bytes: it will never read them
PENDING_BYTES_MAX = 32 << 20  # of all clients' unanswered requests
LINGER_S = 5.0  # time to send the remaining output before closing


class ClientPortOwner(Protocol):
    """The node's interface to the client port."""

    @property
    def service(self) -> Service:
        """The state machine that serves clients."""

    def now_ms(self) -> int:
        """Return the monotonic time in milliseconds."""

    def publish(self, published: Note, /) -> object:
        """Publish an event."""

    def answer(self, command: str, argument: int | None) -> bytes:
        """Return the answer to a four-letter word."""

    def settle(self) -> None:
        """Process all queued work and send the output."""

    def settle_soon(self) -> None:
        """Call `settle` once all currently ready input has been handled."""


class Endpoint(NamedTuple):
    """An address at which clients can connect."""

    name: str  # client or secure client
    host: str
    port: int
    sockets: Sockets


class ClientPort:
    """All client connections of one server.

    `limit` says how many requests of all clients may be outstanding before no more
    of them are read (globalOutstandingLimit); `PENDING_BYTES_MAX` limits their size.
    """

    def __init__(
        self, endpoints: Sequence[Endpoint], owner: ClientPortOwner, *, keepalive: bool
    ) -> None:
        self.keepalive = keepalive
        self.limit = owner.service.settings.outstanding_max
        self.endpoints = list(endpoints)
        self.owner = owner
        self.clients: dict[Connection, Client] = {}
        # not read while too many requests are pending
        self.throttled_clients: dict[Client, None] = {}
        self.pending_bytes = 0  # an upper bound, recounted when it passes the limit
        self.servers: list[Listeners] = []
        self.on_connect: list[Callable[[Client], None]] = []  # in a lab
        self.wrap: Callable[[Client], object] | None = None  # in a lab with programs
        self.move_task: asyncio.Task[None] | None = None

    async def open(self, bound_sockets: Sequence[socket.socket] = ()) -> None:
        """Listen on all endpoints; OSError if a port cannot be bound.

        `bound_sockets` belong to the plain endpoint, if the system chose its port.
        """
        for endpoint in self.endpoints:
            own = bound_sockets if endpoint.name == "client" else ()
            self.servers.append(await self._listen(endpoint, own))

    async def _listen(
        self, endpoint: Endpoint, bound_sockets: Sequence[socket.socket] = ()
    ) -> Listeners:
        name, host, port, sockets = endpoint
        listeners = Listeners()
        factory = self._new_protocol
        for sock in bound_sockets:
            listeners.listeners.append(await sockets.serve_on_socket(factory, sock))
        if not bound_sockets:
            listeners.listeners.append(
                await sockets.listen(factory, host or None, port)
            )
        self.owner.publish(note(ListenerOpened(name, host or "0.0.0.0", port)))
        return listeners

    def _new_protocol(self) -> object:
        client = Client(self)
        return self.wrap(client) if self.wrap else client

    def move_listener(self, host: str, port: int) -> None:
        """Move the listener to another port after a reconfig; connections stay open."""
        for number, endpoint in enumerate(self.endpoints):
            if endpoint.name == "client" and port not in (0, endpoint.port):
                self.endpoints[number] = endpoint._replace(host=host, port=port)
                self.move_task = asyncio.get_running_loop().create_task(
                    self._move_listener(number)
                )

    async def _move_listener(self, number: int) -> None:
        """Open the new port, then close the old one; keep the old one on failure."""
        endpoint = self.endpoints[number]
        try:
            server = await self._listen(endpoint)
        except OSError as error:
            _, host, port, _ = endpoint
            why = error.strerror or str(error)
            self.owner.publish(note(PortUnavailable("client", host, port, why)))
            return
        self.servers[number].close()
        self.servers[number] = server

    def close(self) -> None:
        """Close the listeners and all client connections."""
        if self.move_task is not None:
            self.move_task.cancel()
        for server in self.servers:
            server.close()
        for conn, client in list(self.clients.items()):
            conn.why_closed = conn.why_closed or "not-serving"
            client.transport.close()

    def flush(self) -> None:
        """Write the service's pending output to its clients."""
        dirty = self.owner.service.dirty
        while dirty:
            conn, _ = dirty.popitem()
            client = self.clients.get(conn)
            if client is not None:
                client.flush()
        if not self.throttled_clients:
            return
        below_half_limit = self.owner.service.outstanding <= self.limit // 2
        if below_half_limit and not self.is_over_byte_limit():
            throttled_clients, self.throttled_clients = self.throttled_clients, {}
            for client in throttled_clients:
                client.update_reading()

    def is_over_byte_limit(self) -> bool:
        """Return whether the unanswered requests exceed their limit in bytes."""
        if self.pending_bytes > PENDING_BYTES_MAX:
            self.pending_bytes = sum(
                len(request.body) for conn in self.clients for request in conn.pending
            )
        return self.pending_bytes > PENDING_BYTES_MAX


class Client(asyncio.Protocol):
    """One client's socket."""

    def __init__(self, port: ClientPort) -> None:
        self.port = port
        self.socket: Any = None
        self.transport: Any = None  # the socket, or a proxy in front of it
        self.conn: Connection | None = None
        self.slow = False  # it does not read what we wrote
        self.reading = True

    def connection_made(self, transport: Any) -> None:
        """Register the connection with the service, which may refuse it."""
        self.socket = self.transport = transport
        set_socket_options(transport, keepalive=self.port.keepalive)
        transport.set_write_buffer_limits(high=UNSENT_BYTES_HIGH)
        address = format_address(transport.get_extra_info("peername"))
        owner = self.port.owner
        self.conn = owner.service.connect(address, owner.now_ms())
        if self.conn is None:
            transport.abort()
            owner.settle()
            return
        self.conn.secure = transport.get_extra_info("sslcontext") is not None
        certificate = transport.get_extra_info("peercert")
        if certificate:
            owner.service.add_certificate(self.conn, subject(certificate))
        self.port.clients[self.conn] = self
        for attach in self.port.on_connect:
            attach(self)

    def data_received(self, data: bytes) -> None:
        """Feed the service, and send at once the replies that need no quorum."""
        owner = self.port.owner
        conn = self.conn
        if conn is None:
            return
        service = owner.service
        service.feed(conn, data, owner.now_ms())
        self.port.pending_bytes += len(data)
        if conn.pending and (
            service.outstanding > self.port.limit or self.port.is_over_byte_limit()
        ):
            self.port.throttled_clients[self] = None
            self.update_reading()
        if conn in service.dirty:
            del service.dirty[conn]
            self.flush()
        if service.requests or service.revalidations or service.notes or service.dirty:
            owner.settle_soon()

    def connection_lost(self, exc: Exception | None) -> None:
        """Unregister the connection; its session stays alive."""
        if self.conn is not None:
            state = self.port.owner.service.state
            state.measures.counters["connection_drop_count"] += not self.conn.closing
            if self.conn.trace and not self.conn.trace.is_proxied:
                self.conn.trace.closed()
            self.port.clients.pop(self.conn, None)
            self.port.throttled_clients.pop(self, None)
            self.port.owner.service.disconnect(self.conn)
            self.port.owner.settle()

    def has_hung_up(self) -> bool:
        """Return whether the client has closed its end, even if that is still unread.

        A server that was paused, or has waited for its leader, answers handshakes and
        requests that their clients gave up long ago.
        """
        return bool(self.socket.is_closing()) or _is_at_eof(self.socket)

    def pause_writing(self) -> None:
        """Stop reading requests from a client that reads its replies too slowly."""
        self.slow = True
        self.update_reading()

    def resume_writing(self) -> None:
        """Resume serving a slow client that has caught up."""
        self.slow = False
        self.update_reading()
        self._resume_requests()

    def flush(self) -> None:
        """Write all pending replies at once; close the socket if it is closing."""
        conn = self.conn
        if conn is None:
            return
        if conn.command:
            state = self.port.owner.service.state
            conn.recved += 1
            state.recved += 1
            conn.out.append(self.port.owner.answer(conn.command, conn.argument))
            conn.closing = True
            state.sent += 1
        if conn.out:
            reply_bytes = b"".join(conn.out)
            if conn.trace and not conn.command:  # first, so that a kill loses nothing
                conn.trace.produced(reply_bytes)
            self.transport.write(reply_bytes)
            counters = self.port.owner.service.state.measures.counters
            counters["response_bytes"] += 0 if conn.command else len(reply_bytes)
            conn.out.clear()
            conn.unsent_bytes = 0
            if self.transport.get_write_buffer_size() > UNSENT_BYTES_MAX:
                conn.why_closed = "unread-replies"
                self.transport.abort()
                return
        if conn.closing:
            self.transport.close()
            if self.transport.get_write_buffer_size():
                loop = asyncio.get_running_loop()
                loop.call_later(LINGER_S, self.transport.abort)
            return
        self.update_reading()
        if conn.has_backlog and not self.slow:
            asyncio.get_running_loop().call_soon(self._resume_requests)

    def _resume_requests(self) -> None:
        """Serve the requests that were deferred until earlier replies were written."""
        conn = self.conn
        owner = self.port.owner
        if conn is not None and conn.has_backlog and not self.slow:
            owner.service.feed(conn, b"", owner.now_ms())
            self.update_reading()
            owner.settle_soon()

    def update_reading(self) -> None:
        """Pause or resume reading the socket, according to backpressure."""
        conn = self.conn
        should_read = conn is not None and not (
            conn.paused or conn.has_backlog or self.slow
        )
        should_read = should_read and self not in self.port.throttled_clients
        if should_read is not self.reading and not self.transport.is_closing():
            self.reading = should_read
            if should_read:
                self.transport.resume_reading()
            else:
                self.transport.pause_reading()


def _is_at_eof(transport: Any) -> bool:
    """Return whether the end of the input is all that is left to read."""
    sock = transport.get_extra_info("socket")
    if sock is None:  # a simulated transport
        return bool(transport.get_extra_info("is_at_eof"))
    try:
        with sock.dup() as copy:  # the event loop's own wrapper cannot read
            return not copy.recv(1, socket.MSG_PEEK)
    except OSError as error:
        return isinstance(error, ConnectionError)
