"""What a lab's containers and its Swarm services have in common.

That is an image, one network, one volume per node, and ownership labels. All state is
read from Docker: a lab's resources are found by label, so a lost state folder loses
nothing.
"""

from abc import abstractmethod
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from docker.models.containers import Container
from docker.models.networks import Network
from docker.models.volumes import Volume

from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import write_atomically
from labctl.core.config import config_files
from labctl.core.config.capabilities import (
    Impairments,
    Sighting,
)
from labctl.core.config.lab_configs import config_text
from labctl.core.config.topology import Topology, to_json
from labctl.core.runtimes.docker import control, engine_events, impairment
from labctl.core.runtimes.docker.engine import call, clock_ms, connect, find, run_once
from labctl.core.runtimes.docker.image import chosen_image, ready
from labctl.core.runtimes.docker.labels import (
    description,
    guests,
    labels_of,
    remove,
    resources,
)
from labctl.core.runtimes.engine_clock import EngineClock
from labctl.core.runtimes.owner import (
    FOLDER,
    LAB,
    NODE,
    TOPOLOGY,
    has_labels,
    names_folder,
    ownership_labels,
    store_owner,
)
from labctl.core.runtimes.remote import RemoteRuntime

CHOSEN_IMAGE_FILE = "image-name"  # in the lab's folder


class EngineRuntime(RemoteRuntime):
    """A lab whose resources labctl creates through a Docker engine."""

    driver: str  # of its network

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.client = connect(topology.engine)
        self.clock = EngineClock(folder, partial(clock_ms, self.client))
        describe = partial(description, self.client, topology.lab)
        self.labels = ownership_labels(
            topology.lab, folder, self._existing_labels, describe
        )
        self.image = ""  # the id of the image for new servers, once it is ready

    @abstractmethod
    def _container(self, sid: int) -> Container | None:
        """Return the node's container on our engine, freshly inspected."""

    @property
    def network(self) -> str:
        """The name of the network between the nodes."""
        return self.prefix

    def owns(self, labels: Mapping[str, str]) -> bool:
        """Return whether the resource with these labels belongs to this lab."""
        return has_labels(self.labels, labels) or names_folder(labels, self.folder)

    def update_code(self) -> Iterator[Text]:
        """Build an image of the current source, unless the user chose an image."""
        if self.image:
            return
        chosen = self._chosen_image()
        self.image = yield from ready(self.client, chosen)
        if chosen:
            write_atomically(self.folder / CHOSEN_IMAGE_FILE, chosen.encode())
        else:
            (self.folder / CHOSEN_IMAGE_FILE).unlink(missing_ok=True)

    def impair(self, sid: int, impairments: Impairments) -> None:
        """Set the container's network rules and limits."""
        node = self._container(sid)
        if node is None or not control.is_alive(node):
            return
        if impairment.has_limit_fault(self.folder, sid):  # Podman lists refused ones
            impairment.set_limits(self.client, node, impairments)
        rules = impairment.script(impairments, self._address)
        impairment.set_rules(self._run_once, node, rules)

    def reconnect(self, sid: int) -> None:
        """Put a node's container back on the lab's network."""
        container = self._container(sid)
        if container and self.network not in control.networks_of(container):
            self._ensure_network()
            network = call(self.client.networks.get, self.network)
            call(network.connect, container, aliases=[f"n{sid}"])

    def sightings(self) -> dict[int, list[Sighting]]:
        """Return what the engine remembers of each node, with local times."""
        events = engine_events.recent_events(self.client, clock_ms(self.client))
        found = {}
        for sid in self.topology.sids:
            container, labels = self._container(sid), self._node_labels(sid)
            found[sid] = [
                seen._replace(at_ms=self.clock.to_local_ms(seen.at_ms))
                for seen in engine_events.sightings(
                    events, container, labels, self.network
                )
            ]
            if container is None and not self._has_volume(sid):
                found[sid].append(Sighting(clock.now_ms(), "no-volume"))
        return found

    def _has_volume(self, sid: int) -> bool:
        return find(self.client.volumes.get, self._volume(sid)) is not None

    def guests(self) -> list[str]:
        """Return the names of the user's containers on the lab's network."""
        if not self.owns(self._existing_labels()):
            return []
        return guests(self.client, "network", self.prefix)

    def remove(self) -> list[str]:
        """Remove this lab's containers, network and volumes, as many as possible."""
        lab_resources = resources(self.client, self.topology.lab, self.owns)
        errors = []
        for resource in lab_resources:
            try:
                remove(self.client, resource)
            except LabError as error:
                errors.append(error)
        if errors:
            raise errors[0]
        return [
            resource.name
            if resource.kind == "container"
            else f"{resource.kind} {resource.name}"
            for resource in lab_resources
        ]

    def _chosen_image(self) -> str:
        """Return the image that the user chose, now or at an earlier start."""
        path = self.folder / CHOSEN_IMAGE_FILE
        return chosen_image(path.read_text("utf-8") if path.exists() else "")

    def _image_name(self) -> str:
        return self.image or self._chosen_image() or config_files.IMAGE

    def _writes_file(self, sid: int) -> bool:
        """Return whether the node's next run writes events to its volume."""
        path = self.node_folder(sid) / "zoo.cfg"
        if not path.exists():
            return True
        return config_files.VOLUME_EVENTS in config_text(path)

    def _existing_labels(self) -> Mapping[str, str]:
        network = find(self.client.networks.get, self.prefix)
        return labels_of(network) if network else {}

    def _run_once(self, entrypoint: list[str], **options: Any) -> bytes:
        """Run a command in a temporary container of our image."""
        if not find(self.client.images.get, self._image_name()):  # after an upgrade
            list(self.update_code())
        options |= {"entrypoint": entrypoint, "labels": self.labels}
        return call(run_once, self.client, self._image_name(), **options)

    def _ensure_network(self) -> None:
        """Create the lab's network if it is missing, labelled with the topology."""
        similar = call(self.client.networks.list, names=[self.prefix])
        networks = [network for network in similar if network.name == self.prefix]
        for network in networks:
            if not self.owns(labels_of(network)):
                raise name_taken_error("network", network)
        store_owner(self.folder, self.labels)
        if not networks:
            call(
                self.client.networks.create,
                self.prefix,
                self.driver,
                check_duplicate=True,
                attachable=self.driver != "bridge",  # a bridge always is
                labels={**self.labels, TOPOLOGY: to_json(self.topology)},
            )

    def _node_labels(self, sid: int) -> dict[str, str]:
        return {**self.labels, NODE: str(sid)}

    def _volume(self, sid: int) -> str:
        return f"{self.prefix}-{sid}-data"

    def _own_volume(self, sid: int) -> str:
        """Return the name of a node's volume; LabError if somebody else has it."""
        name = self._volume(sid)
        volume = find(self.client.volumes.get, name)
        if volume is not None and not self.owns(labels_of(volume)):
            raise name_taken_error("volume", volume)
        return name

    def _unused_volumes(self, image: str) -> list[str]:
        """Return the volumes that an image declares besides /data.

        Each is mounted as a tmpfs. Otherwise Docker would create an anonymous volume,
        which has no label and so could not be found after `docker rm`.
        """
        declared = self.client.images.get(image).attrs["Config"].get("Volumes") or {}
        return sorted(declared.keys() - {"/data"})

    def _address(self, sid: int) -> str:
        """Return the node's address on the lab's network, or "" if it has none now."""
        node = self._container(sid)
        networks = control.networks_of(node) if node else {}
        return str(networks.get(self.network, {}).get("IPAddress") or "")


def name_taken_error(kind: str, holder: Container | Network | Volume) -> LabError:
    """Return the error for a name that somebody else's resource has."""
    labels = labels_of(holder)
    lab = labels.get(LAB, "")
    key = "docker.held" if lab else "docker.held.stranger"
    folder = labels.get(FOLDER, "?")
    short_id = str(holder.name) if kind == "volume" else holder.short_id
    params = {"name": str(holder.name), "id": short_id, "folder": folder}
    return LabError.of(key, CONFLICT, kind=kind, lab=lab, **params)
