"""Holds a server back in a running container, so that containers can start together.

The container runs `node.image.held`, which loads the server and waits for a file. A
marker in the node's folder says that its container runs, but not yet its server.
"""

from pathlib import Path
from threading import Condition

from docker.models.containers import Container

from labctl.core.runtimes.docker.build_context import pack

_MARKER = "held"
_WAIT_S = 0.2  # another command may release a server, too
_RELEASE_FILE = "logs/started"  # in the container, so it outlasts a `docker restart`
ENTRYPOINT = ("python3", "-m", "node.image.held", f"/{_RELEASE_FILE}", "/conf/zoo.cfg")


class Holds:
    """Knows which of a lab's servers are held."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder  # the lab's
        self._released = Condition()

    def is_held(self, sid: int) -> bool:
        """Return whether the node's container runs, but not yet its server."""
        return self._marker(sid).exists()

    def mark_held(self, sid: int) -> None:
        """Note that the node's container is about to start without its server."""
        self._marker(sid).touch()

    def mark_released(self, sid: int) -> None:
        """Note that the node's server has started."""
        self._marker(sid).unlink(missing_ok=True)
        with self._released:
            self._released.notify_all()

    def await_release(self, sid: int) -> bool:
        """Wait a while for a held server to start; return whether it is released."""
        with self._released:
            return self._released.wait_for(lambda: not self.is_held(sid), _WAIT_S)

    def _marker(self, sid: int) -> Path:
        return self.folder / f"n{sid}" / _MARKER


def release(container: Container) -> None:
    """Let a container's server start."""
    container.put_archive("/", pack({_RELEASE_FILE: b""}))
