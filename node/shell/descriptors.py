"""Reserve file descriptors for the disk and for the other servers.

A server that cannot open its log exits, and one that cannot accept a follower loses its
quorum.  The OS assigns the lowest free descriptor number, so a new connection is closed
at once if its number falls in a reserved range:

    0 ... clients and HTTP ... | other servers only | disk only | limit
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.service_events import DescriptorsExhausted
from node.system.ports import BACKLOG
from node.system.resources import file_limits

DISK_DESCRIPTORS_MIN, DISK_DESCRIPTORS_MAX = 32, 2048
RESERVED_PEER_DESCRIPTORS = 32
REPORT_EVERY_S = 10.0
PEER_PORTS = ("quorum", "election")


def descriptors_for_disk(limit: int) -> int:
    """Return how many file descriptors are reserved for the disk."""
    return min(max(limit // 16, DISK_DESCRIPTORS_MIN), DISK_DESCRIPTORS_MAX, limit // 4)


class AdmissionControl:
    """Decides whether one port has a descriptor for another connection."""

    def __init__(
        self, port_of: str = "quorum", publish: Callable[[Note], object] | None = None
    ) -> None:
        """`publish` reports refusals, at most once every `REPORT_EVERY_S`."""
        self.port_of = port_of
        self.publish = publish
        self._next_report_s = 0.0

    def admits(self, descriptor: int) -> bool:
        """Return whether this descriptor is below the range that is reserved."""
        limit, _ = file_limits() or (0, 0)
        reserved_count = descriptors_for_disk(limit)
        if self.port_of not in PEER_PORTS:
            reserved_count += min(RESERVED_PEER_DESCRIPTORS, limit // 8)
        if limit <= 0 or descriptor < limit - reserved_count:
            return True
        now_s = asyncio.get_running_loop().time()
        if self.publish is not None and now_s >= self._next_report_s:
            self._next_report_s = now_s + REPORT_EVERY_S
            self.publish(
                note(DescriptorsExhausted(self.port_of, limit), EXTERNAL_CAUSE)
            )
        return False


async def listen(
    factory: Callable[[], Any], admission: AdmissionControl, **listen_args: Any
) -> asyncio.Server:
    """Listen without TLS; `factory` makes the protocol of an admitted connection.

    `listen_args` is `host` and `port`, or `sock`, as for `loop.create_server`.

    asyncio's default loop accepts up to `backlog` connections per iteration, and needs
    several iterations to close one, so a burst could use up a small reserve of
    descriptors.  If the reserve is small, connections are therefore accepted one at a
    time, as uvloop always does; the kernel's accept queue keeps its full length.
    """
    loop = asyncio.get_running_loop()
    limit, _ = file_limits() or (0, 0)
    has_few_descriptors = (
        limit > 0 and descriptors_for_disk(limit) < DISK_DESCRIPTORS_MAX
    )

    def new_protocol() -> _AdmissionProtocol:
        return _AdmissionProtocol(factory, admission)

    if not isinstance(loop, asyncio.SelectorEventLoop):
        return await loop.create_server(new_protocol, **listen_args)
    backlog = 1 if has_few_descriptors else BACKLOG
    server = await loop.create_server(
        new_protocol, backlog=backlog, start_serving=False, **listen_args
    )
    try:
        await server.start_serving()
    except BaseException:  # if it is cancelled, asyncio leaves the port open
        server.close()
        raise
    for listening in server.sockets:
        with suppress(OSError), listening.dup() as duplicate_socket:
            duplicate_socket.listen(BACKLOG)
    return server


class _AdmissionProtocol(asyncio.Protocol):
    """Hands a new connection to its port, or closes it if descriptors are short."""

    def __init__(self, factory: Callable[[], Any], admission: AdmissionControl) -> None:
        self.factory = factory
        self.admission = admission

    def connection_made(self, transport: Any) -> None:
        sock = transport.get_extra_info("socket")
        if sock is not None and not self.admission.admits(sock.fileno()):
            transport.abort()
            return
        protocol = self.factory()
        transport.set_protocol(protocol)
        protocol.connection_made(transport)
