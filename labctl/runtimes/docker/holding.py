"""Holds a server back in a running container, so that containers can start together.

The container runs `node.image.held`, which loads the server and waits for a file. A
marker in the node's folder says that its container runs, but not yet its server.
"""

from pathlib import Path

from docker.models.containers import Container

from labctl.runtimes.docker.build_context import pack

_MARKER = "held"
_RELEASE_FILE = "logs/started"  # in the container, so it outlasts a `docker restart`
ENTRYPOINT = ("python3", "-m", "node.image.held", f"/{_RELEASE_FILE}", "/conf/zoo.cfg")


def marker(node_folder: Path) -> Path:
    """Return the file that exists while this node's server is held."""
    return node_folder / _MARKER


def release(container: Container) -> None:
    """Let a container's server start."""
    container.put_archive("/", pack({_RELEASE_FILE: b""}))
