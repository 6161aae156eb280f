"""Servers with several addresses: listen on all, connect to the first that answers.

`server.2=net1:2888:3888|net2:2888:3888`, with `multiAddress.enabled=true`: when one
network breaks, peers meet on the other.  After ZooKeeper's MultipleAddresses.
"""

import asyncio
import re
import socket
from collections.abc import Iterable, Sequence
from contextlib import suppress
from errno import EADDRNOTAVAIL
from typing import Any

from node.config.config import Config
from node.members.members import ServerSpec
from node.members.quorum import Ensemble
from node.shell.secure import ProtocolFactory, Sockets, TlsListener

EXIT_ELECTION_PORT = 14
HEAD_START_S = 0.25  # of each address before the next, as in RFC 8305

HostPort = tuple[str, int]  # host and port
HostPorts = Sequence[HostPort]


class AddressBook:
    """The listening addresses of the members.

    A server moves to a new address when it learns that a reconfig is committed.  Until
    we know that too, it may be at either one, so both are tried, the old one first.
    """

    def __init__(self, committed: Ensemble, proposed: Ensemble | None) -> None:
        self.servers: dict[int, list[ServerSpec]] = {}
        for server in (*committed.servers, *(proposed.servers if proposed else ())):
            self.servers.setdefault(server.sid, []).append(server)

    def __contains__(self, sid: int) -> bool:
        return sid in self.servers

    def election_addresses(self, sid: int) -> HostPorts:
        """Return a server's possible election addresses; none for a non-member."""
        lines = self.servers.get(sid, [])
        return _unique(
            host_port for line in lines for host_port in line.election_addresses
        )

    def quorum_addresses(self, sid: int) -> HostPorts:
        """Return a server's possible quorum addresses."""
        lines = self.servers.get(sid, [])
        return _unique(
            host_port for line in lines for host_port in line.quorum_addresses
        )


def _unique(host_ports: Iterable[HostPort]) -> HostPorts:
    return tuple(dict.fromkeys(host_ports))


class Listeners:
    """The listeners of one port, one per address."""

    def __init__(self) -> None:
        self.listeners: list[asyncio.Server | TlsListener] = []

    def close(self) -> None:
        """Stop listening."""
        for listener in self.listeners:
            listener.close()


async def listen(
    sockets: Sockets,
    factory: ProtocolFactory,
    host_ports: Iterable[tuple[str | None, int]],
) -> Listeners:
    """Listen on every address; if one fails, close them all and raise OSError."""
    listeners = Listeners()
    try:
        for host, port in dict.fromkeys(host_ports):
            try:
                listeners.listeners.append(await sockets.listen(factory, host, port))
            except OSError as error:
                local = (
                    []
                    if error.errno != EADDRNOTAVAIL
                    else await _local_addresses(host, port)
                )
                if not local:
                    raise
                for address in local:
                    listeners.listeners.append(
                        await sockets.listen(factory, address, port)
                    )
    except (OSError, asyncio.CancelledError):
        listeners.close()
        raise
    return listeners


async def _local_addresses(host: str | None, port: int) -> list[str]:
    """Return the addresses of a host name that belong to this machine.

    `localhost` is often ::1, too, also where there is no IPv6: in most containers.
    """
    loop = asyncio.get_running_loop()
    addresses = []
    for family, kind, _, _, address in await loop.getaddrinfo(
        host, port, type=socket.SOCK_STREAM
    ):
        with suppress(OSError), socket.socket(family, kind) as probe:
            probe.bind((address[0], 0))
            addresses.append(str(address[0]))
    return list(dict.fromkeys(addresses))


async def connect(
    sockets: Sockets, factory: ProtocolFactory, host_ports: HostPorts
) -> tuple[Any, HostPort]:
    """Connect to a server; return the protocol and the address used, or OSError."""
    if len(host_ports) == 1:
        return await sockets.connect(factory, *host_ports[0]), host_ports[0]
    sock, host_port = await _connect_first(host_ports)
    try:
        return await sockets.connect(factory, *host_port, sock), host_port
    except BaseException:
        sock.close()
        raise


async def _connect_first(host_ports: HostPorts) -> tuple[socket.socket, HostPort]:
    """Return a connection to the address that answers first; close the others."""
    attempts = [
        asyncio.ensure_future(_connect_after(host_port, number * HEAD_START_S))
        for number, host_port in enumerate(host_ports)
    ]
    last_error = OSError("no address")
    first_connection = None

    def close_if_unused(attempt: asyncio.Task[tuple[socket.socket, HostPort]]) -> None:
        has_connected = not attempt.cancelled() and attempt.exception() is None
        if has_connected and attempt.result() is not first_connection:
            sock, _ = attempt.result()
            sock.close()

    try:
        for completed in asyncio.as_completed(attempts):
            try:
                first_connection = await completed
            except OSError as error:
                last_error = error
            else:
                return first_connection
        raise last_error
    finally:
        for attempt in attempts:
            attempt.cancel()
            attempt.add_done_callback(close_if_unused)


async def _connect_after(
    host_port: HostPort, after_s: float
) -> tuple[socket.socket, HostPort]:
    await asyncio.sleep(after_s)
    loop = asyncio.get_running_loop()
    addresses = await loop.getaddrinfo(*host_port, type=socket.SOCK_STREAM)
    family, kind, protocol, _, address = addresses[0]
    sock = socket.socket(family, kind, protocol)
    try:
        sock.settimeout(0)  # as the loop wants it
        await loop.sock_connect(sock, address)
    except BaseException:
        sock.close()
        raise
    return sock, host_port


def describe_port_failure(config: Config, error: OSError) -> tuple[int, str]:
    """Return the exit code and message for a port that could not be bound."""
    why = error.strerror or str(error)
    numbers = re.findall(r"\d+", why)
    own_server = config.servers.get(config.my_id)
    if own_server is not None and str(own_server.election_port) in numbers:
        location = config.where(f"server.{own_server.sid}")
        return EXIT_ELECTION_PORT, f"{location}: election port: {why}"
    for key, port in (
        ("metricsProvider.httpPort", config.metrics_port),
        ("metricsProvider.httpsPort", config.metrics_https_port),
    ):
        if port and str(port) in numbers:
            return 1, f"{config.where(key)}: metrics port: {why}"
    return 1, f"{config.where('clientPort')}: client port: {why}"
