"""Copies the event file on a node's volume into the lab's folder.

The file outlives its container, and keeps events out of `docker logs`. A node that
answers serves it through its AdminServer; otherwise the engine reads it, which is
slower. Several commands may copy at once: they write the same bytes to the same place.
"""

import os
import tarfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from http import HTTPStatus
from itertools import chain
from pathlib import Path
from typing import IO, cast

import h11
from docker import DockerClient
from docker.models.containers import Container
from docker.utils import decode_json_header

from labctl.base.errors import LabError
from labctl.core.config.topology import Node
from labctl.core.runtimes.admin_http import Exchange
from labctl.core.runtimes.docker import freezing
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.files import FileTail, last_lines

_TIMEOUT_S = 2.0  # a node holds a request for one second
_LONG_RESPONSE_BYTES = 256 << 10  # more may follow
_CHUNK_BYTES = 64 << 10  # of an archive from the engine
_RETRY_S = 0.01
_DOWN_POLL_S = 0.1
_ENGINE_POLL_S = 0.5

# Yields the node's file from an offset on; the second argument is its known size.
Fetch = Callable[[int, int], Iterator[bytes]]


class EventCopy:
    """The local copy of one node's events."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.shift = 0  # bytes of the copy that came from an earlier volume

    def update(self, fetch: Fetch) -> None:
        """Append the node's new events. One line is fetched again, as a check."""
        lines, end = last_lines(self.path, 1)
        overlap = "".join(f"{line}\n" for line in lines).encode()
        size = end - self.shift
        chunks = fetch(max(0, size - len(overlap)), size)
        head = b""
        while len(head) < len(overlap) and (chunk := next(chunks, b"")):
            head += chunk
        if head.startswith(overlap):
            self._write(end, chain([head.removeprefix(overlap)], chunks))
        elif content := b"".join(fetch(0, 0)):  # the volume was replaced
            known = set(self.path.read_bytes()[:end].splitlines(keepends=True))
            remote = content.splitlines(keepends=True)
            new = b"".join(line for line in remote if line not in known)
            self._write(end, [new])
            self.shift = end + len(new) - len(content)

    def _write(self, position: int, chunks: Iterable[bytes]) -> None:
        flags = os.O_WRONLY | os.O_CREAT | getattr(os, "O_BINARY", 0)
        data = b""
        for chunk in chunks:
            data += chunk
            if size := data.rfind(b"\n") + 1:  # only whole lines
                with os.fdopen(os.open(self.path, flags, 0o666), "wb") as file:
                    file.seek(position)
                    position += file.write(data[:size])
                data = data[size:]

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
                raise ConnectionError  # a Java server
            return body

        def fetch(start: int, size: int) -> Iterator[bytes]:
            part = request(start, size if wait else 0)
            yield part
            while len(part) > _LONG_RESPONSE_BYTES:
                start += len(part)
                part = request(start, 0)
                yield part

        try:
            self.update(fetch)
        except ConnectionError as error:
            if isinstance(error.__cause__, TimeoutError):
                freezing.suspect(self.path.parent)
            return False
        return True

    def from_engine(
        self, client: DockerClient, container: Container, path: str
    ) -> None:
        """Update the copy from a container that mounts the volume, running or not."""
        if container.status == "removing":  # a read mounts what the engine is deleting
            return
        url = f"{client.api.base_url}/containers/{container.id}/archive"
        query = {"path": path}
        response = call(client.api.head, url, params=query, timeout=client.api.timeout)
        header = response.headers.get("X-Docker-Container-Path-Stat")
        _, end = last_lines(self.path, 0)
        if header and decode_json_header(header)["size"] != end - self.shift:
            self.update(lambda start, _size: file_chunks(container, path, start))


def file_chunks(container: Container, path: str, start: int = 0) -> Iterator[bytes]:
    """Yield a file of a container from an offset on; nothing if either is gone."""
    if archive := download(container, path):
        with tarfile.open(fileobj=archive, mode="r|") as tar:
            entry = next(iter(tar))
            if entry.isfile() and (file := tar.extractfile(entry)):
                while chunk := file.read(_CHUNK_BYTES):
                    if start < len(chunk):
                        yield chunk[start:]
                    start = max(0, start - len(chunk))


def download(container: Container, path: str) -> IO[bytes] | None:
    """Return a tar archive of a container's path, to read once; None if it is gone."""
    found = find(container.get_archive, path, _CHUNK_BYTES)
    return cast("IO[bytes]", _Chunks(found[0])) if found else None


class _Chunks:
    """As much of a file as `tarfile` needs for a stream: reads of any size."""

    def __init__(self, chunks: Iterable[bytes]) -> None:
        self.chunks = iter(chunks)

    def read(self, _size: int) -> bytes:
        return call(lambda: next(self.chunks, b""))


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
