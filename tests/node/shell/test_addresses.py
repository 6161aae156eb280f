"""Listening and connecting with several addresses per server."""

import asyncio
import errno
import socket
from collections.abc import Callable
from typing import Any

import pytest

from node.config.config import load_config
from node.shell.addresses import connect, describe_port_failure, listen
from node.shell.secure import Sockets
from tools.harness.ensemble import free_ports

SOCKETS = Sockets(None, lambda *_: None)


class CallbackProtocol(asyncio.Protocol):
    """A protocol that reports each connection to a callback."""

    def __init__(self, on_connect: Callable[[Any], None]) -> None:
        self.on_connect = on_connect

    def connection_made(self, transport: Any) -> None:
        """Pass the transport to the callback."""
        self.on_connect(transport)


def test_connect_falls_back_to_the_second_address() -> None:
    port = free_ports().quorum

    async def identify_peer() -> tuple[str, int]:
        connected = asyncio.Event()
        listeners = await listen(
            SOCKETS,
            lambda: CallbackProtocol(lambda _: connected.set()),
            [("127.0.0.1", port)],
        )
        addresses = [("127.0.0.1", free_ports().quorum), ("127.0.0.1", port)]
        calls: list[Any] = []
        _, address = await connect(
            SOCKETS, lambda: CallbackProtocol(calls.append), addresses
        )
        await connected.wait()
        calls[0].close()
        listeners.close()
        return address

    assert asyncio.run(identify_peer()) == ("127.0.0.1", port)


def test_listen_skips_resolved_addresses_that_are_not_local(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """`localhost` names ::1 in a container that has no IPv6."""
    port = free_ports().quorum

    def fake_getaddrinfo(_host: str, port: int, *_: int, **__: int) -> list[Any]:
        kind = socket.AF_INET, socket.SOCK_STREAM, 6, ""
        return [(*kind, (host, port)) for host in ("203.0.113.1", "127.0.0.1")]

    async def identify_peer() -> None:
        with monkeypatch.context() as patch:
            patch.setattr(socket, "getaddrinfo", fake_getaddrinfo)
            listeners = await listen(SOCKETS, asyncio.Protocol, [("localhost", port)])
        servers: list[Any] = listeners.listeners
        assert [server.sockets[0].getsockname()[0] for server in servers] == [
            "127.0.0.1"
        ]
        listeners.close()

    asyncio.run(identify_peer())


def test_connect_fails_when_every_address_refuses() -> None:
    addresses = [("127.0.0.1", free_ports().quorum), ("127.0.0.1", free_ports().quorum)]
    with pytest.raises(ConnectionRefusedError):
        asyncio.run(connect(SOCKETS, asyncio.Protocol, addresses))


def test_listen_binds_all_addresses_or_none() -> None:
    busy_port, free_port = free_ports().quorum, free_ports().quorum

    async def identify_peer() -> None:
        other = await SOCKETS.listen(asyncio.Protocol, "127.0.0.1", busy_port)
        addresses = [("127.0.0.1", free_port), ("127.0.0.1", busy_port)]
        with pytest.raises(OSError, match="in use"):
            await listen(SOCKETS, asyncio.Protocol, addresses)
        other.close()
        (await listen(SOCKETS, asyncio.Protocol, addresses)).close()

    asyncio.run(identify_peer())


@pytest.mark.parametrize(
    ("port", "code", "name"), [(3888, 14, "election port"), (13888, 1, "client port")]
)
def test_taken_port_is_not_confused_with_a_similar_number(tmp_path, port, code, name):
    (tmp_path / "myid").write_text("1")
    path = tmp_path / "zoo.cfg"
    path.write_text(
        f"dataDir={tmp_path.as_posix()}\nclientPort=13888\ninitLimit=10\nsyncLimit=5\n"
        "server.1=n1:2888:3888\nserver.2=n2:2888:3888\n"
    )
    error = OSError(errno.EADDRINUSE, f"cannot bind on ('0.0.0.0', {port}): in use")
    exit_code, message = describe_port_failure(load_config(str(path)), error)
    assert exit_code == code
    assert name in message
