"""A relay that tells the server whose connection it is.

It changes two fields of the handshake that no server checks, Java's included. The
password of a new session gets the program's name, for the recording. The protocol
version gets its tag, by which a client fault knows a session that reconnects, too.
"""

import socket
from collections.abc import Callable
from contextlib import suppress

from labctl.base.system.relay import Relay
from node.wire import client as wire
from node.wire.jute import INT, MalformedRecord


class NamingRelay(Relay):
    """Forwards one program's connections to one server."""

    def __init__(
        self, target: tuple[str, int], name: str, on_session: Callable[[int], None]
    ) -> None:
        """`on_session` gets the session, or 0, when the server answers a handshake."""
        super().__init__(target)
        self._name = name
        self._on_session = on_session

    async def _copy_requests(
        self, client: socket.socket, server: socket.socket
    ) -> None:
        header, body = await self._read_handshake(client)
        first = header + body
        with suppress(MalformedRecord):
            request = wire.of_program(wire.unpack_connect_request(body), self._name)
            first = wire.frame(wire.pack_connect_request(request))
        await self._loop.sock_sendall(server, first)
        await super()._copy_requests(client, server)

    async def _copy_replies(self, server: socket.socket, client: socket.socket) -> None:
        header, body = await self._read_handshake(server)
        with suppress(MalformedRecord):
            self._on_session(wire.unpack_connect_response(body).session)
        await self._loop.sock_sendall(client, header + body)
        await super()._copy_replies(server, client)

    async def _read_handshake(self, source: socket.socket) -> tuple[bytes, bytes]:
        """Return the first frame's length and body; no body if it is no handshake."""
        header = await self._read(source, INT.size)
        length = int.from_bytes(header)
        if len(header) < INT.size or length > wire.HANDSHAKE_BYTES_MAX:
            return header, b""
        return header, await self._read(source, length)

    async def _read(self, source: socket.socket, count: int) -> bytes:
        """Return so many bytes, or those that came before the connection closed."""
        data = b""
        while len(data) < count:
            more = await self._loop.sock_recv(source, count - len(data))
            if not more:
                break
            data += more
        return data
