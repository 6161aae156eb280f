"""Fuzzing properties for text input: zoo.cfg, HTTP and events."""

from pathlib import Path
from tempfile import gettempdir
from types import SimpleNamespace
from typing import Any
from zlib import adler32

from node.config import config, properties
from node.events import events
from node.members import members
from node.shell.admin_port import AdminPort
from node.shell.http import HttpConnection
from tests.decoders import seeds

_SCRATCH_DIR = Path(gettempdir(), "quorumlab-decoders")


def config_seeds() -> tuple[bytes, ...]:
    """Return valid configurations whose data directory has a `myid`."""
    _SCRATCH_DIR.mkdir(exist_ok=True)
    (_SCRATCH_DIR / "myid").write_text("1\n")
    text = seeds.CONFIG.replace("DATA", str(_SCRATCH_DIR))
    return (text.encode(), text.partition("server.")[0].encode())


def check_config(data: bytes) -> None:
    """A zoo.cfg gives a Config or a one-line error."""
    try:
        parsed = config.read_config("zoo.cfg", str(data, "utf-8", "surrogateescape"))
    except config.ConfigError as error:
        assert "zoo.cfg" in str(error) or "myid" in str(error)
        assert "\n" not in str(error)
        return
    for sid, server in parsed.servers.items():
        decoded = members.parse_server(server.describe())
        assert decoded is not None
        assert decoded._replace(sid=sid).describe() == server.describe()
    assert parsed.membership().endswith("version=0")


def check_properties(data: bytes) -> None:
    """A properties file gives settings or an error, either with line numbers."""
    text = str(data, "utf-8", "replace")
    count = len(text.splitlines())
    try:
        parsed = properties.parse_properties(text)
    except properties.PropertiesError as error:
        assert 1 <= error.line <= count
        return
    assert all(1 <= item.line <= count for item in parsed)
    if adler32(data) % 4:
        return  # to write it is dearer than to read it
    source = "\n".join(f"{_escape(p.key)}={_escape(p.value)}" for p in parsed)
    decoded = properties.parse_properties(source)
    assert [p[:2] for p in decoded] == [p[:2] for p in parsed]


def _escape(text: str) -> str:
    return "".join(
        char if char.isascii() and char.isalnum() else "".join(_utf16_escapes(char))
        for char in text
    )


def _utf16_escapes(char: str) -> list[str]:
    raw = char.encode("utf-16-be", "surrogatepass")
    return [f"\\u{raw[offset : offset + 2].hex()}" for offset in range(0, len(raw), 2)]


def _make_admin_port() -> AdminPort:
    config = SimpleNamespace(
        servers={1: SimpleNamespace(addresses=[SimpleNamespace(host="h")])},
        extra={"admin.serverPort": "0"},
        number=lambda _key, default: default,
        flag=lambda _key, default: default,
    )
    commands = SimpleNamespace(
        names=lambda: ["monitor", "ruok"],
        is_read_only=lambda _name: False,
        run=lambda name, query: {"zxid": 1, "command": name, **query},
    )
    fake_config: Any = config
    refusal: Any = 401, "application/json", b"{}", {}
    commands.snapshot = SimpleNamespace(answer=lambda *_: refusal)
    owner = SimpleNamespace(fault_commands={})
    return AdminPort(fake_config, commands, owner)  # type: ignore[arg-type]  # of no node


class _FakeTransport:
    """A fake transport that records what is written."""

    def __init__(self) -> None:
        self.output = b""
        self.closed = False

    def write(self, data: bytes) -> None:
        assert not self.closed, "spoke after hanging up"
        self.output += data

    def close(self) -> None:
        self.closed = True

    def is_closing(self) -> bool:
        return self.closed


_ADMIN_PORT = _make_admin_port()


def check_http(data: bytes) -> None:
    """An HTTP request gets the same response however it is split."""
    outcomes = []
    step = 1 + adler32(data) % 50
    for size in (len(data) or 1, *[step] * (step % 4 == 0)):
        connection, transport = HttpConnection(_ADMIN_PORT), _FakeTransport()
        connection.transport = transport
        for offset in range(0, len(data), size):
            if transport.closed:
                break
            connection.data_received(data[offset : offset + size])
        outcomes.append((_response_status(transport.output), transport.closed))
    assert len(set(outcomes)) == 1


def _response_status(text: bytes) -> bytes:
    if not text:
        return b""
    assert text.startswith(b"HTTP/1.1 ")
    assert b"\r\n\r\n" in text
    return text[9:12]


def check_event(data: bytes) -> None:
    """A line is ignored, or its event survives encoding and decoding."""
    record = events.decode(str(data, "utf-8", "replace"))
    if record is None:
        return
    encoded = events.encode(record)
    decoded = events.decode(encoded)
    assert decoded is not None
    assert events.encode(decoded) == encoded
