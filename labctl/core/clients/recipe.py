"""`labctl recipe lock`: compares the cost of a naive lock and a queue lock.

Naive: every client watches the one lock, and a release wakes all of them. Queue: each
creates a sequential znode and watches its predecessor, so a release wakes one client.
Each holder keeps the lock until all the others are waiting, to keep the count fair.
"""

import asyncio
from dataclasses import asdict, dataclass

from labctl.base.console.console import Console
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.errors import BROKEN, DONE
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import addresses, select_nodes, with_timeout
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL
from labctl.core.clients.history import Event, History
from labctl.core.events.lab_events import RecipeDone
from labctl.core.lab.open_lab import OpenLab
from node.wire.client import Err

_SESSION_MS = 20_000
_SETTLE_S = 0.03  # for notifications that are on their way
_POLL_S = 0.005
_BARS_MAX = 12
_BAR_CELLS = 40


class _LockRound:
    """One round of the recipe, in which each client takes the lock once."""

    def __init__(self, lab: OpenLab, count: int) -> None:
        self.history = History()
        endpoints = addresses(lab, select_nodes(lab, None))
        self.clients = [
            Client(n, [endpoints[n % len(endpoints)]], self.history, _SESSION_MS)
            for n in range(count)
        ]
        self.root = f"/lock-{clock.token(3)}"
        self.wakeups = [asyncio.Event() for _ in self.clients]  # set by a notification
        self.waiting: dict[int, str] = {}  # the path that each client watches
        self.remaining = count  # clients that have not held the lock yet
        self.holder_count = self.most_inside = 0
        self.woken: list[int] = []  # the notifications after each release
        for client in self.clients:
            client.on_event = self._on_event
            client.is_recorded = False  # `RecipeDone` sums its requests up

    async def run(self, *, use_queue: bool) -> "LockCost":
        """Let each client acquire and release the lock once."""
        try:
            await asyncio.gather(*(client.connect() for client in self.clients))
            await self.clients[0].call("create", self.root)
            take_lock = self._queued_lock if use_queue else self._naive_lock
            await asyncio.gather(*map(take_lock, self.clients))
            await self.clients[0].call("delete", self.root)
        finally:
            await asyncio.gather(*(client.close_session() for client in self.clients))
        requests = sum(call.kind != "ping" for call in self.history.calls)
        how = "good" if use_queue else "bad"
        return LockCost(how, tuple(self.woken), requests, self.most_inside)

    def _on_event(self, event: Event) -> None:
        if self.woken:
            self.woken[-1] += 1
        self.wakeups[event.client].set()

    async def _naive_lock(self, client: Client) -> None:
        path = f"{self.root}/lock"
        while (await client.call("create", path, flags=EPHEMERAL)).err:
            await self._wait_for(client, path)
        await self._hold_lock(client, path)

    async def _queued_lock(self, client: Client) -> None:
        create_reply = await client.call(
            "create", f"{self.root}/n-", flags=EPHEMERAL | SEQUENTIAL
        )
        own_name = (create_reply.value or "").rpartition("/")[2]
        while True:
            names = (await client.call("children", self.root)).names
            before = [name for name in sorted(names) if name < own_name]
            if not before:
                break
            await self._wait_for(client, f"{self.root}/{before[-1]}")
        await self._hold_lock(client, f"{self.root}/{own_name}")

    async def _wait_for(self, client: Client, path: str) -> None:
        """Wait until the znode is deleted; return at once if it does not exist."""
        deleted_event = self.wakeups[client.number]
        deleted_event.clear()
        reply = await client.call("get", path, watch=True)
        if reply.err == Err.NO_NODE:
            return
        if not deleted_event.is_set():
            self.waiting[client.number] = path
        await deleted_event.wait()

    async def _hold_lock(self, client: Client, path: str) -> None:
        self.holder_count += 1
        self.most_inside = max(self.most_inside, self.holder_count)
        self.remaining -= 1
        while len(self.waiting) < self.remaining:  # noqa: ASYNC110 (two sides change it)
            await asyncio.sleep(_POLL_S)
        await asyncio.sleep(_SETTLE_S)
        self.holder_count -= 1
        self.woken.append(0)
        # The next holder must wait for these, however late their notifications arrive.
        self.waiting = {n: other for n, other in self.waiting.items() if other != path}
        await client.call("delete", path)
        if not self.remaining:
            await asyncio.sleep(_SETTLE_S)


def lock(lab: OpenLab, count: int, *, use_queue: bool) -> "LockCost":
    """Run one round of a lock recipe, and measure its cost."""
    work = _LockRound(lab, count).run(use_queue=use_queue)
    cost = clock.run(
        with_timeout(work, lab.topology.sids, 15 + count * 0.5, writes=True)
    )
    total = sum(cost.woken)
    event = RecipeDone(
        "lock", cost.how, count, cost.woken[0], total, cost.requests, cost.most_inside
    )
    lab.recorder.record(event)
    return cost


@dataclass
class LockCost(Result):
    """The result of `labctl recipe lock`: the measured cost of one round."""

    how: str  # good or bad
    woken: tuple[int, ...]  # notifications after each client's release
    requests: int  # of all clients
    most_inside: int  # simultaneous holders; more than one is a violation

    @property
    def code(self) -> int:
        """The exit code: 8 if two clients held the lock at once."""
        return DONE if self.most_inside == 1 else BROKEN

    def show(self, console: Console) -> None:
        """Print how many clients each release woke."""
        clients = len(self.woken)
        console.heading(Text(f"data.lock.{self.how}", {"clients": clients}))
        console.gap()
        rows = []
        for number, woken in enumerate(self.woken[:_BARS_MAX], 1):
            width = round(woken / max(clients - 1, 1) * _BAR_CELLS)
            bar = "█" * max(1, width) + " " if woken else ""
            rows.append({"lock-release": str(number), "woken": f"{bar}{woken}"})
        console.table(rows)
        if clients > _BARS_MAX:
            console.note(Text("data.lock.more", {"more": clients - _BARS_MAX}))
        totals = {
            "total": sum(self.woken),
            "most": max(self.woken),
            "clients": clients,
            "requests": self.requests,
        }
        is_safe = self.most_inside == 1
        key = "data.lock.safe" if is_safe else "data.lock.unsafe"
        console.result(Mark.of(is_safe), Text(key))
        cost = Text(f"data.lock.{self.how}.sum", totals)
        if self.how == "bad":
            console.warning(cost)
        else:
            console.print(cost)

    def document(self, console: Console) -> Json:
        """Return the lock recipe's measured cost as JSON."""
        return {"recipe": "lock", **asdict(self)}
