"""The servers of our docker-compose.yml as a lab.

Compose owns the containers, the network and the volumes: labctl signals and starts
the containers, but never creates or removes any of these. The file labels each
container with the lab's name, and the topology's `source` is the compose project.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from pathlib import Path

from docker import DockerClient
from docker.models.containers import Container

from labctl.config.fault_ledger import TOKEN_FILE, token
from labctl.config.topology import COMPOSE, OBSERVER, VOTER, Node, Topology, save
from labctl.errors import CONFLICT, LabError
from labctl.events.lab_events import LabOpened
from labctl.events.recorder import Recorder, read_events
from labctl.events.recording import decode_line
from labctl.i18n.text import Text
from labctl.runtimes.docker import engine
from labctl.runtimes.docker.containers import DockerRuntime
from labctl.runtimes.docker.engine import call
from labctl.runtimes.docker.engine_events import time_ms
from labctl.runtimes.docker.event_copy import read_file
from labctl.system.atomic import write_atomically, write_secret
from labctl.system.ownership import check_free

_LAB = "quorumlab.compose"
_PROJECT = "com.docker.compose.project"
_SERVICE = "com.docker.compose.service"
_NOT_ONE_OFF = {"com.docker.compose.oneoff": "False"}  # not of `docker compose run`
_SERVER_LINE = re.compile(r"server\.(\d+)=(\S+)")


def adopt(name: str, folder: Path, known: Topology | None) -> Topology | None:
    """Write or update the lab of a compose project; None if there is neither."""
    url = known.engine if known else engine.endpoint()
    with closing(engine.connect(url)) as client:
        found = _containers(client, {_LAB: name})
        if not found:
            return known
        check_free(folder)
        first = min(found, key=lambda c: (c.status != "running", c.attrs["Created"]))
        project = first.labels[_PROJECT]
        containers = {
            int(_variables(container)["ZOO_MY_ID"]): container
            for container in found
            if container.labels[_PROJECT] == project
        }
        variables = _variables(first)
        secret = variables["QUORUMLAB_TOKEN"]
        tick_ms = int(variables.get("ZOO_TICK_TIME", "2000"))
        topology = Topology(
            name,
            COMPOSE,
            tuple(_nodes(variables["ZOO_SERVERS"], containers, known)),
            base_port=0,
            source=project,
            sync_limit_s=tick_ms * int(variables["ZOO_SYNC_LIMIT"]) / 1000,
            engine=url,
        )
        if known is None:  # first, since it proves that the folder is a lab's
            folder.mkdir(parents=True, exist_ok=True)
            _record_opening(topology, folder, list(containers.values()))
        _write_files(topology, folder, containers)
    if token(folder) != secret:
        write_secret(folder / TOKEN_FILE, secret)
    if topology != known:
        save(topology, folder)
    return topology


def _containers(client: DockerClient, labels: Mapping[str, str]) -> list[Container]:
    pairs = [f"{key}={value}" for key, value in {**labels, **_NOT_ONE_OFF}.items()]
    return call(
        client.containers.list, all=True, ignore_removed=True, filters={"label": pairs}
    )


def _variables(container: Container) -> dict[str, str]:
    entries = (entry.partition("=") for entry in container.attrs["Config"]["Env"])
    return {key: value for key, _, value in entries}


def _nodes(
    servers: str, containers: Mapping[int, Container], known: Topology | None
) -> Iterator[Node]:
    """Yield all voters, and the observers that compose has ever created."""
    for number, address in _SERVER_LINE.findall(servers):
        sid = int(number)
        role = OBSERVER if ":observer" in address else VOTER
        if known and sid in known.sids and sid not in containers:
            yield known.node(sid)
        elif sid in containers or role == VOTER:
            # A missing voter's ports follow those of the others, as in our file.
            model = sid if sid in containers else min(containers)
            bindings = containers[model].attrs["HostConfig"]["PortBindings"]
            client, admin = (
                int(bindings[port][0]["HostPort"]) + sid - model
                for port in ("2181/tcp", "8080/tcp")
            )
            yield Node(sid, role, client, 2888, 3888, admin, "/data")


def _write_files(
    topology: Topology, folder: Path, containers: Mapping[int, Container]
) -> None:
    """Copy each server's zoo.cfg, for the commands that show it."""
    for sid in topology.sids:
        path = folder / f"n{sid}" / "zoo.cfg"
        path.parent.mkdir(parents=True, exist_ok=True)
        if container := containers.get(sid):
            copied_ms = path.stat().st_mtime * 1000 if path.exists() else 0
            is_stale = copied_ms < time_ms(container.attrs["Created"])
            if is_stale and (text := read_file(container, "/conf/zoo.cfg")):
                write_atomically(path, text)


def _record_opening(
    topology: Topology, folder: Path, containers: Sequence[Container]
) -> None:
    created_ms = min(time_ms(container.attrs["Created"]) for container in containers)
    at_ms = ComposeRuntime(topology, folder).clock.to_local_ms(created_ms)
    recorder = Recorder(topology.lab, folder)
    event = LabOpened(topology.voters, topology.observers, COMPOSE)
    recorder.store(recorder.dated(event, at_ms))


class ComposeRuntime(DockerRuntime):
    """One lab's nodes as the containers of a compose project."""

    log_folder = "/datalog/version-2"

    @property
    def network(self) -> str:
        """The name of the project's network."""
        return f"{self.topology.source}_default"

    def host_name(self, sid: int) -> str:
        """Return the node's service name."""
        return f"zoo{sid}"

    def create(self) -> Iterator[Text]:
        """Do nothing: only compose creates anything."""
        yield from ()

    def update_code(self) -> Iterator[Text]:
        """Do nothing: the compose file chooses the image."""
        yield from ()

    def prepare_starts(self, sids: Sequence[int]) -> None:
        """Raise LabError if one of these nodes has no container."""
        if missing := tuple(sid for sid in sids if not self._container(sid)):
            services = " ".join(map(self.host_name, missing))
            project = self.topology.source
            raise LabError.of(
                "compose.missing",
                CONFLICT,
                nodes=missing,
                services=services,
                project=project,
            )

    def start(self, sid: int) -> None:
        """Start the node's container again."""
        self.prepare_starts([sid])
        self.reconnect(sid)
        if container := self._container(sid):
            call(container.start)

    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Raise LabError: the volumes are not the lab's."""
        raise LabError.of("compose.wipe", CONFLICT)

    def history(self, sid: int) -> list[str]:
        """Return the node's events, without those of earlier labs on its volume."""
        lines = super().history(sid)
        opened_ms = min([r.at_ms for r in read_events(self.folder, "LabOpened")] or [0])
        for index, line in enumerate(self.to_local_time(lines)):
            if (record := decode_line(line)) and record.at_ms >= opened_ms:
                return lines[index:]
        return []

    def check_removable(self) -> None:
        """Raise LabError while the project has containers."""
        if sids := {sid for sid in self.topology.sids if self._container(sid)}:
            profile = " --profile observers" if sids - {*self.topology.voters} else ""
            params = {"project": self.topology.source, "profile": profile}
            raise LabError.of("compose.down", CONFLICT, **params)

    def remove(self) -> list[str]:
        """Remove nothing."""
        return []

    def _ensure_network(self) -> None:
        """Do nothing: the network is compose's."""

    def _node_labels(self, sid: int) -> dict[str, str]:
        project, service = self.topology.source, self.host_name(sid)
        return {
            _LAB: self.topology.lab,
            _PROJECT: project,
            _SERVICE: service,
            **_NOT_ONE_OFF,
        }

    def _container(self, sid: int) -> Container | None:
        for container in _containers(self.client, self._node_labels(sid)):
            self.image = container.attrs["Image"]  # for helper containers
            return container
        return None

    def _logs_events(self, container: Container) -> bool:
        return False

    def _volume(self, sid: int) -> str:
        return f"{self.topology.source}_{self.host_name(sid)}"
