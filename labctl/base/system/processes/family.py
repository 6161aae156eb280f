"""Finds and signals the processes that descend from one that we have started.

A process belongs to the family if its parent does, or if it shares a session with a
member, since a session is only ever inherited. On Linux, a subreaper also becomes the
parent of every orphan. On Windows, where a parent's id can be stale, a job object lists
the members. macOS has neither, so it loses a process that leaves both its parent and
its session between two looks.
"""

import ctypes
import os
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import NamedTuple

import psutil

from labctl.base.system.processes import table, threads

_PR_SET_CHILD_SUBREAPER = 36
_EXIT_LIMIT_S = 30.0
_POLL_S = 0.01


class Member(NamedTuple):
    """One process; a later one with the same id has another start time."""

    pid: int
    started: str

    @classmethod
    def of(cls, pid: int) -> "Member":
        """Return the process that has this id now."""
        return cls(pid, table.start_time(pid))

    @property
    def runs(self) -> bool:
        """Whether it has yet to exit."""
        is_same = bool(self.started) and table.start_time(self.pid) == self.started
        return is_same and not table.has_exited(self.pid)


class Family:
    """Some known processes and their descendants, except for this process."""

    def __init__(self, known: Iterable[Member] = ()) -> None:
        self._members = set(known)
        self._founders: set[int] = set()  # their descendants are members
        self._strangers: set[int] = set()  # a look skips them, as long as they exist
        self._job: object = None
        self._is_reaper = False  # then no member can leave this process's descendants

    @classmethod
    def below_us(cls, known: Iterable[Member] = ()) -> "Family":
        """Return what this process starts from now on; it must have its own session.

        On Windows, they all end with this process.
        """
        family = cls(known)
        if sys.platform == "win32":
            from labctl.base.system.processes import job

            family._job = job.enter_new()
        else:
            family._founders = {os.getpid(), os.getsid(0)}
        if sys.platform == "linux":
            refused = ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
            family._is_reaper = not refused
        return family

    def look(self) -> set[Member]:
        """Return the members; only processes that are new get examined."""
        members = {member for member in self._members if member.runs}
        known_pids = {member.pid for member in members}
        found = map(Member.of, self._search(known_pids) - known_pids)
        members.update(member for member in found if member.runs)
        spared = {os.getpid(), *self._founders}
        self._members = {member for member in members if member.pid not in spared}
        return self._members

    def search(self) -> set[Member]:
        """Return the members; this also finds one that has reused a stranger's id."""
        self._strangers.clear()
        return self.look()

    def pause(self) -> set[Member]:
        """Suspend the members, and any that they start; return those that refuse."""
        refusing: set[Member] = set()
        tried: set[Member] = set()
        running = self.search()
        while running:
            refusing |= _signal(table.pause, running)
            tried |= running
            running = self.look() - tried
        return refusing

    def resume(self) -> None:
        """Resume the members."""
        _signal(table.resume, self.look())

    def terminate(self) -> None:
        """Ask the members to exit."""
        _signal(table.terminate, self.search())

    def kill(self) -> set[Member]:
        """Kill the members, so that none sees another die; return the survivors."""
        try:
            self.pause()
        finally:  # Ctrl-C must leave none suspended
            refusing = _signal(table.kill, self._members)
        deadline = time.monotonic() + _EXIT_LIMIT_S
        while (dying := self.look() - refusing) and time.monotonic() < deadline:
            refusing |= _signal(table.kill, dying)  # one may have been born just now
            time.sleep(_POLL_S)
        return self._members

    def _search(self, known_pids: set[int]) -> set[int]:
        if sys.platform == "win32":
            from labctl.base.system.processes import job

            return job.pids(self._job) if self._job else set()
        if self._is_reaper and threads.ARE_LISTED:
            return threads.descendants_of(os.getpid())
        pids = set(psutil.pids())
        ancestors = known_pids | self._founders
        candidates = pids - self._strangers - ancestors
        relatives = _relatives(ancestors, candidates, pids) if candidates else set()
        self._strangers = pids - ancestors - relatives
        return relatives


def _relatives(ancestors: set[int], candidates: set[int], pids: set[int]) -> set[int]:
    """Return the candidates that descend from these processes, or share a session."""
    if sys.platform == "win32":
        raise NotImplementedError
    children, by_session = defaultdict(list), defaultdict(list)
    for pid in candidates - {0}:  # to `getsid`, 0 means this process
        with suppress(psutil.Error, OSError):
            session = os.getsid(pid)
            by_session[session].append(pid)
            # Reading a parent is slow, and a session's leader decides for all of it.
            if session == pid or (session and session not in pids):
                children[psutil.Process(pid).ppid()].append(pid)
    found = list(ancestors)
    for pid in found:  # the list grows meanwhile
        found += children.pop(pid, ())
        with suppress(OSError):
            found += by_session.pop(os.getsid(pid), ())
    return set(found) - ancestors


def _signal(action: Callable[[int], None], members: Iterable[Member]) -> set[Member]:
    """Act on the members, parents first; return those of another user, as by sudo."""
    refusing = set()
    for member in sorted(members, key=lambda member: float(member.started or 0)):
        try:
            if member.runs:
                action(member.pid)
        except PermissionError:
            refusing.add(member)
    return refusing
