"""Reaches a server whose AdminServer is not published, through `docker exec`.

A container's own address is no alternative: Docker Desktop and remote engines do not
route to it. Each exec is slow and takes three of the 256 events that the engine
remembers, so one relay (`node.image.relay`) serves many requests.
"""

import struct
import weakref
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from errno import ECONNREFUSED, ECONNRESET
from typing import Any

import h11
from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.core.config.topology import Node
from labctl.core.runtimes.admin_http import encode_request, read_response
from labctl.core.runtimes.docker.engine import call

_RELAY = ("python3", "-S", "-E", "/opt/quorumlab/node/image/relay.py")
_FRAME_HEADER = struct.Struct(">4xI")  # of the engine's multiplexed stream
_STARTUP_S = 5.0  # added to the time limit of a relay's first request


class Relay:
    """The connection to one relay process."""

    def __init__(self, stream: Any) -> None:
        self.socket = getattr(stream, "_sock", stream)  # the SDK's wrapper only reads
        self.extra_s = _STARTUP_S
        self.close = weakref.finalize(self, _close, stream, self.socket)

    def forward(self, request: bytes, limit_s: float) -> bytes:
        """Return the server's response; OSError if the relay is gone or silent."""
        self.socket.settimeout(limit_s + self.extra_s)
        self.extra_s = 0.0
        self.socket.sendall(b"%d\n%b" % (len(request), request))
        output = bytearray()
        while b"\n" not in output:
            output += self._receive_frame()
        length, _, response = output.partition(b"\n")
        if not length.isdigit():  # the engine's own error message
            raise ConnectionResetError(ECONNRESET, length.decode("utf-8", "replace"))
        while len(response) < int(length):
            response += self._receive_frame()
        return bytes(response)

    def _receive_frame(self) -> bytes:
        (size,) = _FRAME_HEADER.unpack(self._receive(_FRAME_HEADER.size))
        return self._receive(size)

    def _receive(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            chunk = self.socket.recv(size - len(data))
            if not chunk:
                raise ConnectionResetError(ECONNRESET, "the container has exited")
            data += chunk
        return data


def _close(*streams: Any) -> None:
    for stream in streams:
        with suppress(OSError):
            stream.close()


class Tunnels:
    """The relays into one lab's containers; each serves one thread at a time."""

    def __init__(
        self,
        client: DockerClient,
        lab: str,
        container_of: Callable[[int], Container | None],
    ) -> None:
        self.client = client
        self.lab = lab
        self.container_of = container_of
        # By node and start time: a relay exits with its container.
        self._idle: defaultdict[tuple[int, str], list[Relay]] = defaultdict(list)

    def exchange(
        self, node: Node, limit_s: float, request_line: tuple[str, str], body: bytes
    ) -> tuple[int, bytes]:
        """Send an HTTP request to a node; return the status and body."""
        http = h11.Connection(h11.CLIENT)
        request = encode_request(http, "localhost", request_line, body, token="")
        chunks = iter([self._forward(node.sid, request, limit_s)])
        return read_response(http, lambda: next(chunks, b""))

    def _forward(self, sid: int, request: bytes, limit_s: float) -> bytes:
        try:
            container = self.container_of(sid)
            if container is None or container.status != "running":
                raise ConnectionRefusedError(ECONNREFUSED, "it is not running")
            run = container.attrs["State"]["StartedAt"]
            relay = self._idle_relay(sid, run) or self._start_relay(container, sid)
        except LabError as error:
            raise ConnectionRefusedError(ECONNREFUSED, str(error)) from error
        try:
            response = relay.forward(request, limit_s)
        except OSError:
            relay.close()
            raise
        self._idle[sid, run].append(relay)
        return response

    def _idle_relay(self, sid: int, run: str) -> Relay | None:
        try:
            return self._idle[sid, run].pop()
        except IndexError:
            return None

    def _start_relay(self, container: Container, sid: int) -> Relay:
        api = self.client.api
        command = [*_RELAY, self.lab, str(sid)]
        process = call(api.exec_create, container.id, command, stdin=True, stderr=False)
        return Relay(call(api.exec_start, process["Id"], socket=True))
