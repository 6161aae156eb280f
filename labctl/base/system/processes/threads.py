"""The threads and the children of a process, which only Linux lists cheaply."""

import os
import sys
from contextlib import suppress
from pathlib import Path

ARE_LISTED = sys.platform == "linux" and Path("/proc/thread-self/children").exists()
_BUSY_STATES = (b"R", b"D")  # it wants a processor, or waits for a disk
_FILE_BYTES_MAX = 4096  # 500 children; more than a program may have


def threads_of(pid: int) -> list[int]:
    """Return a process's threads; none if it is gone."""
    with suppress(OSError):
        return [*map(int, os.listdir(f"/proc/{pid}/task"))]  # noqa: PTH208
    return []


def children_of(pid: int, thread: int) -> list[int]:
    """Return the processes whose parent is this thread."""
    return [*map(int, _read(pid, thread, "children").split())]


def descendants_of(pid: int) -> set[int]:
    """Return a process's children, their children, and so on."""
    found = [pid]
    for parent in found:  # the list grows meanwhile
        for thread in threads_of(parent):
            found += children_of(parent, thread)
    return set(found[1:])


def is_busy(pid: int, thread: int) -> bool:
    """Return whether a thread is known to be computing."""
    return _read(pid, thread, "stat").rpartition(b") ")[2].startswith(_BUSY_STATES)


def _read(pid: int, thread: int, name: str) -> bytes:
    """A search reads these by the thousand, and `open` would double its time."""
    with suppress(OSError):
        file = os.open(f"/proc/{pid}/task/{thread}/{name}", os.O_RDONLY)
        try:
            return os.read(file, _FILE_BYTES_MAX)
        finally:
            os.close(file)
    return b""
