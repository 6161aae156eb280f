"""Tells whether some processes and their descendants are all waiting.

Only Linux shows that. Unlike a quiet time, the answer also holds on a busy machine.
"""

import sys
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

from labctl.base.system.processes.threads import children_of, is_busy, threads_of

_CPU_CLOCK = 2  # the low bits of what clock_getcpuclockid(3) returns


class _Process(NamedTuple):
    """What cannot change unless the process runs."""

    cpu_ns: int
    threads: list[int]
    children: list[int]


class RestDetector:
    """Looks at the threads of one family of processes, again and again."""

    def __init__(self) -> None:
        self._seen: dict[int, _Process] = {}

    def is_at_rest(self, roots: Iterable[int]) -> bool:
        """Return whether none of their threads has run, or wanted to, during a look.

        The states alone would miss work that moves to a thread already seen.
        """
        found = list(roots)
        for pid in found:  # the list grows meanwhile
            found += self._look_at(pid).children
        for pid in found:
            if any(is_busy(pid, thread) for thread in self._seen[pid].threads):
                return False
        return all(self._seen[pid].cpu_ns == _cpu_ns(pid) for pid in found)

    def cpu_seconds(self) -> float:
        """Return the processor time that the processes had used when last seen."""
        return sum(process.cpu_ns for process in self._seen.values()) / 1e9

    def _look_at(self, pid: int) -> _Process:
        cpu_ns = _cpu_ns(pid)
        if pid not in self._seen or self._seen[pid].cpu_ns != cpu_ns or not cpu_ns:
            threads = threads_of(pid)
            children = [child for it in threads for child in children_of(pid, it)]
            self._seen[pid] = _Process(cpu_ns, threads, children)
        return self._seen[pid]


def _cpu_ns(pid: int) -> int:
    if sys.platform == "linux":
        with suppress(OSError):
            return time.clock_gettime_ns(~pid << 3 | _CPU_CLOCK)
    return 0
