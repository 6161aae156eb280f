"""A TCP relay to one server, which can be cut like a network cable.

While it is cut, nothing passes in either direction, not even a close. Whatever was sent
arrives when it is restored, as with TCP's retransmissions.
"""

import asyncio
import socket
import sys
from contextlib import suppress

LOOPBACK = "127.0.0.1"  # `labctl.base.system.ports` has it too, but imports `node`
_BACKLOG = 128
_CHUNK_BYTES = 1 << 16
# Linux ignores a SYN while the accept queue is full. Other systems may refuse it, which
# would tell the program more than a cut cable does.
CONNECT_HANGS = sys.platform == "linux"


class Relay:
    """Forwards a free local port; use it only in its event loop's thread."""

    def __init__(self, target: tuple[str, int]) -> None:
        self._target = target
        self._loop = asyncio.get_running_loop()
        self._listener = socket.create_server((LOOPBACK, 0), backlog=_BACKLOG)
        self._listener.setblocking(False)  # noqa: FBT003
        self.port: int = self._listener.getsockname()[1]
        self._is_whole = asyncio.Event()
        self._plug: socket.socket | None = None  # it fills the accept queue
        self._connections: dict[asyncio.Task[None], socket.socket] = {}
        self.restore()

    def cut(self) -> None:
        """Let nothing pass, and accept no connection."""
        if not self._is_whole.is_set():
            return
        self._is_whole.clear()
        self._loop.remove_reader(self._listener)
        if CONNECT_HANGS:
            self._listener.listen(0)  # leaves room for one connection
            self._plug = socket.socket()
            self._plug.setblocking(False)  # noqa: FBT003
            self._plug.connect_ex((LOOPBACK, self.port))

    def restore(self) -> None:
        """Let everything pass again."""
        self._unplug()
        self._listener.listen(_BACKLOG)
        self._loop.add_reader(self._listener, self._accept)
        self._is_whole.set()

    async def close(self) -> None:
        """Close the port and every connection."""
        self._loop.remove_reader(self._listener)
        self._unplug()
        self._listener.close()
        for task in self._connections:
            task.cancel()
        await asyncio.gather(*self._connections, return_exceptions=True)

    def _unplug(self) -> None:
        if self._plug is not None:
            self._plug.close()
            self._plug = None

    def _accept(self) -> None:
        try:
            client, _ = self._listener.accept()
        except OSError:  # it has gone already
            return
        task = self._loop.create_task(self._forward(client))
        self._connections[task] = client
        task.add_done_callback(self._disconnect)

    def _disconnect(self, task: asyncio.Task[None]) -> None:
        self._connections.pop(task).close()

    async def _forward(self, client: socket.socket) -> None:
        with socket.socket() as server:
            try:
                for side in (client, server):
                    side.setblocking(False)  # noqa: FBT003
                    side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                await self._loop.sock_connect(server, self._target)
                async with asyncio.TaskGroup() as directions:
                    directions.create_task(self._copy_requests(client, server))
                    directions.create_task(self._copy_replies(server, client))
            except* OSError:
                await self._is_whole.wait()  # a reset does not pass a cut either

    async def _copy_requests(
        self, client: socket.socket, server: socket.socket
    ) -> None:
        await self._copy(client, server)

    async def _copy_replies(self, server: socket.socket, client: socket.socket) -> None:
        await self._copy(server, client)

    async def _copy(self, source: socket.socket, target: socket.socket) -> None:
        while data := await self._loop.sock_recv(source, _CHUNK_BYTES):
            await self._is_whole.wait()
            await self._loop.sock_sendall(target, data)
        await self._is_whole.wait()
        with suppress(OSError):  # it may be closed already
            target.shutdown(socket.SHUT_WR)
