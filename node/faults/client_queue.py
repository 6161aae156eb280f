"""A FIFO queue of the messages in one direction of a client's connection."""

import asyncio
import math
from collections import deque
from collections.abc import Callable
from random import Random
from typing import NamedTuple, Protocol

from node.effects import Note
from node.faults.client_fault import DELAY, HOLD, LOSE, ClientFault

CLOSE_MARKER = b""  # in a queue: the sender has closed the connection


class FaultTable(Protocol):
    """The interface to the node's client faults that a connection's queue uses."""

    rng: Random
    publish: Callable[[Note], object]

    @property
    def needs_proxies(self) -> bool:
        """Whether any new message could be affected or traced."""

    def for_client(self, session: int, tag: int) -> list[ClientFault]:
        """Return the faults that apply to this session's next message."""

    def is_active(self, fault: ClientFault) -> bool:
        """Return whether the fault has not been cleared yet."""

    async def count(self, fault: ClientFault) -> bool:
        """Count a matching message; return whether the fault affects it."""


class FaultMatch(NamedTuple):
    """The faults that match one message."""

    definite_faults: list[ClientFault]
    counted_faults: list[ClientFault]  # whether these affect it depends on their count

    def add(self, fault: ClientFault) -> None:
        """Add a fault whose filter matches the message."""
        if fault.count:
            self.counted_faults.append(fault)
        else:
            self.definite_faults.append(fault)


class QueueCallbacks(NamedTuple):
    """The callbacks with which a queue handles its messages."""

    messages: tuple[str, ...]  # the kinds that travel this way: requests, replies, …
    is_blocked: Callable[[], bool]
    match: Callable[[bytes], FaultMatch]
    on_delayed: Callable[[bytes, ClientFault], None]  # a message begins to wait
    deliver: Callable[[bytes, list[ClientFault]], None]


class MessageQueue:
    """Delivers each message once the faults that affect it allow."""

    def __init__(self, table: FaultTable, route: QueueCallbacks) -> None:
        self.table = table
        self.route = route
        self.size = 0  # bytes
        # The faults that affect the first message; None until it has been matched.
        self.faults: list[ClientFault] | None = None
        self._messages: deque[tuple[float, bytes]] = deque()  # with arrival times
        self._due_s_by_fault: dict[str, float] = {}  # for the first message
        self._count_task: asyncio.Task[None] | None = None
        self._timer: asyncio.TimerHandle | None = None

    def __len__(self) -> int:
        return len(self._messages)

    def put(self, message: bytes) -> None:
        """Append a message; `flush` sends it on."""
        self._messages.append((asyncio.get_running_loop().time(), message))
        self.size += len(message)

    def clear(self) -> None:
        """Drop all waiting messages."""
        self._messages.clear()
        self.size = 0
        self.faults = None
        if self._timer is not None:
            self._timer.cancel()
        if self._count_task is not None:
            self._count_task.cancel()
            self._count_task = None

    def flush(self) -> None:
        """Deliver messages until one has to wait."""
        loop = asyncio.get_running_loop()
        while self._messages and not self._count_task and not self.route.is_blocked():
            message = self._messages[0][1]
            if self.faults is None:
                self._match_faults(message)
                continue
            faults = [fault for fault in self.faults if self.table.is_active(fault)]
            due_s = max(
                (self._due_s_by_fault.get(fault.id, 0) for fault in faults), default=0
            )
            if due_s > loop.time():
                self._flush_at(due_s)
                return
            self._messages.popleft()
            self.size -= len(message)
            self.faults = None
            self.route.deliver(message, faults)

    def _match_faults(self, message: bytes) -> None:
        match = self.route.match(message)
        if match.counted_faults:
            self._count_task = asyncio.get_running_loop().create_task(
                self._count(match)
            )
        else:
            self._schedule(match.definite_faults)

    async def _count(self, match: FaultMatch) -> None:
        faults = [*match.definite_faults]
        for fault in match.counted_faults:
            already_lost = any(other.action == LOSE for other in faults)
            if not already_lost and await self.table.count(fault):
                faults.append(fault)
        self._count_task = None
        self._schedule(faults)
        self.flush()

    def _schedule(self, faults: list[ClientFault]) -> None:
        """Compute how long each of these faults delays the first queued message."""
        arrived_s, message = self._messages[0]
        self.faults = faults
        self._due_s_by_fault = {}
        for fault in faults:
            if fault.messages not in self.route.messages:
                continue  # it selects a request in order to affect the reply
            if fault.action == HOLD:
                self._due_s_by_fault[fault.id] = math.inf
            elif fault.action == DELAY:
                jitter_ms = self.table.rng.uniform(-fault.jitter_ms, fault.jitter_ms)
                self._due_s_by_fault[fault.id] = (
                    arrived_s + (fault.delay_ms + jitter_ms) / 1000
                )
            else:
                continue
            self.route.on_delayed(message, fault)

    def _flush_at(self, due_s: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if due_s < math.inf:
            # A loop may round a timer down, so never ask for less than a millisecond.
            loop = asyncio.get_running_loop()
            self._timer = loop.call_later(max(due_s - loop.time(), 0.001), self.flush)
