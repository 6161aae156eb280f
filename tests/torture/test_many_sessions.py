"""Of ten thousand sessions, exactly the idle half expires."""

import asyncio
import resource
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from node.wire.client import CreateRequest, Op
from node.wire.jute import pack
from tests.torture import figures
from tools.harness.crowd import LoadClient, open_sessions
from tools.harness.ensemble import Ensemble, ours
from tools.harness.kazoos import connected
from tools.harness.standalone import OPEN_ACL, request

pytestmark = [pytest.mark.torture, pytest.mark.usefixtures("each_interpreter")]

STAGE = "many sessions"
CONNECT_BATCH_SIZE = 1_000
SESSION_COUNT = 10 * CONNECT_BATCH_SIZE
TIMEOUT_MS = 40_000  # between two rounds of pings, on any machine
FILE_LIMIT = SESSION_COUNT + 1_000
TIMEOUT_SETTINGS = {"tickTime": 2000, "maxSessionTimeout": TIMEOUT_MS}
PING_REQUEST = request(-2, Op.PING)
TIMEOUT_S = 300.0


@pytest.fixture(autouse=True)
def many_files() -> Iterator[None]:
    """Raise the open-file limit to allow one socket per session."""
    soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard_limit < FILE_LIMIT:
        pytest.skip(
            f"{FILE_LIMIT} open files are needed, {hard_limit} are allowed here"
        )
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft_limit, hard_limit))


def test_only_idle_sessions_expire_among_ten_thousand(tmp_path: Path) -> None:
    with Ensemble(tmp_path, [ours] * 3, settings=TIMEOUT_SETTINGS) as servers:
        servers.start()
        live_sessions = asyncio.run(open_many_sessions(servers))
        expired_ids = _expired_sessions(servers)
        assert (
            len(expired_ids) == len(set(expired_ids)) == SESSION_COUNT - live_sessions
        )
        figures.record_figure(
            STAGE, "sessions that fell silent, and ended", len(expired_ids)
        )
        figures.record_figure(STAGE, "sessions that lived, and stayed", live_sessions)


async def open_many_sessions(servers: Ensemble) -> int:
    """Open all sessions and keep every second one alive; return how many are alive."""
    clients: list[LoadClient] = []
    while len(clients) < SESSION_COUNT:
        server = servers[len(clients) // CONNECT_BATCH_SIZE % 3 + 1]
        await ping(clients)  # opening them all may take longer than a time-out
        clients += await open_sessions(
            server, CONNECT_BATCH_SIZE, timeout_ms=TIMEOUT_MS
        )
    for number, client in enumerate(clients):
        create = CreateRequest(f"/s{number}", b"", OPEN_ACL, 1)
        client.send_bytes(request(1, Op.CREATE, pack(create)))
    replies = await asyncio.gather(*[client.receive() for client in clients])
    assert {reply.err for reply in replies} == {0}
    live_sessions = range(0, SESSION_COUNT, 2)
    silent_clients = [client for number, client in enumerate(clients) if number % 2]
    eof_reads = asyncio.gather(*[client.reader.read() for client in silent_clients])
    async with asyncio.timeout(TIMEOUT_S):
        while not eof_reads.done():
            await ping([clients[number] for number in live_sessions])
            await asyncio.sleep(0.5)
    assert set(eof_reads.result()) == {b""}, "they were hung up on, without a word"
    await ping([clients[number] for number in live_sessions])
    await asyncio.to_thread(servers.wait_in_sync)
    expected = f"zk_ephemerals_count\t{len(live_sessions)}\n"
    for server in servers.servers:
        words = await asyncio.to_thread(server.ask, "mntr")
        assert expected in words, f"server {server.sid}"
    ephemeral_names = await asyncio.to_thread(_ephemeral_names, servers)
    assert ephemeral_names == {f"s{number}" for number in live_sessions}
    for client in clients:
        client.abort()
    return len(live_sessions)


async def ping(clients: Sequence[LoadClient]) -> None:
    """Ping on every session, and wait for the replies."""
    for client in clients:
        client.send_bytes(PING_REQUEST)
    replies = await asyncio.gather(*[client.receive() for client in clients])
    assert {(reply.xid, reply.err) for reply in replies} <= {(-2, 0)}


def _ephemeral_names(servers: Ensemble) -> set[str]:
    """Return the ephemeral znodes, as the leader has them."""
    with connected(servers.leader().address) as client:
        return {name for name in client.get_children("/") if name[0] == "s"}


def _expired_sessions(servers: Ensemble) -> list[int]:
    """Return the sessions that a leader reported as expired."""
    return [
        event["session"]
        for server in servers.servers
        for event in server.events_named("SessionExpired")
    ]
