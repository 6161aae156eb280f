"""Check whether a port is free, and find the process that listens on it."""

import socket
import sys

from node.system.ports import bind

LOOPBACK = "127.0.0.1"


def is_loopback(host: str) -> bool:
    """Return whether a host is a loopback name or address."""
    return host in ("localhost", "::1") or host.startswith("127.")


def is_port_in_use(port: int) -> bool:
    """Return whether this port is in use on the loopback interface."""
    try:
        if sys.platform != "linux":  # there we could bind beside a wildcard listener
            with socket.socket() as probe:
                bind(probe, ("", port))
        with socket.socket() as probe:
            bind(probe, (LOOPBACK, port))
            probe.listen(1)
    except OSError:
        return True
    return False


def describe_listener(port: int) -> str:
    """Return `pid 812 (java)` for the listener; "" if the OS hides it."""
    from labctl.base.system.processes.table import find_listener

    process = find_listener(port)
    return "pid {} ({})".format(*process) if process else ""
