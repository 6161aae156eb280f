"""The event loop of a server: uvloop where it is installed, else a selector loop.

Windows' default, the proactor loop, is unfit: it hands protocols a `bytearray`, cannot
peek at a socket, and closes a listening port for good when one accept fails.
"""

import asyncio
import os
import select
import selectors
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

_SELECT_BATCH = 500  # select() on Windows takes at most 512 sockets
_POLL_S = 0.001
# The lookup of a removed container's name can hang for half a minute, and cannot be
# cancelled. With too few threads, the lookup of the new leader's name waits behind it.
_LOOKUP_THREADS = 16


def new_loop() -> asyncio.AbstractEventLoop:
    """Return a new event loop: uvloop if installed, otherwise a selector loop."""
    if sys.platform != "win32" and os.environ.get("QUORUMLAB_LOOP") != "asyncio":
        with suppress(ImportError):
            import uvloop

            # libuv uses half of its threads for lookups.
            os.environ.setdefault("UV_THREADPOOL_SIZE", str(2 * _LOOKUP_THREADS))
            return uvloop.new_event_loop()
    selector = _BatchSelector() if sys.platform == "win32" else None
    loop = _SelectorLoop(selector)
    loop.set_default_executor(ThreadPoolExecutor(_LOOKUP_THREADS))
    return loop


class _SelectorLoop(asyncio.SelectorEventLoop):
    """Closes a connection whose port was closed just after it was accepted.

    asyncio only drops it. On PyPy, the peer would then wait until its own timeout.
    """

    def _make_socket_transport(
        self, sock: socket.socket, *args: Any, **options: Any
    ) -> Any:
        server = options.get("server")
        if server is not None and not server.is_serving():
            sock.close()
            raise ConnectionAbortedError
        return super()._make_socket_transport(sock, *args, **options)  # type: ignore[misc]


class _BatchSelector(selectors.SelectSelector):
    """Polls its sockets in batches when there are too many for one select()."""

    def select(
        self, timeout: float | None = None
    ) -> list[tuple[selectors.SelectorKey, int]]:
        if len(self.get_map()) <= _SELECT_BATCH:
            return super().select(timeout)
        read, write = selectors.EVENT_READ, selectors.EVENT_WRITE
        keys = list(self.get_map().values())
        ready = []
        for first in range(0, len(keys), _SELECT_BATCH):
            batch = keys[first : first + _SELECT_BATCH]
            readers = [key.fd for key in batch if key.events & read]
            writers = [key.fd for key in batch if key.events & write]
            readable, writable, failed_fds = select.select(readers, writers, writers, 0)
            ready += [(self.get_key(fd), read) for fd in readable]
            ready += [(self.get_key(fd), write) for fd in {*writable, *failed_fds}]
        if not ready and timeout != 0:
            time.sleep(_POLL_S)
        return ready
