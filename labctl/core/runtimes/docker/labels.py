"""Find and remove a lab's Docker resources by their labels."""

import time
from collections.abc import Iterator
from typing import Any

from docker import DockerClient
from docker.models.containers import Container
from docker.models.resource import Model

from labctl.base.errors import CONFLICT, LabError
from labctl.core.config.config_files import IMAGE
from labctl.core.runtimes.base import Resource
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.image import (
    OUR_TAG,
    SOURCE_LABEL,
    is_built_by_labctl,
)
from labctl.core.runtimes.docker.local_name import LOCAL_REPOSITORY
from labctl.core.runtimes.owner import (
    BOOT,
    LAB,
    TOPOLOGY,
    LabelTest,
    resource_from_labels,
)

_SERVICE_LABEL = "com.docker.swarm.service.name"
_REMOVAL_TIMEOUT_S = 30.0  # the engine itself kills after 10
_TOKEN = "QUORUMLAB_TOKEN="  # noqa: S105  (a variable's name)


def _lab_filter(lab: str) -> Any:
    """Return a filter for one lab's name, or for any."""
    return {"label": [f"{LAB}={lab}" if lab else LAB]}


def labels_of(item: Model) -> dict[str, str]:
    """Return a Docker object's labels, whose location depends on the object type."""
    section = item.attrs.get("Spec") or item.attrs.get("Config") or item.attrs
    return section.get("Labels") or {}


def resources(
    client: DockerClient, lab: str, accepts: LabelTest = lambda _: True
) -> list[Resource]:
    """Return the resources of the labs with this name, or of all, in removal order."""
    kinds = ["container", "network", "volume"]
    if call(client.info)["Swarm"].get("ControlAvailable"):
        kinds = ["service", "config", *kinds]
    found = []
    for kind in kinds:
        found += sorted(
            resource_from_labels(kind, item.name, labels_of(item))
            for item in _labelled(client, kind, lab, accepts)
        )
    return found


def _labelled(
    client: DockerClient, kind: str, lab: str, accepts: LabelTest
) -> list[Any]:
    """Return the objects of one kind that a lab has labelled."""
    if kind == "container":
        containers = _containers(client, _lab_filter(lab))
        items = [item for item in containers if _is_made_by_a_lab(item)]
    else:
        items = call(getattr(client, f"{kind}s").list, filters=_lab_filter(lab))
    return [item for item in items if accepts(labels_of(item))]


def _containers(client: DockerClient, filters: Any) -> list[Container]:
    return call(client.containers.list, all=True, ignore_removed=True, filters=filters)


def _is_made_by_a_lab(container: Container) -> bool:
    """Return whether a container has a lab's labels, and did not inherit them.

    `docker commit` copies a container's labels into the user's image.
    """
    if LAB not in container.labels:
        return False
    image = find(lambda: container.image)
    inherited = image.labels if image else {}
    return any(container.labels.get(key) != inherited.get(key) for key in (LAB, BOOT))


def renamed_container(client: DockerClient, labels: dict[str, str]) -> Container | None:
    """Return the lab's container with these labels, whatever its name is now."""
    pairs = [f"{key}={value}" for key, value in labels.items()]
    return next(filter(_is_made_by_a_lab, _containers(client, {"label": pairs})), None)


def guests(client: DockerClient, kind: str, name: str) -> list[str]:
    """Return the names of the user's containers that use a network or a volume."""
    containers = _containers(client, {kind: name})
    return sorted(str(item.name) for item in containers if not _is_made_by_a_lab(item))


def description(client: DockerClient, lab: str, is_ours: LabelTest) -> tuple[str, str]:
    """Read a lab's topology and token from Docker; "" for any that is missing.

    The membership may have changed, so the newest resource wins.
    """
    networks = _labelled(client, "network", lab, is_ours)
    nodes = _labelled(client, "container", lab, is_ours)
    nodes.sort(key=lambda node: str(node.attrs["Created"]), reverse=True)
    label_sets = map(labels_of, [*nodes, *networks])
    topologies = [marks[TOPOLOGY] for marks in label_sets if TOPOLOGY in marks]
    variables = [word for node in nodes for word in node.attrs["Config"]["Env"]]
    tokens = [word.partition("=")[2] for word in variables if word.startswith(_TOKEN)]
    return next(iter(topologies), ""), next(iter(tokens), "")


def old_images(client: DockerClient) -> Iterator[Resource]:
    """Yield our outdated images that no container uses."""
    containers = call(client.containers.list, all=True, sparse=True)
    used_images = {str(container.attrs["ImageID"]) for container in containers}
    for image in call(client.images.list, filters={"label": SOURCE_LABEL}):
        tags = [tag for tag in image.tags if not tag.startswith(LOCAL_REPOSITORY)]
        is_needed = IMAGE in tags or image.id in used_images
        has_user_tag = not all(map(OUR_TAG.fullmatch, tags))
        if not is_needed and not has_user_tag and is_built_by_labctl(image):
            for name in image.tags or [str(image.id)]:
                yield Resource("image", name, "", "")


def remove(client: DockerClient, resource: Resource) -> None:
    """Remove one Docker resource."""
    if resource.kind == "container":
        _remove_container(client, resource.name)
    elif resource.kind == "image":
        call(client.images.remove, resource.name)
    elif resource.kind == "volume":
        if names := tuple(guests(client, "volume", resource.name)):
            raise LabError.of("volume.used", CONFLICT, name=resource.name, names=names)
        call(lambda: client.volumes.get(resource.name).remove(force=True))
    elif resource.kind == "network":
        network = call(client.networks.get, resource.name)
        for name in guests(client, "network", resource.name):
            call(network.disconnect, name)
        call(network.remove)
    else:  # service, config
        call(lambda: getattr(client, f"{resource.kind}s").get(resource.name).remove())


def _remove_container(client: DockerClient, name: str) -> None:
    """Remove a container; if a swarm service owns it, first wait for swarm to do so."""
    deadline = time.monotonic() + _REMOVAL_TIMEOUT_S
    while container := find(client.containers.get, name):
        if _SERVICE_LABEL not in container.labels or time.monotonic() > deadline:
            find(container.remove, force=True, v=True)
            return
        time.sleep(0.1)
