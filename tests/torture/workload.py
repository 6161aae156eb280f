"""Background clients that generate load while a test injects faults.

Each client uses its own seeded generator to choose among writes and conditional writes
on shared znodes, sequential and ephemeral children, reads with and without watches, and
reads pipelined after a write.
"""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable, Sequence
from random import Random
from typing import TypeVar

from labctl.core.clients.client import Client, ConnectionLost
from labctl.core.clients.history import Call, History
from tools.harness.ensemble import LOOPBACK, Ensemble
from tools.harness.waiting import wait_for

T = TypeVar("T")
KEYS = 40
QUEUE_COUNT = 3
QUEUE_MAX = 12  # children of one client in one queue
WRITE_INTERVAL_S = 0.1  # between two writes that are not waited for
PAUSE_S = 0.002  # between two requests of a client: the checkers must keep up
READER_SESSION_MS = 60_000  # the final reads must outlast a stall


Address = tuple[str, int]  # a server's client address


def endpoints(ensemble: Ensemble) -> list[Address]:
    """Return the client addresses of an ensemble's servers."""
    return [(LOOPBACK, server.ports.client) for server in ensemble.servers]


class Workload:
    """Clients that use any server, plus optional clients pinned to one server."""

    def __init__(
        self,
        servers: Sequence[Address],
        seed: int,
        writers: int = 4,
        timeout_ms: int = 2000,
    ):
        self.history = History()
        self.seed = seed
        self.timeout_ms = timeout_ms
        self.failures: list[BaseException] = []
        all_servers = list(servers)
        self.plans = [
            all_servers[n % len(all_servers) :] + all_servers[: n % len(all_servers)]
            for n in range(writers)
        ]
        self.started = self.ended = 0.0
        self._stop_event = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def pin(self, server: Address) -> int:
        """Add a client that connects to only one server; return its number.

        It keeps sending writes without waiting for replies.
        """
        self.plans.append([server])
        return len(self.plans) - 1

    def __enter__(self) -> "Workload":
        """Start the clients in a background thread."""
        self.started = time.monotonic()
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        """Stop the clients, and report any failure in them."""
        self._stop_event.set()
        self._thread.join(30)
        self.ended = time.monotonic()
        assert not self._thread.is_alive(), "a client does not come to an end"
        assert not self.failures, self.failures

    @property
    def rate(self) -> float:
        """Acknowledged writes per second, including outages."""
        end = self.ended or time.monotonic()
        return len(self.history.acknowledged) / (end - self.started)

    def acknowledged_after(self, since_s: float, *clients: int) -> Call | None:
        """Return the first acknowledged write sent after the given time, if any."""
        calls = self.history.calls
        for index in range(len(calls) - 1, -1, -1):
            if (calls[index].returned or since_s) < since_s:
                calls = calls[index:]
                break
        for call in calls:
            if _is_write_since(call, since_s) and (
                not clients or call.client in clients
            ):
                return call
        return None

    def wait_acknowledged(self, since_s: float, *clients: int) -> Call:
        """Wait until a write sent after the given time is acknowledged."""
        acknowledged_write = self._wait_for(
            lambda: self.acknowledged_after(since_s, *clients), "an acknowledged write"
        )
        assert acknowledged_write is not None
        return acknowledged_write

    def wait_for_more(self, count: int) -> None:
        """Wait until this many more writes of any kind are acknowledged."""
        target_count = len(self.history.acknowledged) + count
        description = f"{count} more writes"
        self._wait_for(
            lambda: len(self.history.acknowledged) >= target_count, description
        )

    def _wait_for(self, probe: Callable[[], T], description: str) -> T:
        """Wait for a condition, or until a client fails."""

        def checked_condition() -> T:
            assert not self.failures, self.failures
            return probe()

        return wait_for(checked_condition, description)

    def _run(self) -> None:
        try:
            asyncio.run(self._run_workers())
        except BaseException as error:  # noqa: BLE001 (told to the test's thread)
            self.failures.append(error)

    async def _run_workers(self) -> None:
        clients = [
            Client(number, plan, self.history, self.timeout_ms)
            for number, plan in enumerate(self.plans)
        ]
        tasks = [
            asyncio.create_task(_Worker(client, Random(f"{self.seed}/{n}")).work())
            for n, client in enumerate(clients)
        ]
        tasks += [
            asyncio.create_task(_write_without_waiting(client))
            for client in clients
            if len(client.addresses) == 1
        ]
        stop_task = asyncio.create_task(asyncio.to_thread(self._stop_event.wait))
        await asyncio.wait([stop_task, *tasks], return_when=asyncio.FIRST_COMPLETED)
        for work in tasks:
            if work.done():
                work.result()  # only a failure ends a worker
            work.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        for client in clients:
            await client.close()


def read_all_znodes(history: History, endpoints: Sequence[Address]) -> None:
    """Read every written znode from each server, and add the reads to the history.

    Each read follows a sync, so the zxid checker does not accept stale results.
    """
    paths = {write.value or write.path for write in history.writes}

    async def read(number: int, endpoint: Address) -> None:
        client = Client(number, [endpoint], history, READER_SESSION_MS)
        await client.call("sync", "/")
        answers = [await client.send("get", path) for path in sorted(paths)]
        results = await asyncio.gather(*answers)
        assert len(results) == len(paths), "void: not everything was read"
        await client.close()

    async def read_all() -> None:
        for number, endpoint in enumerate(endpoints):
            await read(1000 + number, endpoint)

    asyncio.run(read_all())


class _Worker:
    """One client's loop of random operations."""

    def __init__(self, client: Client, rng: Random) -> None:
        self.client = client
        self.rng = rng
        self.count = 0
        self.versions: dict[str, int] = {}
        self.own_children: list[str] = []  # children we made in queues

    async def work(self) -> None:
        """Run operations forever, continuing after lost connections."""
        while True:
            try:
                await self._run_one_operation()
            except ConnectionLost:
                continue
            await asyncio.sleep(PAUSE_S)

    async def _run_one_operation(self) -> None:
        client, rng = self.client, self.rng
        key = f"/k{rng.randrange(KEYS):02}"
        self.count += 1
        data = f"{client.number}.{self.count}"
        match rng.choices(range(10), (30, 12, 8, 16, 10, 3, 10, 5, 3, 3))[0]:
            case 0:
                await client.call("set", key, data=data)
            case 1:
                version = self.versions.get(key, 0)
                await client.call("set", key, data=data, version=version)
            case 2:
                await client.call("delete", key)
            case 3:
                await client.call("create", key, data=data)
            case 4:
                await self._use_queue(data)
            case 5:
                await client.call("create", "/e-", data=data, flags=3)
            case 6:
                await self._write_then_read(key, data)
            case 7:
                get_call = await client.call("get", key, watch=True)
                if get_call.stat:
                    self.versions[key] = get_call.stat.version
            case 8:
                await client.call("exists", key, watch=True)
            case _:
                queue = f"/q{rng.randrange(QUEUE_COUNT)}"
                await client.call("sync", queue)
                await client.call("children", queue, watch=True)

    async def _use_queue(self, data: str) -> None:
        """Create a sequential child, or delete one of this client's."""
        client, queue = self.client, f"/q{self.rng.randrange(QUEUE_COUNT)}"
        if len(self.own_children) > QUEUE_MAX:
            await client.call("delete", self.own_children.pop(0))
            return
        create_reply = await client.call("create", f"{queue}/n-", data=data, flags=2)
        if create_reply.err:
            await client.call("create", queue)
        elif create_reply.value:
            self.own_children.append(create_reply.value)

    async def _write_then_read(self, key: str, data: str) -> None:
        write = await self.client.send("set", key, data=data)
        last_cxid = self.client.cxid
        read = await self.client.send("get", key, behind=last_cxid)
        await write
        self.versions[key] = seen.version if (seen := (await read).stat) else 0


async def _write_without_waiting(client: Client) -> None:
    """Send writes continuously, without waiting for replies."""
    path, count = f"/p{client.number}", 0
    with contextlib.suppress(ConnectionLost):
        await client.call("create", path)
    while True:
        count += 1
        await client.send("set", path, data=f"{client.number}!{count}")
        await asyncio.sleep(WRITE_INTERVAL_S)


def _is_write_since(call: Call, since_s: float) -> bool:
    return (
        call.kind in ("create", "set", "delete")
        and call.called >= since_s
        and call.returned is not None
        and not call.err
    )
