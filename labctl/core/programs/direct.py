"""A keeper's links to the servers, which name a program that bypasses its relays.

The servers' side, and the messages, are in `node/faults/program_gate.py`.
"""

import asyncio
import json
from collections.abc import Callable, Iterable
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from labctl.base.errors import LabError
from labctl.base.system.ports import is_loopback
from labctl.base.system.processes.sockets import Address, Socket, plain_address
from labctl.core.config.capabilities import HostProcesses, has
from labctl.core.config.fault_ledger import token
from labctl.core.config.topology import Node, load
from labctl.core.programs.matching import Caller, Matcher

_RETRY_S = 0.2  # well within the time for which a starting server expects us
_UNABLE_RETRY_S = 1.0  # a Java server may be swapped for ours
_FIRST_TRY_LIMIT_S = 2.0  # a paused server never answers
_LINE_BYTES_MAX = 1 << 20


class DirectConnections:
    """Follows the connections that a program makes straight to the servers."""

    def __init__(
        self,
        folder: Path,
        name: str,
        sockets: Callable[[], set[Socket]],
        on_session: Callable[[], None],
    ) -> None:
        """`sockets` returns the program's; `on_session` is called at each session."""
        self.name = name
        self.token = token(folder)
        self.sockets = sockets
        self.sessions: set[int] = set()
        self._on_session = on_session
        self._folder = folder
        self._plan_ns = 0
        self._suspects: set[int] = set()  # servers, at the last check
        self._has_reported = False  # an unnamed session, since the last named one
        self._links: dict[tuple[str, int, int], _Link] = {}

    async def open(self) -> None:
        """Link to each server that answers."""
        self.follow_members()
        tries = [link.is_tried.wait() for link in self._links.values()]
        with suppress(TimeoutError):
            await asyncio.wait_for(asyncio.gather(*tries), _FIRST_TRY_LIMIT_S)

    def follow_members(self) -> None:
        """Link to new servers; Curator finds them by itself."""
        with suppress(OSError, LabError):
            changed_ns = (self._folder / "lab.json").stat().st_mtime_ns
            if changed_ns == self._plan_ns or not (topology := load(self._folder)):
                return
            self._plan_ns = changed_ns
            is_local = has(topology.runtime, HostProcesses)
            for node in topology.nodes:
                key = node.host, node.client, node.admin
                if node.client and key not in self._links:
                    self._links[key] = _Link(self, node, sees_addresses=is_local)

    def note_session(self, session: int) -> None:
        """Learn of a session of the program, by which it is known if it reconnects."""
        if session:
            self._has_reported &= session in self.sessions
            self.sessions.add(session)
            self._on_session()

    def unnamed(self) -> dict[int, str]:
        """Return the servers that have a connection without the name, and why."""
        return self._unnamed_on(self._links.values())

    def newly_unnamed(self) -> int:
        """Return a server that has had such a connection at two calls; once, else 0."""
        if self._has_reported:
            return 0
        able = (link for link in self._links.values() if not link.is_unable)
        earlier, self._suspects = self._suspects, {*self._unnamed_on(able)}
        sid = min(earlier & self._suspects, default=0)
        if sid:
            self._has_reported, self._suspects = True, set()
        return sid

    def _unnamed_on(self, links: Iterable["_Link"]) -> dict[int, str]:
        links = [link for link in links if link.may_have_unnamed]
        sockets = self.sockets() if links else set()
        return {it.node.sid: why for it in links if (why := it.why_unnamed(sockets))}


class _Link:
    """Answers one server's questions, through its restarts."""

    def __init__(
        self, owner: DirectConnections, node: Node, *, sees_addresses: bool
    ) -> None:
        self.node = node
        self.is_tried = asyncio.Event()
        self._owner = owner
        self._matcher = Matcher(sees_addresses=sees_addresses)
        self.is_unable = not node.admin  # the server names nobody, as Java's
        self._named_count = 0
        self._is_holding = False  # the server has yet to close a doubtful connection
        self._ends: set[Address] = set()
        self._task = asyncio.create_task(self._run())

    @property
    def may_have_unnamed(self) -> bool:
        has_more = len(self._matcher.settled) > self._named_count
        return self.is_unable or (has_more and not self._is_holding)

    def why_unnamed(self, sockets: set[Socket]) -> str:
        """Return why a connection has no name: "unable", "together", "late" or ""."""
        ends, matcher = self._ends_of(sockets), self._matcher
        if self.is_unable:
            return "unable" if ends else ""
        matcher.settled &= ends
        if len(matcher.settled) <= self._named_count:
            return ""
        return "together" if matcher.doubted & ends else "late"

    def _ends_of(self, sockets: set[Socket]) -> set[Address]:
        """Return the local addresses of the sockets that lead to this server."""
        return {
            socket.local
            for socket in sockets
            if socket.is_established
            and socket.remote[1] == self.node.client
            and socket.stays_on_machine == is_loopback(self.node.host)
        }

    async def _run(self) -> None:
        while self.node.admin:
            with suppress(OSError, EOFError, ValueError, asyncio.LimitOverrunError):
                await self._converse()
            self.is_tried.set()
            await asyncio.sleep(_UNABLE_RETRY_S if self.is_unable else _RETRY_S)
        self.is_tried.set()

    async def _converse(self) -> None:
        reader, writer = await asyncio.open_connection(
            self.node.host, self.node.admin, limit=_LINE_BYTES_MAX
        )
        with closing(writer):
            writer.write(
                f"GET /quorumlab/keeper?{self._owner.name} HTTP/1.1\r\n"
                f"Host: localhost\r\nX-Quorumlab-Token: {self._owner.token}\r\n"
                "\r\n".encode()
            )
            head = await reader.readuntil(b"\r\n\r\n")
            self.is_unable = not head.startswith(b"HTTP/1.1 101 ")
            while not self.is_unable:
                answer = self._answer(json.loads(await reader.readuntil()))
                writer.write(f"{json.dumps(answer)}\n".encode())
                self.is_tried.set()

    def _answer(self, question: dict[str, Any]) -> dict[str, Any]:
        owner = self._owner
        for session in question["named"]:
            owner.note_session(session)
        self._named_count = len(question["named"])
        self._is_holding = question.get("holds", False)
        if question["saw_all"] and not question["callers"]:
            return {"own": [], "others": []}
        callers = [
            Caller(number, plain_address(host, port), session)
            for number, host, port, session in question["callers"]
        ]
        if not question["saw_all"] or self._matcher.needs_sockets(callers):
            self._ends = self._ends_of(owner.sockets())
        if not question["saw_all"]:
            self._matcher.settled |= self._ends
        answer = self._matcher.answer(callers, self._ends, owner.sessions)
        self._named_count += len(answer.own)
        return answer._asdict()
