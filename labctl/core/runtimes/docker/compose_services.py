"""Reads a server from a user's container: id, members, ports and paths.

A container that `docker run` has made counts as a service with the container's name.
The source is the zoo.cfg in the container, or the variables until that is written.
"""

import json
import posixpath
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import CATALOG
from labctl.base.system.atomic import write_atomically
from labctl.core.config.config_files import CONTAINER_CLIENT
from labctl.core.config.lab_configs import config_text
from labctl.core.config.topology import DOCKER_RUN, OBSERVER, VOTER
from labctl.core.runtimes.docker.control import (
    absolute_path,
    is_alive,
    read_text,
)
from labctl.core.runtimes.docker.endpoints import Endpoint, endpoints_of
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.output import last_output
from labctl.core.runtimes.exits import EXIT_REFUSED
from labctl.core.runtimes.output import lines_of
from labctl.core.runtimes.owner import LAB
from node.config.properties import parse_properties
from node.image import variables as image_variables
from node.image.dialects import dialect_of
from node.image.members import ImageError
from node.members.members import ServerSpec, parse_server

PROJECT = "com.docker.compose.project"
SERVICE = "com.docker.compose.service"
_VERSION = "com.docker.compose.version"
_FILES = "com.docker.compose.project.config_files"
_DEFAULT_FILE = re.compile(r"(docker-)?compose(\.override)?\.ya?ml")
LAB_VARIABLE = "QUORUMLAB_LAB"
TOKEN_VARIABLE = "QUORUMLAB_TOKEN"  # noqa: S105  (a variable's name)
_OUR_IMAGE = "org.opencontainers.image.title=quorumlab"
ONE_OFF = "com.docker.compose.oneoff"  # of `docker compose run`
# Of the containers that a lab, a swarm or a cluster has made.
_MANAGED_LABELS = (LAB, "com.docker.swarm.task.id", "io.kubernetes.pod.name")
_PREFIX = "quorumlab: "  # of what the image says before the server runs
_SERVICES_FILE = "compose.json"  # in the lab's folder
_UNNAMED_VOLUME = re.compile("[0-9a-f]{64}")


class Store(NamedTuple):
    """What is mounted on a folder of data; neither, if the container itself has it."""

    volume: str
    host_folder: str

    @property
    def is_reused(self) -> bool:
        """Whether the container that is made after `compose down` gets it again."""
        is_named = self.volume and not _UNNAMED_VOLUME.fullmatch(self.volume)
        return bool(is_named or self.host_folder)


class Service(NamedTuple):
    """What a lab remembers of one server, also after its container is gone."""

    name: str
    host: str = ""  # by which the other servers reach it
    client_port: int = 0  # inside the container
    events: str = "/data/events.jsonl"
    log_folder: str = "/datalog/version-2"
    volume: str = ""  # that has its snapshots
    host_folder: str = ""  # or else the mounted folder that has them
    log_volume: str = ""  # the same for its transaction log
    log_host_folder: str = ""
    program: str = "docker compose"  # that has made its container
    takes_faults: bool = True
    run: str = ""  # of its container, for which the lab's copy of zoo.cfg holds
    container_id: str = ""
    # How that container is connected, by network; the engine forgets a past one.
    endpoints: Mapping[str, Endpoint] = {}

    @property
    def stores(self) -> dict[str, Store]:
        """What is mounted on its dataDir and its dataLogDir, by folder."""
        data, logs = posixpath.dirname(self.events), posixpath.dirname(self.log_folder)
        return {
            data: Store(self.volume, self.host_folder),
            logs: Store(self.log_volume, self.log_host_folder),
        }


class Server(NamedTuple):
    """A server's configuration, as its container has it."""

    container: Container
    sid: int
    text: str  # of zoo.cfg
    settings: Mapping[str, str]
    members: Mapping[int, ServerSpec]
    is_final: bool  # the server has this configuration until it starts again

    @property
    def client_port(self) -> int:
        """The port for clients inside the container; 0 if there is none."""
        return self.number("clientPort", self.members[self.sid].client_port)

    @property
    def admin_port(self) -> int:
        """The AdminServer's port; 0 unless labctl could use it from outside."""
        expected = {
            "admin.enableServer": "true",
            "admin.serverAddress": "0.0.0.0",
            "admin.commandURL": "/commands",
            "admin.forceHttps": "false",
        }
        if any(
            self.settings.get(key, usual) != usual for key, usual in expected.items()
        ):
            return 0
        has_token = variables_of(self.container).get(TOKEN_VARIABLE)
        return self.number("admin.serverPort", 8080) if has_token else 0

    def number(self, key: str, default: int) -> int:
        """Return a numeric setting; the server itself refuses an invalid one."""
        value = self.settings.get(key, "")
        return int(value) if value.isdecimal() else default

    def role_of(self, sid: int) -> str:
        """Return a member's role."""
        return OBSERVER if self.members[sid].role == OBSERVER else VOTER

    def service(self, host: str, earlier: Service | None) -> Service:
        """Return what the lab remembers of this server."""
        is_same = earlier and earlier.container_id == self.container.id
        remembered = earlier.endpoints if earlier and is_same else {}
        data, logs = _folders(self.container, self.settings)
        snapshots, log = store_of(self.container, data), store_of(self.container, logs)
        return Service(
            service_of(self.container),
            host,
            self.client_port,
            events=f"{data}/events.jsonl",
            log_folder=f"{logs}/version-2",
            volume=snapshots.volume,
            host_folder=snapshots.host_folder,
            log_volume=log.volume,
            log_host_folder=log.host_folder,
            program=program_of(self.container),
            takes_faults=bool(variables_of(self.container).get(TOKEN_VARIABLE)),
            run=_run_of(self.container) if self.is_final else "",
            container_id=str(self.container.id),
            endpoints=endpoints_of(self.container, remembered),
        )


def mount_of(container: Container, folder: str) -> Mapping[str, Any]:
    """Return the innermost mount that has the files of a dataDir or dataLogDir."""
    tmpfs_paths = container.attrs["HostConfig"].get("Tmpfs") or ()
    in_memory = [{"Type": "tmpfs", "Destination": path} for path in tmpfs_paths]
    mounts = [
        mount
        for mount in [*in_memory, *container.attrs["Mounts"]]
        if f"{folder}/version-2/".startswith(mount["Destination"].rstrip("/") + "/")
    ]
    return max(mounts, key=lambda mount: len(mount["Destination"]), default={})


def store_of(container: Container, folder: str) -> Store:
    """Return the volume or the host folder of a dataDir or dataLogDir."""
    mount = mount_of(container, folder)
    host_folder = mount["Source"] if mount.get("Type") == "bind" else ""
    return Store(mount.get("Name", ""), host_folder)


def data_folders(container: Container) -> list[str]:
    """Return a container's dataDir and dataLogDir; none if its settings are invalid."""
    try:
        text = _written_config(container)[1] or _generated_config(container)[1]
        return list(_folders(container, _settings(text)))
    except (ImageError, ValueError):
        return []


def _folders(container: Container, settings: Mapping[str, str]) -> tuple[str, str]:
    data = absolute_path(container, settings.get("dataDir", ""))
    return data, absolute_path(container, settings.get("dataLogDir") or data)


def users_containers(client: DockerClient) -> list[Container]:
    """Return the containers of our image that Compose or `docker run` has made."""
    filters: Any = {"label": [_OUR_IMAGE]}
    entries = call(client.api.containers, all=True, filters=filters)
    ids = [entry["Id"] for entry in entries if _is_users(entry["Labels"])]
    return list(filter(None, (find(client.containers.get, name) for name in ids)))


def _is_users(labels: Mapping[str, str]) -> bool:
    if PROJECT in labels:
        return labels.get(ONE_OFF) != "True"
    return not any(label in labels for label in _MANAGED_LABELS)


def project_of(container: Container) -> str:
    """Return a container's Compose project, or DOCKER_RUN."""
    return str(container.labels.get(PROJECT, DOCKER_RUN))


def service_of(container: Container) -> str:
    """Return a container's Compose service, or else its name."""
    return str(container.labels.get(SERVICE, container.name))


def refusal_of(container: Container) -> str:
    """Return why a server has refused to start; "" if it has not.

    Under a restart policy it runs again and again, and each start resets its exit code.
    """
    if not is_alive(container):
        has_refused = container.attrs["State"]["ExitCode"] == EXIT_REFUSED
        return last_output(container).removeprefix(_PREFIX) if has_refused else ""
    if not container.attrs.get("RestartCount"):
        return ""
    *earlier, line = lines_of(call(lambda: container.logs(tail=5))) or [""]
    is_repeated = line.startswith(_PREFIX) and line in earlier  # else only a warning
    return line.removeprefix(_PREFIX) if is_repeated else ""


def key_for(project: str, key: str) -> str:
    """Return the key of a `compose.` text, or of its wording for `docker run`."""
    other = key.replace("compose.", "docker-run.", 1)
    return other if project == DOCKER_RUN and other in CATALOG else key


def variables_of(container: Container) -> dict[str, str]:
    """Return a container's environment."""
    entries = (entry.partition("=") for entry in container.attrs["Config"]["Env"] or ())
    return {key: value for key, _, value in entries}


def lab_of(container: Container) -> str:
    """Return the lab that a container has opted into, or ""."""
    return variables_of(container).get(LAB_VARIABLE, "")


def program_of(container: Container) -> str:
    """Return the Compose command that has made a container, with its `-f` options."""
    is_version_1 = container.labels.get(_VERSION, "").startswith("1.")
    command = ["docker-compose"] if is_version_1 else ["docker", "compose"]
    files = [Path(name) for name in container.labels.get(_FILES, "").split(",") if name]
    if not all(_DEFAULT_FILE.fullmatch(file.name) for file in files):
        project_folder = files[0].parent
        for file in files:
            command += ["-f", file.name if file.parent == project_folder else str(file)]
    return join_command(command)


def service_error(key: str, container: Container, /, **params: object) -> LabError:
    """Return an error in a server's settings, which may name its service."""
    return LabError.of(
        key_for(project_of(container), key),
        USAGE,
        "",
        service=service_of(container),
        project=project_of(container),
        compose=program_of(container),
        **params,
    )


def runs_server(container: Container) -> bool:
    """Return whether a container's command is the server, and not a client or job."""
    config = container.attrs["Config"]
    command = " ".join([*(config["Entrypoint"] or ()), *(config["Cmd"] or ())])
    return "start-foreground" in command or command.endswith("node.image")


def read_server(container: Container, folder: Path) -> Server:
    """Read a container's configuration; LabError if it is not an ensemble's.

    `folder` is the lab's, whose copy is much faster to read than the container's file.
    """
    try:
        sid, text = _stored_config(container, folder) or _written_config(container)
        is_written = bool(text)
        if not is_written:
            sid, text = _generated_config(container)
        settings = _settings(text)
        if path := settings.get("dynamicConfigFile"):
            settings |= _settings(read_text(container, path))
        members = _members(settings)
    except (ImageError, ValueError) as error:
        raise service_error("compose.invalid", container, why=error) from error
    if len(members) < 2 and settings.get("standaloneEnabled") != "false":
        raise service_error("compose.standalone", container)
    is_dynamic = settings.get("reconfigEnabled") == "true"
    if is_dynamic and sid.isdecimal() and int(sid) not in members:
        members[int(sid)] = _line_of_non_member(container, int(sid))
    if not sid.isdecimal() or int(sid) not in members:
        ids = ", ".join(map(str, members))
        raise service_error("compose.no-id", container, ids=ids)
    is_final = is_written and not is_dynamic
    return Server(container, int(sid), text, settings, members, is_final)


def _line_of_non_member(container: Container, sid: int) -> ServerSpec:
    """Return the addresses of a server that waits to be added, or was removed."""
    line = ServerSpec(sid, str(container.name), 0, 0, client_port=CONTAINER_CLIENT)
    with suppress(ImageError, ValueError):
        line = _members(_settings(_generated_config(container)[1])).get(sid, line)
    return line._replace(role=OBSERVER)


def config_path(container: Container) -> str:
    """Return where a container has its zoo.cfg, or will have it."""
    paths = image_variables.config_paths(variables_of(container))
    return next((path for path in paths if read_text(container, path)), paths[0])


def _run_of(container: Container) -> str:
    return f"{container.id} {container.attrs['State']['StartedAt']}"


def _stored_config(container: Container, folder: Path) -> tuple[str, str] | None:
    """Return the id and the zoo.cfg that the lab has read in this run, if it has."""
    for sid, service in load_services(folder, "", ()).items():
        path = folder / f"n{sid}" / "zoo.cfg"
        if service.run == _run_of(container) and path.exists():
            return str(sid), config_text(path)
    return None


def _written_config(container: Container) -> tuple[str, str]:
    """Return the id and the zoo.cfg in a container; both empty if it has no file."""
    variables = variables_of(container)
    for path in image_variables.config_paths(variables):
        if text := read_text(container, path):
            myid_path = posixpath.join(_settings(text).get("dataDir", ""), "myid")
            sid = read_text(container, myid_path).strip()
            sid = sid or variables.get(dialect_of(variables).my_id, "")
            return sid.strip(), text
    return "", ""


def _generated_config(container: Container) -> tuple[str, str]:
    """Return the id and the zoo.cfg that a container makes of its variables."""
    host = container.attrs["Config"]["Hostname"]
    generated = image_variables.read(variables_of(container), host=host)
    return generated.my_id, "\n".join(generated.lines)


def _settings(text: str) -> dict[str, str]:
    return {line.key: line.value for line in parse_properties(text)}


def _members(settings: Mapping[str, str]) -> dict[int, ServerSpec]:
    members = {}
    for key, value in settings.items():
        if key.startswith("server."):
            member = parse_server(value)
            if member is None:
                raise ValueError(f"{key}={value}")
            members[int(key.removeprefix("server."))] = member
    return members


def load_services(
    folder: Path, project: str, sids: Iterable[int]
) -> dict[int, Service]:
    """Return a lab's services by id; an earlier release knew only our own file's."""
    try:
        document = json.loads((folder / _SERVICES_FILE).read_bytes())
        return {int(sid): Service(**fields) for sid, fields in document.items()}
    except (OSError, ValueError, TypeError, AttributeError):
        return {
            sid: Service(
                f"zoo{sid}",
                f"zoo{sid}",
                volume=f"{project}_zoo{sid}",
                log_volume=f"{project}_zoo{sid}log",
            )
            for sid in sids
        }


def save_services(folder: Path, services: Mapping[int, Service]) -> None:
    """Store a lab's services, if they have changed."""
    document = {sid: service._asdict() for sid, service in sorted(services.items())}
    write_if_changed(folder / _SERVICES_FILE, json.dumps(document, indent=1))


def write_if_changed(path: Path, text: str) -> None:
    """Write a file, unless it has this text."""
    if not path.exists() or path.read_bytes() != text.encode():
        path.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(path, text.encode())
