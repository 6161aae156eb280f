"""The TCP connections of some processes."""

import sys
from collections.abc import Collection, Iterator
from contextlib import suppress
from ipaddress import ip_address
from typing import Any, NamedTuple

import psutil

_UNREADABLE = (psutil.Error, OSError, RuntimeError)  # see `find_listener`

Address = tuple[str, int]


class Socket(NamedTuple):
    """One end of a connection."""

    local: Address
    remote: Address
    is_established: bool  # or it is still being opened

    @property
    def stays_on_machine(self) -> bool:
        """Whether its other end is on this machine."""
        host = self.remote[0]
        return host == self.local[0] or ip_address(host).is_loopback


def plain_address(host: str, port: int) -> Address:
    """Return an address in one spelling; Java reaches IPv4 through IPv6 sockets."""
    return host.removeprefix("::ffff:"), port


def sockets_of(pids: Collection[int]) -> set[Socket]:
    """Return the connections that these processes have, or are opening.

    This reads the system's whole table of sockets, so ask only when it matters.
    """
    sockets = set()
    for found in _connections(pids):
        is_established = found.status == psutil.CONN_ESTABLISHED
        if is_established or found.status == psutil.CONN_SYN_SENT:
            ends = plain_address(*found.laddr), plain_address(*found.raddr)
            sockets.add(Socket(*ends, is_established))
    return sockets


def _connections(pids: Collection[int]) -> Iterator[Any]:
    if sys.platform == "win32":  # the table names the owners, so one read is enough
        with suppress(*_UNREADABLE):
            table = psutil.net_connections("tcp") if pids else []
            yield from (found for found in table if found.pid in pids)
    else:
        for pid in pids:
            with suppress(*_UNREADABLE):
                yield from psutil.Process(pid).net_connections("tcp")
