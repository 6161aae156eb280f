"""Reads the events and the log of nodes that run in Docker containers."""

import shutil
from abc import abstractmethod
from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import datetime
from functools import cached_property, partial
from pathlib import Path
from threading import Condition
from typing import Any

from docker.models.containers import Container

from labctl.config import config_files
from labctl.config.fault_ledger import token
from labctl.config.topology import Topology
from labctl.errors import LabError
from labctl.runtimes.base import (
    UP,
    LineTail,
)
from labctl.runtimes.docker import freezing, holding
from labctl.runtimes.docker.engine import (
    call,
    connect,
    find,
)
from labctl.runtimes.docker.event_copy import CopyingTail, EventCopy
from labctl.runtimes.docker.image import chosen_image
from labctl.runtimes.remote import Output, RemoteFiles, lines_of
from labctl.system.atomic import append_lines, write_atomically

EVENTS_LABEL = "quorumlab.events"  # the container's server writes them to its volume
CHOSEN_IMAGE_FILE = "image-name"  # in the lab's folder
_HELD_WAIT_S = 0.2  # another command may release a server, too
_ROUNDING_S = 2e-6  # a timestamp has nanoseconds, of which Python keeps microseconds


class ContainerOutput(RemoteFiles):
    """The output handling that the runtimes on a Docker engine share."""

    def __init__(self, topology: Topology, folder: Path) -> None:
        self.client = connect(topology.engine)
        super().__init__(topology, folder)
        self.image = ""  # the id of the image for new servers, once it is ready
        self._copies: dict[int, EventCopy] = {}
        self._released = Condition()

    def write_config(self, sid: int) -> None:
        """Write a node's zoo.cfg; one of an earlier release goes on logging events."""
        super().write_config(sid)
        container = self._container(sid)
        if container and self._logs_events(container):
            path = self.node_folder(sid) / "zoo.cfg"
            text = path.read_text("utf-8").replace(config_files.VOLUME_EVENTS, "stderr")
            write_atomically(path, text.encode())

    def events(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""
        self.clock.synchronize()
        container = self._container(sid)
        self._update_copy(sid, container)
        if self._logs_events(container) if container else not self._writes_file(sid):
            return super().events(sid)

        def is_running() -> bool:
            is_python = sid in self.topology.sids and sid not in self.topology.java
            return is_python and self.process_state(sid).condition == UP

        def from_engine() -> None:
            if current := self._container(sid):
                self._copy(sid).from_engine(self.client, current)

        from_node = partial(self._copy_from_node, sid, wait=True)
        await_release = partial(self._await_release, sid)
        return CopyingTail(
            self._copy(sid).path, await_release, is_running, from_node, from_engine
        )

    def history(self, sid: int) -> list[str]:
        """Return all events that the node has written so far."""
        container = self._container(sid)
        if container and self._logs_events(container):
            return super().history(sid)
        self._update_copy(sid, container)
        return self._saved_events(sid)

    def collect_events(self, sid: int) -> None:
        """Copy the node's events, even if only its volume is left."""
        container = self._container(sid)
        self._update_copy(sid, container)
        volume = None if container else find(self.client.volumes.get, self._volume(sid))
        if volume is None:
            return
        image = self._image_name()
        options: Any = {"labels": self.labels, "volumes": [f"{volume.name}:/data:ro"]}
        if reader := find(self.client.containers.create, image, **options):
            try:
                self._copy(sid).from_engine(self.client, reader)
            finally:
                find(reader.remove, v=True)

    def last_output(self, sid: int) -> str:
        """Return the container's last output line that is not a JSON event."""
        container = self._container(sid)
        if container is None:
            return ""
        lines = lines_of(call(lambda: container.logs(tail=50)))
        texts = [line.strip() for line in lines if line and not line.startswith("{")]
        return texts[-1] if texts else ""

    def _chosen_image(self) -> str:
        """Return the image that the user chose, now or at an earlier start."""
        path = self.folder / CHOSEN_IMAGE_FILE
        return chosen_image(path.read_text("utf-8") if path.exists() else "")

    def _image_name(self) -> str:
        return self.image or self._chosen_image() or config_files.IMAGE

    def _is_held(self, sid: int) -> bool:
        return holding.marker(self.node_folder(sid)).exists()

    def _await_release(self, sid: int) -> bool:
        """Wait a while for a held server to start; return whether it is released."""
        with self._released:
            return self._released.wait_for(lambda: not self._is_held(sid), _HELD_WAIT_S)

    def _mark_released(self, sid: int) -> None:
        holding.marker(self.node_folder(sid)).unlink(missing_ok=True)
        with self._released:
            self._released.notify_all()

    def _copy(self, sid: int) -> EventCopy:
        path = self.node_folder(sid) / "events.jsonl"
        return self._copies.setdefault(sid, EventCopy(path))

    def _update_copy(self, sid: int, container: Container | None) -> None:
        if container is None or self._logs_events(container):
            return
        is_frozen = freezing.is_frozen(container, self.node_folder(sid))
        if container.status != "running" or is_frozen or not self._copy_from_node(sid):
            self._copy(sid).from_engine(self.client, container)

    def _copy_from_node(self, sid: int, *, wait: bool = False) -> bool:
        if (
            self._is_held(sid)
            or sid not in self.topology.sids
            or sid in self.topology.java
        ):
            return self._is_held(sid)  # such a server has no events yet
        return self._copy(sid).from_node(
            self.topology.node(sid), self._token, wait=wait
        )

    @cached_property
    def _token(self) -> str:
        return token(self.folder)

    def _logs_events(self, container: Container) -> bool:
        """Return whether a container logs its events, as in earlier releases."""
        return EVENTS_LABEL not in container.labels

    def _writes_file(self, sid: int) -> bool:
        """Return whether the node's next container writes events to its volume."""
        path = self.node_folder(sid) / "zoo.cfg"
        return not path.exists() or config_files.VOLUME_EVENTS in path.read_text(
            "utf-8"
        )

    def _archive_output(self, sid: int, to: Path) -> None:
        container = self._container(sid)
        if container is None or self._logs_events(container):
            super()._archive_output(sid, to)
            return
        folder = to / f"n{sid}"
        folder.mkdir(parents=True, exist_ok=True)
        append_lines(folder / "node.log", call(lambda: container.logs(stream=False)))
        self._update_copy(sid, container)
        if to != self.folder and self._copy(sid).path.exists():
            shutil.copy(self._copy(sid).path, folder)

    def _lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        container = self._container(sid)
        if container is None:
            return []
        logs: Any = partial(container.logs, stdout=not events, stderr=events)
        lines = lines_of(call(logs, tail=last or "all"))
        # Podman counts the lines of both streams towards the tail.
        return lines_of(call(logs)) if len(lines) < last else lines

    def _open_stream(self, sid: int, *, events: bool) -> Output | None:
        container = self._container(sid)
        if container is None or container.status == "created":
            return None
        run = f"{container.id} {container.attrs['State'].get('StartedAt', '')}"
        logs = partial(container.logs, stream=True, stdout=not events, stderr=events)
        return Output(run, partial(follow, logs), partial(_end_of_log, container))

    @abstractmethod
    def _container(self, sid: int) -> Container | None:
        """Return the node's container, freshly inspected."""

    @abstractmethod
    def _volume(self, sid: int) -> str:
        """Return the name of the volume that is mounted at /data."""


def follow(
    logs: Callable[..., Iterator[bytes]], since: float | None
) -> Iterator[bytes]:
    """Yield the output of a container or service until it ends or is removed."""
    with suppress(LabError):
        chunks = iter(call(logs, follow=True, since=since))
        while (chunk := call(lambda: next(chunks, None))) is not None:
            yield chunk


def _end_of_log(container: Container) -> float | None:
    """Return the timestamp of a container's last log line, to resume after it."""
    last = find(lambda: container.logs(tail=1, timestamps=True))
    if not last:
        return None
    logged_at = datetime.fromisoformat(last.partition(b" ")[0].decode())
    return logged_at.timestamp() + _ROUNDING_S
