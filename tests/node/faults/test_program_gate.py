"""The gate between a new connection and the client port, on real sockets."""

import asyncio
import json
from contextlib import AsyncExitStack
from types import SimpleNamespace

import pytest

from node.config.config import read_config
from node.faults import program_gate
from node.faults.program_gate import ProgramGate
from node.shell.admin_port import AdminPort
from node.shell.http import HttpConnection
from node.wire import client as wire

NEW_SESSION = wire.ConnectRequest(0, 0, 4000, 0, bytes(16))


def framed(request):
    return wire.frame(wire.pack_connect_request(request))


class Echo(asyncio.Protocol):
    """Stands in for the client port, and sends back what it gets."""

    conn = None

    def connection_made(self, transport):
        self.data_received = transport.write


class Server:
    def __init__(self, stack):
        self.stack = stack
        self.notes = []
        self.gate = ProgramGate(self.notes.append)
        faults = {"client-faults": None}
        owner = SimpleNamespace(fault_commands=faults, token="", program_gate=self.gate)
        config = read_config("zoo.cfg", "dataDir=data\nclientPort=2181\n")
        self.admin = AdminPort(config, None, owner)

    async def connect(self, factory, data):
        loop = asyncio.get_running_loop()
        listener = await loop.create_server(factory, "127.0.0.1", 0)
        self.stack.callback(listener.close)
        address = listener.sockets[0].getsockname()
        reader, writer = await asyncio.open_connection(*address)
        self.stack.push_async_callback(hang_up, reader, writer)
        writer.write(data)
        return reader, writer

    async def call(self, data):
        reader, _ = await self.connect(lambda: self.gate.wrap(Echo()), data)
        return reader

    async def link(self, name, headers="Host: localhost"):
        request = f"GET /quorumlab/keeper?{name} HTTP/1.1\r\n{headers}\r\n\r\n"
        streams = await self.connect(
            lambda: HttpConnection(self.admin), request.encode()
        )
        head = await streams[0].readuntil(b"\r\n\r\n")
        return Keeper(int(head.split()[1]), *streams)


async def hang_up(reader, writer):
    if not writer.is_closing():
        writer.write_eof()
        await reader.read()
        writer.close()


class Keeper:
    def __init__(self, status, reader, writer):
        self.status, self.reader, self.writer = status, reader, writer

    async def answer(self, verdict):
        """Answer questions up to one with a caller; return that question."""
        while True:
            question = json.loads(await self.reader.readline())
            numbers = [caller[0] for caller in question["callers"]]
            answer = {"own": [], "others": [], verdict: numbers}
            answer["others"] += answer.get("unsure", [])
            self.writer.write(f"{json.dumps(answer)}\n".encode())
            if numbers:
                return question


@pytest.fixture
def play(monkeypatch):
    """Run a scenario; only its keepers can end a caller's wait."""
    monkeypatch.setattr(program_gate, "WAIT_S", 3600)
    monkeypatch.setattr(program_gate, "EXPECTED_S", 3600)

    async def run(scenario):
        async with asyncio.timeout(60), AsyncExitStack() as stack:
            await scenario(Server(stack))

    return lambda scenario: asyncio.run(run(scenario))


async def assert_receives(reader, data):
    assert await reader.readexactly(len(data)) == data


def test_a_handshake_gets_the_name_of_the_keeper_that_claims_it(play):
    async def scenario(server):
        server.gate.expect(["B"])
        a = await server.link("A")
        caller = await server.call(framed(NEW_SESSION) + b"next")
        await a.answer("others")
        b = await server.link("B")  # late, as after a start of the server
        assert (await b.answer("own"))["saw_all"]
        await assert_receives(
            caller, framed(wire.of_program(NEW_SESSION, "B")) + b"next"
        )

    play(scenario)


def test_a_handshake_passes_unchanged_once_no_keeper_wants_it(play):
    async def scenario(server):
        a, b = await server.link("A"), await server.link("B")
        caller = await server.call(framed(NEW_SESSION))
        await a.answer("others")
        b.writer.close()
        await assert_receives(caller, framed(NEW_SESSION))

    play(scenario)


def test_new_sessions_in_doubt_are_refused_one_at_a_time(play):
    async def scenario(server):
        keeper = await server.link("A")
        callers, began_s = [], server.gate.loop.time()
        for _ in range(2):
            callers.append(await server.call(framed(NEW_SESSION)))
            await keeper.answer("unsure")
        assert [await caller.read() for caller in callers] == [b"", b""]
        assert server.gate.loop.time() - began_s >= program_gate.REFUSALS_APART_S
        assert [it.event.why for it in server.notes] == ["ambiguous"] * 2

    play(scenario)


@pytest.mark.parametrize(("session", "verdict"), [(0, "own"), (7, "others")])
def test_a_doubt_refuses_neither_a_claimed_caller_nor_a_reconnection(
    play, session, verdict
):
    async def scenario(server):
        a, b = await server.link("A"), await server.link("B")
        request = NEW_SESSION._replace(session=session)
        caller = await server.call(framed(request))
        await a.answer("unsure")
        await b.answer(verdict)
        await assert_receives(
            caller, framed(request if session else wire.of_program(request, "B"))
        )

    play(scenario)


@pytest.mark.parametrize(
    "data",
    [b"ruok", framed(NEW_SESSION._replace(protocol_version=wire.RECORDS_ITSELF))],
)
def test_other_callers_do_not_wait_but_a_keeper_hears_of_them(play, data):
    async def scenario(server):
        keeper = await server.link("A")
        await assert_receives(await server.call(data), data)
        assert len((await keeper.answer("others"))["callers"]) == 1

    play(scenario)


@pytest.mark.parametrize(
    ("name", "headers", "status"),
    [
        ("A", "Host: localhost\r\nOrigin: http://example.com", 403),
        ("A", "Host: example.com", 421),
        ("../A", "Host: localhost", 404),
    ],
)
def test_only_the_lab_may_link(play, name, headers, status):
    async def scenario(server):
        assert (await server.link(name, headers)).status == status
        assert not server.gate.links

    play(scenario)
