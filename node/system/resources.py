"""Queries file descriptor and memory usage; None where the system cannot tell."""

import os
import sys
from contextlib import suppress
from pathlib import Path

_OPEN_MAX = 10_240  # what macOS grants when it calls its limit "unlimited"


def file_limits() -> tuple[int, int] | None:
    """Return the soft and hard limits on open files."""
    if sys.platform == "emscripten":  # the browser's Python has no `resource` module
        return None
    if sys.platform != "win32":
        import resource

        return resource.getrlimit(resource.RLIMIT_NOFILE)
    return None


def raise_file_limit() -> None:
    """Allow as many open files as the system grants, as Java does."""
    if sys.platform != "win32":
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        for limit in (hard, max(soft, _OPEN_MAX)):
            with suppress(ValueError, OSError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
                return


def open_files() -> int | None:
    """Return how many files this process has open."""
    with suppress(OSError):
        return sum(1 for _ in Path("/dev/fd").iterdir())
    return None


def resident_bytes() -> int | None:
    """Return how much memory this process occupies."""
    if sys.platform == "linux":
        with suppress(OSError):
            pages = int(Path("/proc/self/statm").read_text().split()[1])
            return pages * os.sysconf("SC_PAGE_SIZE")
    return None


def free_and_total_memory() -> tuple[int | None, int]:
    """Return the machine's free and total memory, in bytes."""
    free = None
    if sys.platform == "win32":
        from node.system import windows

        free, total = windows.memory()
    else:
        page = os.sysconf("SC_PAGE_SIZE")
        total = os.sysconf("SC_PHYS_PAGES") * page
        if sys.platform == "linux":
            free = os.sysconf("SC_AVPHYS_PAGES") * page
    return free, total
