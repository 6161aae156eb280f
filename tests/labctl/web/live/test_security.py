"""The live page server's defences: Host and Origin checks, tokens and floods."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from labctl.web.live.app import Site
from labctl.web.live.commands import CommandRunner
from labctl.web.live.feed import Feed
from labctl.web.live.guard import FILE, Guard, lab_token
from labctl.web.live.http import HttpRequest
from labctl.web.live.http_server import listening
from tools.harness.generated_runs import big_run

TOKEN = "s3cret"
ServerScenario = Callable[["LiveServer"], Awaitable[None]]


class LiveServer:
    """A live page server on its own port, with its event feed."""

    def __init__(self, feed: Feed, port: int) -> None:
        self.feed = feed
        self.port = port

    @property
    def cookie(self) -> str:
        return f"Cookie: quorumlab-{self.port}={TOKEN}"

    async def ask(self, line: str, *headers: str, body: bytes = b"") -> bytes:
        """Send one HTTP request, with a valid Host header unless one is given."""
        host_line = (
            ()
            if any(header.startswith("Host:") for header in headers)
            else (self.host,)
        )
        size = (f"Content-Length: {len(body)}",) if body else ()
        head = "\r\n".join((f"{line} HTTP/1.1", *host_line, *size, *headers, "", ""))
        return await self.send(head.encode() + body)

    @property
    def host(self) -> str:
        return f"Host: 127.0.0.1:{self.port}"

    async def send(self, data: bytes) -> bytes:
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        try:
            writer.write(data)
            return await reader.readuntil(b"\r\n\r\n")
        except (ConnectionError, asyncio.IncompleteReadError):
            return b""
        finally:
            writer.close()


@asynccontextmanager
async def serving(*, with_controls: bool = False) -> AsyncIterator[LiveServer]:
    run = big_run(3, 300)
    feed = Feed("x", run.voters, run.observers)
    for record in run.records:
        feed.append(record)
    guard = Guard(TOKEN, 0, exposed=False)
    site = Site(feed, guard, "en", CommandRunner("x") if with_controls else None)
    try:
        async with listening(site.respond, "127.0.0.1", 0) as port:
            guard.use_port(port)
            yield LiveServer(feed, port)
    finally:
        feed.close()


@pytest.fixture(autouse=True)
def no_traceback(caplog):
    yield
    assert caplog.get_records("call") == [], "no request may cause a traceback"


def play(scene: ServerScenario, *, with_controls: bool = False) -> None:
    async def run_scenario() -> None:
        async with serving(with_controls=with_controls) as web:
            await scene(web)

    asyncio.run(run_scenario())


def status(answer: bytes) -> int:
    return int(answer.split(b" ")[1]) if answer else 0


@pytest.mark.system
def test_page_requires_the_token_from_the_link_or_its_cookie() -> None:
    async def scene(web: LiveServer) -> None:
        assert status(await web.ask("GET /")) == 403
        assert status(await web.ask("GET /?token=wrong")) == 403
        for path in ("/", "/window", "/rows", "/diagram", "/events?after=x-0"):
            assert status(await web.ask(f"GET {path}")) == 403
            assert status(await web.ask(f"GET {path}", web.cookie + "x")) == 403
            assert status(await web.ask(f"GET {path}", web.cookie)) == 200
        response = await web.ask(f"GET /?token={TOKEN}")
        assert status(response) == 303
        assert b"HttpOnly; SameSite=Lax" in response
        forwarded = f"Host: localhost:{web.port + 1}"
        assert status(await web.ask("GET /", forwarded, web.cookie)) == 200
        assert status(await web.ask("GET /", forwarded)) == 403

    play(scene)


@pytest.mark.system(in_quick=["evil.example"])
@pytest.mark.parametrize(
    "host",
    [
        "evil.example",
        "evil.example:{port}",
        "a.test:1",
        "192.0.2.1:{port}",
        "",
    ],
)
def test_a_foreign_host_is_refused(host: str) -> None:
    async def scene(web: LiveServer) -> None:
        name = f"Host: {host.format(port=web.port)}"
        assert status(await web.ask("GET /", name, web.cookie)) == 421

    play(scene)


@pytest.mark.system(in_quick=["prefs=*"])
@pytest.mark.parametrize(
    "other",
    [
        'prefs={"a":1}',
        "name=Ada Lovelace",
        "version=2",
        "nameless",
        'open="quote',
        "名=字",
        "quorumlab-PORT=stale",
        pytest.param("; ".join(["jwt=" + "x" * 4000] * 20), id="large"),
    ],
)
def test_cookies_of_other_applications_change_nothing(other):
    async def scene(web):
        foreign = other.replace("PORT", str(web.port))
        own = web.cookie.removeprefix("Cookie: ")
        assert status(await web.ask("GET /", f"Cookie: {foreign}; {own}")) == 200
        assert status(await web.ask("GET /", f"Cookie: {own}; {foreign}")) == 200
        assert status(await web.ask("GET /", f"Cookie: {foreign}")) == 403

    play(scene)


def test_foreign_origin_can_neither_read_nor_send_commands() -> None:
    async def scene(web: LiveServer) -> None:
        own = f"Origin: http://127.0.0.1:{web.port}"
        for origin in ("http://evil.example", "null", "http://127.0.0.1:1"):
            origin_header = f"Origin: {origin}"
            assert (
                status(await web.ask("GET /window", web.cookie, origin_header)) == 403
            )
            answer = await web.ask("POST /do", web.cookie, origin_header, body=b"{}")
            assert status(answer) == 403
        assert status(await web.ask("POST /do", web.cookie, body=b"{}")) == 403
        assert status(await web.ask("POST /do", own, body=b"{}")) == 403
        assert status(await web.ask("POST /do", web.cookie, own, body=b"{}")) == 400

    play(scene, with_controls=True)


def test_read_only_page_rejects_commands() -> None:
    async def scene(web: LiveServer) -> None:
        own = f"Origin: http://127.0.0.1:{web.port}"
        body = b'{"words": ["kill", "2"], "lang": "en"}'
        assert status(await web.ask("POST /do", web.cookie, own, body=body)) == 403

    play(scene)


@pytest.mark.parametrize(
    "path",
    [
        "/../../etc/passwd",
        "/%2e%2e/web-token",
        "//etc/passwd",
        "/web-token",
        "/page.js",
    ],
)
def test_requests_for_file_system_paths_return_404(path: str) -> None:
    async def scene(web: LiveServer) -> None:
        assert status(await web.ask(f"GET {path}", web.cookie)) == 404

    play(scene)


def test_oversized_headers_are_refused_without_reading_them() -> None:
    async def scene(web: LiveServer) -> None:
        oversized_request = b"GET / HTTP/1.1\r\nX: " + b"x" * (10 << 20)
        assert status(await web.send(oversized_request)) == 0
        assert status(await web.ask("GET /", web.cookie)) == 200

    play(scene)


def test_oversized_body_is_rejected() -> None:
    async def scene(web: LiveServer) -> None:
        body = b"x" * 100_000
        assert status(await web.ask("POST /do", web.cookie, body=body)) in (0, 400)

    play(scene)


@pytest.mark.system
def test_idle_connections_do_not_block_new_clients() -> None:
    async def scene(web: LiveServer) -> None:
        idle_connections = [
            await asyncio.open_connection("127.0.0.1", web.port) for _ in range(1000)
        ]
        assert status(await web.ask("GET /", web.cookie)) == 200
        for _, writer in idle_connections:
            writer.close()

    play(scene)


@pytest.mark.system(in_quick=["GET //*"])
@pytest.mark.parametrize(
    ("line", "header", "refused"),
    [
        ("GET //[", "", 403),
        ("GET http://[", "", 403),
        ("GET /?token=%ff%00&token", "", 403),
        ("GET /", f"Host: 127.0.0.1:{'9' * 5000}", 0),
        ("GET /", "Host: 127.0.0.1:\u0663".encode().decode("latin-1"), 400),
        ("GET /张?token=伟", "", 403),
        ("GET /", "Cookie: =;;,", 403),
    ],
)
def test_invalid_request_target_or_host_is_rejected(
    line: str, header: str, refused: int
) -> None:
    async def scene(web: LiveServer) -> None:
        extra_lines = (header,) if header else ()
        assert status(await web.ask(line, *extra_lines)) == refused
        assert status(await web.ask("GET /", web.cookie)) == 200

    play(scene)


def test_deeply_nested_json_body_is_rejected() -> None:
    async def scene(web: LiveServer) -> None:
        own_origin = f"Origin: http://127.0.0.1:{web.port}"
        answer = await web.ask("POST /do", web.cookie, own_origin, body=b"[" * 4000)
        assert status(answer) == 400

    play(scene, with_controls=True)


def test_empty_token_never_authorizes() -> None:
    empty_guard = Guard("", 80, exposed=False)
    for target in ("/", "/?token="):
        headers = {"host": "localhost", "cookie": f"{empty_guard.cookie}="}
        request = HttpRequest("GET", target, headers, b"")
        assert empty_guard.rejection(request) is not None


def test_token_is_created_once_and_atomically(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Path, "replace", raise_interrupt)
    with pytest.raises(KeyboardInterrupt):
        lab_token(tmp_path)
    monkeypatch.undo()
    token = lab_token(tmp_path)
    assert len(token) == 32
    assert lab_token(tmp_path) == token
    assert (tmp_path / FILE).stat().st_mode & 0o077 == 0


def raise_interrupt(*_: object) -> None:
    raise KeyboardInterrupt
