"""What stopping, removing or replacing a user's container would do to it.

Refusals and advice take these facts from here, so they cannot contradict each other.
"""

from functools import cached_property

from docker.models.containers import Container

from labctl.core.runtimes.docker.compose_services import (
    PROJECT,
    data_folders,
    mount_of,
    service_of,
    store_of,
)
from labctl.core.runtimes.docker.control import is_alive
from labctl.core.runtimes.docker.engine_events import time_ms
from labctl.core.runtimes.docker.output import last_output

_ORDINARY_EXITS = (0, 137, 143)  # stopped, or ended by SIGKILL or SIGTERM


class Description:
    """A container, as of one answer from the engine."""

    def __init__(self, container: Container) -> None:
        self._container = container
        self.name = str(container.name)
        self.service = service_of(container)
        self.is_removed_on_exit = bool(container.attrs["HostConfig"].get("AutoRemove"))

    @property
    def has_failed(self) -> bool:
        """Whether its server has exited by itself, even if the engine restarts it."""
        attrs = self._container.attrs
        if is_alive(self._container):
            return bool(attrs.get("RestartCount"))
        return attrs["State"]["ExitCode"] not in _ORDINARY_EXITS

    def last_error(self) -> str:
        """Return the last line of its last finished run."""
        until_s = None
        if is_alive(self._container):
            until_s = time_ms(self._container.attrs["State"]["StartedAt"]) / 1000
        return last_output(self._container, until_s).removeprefix("quorumlab: ")

    def is_in_memory(self, folder: str) -> bool:
        """Return whether a data folder is on a tmpfs."""
        return self._mount_type(folder) == "tmpfs"

    def lost_on_stop(self) -> list[str]:
        """Return the data folders that `docker stop` empties or deletes."""
        if self.is_removed_on_exit:
            return self.lost_on_removal()
        if not is_alive(self._container):
            return []
        return list(filter(self.is_in_memory, self._folders))

    def lost_on_removal(self) -> list[str]:
        """Return the data folders that are on no named volume or host folder."""
        return [f for f in self._folders if not store_of(self._container, f).is_reused]

    def lost_on_replacement(self) -> list[str]:
        """Return the data folders that start empty after a change of its settings.

        `compose up` hands even volumes without a name on to the new container.
        """
        lost = self.lost_on_removal()
        if PROJECT in self._container.labels:
            return [folder for folder in lost if self._mount_type(folder) != "volume"]
        return lost

    @cached_property
    def _folders(self) -> list[str]:
        return data_folders(self._container)

    def _mount_type(self, folder: str) -> str:
        return str(mount_of(self._container, folder).get("Type", ""))
