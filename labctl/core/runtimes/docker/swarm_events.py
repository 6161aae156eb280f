"""The event source for a swarm's nodes, whose volumes may be on other hosts."""

from collections.abc import Callable, Iterator
from contextlib import suppress

from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.base.system.atomic import write_atomically
from labctl.core.config.config_files import VOLUME_EVENTS
from labctl.core.runtimes.base import DOWN, UP, Runtime
from labctl.core.runtimes.docker.copied_events import CopiedEvents

_COLLECTED_FILE = "collected"  # in the node's folder: the last run that was read


class ServiceEvents(CopiedEvents):
    """A running node serves its events itself; a helper reads its last ones, once."""

    def __init__(
        self,
        runtime: Runtime,
        client: DockerClient,
        container_of: Callable[[int], Container | None],
        read_on_volume: Callable[[int, list[str]], list[str]],
    ) -> None:
        super().__init__(runtime, client, container_of)
        self.read_on_volume = read_on_volume

    def collect(self, sid: int) -> None:
        """Bring the copy up to date, as far as the node's host answers."""
        if self.container_of(sid):
            super().collect(sid)
            return
        run = self.runtime.process_state(sid)
        if run.condition == UP:
            self._copy_from_node(sid)
        elif run.condition == DOWN and run.boot and not run.is_host_silent:
            self._copy_from_volume(sid, run.boot)

    def _copy_from_volume(self, sid: int, boot: str) -> None:
        def fetch(start: int, _size: int) -> Iterator[bytes]:
            command = ["tail", "-c", f"+{start + 1}", VOLUME_EVENTS]
            lines = self.read_on_volume(sid, command)
            yield "".join(f"{line}\n" for line in lines).encode()

        marker = self.runtime.node_folder(sid) / _COLLECTED_FILE
        if marker.exists() and marker.read_text("utf-8") == boot:
            return
        with suppress(LabError):  # then the node's next run serves them
            self._copy(sid).update(fetch)
        with suppress(OSError):
            write_atomically(marker, boot.encode())
