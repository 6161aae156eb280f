"""Find and remove a lab's Docker resources by their labels."""

import time
from collections.abc import Iterator
from functools import partial
from typing import Any

from docker import DockerClient

from labctl.config.config_files import IMAGE
from labctl.runtimes.base import Resource
from labctl.runtimes.engine import SOURCE, call, find
from labctl.runtimes.owner import LAB, TOPOLOGY, resource_from_marks

_SERVICE = "com.docker.swarm.service.name"
_END_S = 30.0  # the engine itself kills after 10
_TOKEN = "QUORUMLAB_TOKEN="  # noqa: S105  (a variable's name)


def with_labels(labels: dict[str, str]) -> Any:
    """Return a filter that matches all of these labels."""
    return {"label": [f"{name}={value}" for name, value in labels.items()]}


def labelled(client: DockerClient, lab: str = "") -> list[Resource]:
    """Return the resources labelled for this lab, or for any lab."""
    return resources(client, {"label": f"{LAB}={lab}" if lab else LAB})


def resources(client: DockerClient, ours: Any) -> list[Resource]:
    """Return the resources that match the filter, in order of removal."""
    lab_resources = list(_swarm_resources(client, ours))
    containers = call(
        lambda: client.containers.list(all=True, filters=ours, ignore_removed=True)
    )
    lab_resources += sorted(
        resource_from_marks("container", str(c.name), c.labels) for c in containers
    )
    for kind in ("network", "volume"):
        objects = call(partial(getattr(client, f"{kind}s").list, filters=ours))
        lab_resources += sorted(
            resource_from_marks(kind, item.name, item.attrs.get("Labels") or {})
            for item in objects
        )
    return lab_resources


def _swarm_resources(client: DockerClient, ours: Any) -> Iterator[Resource]:
    """Yield swarm services, then their resources; nothing if there is no swarm."""
    if not call(client.info)["Swarm"].get("ControlAvailable"):
        return
    for service in call(lambda: client.services.list(filters=ours)):
        yield resource_from_marks(
            "service", str(service.name), service.attrs["Spec"]["Labels"]
        )
    for config in call(lambda: client.configs.list(filters=ours)):
        yield resource_from_marks(
            "config", str(config.name), config.attrs["Spec"]["Labels"]
        )


def description(client: DockerClient, labels: dict[str, str]) -> tuple[str, str]:
    """Read a lab's topology and token from Docker; "" for any that is missing.

    The membership may have changed, so the newest resource wins.
    """
    filters = with_labels(labels)
    networks = call(lambda: client.networks.list(filters=filters))
    nodes = call(lambda: client.containers.list(all=True, filters=filters))
    nodes.sort(key=lambda node: str(node.attrs["Created"]), reverse=True)
    marked = [node.labels for node in nodes]
    marked += [network.attrs.get("Labels") or {} for network in networks]
    values = [str(labelled[TOPOLOGY]) for labelled in marked if TOPOLOGY in labelled]
    variables = [word for node in nodes for word in node.attrs["Config"]["Env"]]
    tokens = [word.partition("=")[2] for word in variables if word.startswith(_TOKEN)]
    return next(iter(values), ""), next(iter(tokens), "")


def old_images(client: DockerClient) -> Iterator[Resource]:
    """Yield our outdated images that no container uses."""
    containers = call(lambda: client.containers.list(all=True, sparse=True))
    used_images = {str(container.attrs["ImageID"]) for container in containers}
    for image in call(lambda: client.images.list(filters={"label": SOURCE})):
        if IMAGE not in image.tags and image.id not in used_images:
            name = next(iter(image.tags), str(image.id))
            yield Resource("image", name, "", "")


def remove(client: DockerClient, resource: Resource) -> None:
    """Remove one Docker resource."""
    if resource.kind == "container":
        _remove_container(client, resource.name)
    elif resource.kind == "image":
        call(lambda: client.images.remove(resource.name))
    elif resource.kind == "volume":
        call(lambda: client.volumes.get(resource.name).remove(force=True))
    else:  # service, config, network
        call(lambda: getattr(client, f"{resource.kind}s").get(resource.name).remove())


def _remove_container(client: DockerClient, name: str) -> None:
    """Remove a container; the swarm itself removes those of a service that is gone."""
    end = time.monotonic() + _END_S
    while container := find(partial(client.containers.get, name)):
        if _SERVICE not in container.labels or time.monotonic() > end:
            find(partial(container.remove, force=True, v=True))
            return
        time.sleep(0.1)
