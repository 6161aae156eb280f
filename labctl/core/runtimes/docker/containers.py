"""Nodes as containers on one Docker engine.

Configuration travels into the container as an archive, without a bind mount, so the
engine may be on another machine or lack our files. A node that starts again gets a new
container on its old volume, because its boot nonce is part of the container's
environment.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import IO, Any

from docker.models.containers import Container

from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.base.system.ports import LOOPBACK
from labctl.core.config import config_files
from labctl.core.config.capabilities import DockerCapabilities
from labctl.core.config.fault_ledger import environment as lab_environment
from labctl.core.config.lab_configs import config_bytes, config_text
from labctl.core.config.server_files import ServerFiles
from labctl.core.config.topology import Topology, to_json
from labctl.core.runtimes.base import DOWN, NodeRun, Signal
from labctl.core.runtimes.docker import control, holding
from labctl.core.runtimes.docker.build_context import pack, unpack
from labctl.core.runtimes.docker.copied_events import CopiedEvents
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.labels import (
    renamed_container,
)
from labctl.core.runtimes.docker.output import ContainerOutput, last_output
from labctl.core.runtimes.docker.provisioned import EngineRuntime, name_taken_error
from labctl.core.runtimes.java import container as java
from labctl.core.runtimes.java.distribution import is_image
from labctl.core.runtimes.output import EventSource, LoggedEvents
from labctl.core.runtimes.owner import (
    BOOT,
    NODE,
    TOPOLOGY,
)
from labctl.core.runtimes.remote import wipe_command

_UID = 1000  # the image's user
_SAVED_CONF = "conf.tar"  # in the node's folder
_CREATING_MAX = 8  # containers at once; the SDK keeps ten connections


class DockerRuntime(EngineRuntime, DockerCapabilities):
    """One lab's nodes as containers on a Docker engine."""

    driver = "bridge"

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.output = ContainerOutput(self._container)
        self._copied = CopiedEvents(self, self.client, self._container)
        self._holds = self._copied.holds
        self._is_image_current = False  # an earlier release's cannot hold a server
        self._prepared: dict[int, Callable[[], object]] = {}  # starts each server

    def create(self) -> Iterator[Text]:
        """Build the image on first use, create the network, and write the configs."""
        yield from self.update_code()
        self._is_image_current = not self._chosen_image()
        self._ensure_network()
        for sid in self.topology.sids:
            # With reconfig, only a node's container has its current members.
            is_dynamic = self.topology.dynamic
            if not (
                self._container_by_name(sid) if is_dynamic else self.has_config(sid)
            ):
                self.configure(sid)
        if (host := self.topology.nodes[0].host) != LOOPBACK:
            yield Text("docker.remote", {"host": host})

    def configure(self, sid: int, members: str = "") -> None:
        """Write a node's zoo.cfg; remove its container, whose members may be stale."""
        saved = self.node_folder(sid) / _SAVED_CONF
        if self.topology.dynamic:
            self._remove_old_container(sid)
        if not members:
            saved.unlink(missing_ok=True)
            self.restore_config(sid)
            return
        config_files.write_container_config(self.folder, self.topology, sid, members)
        files = unpack(saved.read_bytes()) if saved.exists() else {}
        files["conf/zoo.cfg"] = config_bytes(saved.with_name("zoo.cfg"))
        write_atomically(saved, pack(files, _UID))

    def restore_config(self, sid: int) -> None:
        """Write a node's zoo.cfg, and leave its container alone."""
        config_files.write_container_config(self.folder, self.topology, sid)

    def server_files(self, sid: int) -> ServerFiles:
        """Fetch the files from the container; without one, those that it will get."""
        source = self.node_folder(sid) / "zoo.cfg"
        if container := self._container(sid):
            files = control.server_files(container, config_files.CONTAINER_CONFIG)
        else:
            files = self.files_given(sid, config_text(source))
        # With reconfig, each container gets the files of the one before it.
        return files if self.topology.dynamic else files._replace(source=source)

    def prepare_starts(self, sids: Sequence[int]) -> None:
        """Make the containers of the nodes that have none yet, side by side."""
        if not self._is_image_current:  # else `create` has just done this
            self._ensure_network()  # `docker network prune` may have removed it
        new_sids = [sid for sid in sids if self._container_by_name(sid) is None]
        with ThreadPoolExecutor(_CREATING_MAX) as pool:
            self._prepared = dict(
                zip(new_sids, pool.map(self._prepare, new_sids), strict=True)
            )

    def _prepare(self, sid: int) -> Callable[[], object]:
        """Make a node's container; return the call that starts its server."""
        if sid in self.topology.java or not self._is_image_current:
            return self._replace_container(sid).start
        return self._start_held(sid)

    def hold(self, sid: int) -> bool:
        """Start a node's container, but not yet its server; False if impossible."""
        if sid in self.topology.java or self._chosen_image():
            return False  # the container or its image is not made by labctl
        self._prepared[sid] = self._start_held(sid)
        return True

    def is_held(self, sid: int) -> bool:
        """Return whether a node's container has started, but not yet its server."""
        return self._holds.is_held(sid)

    def _start_held(self, sid: int) -> Callable[[], object]:
        container = self._replace_container(sid, holding.ENTRYPOINT)
        self._holds.mark_held(sid)
        call(container.start)
        return partial(holding.release, container)

    def cancel_prepared_starts(self) -> None:
        """Remove the containers whose servers are still held."""
        for sid in filter(self._holds.is_held, self.topology.sids):
            self._remove_old_container(sid)

    def start(self, sid: int) -> None:
        """Start the node in a fresh container on the same volume."""
        if sid in self._prepared:
            call(self._prepared.pop(sid))
        else:
            call(self._replace_container(sid).start)
        self._holds.mark_released(sid)
        (self.node_folder(sid) / _SAVED_CONF).unlink(missing_ok=True)

    def _replace_container(self, sid: int, entrypoint: Sequence[str] = ()) -> Container:
        """Return a new container that has the node's files and is not started."""
        self._remove_old_container(sid)
        conf_path = self.node_folder(sid) / _SAVED_CONF
        saved_conf = conf_path.read_bytes() if conf_path.exists() else b""
        files = {"data/myid": b"%d\n" % sid}
        if sid in self.topology.java:
            files = java.files() | files
        else:
            for part in self.topology.node(sid).code_paths:
                code = self.node_folder(sid) / f"{part}.py"
                files[f"conf/{code.name}"] = code.read_bytes()
        if not saved_conf:
            files["conf/zoo.cfg"] = config_bytes(self.node_folder(sid) / "zoo.cfg")
        boot = os.urandom(4).hex()
        container = call(self._new_container, sid, boot, entrypoint)
        archives = (saved_conf, pack(files, _UID))
        for archive in filter(None, archives):  # each costs a mount
            call(container.put_archive, "/", archive)
        return container

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node's container."""
        control.send_signal(self._container(sid), self.node_folder(sid), name)

    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Delete files from the node's volume, using a temporary container."""
        volumes = {self._own_volume(sid): {"bind": "/data", "mode": "rw"}}
        command = wipe_command(patterns)
        output = self._run_once(command, volumes=volumes, network_disabled=True)
        return len(output.splitlines())

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's container."""
        container = self._container(sid)
        if container is None or self._holds.is_held(sid):
            return NodeRun(DOWN, is_removed=container is None)
        is_connected = self.network in control.networks_of(container)
        return control.state_of(
            container, self.node_folder(sid), is_connected=is_connected
        )

    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Fetch the log files from the container, running or not."""
        return control.txn_logs(self._container(sid), "/data/version-2")

    def last_output(self, sid: int) -> str:
        """Return the container's last output line that is not a JSON event."""
        return last_output(self._container(sid))

    def event_source(self, sid: int) -> EventSource:
        """Return the file on the node's volume, unless its zoo.cfg names the log."""
        if self._writes_file(sid):
            return self._copied
        return LoggedEvents(self.output, self.folder)

    def collect_events(self, sid: int) -> None:
        """Copy the node's events, even if only its volume is left."""
        source = self.event_source(sid)
        if (
            source is not self._copied
            or self._container(sid)
            or not self._has_volume(sid)
        ):
            source.collect(sid)
            return
        volumes = [f"{self._volume(sid)}:/data:ro"]
        options: Any = {"labels": self.labels, "volumes": volumes}
        if reader := find(self.client.containers.create, self._image_name(), **options):
            try:
                self._copied.copy_from(reader, sid)
            finally:
                find(reader.remove, v=True)

    def _new_container(
        self, sid: int, boot: str, entrypoint: Sequence[str]
    ) -> Container:
        member = self.topology.node(sid)
        labels = self._node_labels(sid)
        volume = self._own_volume(sid)
        self.client.volumes.create(volume, labels=labels)
        host = LOOPBACK if member.host == LOOPBACK else "0.0.0.0"
        ports: Any = {
            f"{config_files.CONTAINER_CLIENT}/tcp": (host, member.client),
            f"{config_files.CONTAINER_ADMIN}/tcp": (host, member.admin),
        }
        api = self.client.api
        network: Any = {self.prefix: api.create_endpoint_config(aliases=[f"n{sid}"])}
        image = self._image_name()
        binds = [f"{volume}:/data:rw"]
        options: dict[str, Any] = {"entrypoint": list(entrypoint)} if entrypoint else {}
        if sid in self.topology.java:
            image = member.distribution if is_image(member.distribution) else image
            binds += java.mounts(member.distribution)
            options = java.options(member.distribution, self.node_folder(sid))
        tmpfs = dict.fromkeys(self._unused_volumes(image), "")
        container = api.create_container(
            image,
            name=self.container_name(sid),
            hostname=f"n{sid}",
            labels={**labels, BOOT: boot, TOPOLOGY: to_json(self.topology)},
            environment={**lab_environment(self.folder, sid), "QUORUMLAB_BOOT": boot},
            ports=[config_files.CONTAINER_CLIENT, config_files.CONTAINER_ADMIN],
            host_config=api.create_host_config(
                port_bindings=ports, binds=binds, tmpfs=tmpfs
            ),
            networking_config=api.create_networking_config(network),
            # Checks would push `docker kill` and the like out of the engine's memory.
            healthcheck={"test": ["NONE"]},
            **options,
        )
        return self.client.containers.get(container["Id"])

    def _remove_old_container(self, sid: int) -> None:
        """Remove the node's container, keeping its output and its volume.

        A reconfig may have changed /conf, so it is saved until a new container runs.
        """
        old = self._container_by_name(sid)
        if old is None:
            return
        if not self._is_ours(old, sid):
            raise name_taken_error("container", old)
        # A container that never started may not have received its files.
        if self.topology.dynamic and old.status != "created":
            files = call(lambda: b"".join(old.get_archive("/conf")[0]))
            self.node_folder(sid).mkdir(parents=True, exist_ok=True)
            write_atomically(self.node_folder(sid) / _SAVED_CONF, files)
        self._save_log(sid, self.node_folder(sid))
        call(old.remove, force=True, v=True)

    def _container(self, sid: int) -> Container | None:
        """Return the node's container, freshly inspected, if it has our labels."""
        container = self._container_by_name(sid)
        return container if container and self._is_ours(container, sid) else None

    def _container_by_name(self, sid: int) -> Container | None:
        """Return the container with the node's name, even if it is not ours."""
        container = find(self.client.containers.get, self.container_name(sid))
        return container or renamed_container(self.client, self._node_labels(sid))

    def _is_ours(self, container: Container, sid: int) -> bool:
        return self.owns(container.labels) and container.labels.get(NODE) == str(sid)
