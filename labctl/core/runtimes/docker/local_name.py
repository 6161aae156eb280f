"""Image names for which an engine does not wait for a registry.

A swarm's hosts, and BuildKit on the containerd image store, ask an image's registry
before they use their own copy. That takes minutes where packets are dropped. Nothing
can listen on port 0, so a request for a name there fails at once.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from secrets import token_hex

from docker import DockerClient

from labctl.base.errors import LabError
from labctl.core.runtimes.docker.engine import call

LOCAL_REGISTRY = "127.0.0.1:0"
LOCAL_REPOSITORY = f"{LOCAL_REGISTRY}/quorumlab"


def build_of(image: str) -> str:
    """Return the short id in an image's id or in its portable name."""
    return image.rpartition(":")[2][:12]


def portable_name(client: DockerClient, image_id: str) -> str:
    """Tag an image with its id here, and return that name.

    `docker load` keeps the name, whereas the id depends on the engine's image store.
    """
    call(client.api.tag, image_id, LOCAL_REPOSITORY, build_of(image_id))
    return f"{LOCAL_REPOSITORY}:{build_of(image_id)}"


@contextmanager
def base_name(client: DockerClient, image: str) -> Iterator[str]:
    """Yield the name by which a build should use a base image that the engine has."""
    has_containerd_store = "snapshotter" in str(call(client.info).get("DriverStatus"))
    # An image without a tag would be deleted together with a temporary one.
    if not has_containerd_store or not call(client.images.get, image).tags:
        yield image
        return
    tag = f"base-{token_hex(4)}"  # another lab may be building, too
    call(client.api.tag, image, LOCAL_REPOSITORY, tag)
    name = f"{LOCAL_REPOSITORY}:{tag}"
    try:
        yield name
    finally:
        with suppress(LabError):
            call(client.images.remove, name)
