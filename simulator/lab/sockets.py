"""Simulated processes and loopback sockets, on which bytes arrive in order.

These sockets never fail: the nodes inject cuts and delays themselves (`node.faults`).
"""

import asyncio
import errno
from collections import deque
from collections.abc import Callable
from typing import Any

from simulator.lab.loop import Handle, Loop
from simulator.network import Address, Network
from simulator.scheduler import US_PER_S

Factory = Callable[[], Any]  # makes the protocol that gets a connection
LOOPBACK = "127.0.0.1"
EPHEMERAL = range(32768, 61000)
_EOF = b""


class Process(Loop):
    """A simulated process: an event loop with sockets."""

    pid = 0  # the operating system knows nothing of it
    is_server = False

    def __init__(self, network: Network) -> None:
        super().__init__(network.scheduler)
        self.network = network
        self.sockets: dict[Socket | Listener, None] = {}

    def poll(self) -> int | None:
        """Return the exit code; None while it runs."""
        return self.exit_code

    def kill(self, code: int = -9) -> None:
        """Stop the process and close its sockets."""
        for socket in list(self.sockets):
            socket.close()
        super().kill(code)

    async def create_server(
        self, factory: Factory, host: str | None, port: int
    ) -> "Listener":
        """Listen; OSError if the port is taken."""
        address = _address(host, port)
        if address in self.network.listeners:
            raise OSError(errno.EADDRINUSE, f"Address already in use: {port}")
        return Listener(self, address, factory)

    async def create_connection(
        self, factory: Factory, host: str, port: int
    ) -> tuple["Socket", Any]:
        """Connect to a port; as with a real kernel, a paused process still accepts."""
        network = self.network
        await asyncio.sleep(network.socket_latency_us() / US_PER_S)
        listener = network.listeners.get(_address(host, port))
        if listener is None:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "Connection refused")
        network.connections += 1
        if self.is_server:
            network.server_connections += 1
        client_end = Socket(
            self, (LOOPBACK, EPHEMERAL[network.connections % len(EPHEMERAL)])
        )
        server_end = Socket(listener.process, listener.address)
        client_end.peer = server_end
        server_end.peer = client_end
        listener.process.call_soon(server_end.open, listener.factory)
        client_end.open(factory)
        return client_end, client_end.protocol


def _address(host: str | None, port: int) -> Address:
    """Resolve an address; every name refers to this machine."""
    return host if host and host.startswith("127.") else LOOPBACK, port


class Listener:
    """A simulated listening socket."""

    def __init__(self, process: Process, address: Address, factory: Factory) -> None:
        self.process = process
        self.address = address
        self.factory = factory
        process.sockets[self] = None
        process.network.listeners[address] = self

    def close(self) -> None:
        """Stop listening."""
        if self in self.process.sockets:
            del self.process.sockets[self]
            del self.process.network.listeners[self.address]


class Socket:
    """One end of a connection, with the methods of asyncio's transports."""

    def __init__(self, process: Process, address: Address) -> None:
        self.process = process
        self.address = address
        self.peer: Socket
        self.protocol: Any = None
        self.unread_chunks: deque[bytes] = deque()
        self.reading = True
        self.arrival_us = 0  # of our last write; the next cannot be earlier
        process.sockets[self] = None

    def open(self, factory: Factory) -> None:
        """Hand the connection to a new protocol."""
        self.protocol = factory()
        self.protocol.connection_made(self)

    def write(self, data: bytes) -> None:
        """Send bytes to the other end."""
        if data and not self.is_closing():
            if not self.process.is_server:
                self.process.network.client_writes += 1
            self._send(bytes(data))

    def close(self) -> None:
        """Close; what was written still arrives."""
        if not self.is_closing():
            del self.process.sockets[self]
            self._send(_EOF)
            self.process.call_soon(self._on_connection_lost)

    abort = close

    def is_closing(self) -> bool:
        """Return whether our end is closed."""
        return self not in self.process.sockets

    def pause_reading(self) -> None:
        """Buffer incoming data."""
        self.reading = False

    def resume_reading(self) -> None:
        """Deliver the buffered data."""
        self.reading = True
        self.process.call_soon(self._read)

    def set_protocol(self, protocol: Any) -> None:
        """Hand the connection to another protocol."""
        self.protocol = protocol

    def get_extra_info(self, name: str, default: Any = None) -> Any:
        """Return the address of either end, or whether the other end's EOF is here."""
        if name == "is_at_eof":
            has_arrived = self.peer.arrival_us <= self.process.scheduler.now_us
            return self.peer.is_closing() and has_arrived
        addresses = {"sockname": self.address, "peername": self.peer.address}
        return addresses.get(name, default)

    def get_write_buffer_size(self) -> int:
        """Return 0: simulated writes are never buffered."""
        return 0

    def set_write_buffer_limits(self, **_: int) -> None:
        """Do nothing: there is no buffer."""

    def _send(self, data: bytes) -> None:
        scheduler = self.process.scheduler
        due_us = scheduler.now_us + self.process.network.socket_latency_us()
        self.arrival_us = max(self.arrival_us, due_us)
        Handle(self.peer.process, self.arrival_us, self.peer.arrive, (data,)).schedule()

    def arrive(self, data: bytes) -> None:
        """Receive bytes from the other end."""
        self.unread_chunks.append(data)
        self._read()

    def _read(self) -> None:
        while self.unread_chunks and self.reading and not self.is_closing():
            if data := self.unread_chunks.popleft():
                self.protocol.data_received(data)
            elif not self.protocol.eof_received():
                self.close()

    def _on_connection_lost(self) -> None:
        protocol = self.protocol
        self.protocol = None
        protocol.connection_lost(None)
