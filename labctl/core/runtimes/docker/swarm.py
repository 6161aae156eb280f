"""Nodes as services of a Docker Swarm: one service, one host and one volume each.

A service is pinned to the host that has its disk. The swarm restarts a server that
fails, but not one that stops cleanly. A manager reaches only its own engine; on any
other host, a short-lived helper service sends signals and reads or removes volumes.
"""

import hashlib
import json
import os
import time
from base64 import b64decode
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, suppress
from io import BytesIO
from itertools import cycle
from pathlib import Path
from typing import IO, Any

from docker import DockerClient
from docker.models.containers import Container
from docker.models.services import Service
from docker.types import (
    ConfigReference,
    EndpointSpec,
    Healthcheck,
    Mount,
    NetworkAttachmentConfig,
    RestartPolicy,
    ServiceMode,
)

from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.core.config import config_files
from labctl.core.config.capabilities import Impairments, SwarmCapabilities
from labctl.core.config.fault_ledger import environment as lab_environment
from labctl.core.config.lab_configs import config_bytes, config_text
from labctl.core.config.server_files import ServerFiles
from labctl.core.config.topology import Topology
from labctl.core.runtimes.base import (
    DOWN,
    PAUSED,
    UP,
    HostSilent,
    ImpairmentRefused,
    NodeRun,
    Signal,
)
from labctl.core.runtimes.docker import control
from labctl.core.runtimes.docker.engine import address, call, connect, find
from labctl.core.runtimes.docker.labels import labels_of, resources
from labctl.core.runtimes.docker.local_name import build_of
from labctl.core.runtimes.docker.provisioned import EngineRuntime
from labctl.core.runtimes.docker.swarm_events import ServiceEvents
from labctl.core.runtimes.docker.swarm_helpers import Helpers
from labctl.core.runtimes.docker.swarm_output import LogUnavailable, ServiceOutput
from labctl.core.runtimes.docker.swarm_tasks import (
    FINAL_STATES,
    STARTED_STATES,
    Host,
    Task,
    all_hosts,
    await_task,
    container_status,
    host_of,
    image_of,
    latest_run,
    obstacle_of,
    pinned_to,
    tasks_of,
)
from labctl.core.runtimes.output import EventSource, LoggedEvents
from labctl.core.runtimes.owner import OWNER_FILE
from labctl.core.runtimes.remote import TAR_LOGS_SCRIPT, logs_in, wipe_command
from node.config.properties import decode_settings

_PAUSED_FILE = "paused"  # in the node's folder: its task, which the swarm calls running
_RESTART_DELAY_NS = 5 * 10**9  # long enough for the others to elect a leader


def available_hosts(client: DockerClient) -> dict[str, Host]:
    """Return the hosts that take new tasks, by address; our engine's is the first.

    A LabError if the engine manages no swarm.
    """
    hosts = _hosts_by_address(client).items()
    return {at: host for at, host in hosts if host.is_active and not host.is_silent}


def _hosts_by_address(client: DockerClient) -> dict[str, Host]:
    swarm = call(client.info)["Swarm"]
    if not swarm.get("ControlAvailable"):
        raise LabError.of("swarm.none", ENVIRONMENT)
    others = all_hosts(client)
    hosts = {address(): others.pop(swarm["NodeID"])}
    # A machine that has joined again is also listed as its silent former self.
    for host in sorted(others.values(), key=lambda host: host.is_silent):
        hosts.setdefault(host.address, host)
    return hosts


def assign_hosts(topology: Topology) -> Topology:
    """Assign hosts to nodes round-robin; no worker gets more than the manager."""
    with closing(connect(topology.engine)) as client:
        hosts = list(available_hosts(client))
    if not hosts:
        raise LabError.of("swarm.no-host", ENVIRONMENT)
    nodes = zip(topology.nodes, cycle(hosts), strict=False)
    return topology._replace(nodes=tuple(n._replace(host=host) for n, host in nodes))


def _restart_policy() -> RestartPolicy:
    if os.environ.get("LABCTL_SWARM_RESTART", "").strip() == "0":
        return RestartPolicy("none")
    return RestartPolicy("on-failure", delay=_RESTART_DELAY_NS)


class SwarmRuntime(EngineRuntime, SwarmCapabilities):
    """One lab's nodes as services of the swarm that the engine manages."""

    driver = "overlay"
    output: ServiceOutput

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.output = ServiceOutput(self.client, self._service)
        self._copied = ServiceEvents(
            self, self.client, self._container, self._read_on_volume
        )
        self._removal_notes: list[Text] = []

    def create(self) -> Iterator[Text]:
        """Build the image on first use, create the network, and write the configs."""
        available_hosts(self.client)  # or say that there is no swarm
        yield from self.update_code()
        if self._is_new():  # an earlier `down` may have found a worker silent
            for sids in self._sids_by_worker():
                self._helpers(sids[0]).run_script("remove", json.dumps(self.labels))
        self._ensure_network()
        for sid in self.topology.sids:
            if self.topology.dynamic or not self.has_config(sid):
                self.configure(sid)

    def configure(self, sid: int, members: str = "") -> None:
        """Write a node's zoo.cfg."""
        config_files.write_container_config(self.folder, self.topology, sid, members)

    def restore_config(self, sid: int) -> None:
        """Write a node's zoo.cfg again."""
        self.configure(sid)

    def server_files(self, sid: int) -> ServerFiles:
        """Return the swarm's config object, since the container may be elsewhere."""
        source = self.node_folder(sid) / "zoo.cfg"
        if service := self._service(sid):
            text = self._config_of(service)
        else:
            text = config_text(source)
        files = self.files_given(sid, text)
        return files if self.topology.dynamic else files._replace(source=source)

    def start(self, sid: int) -> None:
        """Start a task for the node, creating its service if necessary; wait for it."""
        config = self._config_reference(sid)
        variables = {**lab_environment(self.folder, sid), "ZOO_MY_ID": str(sid)}
        environment = [f"{key}={value}" for key, value in variables.items()]
        environment.append("QUORUMLAB_BOOT={{.Task.ID}}")
        service = self._service(sid)
        earlier = [task["ID"] for task in tasks_of(service)] if service else []
        if service is None:
            service = call(self._new_service, sid, environment, config)
        else:
            call(
                service.update,
                image=self._current_image(sid),
                env=environment,
                configs=[config],
                restart_policy=_restart_policy(),
                mode=ServiceMode("replicated", 1),
                force_update=int(time.time()),
                fetch_current_spec=True,
            )
        await_task(self.client, service, STARTED_STATES, earlier=earlier)

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node's container, on whichever host it runs."""
        service, task = self._service(sid), self._task(sid)
        if not service or not task or self.process_state(sid).condition == DOWN:
            return
        if container := self._container(sid):
            control.send_signal(container, self.node_folder(sid), name)
        else:
            container_id = container_status(task)["ContainerID"]
            self._helpers(sid).run_script("signal", container_id, name)
            paused_task = task["ID"] if name == "STOP" else ""
            write_atomically(self.node_folder(sid) / _PAUSED_FILE, paused_task.encode())

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's latest task that got a container."""
        service = self._service(sid)
        if service is None:
            return NodeRun(DOWN)
        host, task = host_of(self.client, service), latest_run(service)
        run = NodeRun(DOWN, host=host.name, is_host_silent=host.is_silent)
        if task is None:
            return run
        run, status = run._replace(boot=task["ID"]), container_status(task)
        if task["Status"]["State"] in FINAL_STATES:
            return run._replace(exit_code=status.get("ExitCode"))
        if host.is_silent:
            return run
        return run._replace(
            condition=PAUSED if self._is_paused(sid, task) else UP,
            pid=int(status.get("PID") or 0),
            code=build_of(image_of(task)),
        )

    def impair(self, sid: int, impairments: Impairments) -> None:
        """Set a container's faults; LabError if it runs on another host."""
        if impairments and self._container(sid) is None:
            host = self._host(sid).name
            raise ImpairmentRefused.of("swarm.elsewhere", USAGE, sid=sid, host=host)
        super().impair(sid, impairments)

    def event_source(self, sid: int) -> EventSource:
        """Return the file on the node's volume, unless its zoo.cfg names the log."""
        if self._writes_file(sid):
            return self._copied
        return LoggedEvents(self.output, self.folder)

    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Delete files from the node's volume, using a helper on its host."""
        return self._helpers(sid).count_lines(
            wipe_command(patterns), self._data_mount(sid)
        )

    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Fetch the log files from the node's container, or from its host's volume."""
        if container := self._container(sid):
            return control.txn_logs(container, "/data/version-2")
        command = ["sh", "-c", f"{TAR_LOGS_SCRIPT} | base64"]
        with suppress(HostSilent, LogUnavailable):
            if self._task(sid) and (lines := self._read_on_volume(sid, command)):
                return logs_in(BytesIO(b64decode("".join(lines))))
        return []

    def last_output(self, sid: int) -> str:
        """Return why the node's task could not run, or else its last output."""
        service = self._service(sid)
        tasks = tasks_of(service) if service else []
        if tasks and (obstacle := obstacle_of(tasks[0])):
            return obstacle
        try:
            lines = self.output.read(sid, ["stdout", "stderr"], last=1)
        except LogUnavailable:
            return ""
        return next((t for t in reversed(lines) if t and not t.startswith("{")), "")

    def remove(self) -> list[str]:
        """Remove the lab's resources from every host that answers."""
        others = [(self._helpers(sids[0]), sids) for sids in self._sids_by_worker()]
        removed = super().remove()
        for helpers, sids in others:
            volumes = [self._volume(sid) for sid in sids]
            try:
                helpers.run_script("remove", json.dumps(self.labels))
            except LabError as error:
                params = {"host": helpers.host.name, "volumes": " ".join(volumes)}
                note = {**params, "why": error.message, "nodes": tuple(sids)}
                self._removal_notes.append(Text("swarm.left", note))
            else:
                removed += [f"volume {name}" for name in volumes]
        return removed

    def removal_notes(self) -> list[Text]:
        """Name the volumes whose removal no host has confirmed."""
        return self._removal_notes

    def _is_new(self) -> bool:
        """Return whether neither the lab's folder nor the manager knows its servers."""
        if (self.folder / OWNER_FILE).exists():
            return False
        return not resources(self.client, self.topology.lab, self.owns)

    def _sids_by_worker(self) -> list[list[int]]:
        """Group the nodes that are not on our engine by their hosts."""
        own_id = call(self.client.info)["Swarm"]["NodeID"]
        sids_by_host: dict[Host, list[int]] = {}
        for sid in (*self.topology.sids, *filter(self._service, self.topology.left)):
            if own_id and (host := self._host(sid)).id != own_id:
                sids_by_host.setdefault(host, []).append(sid)
        return list(sids_by_host.values())

    def _helpers(self, sid: int) -> Helpers:
        """Return the means to act on a node's host."""
        image = self._image_of(sid)
        return Helpers(self.client, self._host(sid), image, self.labels)

    def _read_on_volume(self, sid: int, command: list[str]) -> list[str]:
        return self._helpers(sid).read(command, self._data_mount(sid))

    def _new_service(self, sid: int, environment: list[str], config: Any) -> Service:
        member = self.topology.node(sid)
        name = self.container_name(sid)
        labels = self._node_labels(sid)
        host = self._planned_host(sid).id
        ports: Any = {
            member.client: (config_files.CONTAINER_CLIENT, "tcp", "host"),
            member.admin: (config_files.CONTAINER_ADMIN, "tcp", "host"),
        }
        image = self._current_image(sid)
        unused = [Mount(path, None, "tmpfs") for path in self._unused_volumes(image)]
        service: Service = self.client.services.create(  # type: ignore[no-untyped-call]
            image,
            name=name,
            hostname=f"n{sid}",
            labels=labels,
            container_labels=labels,
            env=environment,
            configs=[config],
            mounts=[self._data_mount(sid), *unused],
            networks=[NetworkAttachmentConfig(self.prefix, aliases=[f"n{sid}"])],
            # A name resolves directly to the server, even before it is healthy: a
            # server that is waiting for a quorum must be reachable.
            endpoint_spec=EndpointSpec(mode="dnsrr", ports=ports),
            healthcheck=Healthcheck(test=["NONE"]),
            constraints=pinned_to(host),
            restart_policy=_restart_policy(),
            mode=ServiceMode("replicated", 1),
        )
        return service

    def _data_mount(self, sid: int) -> Mount:
        return Mount("/data", self._own_volume(sid), labels=self._node_labels(sid))

    def _host(self, sid: int) -> Host:
        service = self._service(sid)
        return host_of(self.client, service) if service else self._planned_host(sid)

    def _planned_host(self, sid: int) -> Host:
        at = self.topology.node(sid).host
        return _hosts_by_address(self.client).get(at, Host(at, at))

    def _image_of(self, sid: int) -> str:
        """Return an image that the node's host has, even if ours was rebuilt since."""
        if task := self._task(sid):
            return image_of(task)
        image = find(self.client.images.get, self._image_name())
        return str(image.id) if image else self._image_name()

    def _current_image(self, sid: int) -> str:
        """Return the name by which the node's host knows the image for new servers."""
        image_id = str(call(self.client.images.get, self._image_name()).id)
        host = self._host(sid)
        if host.id == call(self.client.info)["Swarm"]["NodeID"]:
            return image_id
        task = self._task(sid)
        if task and build_of(image_of(task)) == build_of(image_id):
            return image_of(task)
        return Helpers(self.client, host, image_id, self.labels).find_image()

    def _config_of(self, service: Service) -> str:
        spec = service.attrs["Spec"]["TaskTemplate"]["ContainerSpec"]
        config = call(self.client.configs.get, spec["Configs"][0]["ConfigID"])
        return decode_settings(b64decode(config.attrs["Spec"]["Data"]))

    def _config_reference(self, sid: int) -> ConfigReference:
        """Return the immutable swarm config object that holds the node's zoo.cfg."""
        text = config_bytes(self.node_folder(sid) / "zoo.cfg")
        name = f"{self.prefix}-{sid}-{hashlib.sha256(text).hexdigest()[:8]}"
        configs = self.client.configs
        if existing_configs := call(configs.list, filters={"name": name}):
            config = existing_configs[0]
        else:
            config = call(configs.create, name=name, data=text, labels=self.labels)
        config_id = str(config.id)
        return ConfigReference(config_id, name, "/conf/zoo.cfg", uid="1000", gid="1000")

    def _service(self, sid: int) -> Service | None:
        service = find(self.client.services.get, self.container_name(sid))
        return service if service and self.owns(labels_of(service)) else None

    def _task(self, sid: int) -> Task | None:
        service = self._service(sid)
        return latest_run(service) if service else None

    def _container(self, sid: int) -> Container | None:
        """Return the container of the node's latest run, if it is on our engine."""
        task = self._task(sid)
        return self._container_of(task) if task else None

    def _container_of(self, task: Task) -> Container | None:
        return find(self.client.containers.get, container_status(task)["ContainerID"])

    def _is_paused(self, sid: int, task: Task) -> bool:
        if container := self._container_of(task):
            return container.status == "paused"
        path = self.node_folder(sid) / _PAUSED_FILE
        return path.exists() and path.read_text("utf-8") == task["ID"]
