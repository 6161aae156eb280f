"""The event source for nodes that write their events to a file in their container."""

from collections.abc import Callable, Iterable
from functools import cached_property, partial

from docker import DockerClient
from docker.models.containers import Container

from labctl.core.config.config_files import VOLUME_EVENTS
from labctl.core.config.fault_ledger import token
from labctl.core.runtimes.admin_http import Exchange, over_tcp
from labctl.core.runtimes.base import UP, LineTail, Runtime
from labctl.core.runtimes.docker import freezing
from labctl.core.runtimes.docker.event_copy import CopyingTail, EventCopy
from labctl.core.runtimes.docker.holding import Holds
from labctl.core.runtimes.files import saved_lines


class CopiedEvents:
    """Keeps a copy of each node's event file in the lab's folder, and reads that."""

    def __init__(
        self,
        runtime: Runtime,
        client: DockerClient,
        container_of: Callable[[int], Container | None],
        exchange: Exchange = over_tcp,
        path_of: Callable[[int], str] = lambda _sid: VOLUME_EVENTS,
    ) -> None:
        self.runtime = runtime
        self.client = client
        self.container_of = container_of
        self.exchange = exchange
        self.path_of = path_of  # inside the container
        self.holds = Holds(runtime.folder)
        self._copies: dict[int, EventCopy] = {}

    def follow(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""
        self.collect(sid)

        def is_running() -> bool:
            is_python = self._is_python(sid)
            return is_python and self.runtime.process_state(sid).condition == UP

        def from_engine() -> None:
            if container := self.container_of(sid):
                self.copy_from(container, sid)

        from_node = partial(self._copy_from_node, sid, wait=True)
        await_release = partial(self.holds.await_release, sid)
        return CopyingTail(
            self._copy(sid).path, await_release, is_running, from_node, from_engine
        )

    def history(self, sid: int) -> Iterable[str]:
        """Return all events that the node has written so far."""
        self.collect(sid)
        return saved_lines(self._copy(sid).path)

    def collect(self, sid: int) -> None:
        """Bring the copy up to date, if the node has a container."""
        container = self.container_of(sid)
        if container is None:
            return
        is_frozen = freezing.is_frozen(container, self.runtime.node_folder(sid))
        if container.status != "running" or is_frozen or not self._copy_from_node(sid):
            self.copy_from(container, sid)

    def copy_from(self, container: Container, sid: int) -> None:
        """Update the copy from a container that has the node's file, running or not."""
        self._copy(sid).from_engine(self.client, container, self.path_of(sid))

    def _copy(self, sid: int) -> EventCopy:
        path = self.runtime.node_folder(sid) / "events.jsonl"
        return self._copies.setdefault(sid, EventCopy(path))

    def _copy_from_node(self, sid: int, *, wait: bool = False) -> bool:
        if self.holds.is_held(sid):
            return True  # such a server has no events yet
        if not self._is_python(sid):
            return False
        node = self.runtime.topology.node(sid)
        return self._copy(sid).from_node(node, self._token, self.exchange, wait=wait)

    def _is_python(self, sid: int) -> bool:
        topology = self.runtime.topology
        return sid in topology.sids and sid not in topology.java

    @cached_property
    def _token(self) -> str:
        return token(self.runtime.folder)
