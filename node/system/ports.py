"""Binds ports with the same address reuse semantics on every operating system."""

import socket
import sys
from contextlib import suppress
from typing import Any

BACKLOG = 100  # asyncio's default


def bind(sock: socket.socket, address: Any) -> None:
    """Bind even if closed connections linger on the port; OSError if it is in use.

    Windows does that by default.  Its SO_REUSEADDR would take over a port in use.
    """
    if sys.platform != "win32":
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    sock.bind(address)


def listening_socket(family: int, address: Any) -> socket.socket:
    """Return a non-blocking socket that listens at an address; OSError if it cannot."""
    sock = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    try:
        sock.settimeout(0)  # as an event loop wants it
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        bind(sock, address)
        sock.listen(BACKLOG)
    except OSError:
        sock.close()
        raise
    return sock


def listen_on_free_port(host: str | None) -> list[socket.socket]:
    """Listen on all addresses of a host, on one port that the system chooses.

    The port is chosen for one address.  Any other on which it is unavailable, such as
    ::1 without IPv6, is left out.
    """
    addresses = socket.getaddrinfo(
        host, 0, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
    )
    addresses.sort(key=lambda info: info[0] != socket.AF_INET)
    (family, *_, address), *others = addresses
    sockets = [listening_socket(family, address)]
    port = sockets[0].getsockname()[1]
    for family, *_, address in others:
        with suppress(OSError):
            sockets.append(listening_socket(family, (address[0], port, *address[2:])))
    return sockets
