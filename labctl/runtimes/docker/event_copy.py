"""Copies the event file on a node's volume into the lab's folder.

The file outlives its container, and keeps events out of `docker logs`. A node that
answers serves it through its AdminServer; otherwise the engine reads it, which is
slower. Several commands may copy at once: they write the same bytes to the same place.
"""

import io
import os
import tarfile
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path

import h11
from docker import DockerClient
from docker.models.containers import Container
from docker.utils import decode_json_header

from labctl.config.topology import Node
from labctl.errors import LabError
from labctl.runtimes.admin_http import Exchange
from labctl.runtimes.docker import freezing
from labctl.runtimes.docker.engine import call, find
from labctl.runtimes.files import FileTail, last_lines

_TIMEOUT_S = 2.0  # a node holds a request for one second
_LONG_RESPONSE_BYTES = 256 << 10  # more may follow
_RETRY_S = 0.01
_DOWN_POLL_S = 0.1
_ENGINE_POLL_S = 0.5

# Returns the node's file from an offset on; the second argument is its known size.
Fetch = Callable[[int, int], bytes]


class EventCopy:
    """The local copy of one node's events."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.shift = 0  # bytes of the copy that came from an earlier volume

    def update(self, fetch: Fetch, fetch_all: Callable[[], bytes]) -> None:
        """Append the node's new events. One line is fetched again, as a check."""
        lines, end = last_lines(self.path, 1)
        overlap = "".join(f"{line}\n" for line in lines).encode()
        size = end - self.shift
        data = fetch(max(0, size - len(overlap)), size)
        if data.startswith(overlap):
            self._write(end, data.removeprefix(overlap))
        elif content := fetch_all():  # the volume was replaced
            known = set(self.path.read_bytes()[:end].splitlines(keepends=True))
            remote = content.splitlines(keepends=True)
            new = b"".join(line for line in remote if line not in known)
            self._write(end, new)
            self.shift = end + len(new) - len(content)

    def _write(self, position: int, data: bytes) -> None:
        if whole_lines := data[: data.rfind(b"\n") + 1]:
            flags = os.O_WRONLY | os.O_CREAT | getattr(os, "O_BINARY", 0)
            with os.fdopen(os.open(self.path, flags, 0o666), "wb") as file:
                file.seek(position)
                file.write(whole_lines)

    def from_node(
        self, node: Node, token: str, exchange: Exchange, *, wait: bool = False
    ) -> bool:
        """Update the copy from the running node; False if it does not answer."""

        def request(start: int, size: int) -> bytes:
            line = ("GET", f"/quorumlab/events?from={start}&size={size}")
            try:
                status, body = exchange(node, _TIMEOUT_S, line, b"", token)
            except (OSError, h11.ProtocolError) as error:
                raise ConnectionError from error
            if status != HTTPStatus.OK:
                raise ConnectionError  # a Java server, or an earlier release
            return body

        def fetch(start: int, size: int) -> bytes:
            parts = [request(start, size if wait else 0)]
            while len(parts[-1]) > _LONG_RESPONSE_BYTES:
                start += len(parts[-1])
                parts.append(request(start, 0))
            return b"".join(parts)

        try:
            self.update(fetch, lambda: fetch(0, 0))
        except ConnectionError as error:
            if isinstance(error.__cause__, TimeoutError):
                freezing.suspect(self.path.parent)
            return False
        return True

    def from_engine(
        self, client: DockerClient, container: Container, path: str
    ) -> None:
        """Update the copy from a container that mounts the volume, running or not."""
        url = f"{client.api.base_url}/containers/{container.id}/archive"
        query = {"path": path}
        response = call(client.api.head, url, params=query, timeout=client.api.timeout)
        header = response.headers.get("X-Docker-Container-Path-Stat")
        _, end = last_lines(self.path, 0)
        if header and decode_json_header(header)["size"] != end - self.shift:
            content = read_file(container, path)
            self.update(lambda start, _size: content[start:], lambda: content)


def read_file(container: Container, path: str) -> bytes:
    """Return a file of a container; empty if either is gone."""
    archive = find(lambda: b"".join(container.get_archive(path)[0]))
    if archive is None:
        return b""
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        file = tar.extractfile(tar.getmembers()[0])
        return file.read() if file else b""


class CopyingTail:
    """Follows a node's copied events, while a thread keeps the copy up to date."""

    def __init__(
        self,
        path: Path,
        await_release: Callable[[], bool],
        is_running: Callable[[], bool],
        from_node: Callable[[], bool],
        from_engine: Callable[[], None],
    ) -> None:
        self.tail = FileTail(path)
        self.await_release = await_release
        self.is_running = is_running
        self.from_node = from_node
        self.from_engine = from_engine
        self.closed = threading.Event()
        threading.Thread(target=self._run, daemon=True).start()

    def read(self) -> list[str]:
        """Return the events that arrived."""
        return self.tail.read()

    def close(self) -> None:
        """Stop following; the thread ends after its current request."""
        self.closed.set()
        self.tail.close()

    def _run(self) -> None:
        while not self.closed.is_set():
            if not self.await_release():  # polling held nodes would swamp the engine
                continue
            with suppress(LabError, OSError):  # the command itself reports these
                if self.is_running():
                    self._follow_node()
                    if not self.closed.is_set():
                        self.from_engine()
                    continue
            self.closed.wait(_DOWN_POLL_S)

    def _follow_node(self) -> None:
        """Copy from the node until it has not answered for a while."""
        answered_s = time.monotonic()
        while time.monotonic() - answered_s < _ENGINE_POLL_S:
            if self.from_node():
                answered_s = time.monotonic()
            if self.closed.wait(_RETRY_S):
                return
