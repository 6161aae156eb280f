"""Finds and signals all processes of a user's program, on any system.

A program starts with a marker in its environment, which its descendants inherit. So
they are found even after they have left its process group, or lost their parent.
"""

from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress

import psutil

from labctl.base.system.processes import table

MARKER = "QUORUMLAB_PROGRAM"


def members(marker: str) -> list[int]:
    """Return the processes that have this marker, and all their descendants."""
    if not marker:  # every other process of the user's has that one
        return []
    found = []
    unmarked_children = defaultdict(list)
    for pid in psutil.pids():
        with suppress(psutil.Error, OSError):
            process = psutil.Process(pid)
            if table.environment_variable(pid, MARKER) == marker:
                found.append(pid)
            elif process.status() != psutil.STATUS_ZOMBIE:
                unmarked_children[process.ppid()].append(pid)
    for pid in found:  # the list grows meanwhile
        found += unmarked_children.pop(pid, ())
    return found


def pause(marker: str) -> set[int]:
    """Suspend the processes, also those that they start meanwhile; return them."""
    paused: set[int] = set()
    while running := [pid for pid in members(marker) if pid not in paused]:
        _apply(table.pause, running)
        paused.update(running)
    return paused


def resume(marker: str) -> None:
    """Resume the processes."""
    _apply(table.resume, members(marker))


def terminate(marker: str) -> None:
    """Ask the processes to exit."""
    _apply(table.terminate, members(marker))


def kill(marker: str) -> None:
    """Kill the processes, and wait until they are gone; none sees another die."""
    pids = list(pause(marker))
    _apply(table.kill, pids)
    _apply(table.kill_and_wait, pids)


def remote_ports(marker: str) -> set[int]:
    """Return the TCP ports to which the processes are connected."""
    ports: set[int] = set()
    for pid in members(marker):
        with suppress(psutil.Error, OSError, RuntimeError):  # see `find_listener`
            for connection in psutil.Process(pid).net_connections("tcp"):
                ports.update(connection.raddr[1:])  # a listener has no such address
    return ports


def _apply(action: Callable[[int], None], pids: list[int]) -> None:
    for pid in pids:
        with suppress(PermissionError):  # one that runs as another user, by sudo
            action(pid)
