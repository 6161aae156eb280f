"""The event loop of a server: uvloop where it is installed, else a selector loop.

Windows' default, the proactor loop, is unfit: it hands protocols a `bytearray`, cannot
peek at a socket, and closes a listening port for good when one accept fails.
"""

import asyncio
import os
import select
import selectors
import sys
import time
from contextlib import suppress

_SELECT_BATCH = 500  # select() on Windows takes at most 512 sockets
_POLL_S = 0.001


def new_loop() -> asyncio.AbstractEventLoop:
    """Return a new event loop: uvloop if installed, otherwise a selector loop."""
    if sys.platform == "win32":
        return asyncio.SelectorEventLoop(_BatchSelector())
    if os.environ.get("QUORUMLAB_LOOP") != "asyncio":
        with suppress(ImportError):
            import uvloop

            return uvloop.new_event_loop()
    return asyncio.SelectorEventLoop()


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
