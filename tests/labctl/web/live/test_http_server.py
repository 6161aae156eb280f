"""The HTTP server's limits on connections and time, as a client sees them."""

import asyncio
from contextlib import asynccontextmanager, suppress

import pytest

from labctl.web.live import http_server
from labctl.web.live.http import text_response

HOST = "127.0.0.1"


def request(target, method="GET"):
    return f"{method} {target} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()


class Server:
    """Has a short page, a quiet stream, an endless one, and a page with a bug."""

    def __init__(self):
        self.port = 0
        self.writers = []
        self.stream_ended = asyncio.Event()

    async def respond(self, request):
        if request.target == "/bug":
            raise ValueError("a bug")
        if request.target in ("/quiet", "/endless"):
            return self._stream(is_endless=request.target == "/endless")
        return text_response(200, "page")

    async def _stream(self, is_endless):
        try:
            yield b"first\n"
            while is_endless:
                yield bytes(1 << 16)
            await asyncio.Event().wait()
        finally:
            self.stream_ended.set()

    async def connect(self, data=b"", until=b""):
        reader, writer = await asyncio.open_connection(HOST, self.port)
        self.writers.append(writer)
        writer.write(data)
        if until:
            await reader.readuntil(until)
        return reader


@asynccontextmanager
async def serving():
    server = Server()
    try:
        async with http_server.listening(server.respond, HOST, 0) as server.port:
            yield server
    finally:
        for writer in server.writers:
            writer.close()


def play(scene):
    async def run():
        async with serving() as server:
            await scene(server)

    asyncio.run(run())


async def rest_of(reader):
    """Return what arrives until the server closes the connection."""
    with suppress(ConnectionError):
        return await reader.read()
    return b""


@pytest.fixture
def two_connections(monkeypatch):
    monkeypatch.setattr(http_server, "CONNECTIONS_MAX", 2)
    monkeypatch.setattr(http_server, "REQUEST_TIMEOUT_S", 3600)


@pytest.mark.usefixtures("two_connections")
def test_new_client_replaces_the_oldest_idle_connection_but_no_stream():
    async def scene(server):
        await server.connect(request("/quiet"), until=b"first")
        idle = await server.connect(request("/"), until=b"page\n")
        await server.connect(request("/"), until=b"page\n")
        assert await rest_of(idle) == b""
        assert not server.stream_ended.is_set()

    play(scene)


@pytest.mark.usefixtures("two_connections")
def test_new_client_is_refused_while_all_connections_stream():
    async def scene(server):
        for _ in range(2):
            await server.connect(request("/quiet"), until=b"first")
        refused = await server.connect(request("/"))
        with pytest.raises((asyncio.IncompleteReadError, ConnectionError)):
            await refused.readuntil(b"page\n")

    play(scene)


@pytest.mark.parametrize(
    "start",
    [b"", b"GET / HTTP/1.1\r\nHo", request("/")[:-2] + b"Content-Length: 9\r\n\r\nx"],
    ids=["silent", "headers", "body"],
)
def test_unfinished_request_is_closed(start, monkeypatch, caplog):
    monkeypatch.setattr(http_server, "REQUEST_TIMEOUT_S", 0.01)

    async def scene(server):
        assert b"page" not in await rest_of(await server.connect(start))

    play(scene)
    assert caplog.records == []


def test_stream_ends_if_its_client_does_not_read(monkeypatch, caplog):
    monkeypatch.setattr(http_server, "DRAIN_TIMEOUT_S", 0.01)

    async def scene(server):
        await server.connect(request("/endless"))
        await server.stream_ended.wait()

    play(scene)
    assert caplog.records == []


def test_stream_ends_when_its_client_leaves():
    async def scene(server):
        await server.connect(request("/quiet"), until=b"first")
        server.writers[0].close()
        await server.stream_ended.wait()

    play(scene)


def test_shutdown_ends_streams_and_idle_connections(caplog):
    async def run():
        server = Server()
        async with http_server.listening(server.respond, HOST, 0) as server.port:
            await server.connect(request("/quiet"), until=b"first")
            idle = await server.connect(request("/"), until=b"page\n")
        assert await rest_of(idle) == b""
        await server.stream_ended.wait()
        for writer in server.writers:
            writer.close()

    asyncio.run(run())
    assert caplog.records == []


def test_head_request_gets_no_body():
    async def scene(server):
        both = request("/", "HEAD") + request("/")
        reader = await server.connect(both, until=b"\r\n\r\n")
        assert await reader.readline() == b"HTTP/1.1 200 OK\r\n"

    play(scene)


def test_bug_in_a_handler_is_logged(caplog):
    async def scene(server):
        assert await rest_of(await server.connect(request("/bug"))) == b""

    play(scene)
    assert "ValueError: a bug" in caplog.text


def test_command_is_finished_although_its_client_leaves():
    async def run():
        began, may_end, ended = asyncio.Event(), asyncio.Event(), asyncio.Event()

        async def respond(_request):
            began.set()
            await may_end.wait()
            ended.set()
            return text_response(200, "done")

        async with http_server.listening(respond, HOST, 0) as port:
            reader, writer = await asyncio.open_connection(HOST, port)
            writer.write(request("/do", "POST"))
            await began.wait()
            writer.write_eof()
            await rest_of(reader)  # the server has noticed
            writer.close()
            may_end.set()
            await ended.wait()

    asyncio.run(run())
