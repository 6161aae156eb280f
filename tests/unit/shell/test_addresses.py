"""Listening and connecting with several addresses per server."""

import asyncio
import socket
from collections.abc import Callable
from typing import Any

import pytest

from node.shell.addresses import connect, listen
from node.shell.secure import Sockets
from tests.e2e.ensemble import free_ports

SOCKETS = Sockets(None, lambda *_: None)


class CallbackProtocol(asyncio.Protocol):
    """A protocol that reports each connection to a callback."""

    def __init__(self, made: Callable[[Any], None]) -> None:
        self.made = made

    def connection_made(self, transport: Any) -> None:
        """Pass the transport to the callback."""
        self.made(transport)


def test_connect_falls_back_to_the_second_address() -> None:
    port = free_ports().quorum

    async def identify_peer() -> tuple[str, int]:
        arrival = asyncio.Event()
        listeners = await listen(
            SOCKETS,
            lambda: CallbackProtocol(lambda _: arrival.set()),
            [("127.0.0.1", port)],
        )
        places = [("127.0.0.1", free_ports().quorum), ("127.0.0.1", port)]
        calls: list[Any] = []
        _, address = await connect(
            SOCKETS, lambda: CallbackProtocol(calls.append), places
        )
        await arrival.wait()
        calls[0].close()
        listeners.close()
        return address

    assert asyncio.run(identify_peer()) == ("127.0.0.1", port)


def test_listen_skips_resolved_addresses_that_are_not_local(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """`localhost` names ::1 in a container that has no IPv6."""
    port = free_ports().quorum

    def resolved(_host: str, port: int, *_: int, **__: int) -> list[Any]:
        kind = socket.AF_INET, socket.SOCK_STREAM, 6, ""
        return [(*kind, (host, port)) for host in ("203.0.113.1", "127.0.0.1")]

    async def identify_peer() -> None:
        with monkeypatch.context() as patched:
            patched.setattr(socket, "getaddrinfo", resolved)
            listeners = await listen(SOCKETS, asyncio.Protocol, [("localhost", port)])
        servers: list[Any] = listeners.all
        assert [server.sockets[0].getsockname()[0] for server in servers] == [
            "127.0.0.1"
        ]
        listeners.close()

    asyncio.run(identify_peer())


def test_connect_fails_when_every_address_refuses() -> None:
    places = [("127.0.0.1", free_ports().quorum), ("127.0.0.1", free_ports().quorum)]
    with pytest.raises(ConnectionRefusedError):
        asyncio.run(connect(SOCKETS, asyncio.Protocol, places))


def test_listen_binds_all_addresses_or_none() -> None:
    busy_port, free = free_ports().quorum, free_ports().quorum

    async def identify_peer() -> None:
        other = await SOCKETS.listen(asyncio.Protocol, "127.0.0.1", busy_port)
        places = [("127.0.0.1", free), ("127.0.0.1", busy_port)]
        with pytest.raises(OSError, match="in use"):
            await listen(SOCKETS, asyncio.Protocol, places)
        other.close()
        (await listen(SOCKETS, asyncio.Protocol, places)).close()

    asyncio.run(identify_peer())
