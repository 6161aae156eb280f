"""labctl's client when its server dies: reads are retried, and writes are not."""

import asyncio
import contextlib
import struct
from collections.abc import AsyncIterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from labctl.base.errors import TIMED_OUT, LabError
from labctl.base.system.ports import LOOPBACK
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import exit_predicate, run_command, with_timeout
from labctl.core.clients.execute import CommandResult
from labctl.core.clients.grammar import parse_command
from labctl.core.clients.history import History
from labctl.core.runtimes.base import DOWN, UP
from node.wire.client import ConnectResponse, frame, pack_connect_response

NO_NODE = -101
# A session so long that nothing below is noticed by its time limits; an answer that
# a person waits for in vain is an error of its own.
SESSION_MS = 3_600_000
CONNECT_RESPONSE = frame(
    pack_connect_response(ConnectResponse(0, SESSION_MS, 7, bytes(16)))
)


class Server:
    """A fake server that answers requests with NO_NODE, a disconnect or silence."""

    def __init__(self, behaviour: str) -> None:
        self.behaviour = behaviour
        self.request_count = 0
        self.connected = asyncio.Event()

    async def serve(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        with contextlib.suppress(asyncio.IncompleteReadError):
            await self._read(reader)
            writer.write(CONNECT_RESPONSE)
            while True:
                (xid,) = struct.unpack_from(">i", await self._read(reader))
                self.request_count += 1
                self.connected.set()
                if self.behaviour == "hangs up":
                    break
                if self.behaviour == "answers":
                    writer.write(frame(struct.pack(">iqi", xid, 9, NO_NODE)))
        writer.close()

    async def _read(self, reader: asyncio.StreamReader) -> bytes:
        (length,) = struct.unpack(">i", await reader.readexactly(4))
        return await reader.readexactly(length)


class FakeEnsemble:
    """Fake servers n1, n2, … on their own ports, and a lab that lists them."""

    def __init__(self) -> None:
        self.servers: list[Server] = []
        self.ports: list[int] = []
        self.ended: set[int] = set()
        self.recorded_events: list[Any] = []

    @property
    def lab(self) -> Any:
        nodes = [SimpleNamespace(client=p, sid=n) for n, p in enumerate(self.ports, 1)]
        return SimpleNamespace(
            folder=Path(__file__).parent,  # holds no faults
            topology=SimpleNamespace(nodes=nodes),
            recorder=SimpleNamespace(record=self.recorded_events.append),
            condition=lambda sid: DOWN if sid in self.ended else UP,
        )

    def client(self) -> Client:
        addresses = [(LOOPBACK, port) for port in self.ports]
        return Client(0, addresses, History(), SESSION_MS, exit_predicate(self.lab))

    async def do(self, client: Client, line: str) -> CommandResult:
        return await run_command(self.lab, client, parse_command(line), "do")


@contextlib.asynccontextmanager
async def ensemble(*behaviours: str) -> AsyncIterator[FakeEnsemble]:
    servers = FakeEnsemble()
    async with contextlib.AsyncExitStack() as stack:
        for behaviour in behaviours:
            server = Server(behaviour)
            port = await asyncio.start_server(server.serve, LOOPBACK, 0)
            stack.callback(port.close)
            servers.servers.append(server)
            servers.ports.append(port.sockets[0].getsockname()[1])
        yield servers


def test_read_is_retried_on_the_next_server_after_a_disconnect() -> None:
    async def run_scenario() -> None:
        async with ensemble("hangs up", "answers") as servers:
            client = servers.client()
            answer = await servers.do(client, "get /a")
            await client.close()
            assert (answer.node, answer.result) == (2, "NO_NODE")
            # The second server is asked for the ACL too.
            assert [server.request_count for server in servers.servers] == [1, 2]

    asyncio.run(run_scenario())


def test_write_with_a_lost_reply_is_not_retried_and_has_unknown_outcome() -> None:
    async def run_scenario() -> None:
        async with ensemble("hangs up", "answers") as servers:
            client = servers.client()
            with pytest.raises(LabError) as lost:
                await servers.do(client, "create /a 1")
            await client.close()
            assert (lost.value.message.key, lost.value.code) == ("data.lost", TIMED_OUT)
            assert [server.request_count for server in servers.servers] == [1, 0]
            assert [
                (event.node, event.result) for event in servers.recorded_events
            ] == [(1, "unknown")]

    asyncio.run(run_scenario())


def test_client_leaves_a_silent_server_once_its_process_has_exited() -> None:
    async def run_scenario() -> None:
        async with ensemble("is silent", "answers") as servers:
            client = servers.client()
            request_task = asyncio.create_task(servers.do(client, "get /a"))
            await servers.servers[0].connected.wait()
            servers.ended.add(1)
            assert (await request_task).node == 2
            await client.close()

    asyncio.run(run_scenario())


def test_client_skips_a_server_whose_process_has_exited() -> None:
    async def run_scenario() -> None:
        async with ensemble("is silent", "answers") as servers:
            servers.ended.add(1)
            client = servers.client()
            assert (await servers.do(client, "get /a")).node == 2
            await client.close()
            assert servers.servers[0].request_count == 0

    asyncio.run(run_scenario())


def test_connecting_fails_when_every_server_process_has_exited() -> None:
    async def run_scenario() -> None:
        async with ensemble("is silent") as servers:
            servers.ended.add(1)
            client = servers.client()
            with pytest.raises(LabError) as raised:
                await with_timeout(client.connect(), [1])
            await client.close_session()
            assert (raised.value.message.key, raised.value.code) == (
                "data.gone",
                TIMED_OUT,
            )

    asyncio.run(run_scenario())
