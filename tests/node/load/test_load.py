"""One real node under heavy load serves every client in bounded memory.

The bounds are generous, because machines differ, but each is far below what the node
would use without its limits; the arithmetic is given with each test.
"""

import asyncio
import resource
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.wire.client import CreateRequest, Op, PathRequest, SetDataRequest
from node.wire.jute import pack
from tools.harness.crowd import (
    LoadClient,
    memory_mb,
    open_session,
    open_sessions,
    peak_mb,
)
from tools.harness.ensemble import Ensemble, Server, ours
from tools.harness.standalone import OPEN_ACL, request

pytestmark = pytest.mark.e2e

IDLE_CLIENTS, BUSY_CLIENTS = 1000, 200
BIG_VALUE = b"x" * 500_000


@pytest.fixture(autouse=True)
def many_files() -> Iterator[None]:
    """Raise the open-file limit to the maximum; the node inherits it."""
    soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard_limit < 4096:
        pytest.skip(f"only {hard_limit} open files are allowed here")
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard_limit, 8192), hard_limit))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft_limit, hard_limit))


def node(folder: Path, **settings: object) -> Ensemble:
    """Start a standalone server, and return its one-node ensemble."""
    standalone = Ensemble(folder, [ours], settings={"tickTime": 2000, **settings})
    standalone[1].start()
    standalone.wait_for(lambda: standalone[1].mode() == "standalone", "it serves alone")
    return standalone


async def create_znode(client: LoadClient, path: str, data: bytes = b"") -> None:
    client.send_bytes(
        request(1, Op.CREATE, pack(CreateRequest(path, data, OPEN_ACL, 0)))
    )
    assert (await client.receive()).err == 0


def read(xid: int, path: str) -> bytes:
    return request(xid, Op.GET_DATA, pack(PathRequest(path)) + b"\0")


def write(xid: int, path: str, data: bytes) -> bytes:
    return request(xid, Op.SET_DATA, pack(SetDataRequest(path, data, -1)))


@pytest.mark.slow
def test_node_serves_1000_idle_and_200_busy_sessions(tmp_path: Path) -> None:
    async def busy_client(client: LoadClient, number: int) -> int:
        path = f"/busy{number}"
        await create_znode(client, path)
        reply_count = 0
        for turn in range(20):
            requests = [write(turn, path, b"%d" % turn), *[read(turn, path)] * 4]
            client.send_bytes(b"".join(requests))
            replies = await client.receive_all(len(requests))
            assert [(r.xid, r.err) for r in replies] == [(turn, 0)] * len(requests)
            assert all(b"%d" % turn in r.body for r in replies[1:]), "its own write"
            reply_count += len(requests)
        return reply_count

    async def run_clients(server: Server) -> None:
        first = await open_session(server)
        before = memory_mb(server)
        idle_sessions = await open_sessions(server, IDLE_CLIENTS)
        callers = await open_sessions(server, BUSY_CLIENTS)
        counts = await asyncio.gather(
            *[busy_client(c, n) for n, c in enumerate(callers)]
        )
        assert sum(counts) == BUSY_CLIENTS * 100
        for client in idle_sessions:
            client.send_bytes(request(-2, Op.PING))
        ping_replies = await asyncio.gather(
            *[client.receive() for client in idle_sessions]
        )
        assert {ping_reply.xid for ping_reply in ping_replies} == {-2}
        # A session costs a connection, a transport and some table rows: < 40 KiB.
        assert memory_mb(server) - before < 80
        for client in [*idle_sessions, *callers, first]:
            client.abort()

    with node(tmp_path) as standalone_ensemble:
        asyncio.run(run_clients(standalone_ensemble[1]))
        metric_line = "zk_num_alive_connections\t1\n"
        standalone_ensemble.wait_for(
            lambda: metric_line in standalone_ensemble[1].ask("mntr"), "all have gone"
        )


def test_clients_that_never_read_cannot_exhaust_memory(tmp_path: Path) -> None:
    """30 clients each request 500 x 500 KB: 7.5 GB if all replies were buffered."""

    async def run_clients(server: Server) -> None:
        first = await open_session(server)
        await create_znode(first, "/big", BIG_VALUE)
        before = memory_mb(server)
        idle_clients = await open_sessions(server, 30)
        for client in idle_clients:
            client.send_bytes(b"".join(read(n, "/big") for n in range(500)))
        for turn in range(50):  # meanwhile others are served
            first.send_bytes(write(turn, "/big", BIG_VALUE) + read(turn, "/big"))
            assert [r.err for r in await first.receive_all(2)] == [0, 0]
        # Each may owe 1 MB in `out`, as much in the transport, and one answer more.
        # The log's window of the last 500 transactions holds 50 x 500 KB.
        assert peak_mb(server) - before < 30 * 4 + 50 + 60
        for client in [*idle_clients, first]:
            client.abort()

    with node(tmp_path) as standalone:
        asyncio.run(run_clients(standalone[1]))


@pytest.mark.slow
def test_slow_readers_eventually_get_every_reply(tmp_path: Path) -> None:
    async def read_slowly(client: LoadClient) -> list[int]:
        client.send_bytes(b"".join(read(n, "/big") for n in range(40)))
        records = []
        for _ in range(40):
            await asyncio.sleep(0.01)
            reply = await client.receive()
            assert len(reply.body) == 4 + len(BIG_VALUE) + 68
            records.append(reply.xid)
        return records

    async def run_clients(server: Server) -> None:
        first = await open_session(server)
        await create_znode(first, "/big", BIG_VALUE)
        before = memory_mb(server)
        callers = await open_sessions(server, 10)
        replies = await asyncio.gather(*[read_slowly(client) for client in callers])
        assert replies == [list(range(40))] * 10
        assert peak_mb(server) - before < 10 * 4 + 60  # of 200 MB of answers
        for client in [*callers, first]:
            client.abort()

    with node(tmp_path) as standalone:
        asyncio.run(run_clients(standalone[1]))


@pytest.mark.slow
def test_write_flood_is_held_back_by_the_outstanding_limit(
    tmp_path: Path,
) -> None:
    """40 clients each write 200 x 20 KB at once: 160 MB, mostly left in the sockets."""
    clients, writes_per_client, data = 40, 200, b"x" * 20_000

    async def flood(client: LoadClient, number: int) -> None:
        await create_znode(client, f"/n{number}")
        client.send_bytes(
            b"".join(write(n, f"/n{number}", data) for n in range(writes_per_client))
        )
        replies = await client.receive_all(writes_per_client)
        assert [(r.xid, r.err) for r in replies] == [
            (n, 0) for n in range(writes_per_client)
        ]

    async def poll_metrics(server: Server, seen: list[int]) -> None:
        while True:
            answer = await asyncio.to_thread(server.ask, "mntr")
            seen += [
                int(line.split("\t")[1])
                for line in answer.splitlines()
                if line.startswith("zk_outstanding_requests")
            ]
            await asyncio.sleep(0.02)

    async def run_clients(server: Server) -> None:
        callers = await open_sessions(server, clients)
        before = memory_mb(server)
        seen: list[int] = []
        watch_task = asyncio.create_task(poll_metrics(server, seen))
        await asyncio.gather(*[flood(c, n) for n, c in enumerate(callers)])
        watch_task.cancel()
        # One chunk of 256 KiB, 13 requests, from each client that was not full.
        assert max(seen) <= 100 + clients * 14, seen
        assert max(seen) > 0, "nobody was looking while the writes were on their way"
        # Twice what is on its way, and the log's window of 500 transactions.
        assert peak_mb(server) - before < 2 * 12 + 10 + 60
        for client in callers:
            client.abort()

    with node(tmp_path, globalOutstandingLimit=100) as standalone:
        asyncio.run(run_clients(standalone[1]))


def test_one_host_cannot_use_up_all_connections(tmp_path: Path) -> None:
    async def run_clients(server: Server) -> None:
        callers = await open_sessions(server, 60)
        with pytest.raises((asyncio.IncompleteReadError, ConnectionError)):
            await open_session(server)
        callers[0].send_bytes(request(-2, Op.PING))
        assert (await callers[0].receive()).xid == -2
        callers.pop().abort()
        while True:
            try:
                callers.append(await open_session(server))
                break
            except (asyncio.IncompleteReadError, ConnectionError):
                await asyncio.sleep(0.02)  # the server has not yet seen it go
        for client in callers:
            client.abort()

    with node(tmp_path, maxClientCnxns=60) as standalone:
        asyncio.run(run_clients(standalone[1]))
