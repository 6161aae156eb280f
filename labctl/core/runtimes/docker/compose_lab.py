"""Makes a lab of the user's containers that have opted in, or says what they lack.

A container opts in with QUORUMLAB_LAB. The topology's `source` is the Compose project;
all containers outside any project count as one, DOCKER_RUN.
"""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_secret
from labctl.core.config.fault_ledger import TOKEN_FILE, token
from labctl.core.config.topology import COMPOSE, DOCKER_RUN, VOTER, Node, Topology, save
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recorder import Recorder
from labctl.core.files.ownership import check_free
from labctl.core.runtimes.docker import advice, engine
from labctl.core.runtimes.docker.compose_services import (
    LAB_VARIABLE,
    TOKEN_VARIABLE,
    Server,
    Service,
    data_folders,
    key_for,
    lab_of,
    load_services,
    program_of,
    project_of,
    read_server,
    refusal_of,
    runs_server,
    save_services,
    service_error,
    service_of,
    users_containers,
    variables_of,
    write_if_changed,
)
from labctl.core.runtimes.docker.control import is_alive, networks_of
from labctl.core.runtimes.docker.description import Description
from labctl.core.runtimes.docker.engine_events import time_ms
from labctl.core.runtimes.engine_clock import EngineClock

_READS_LABEL = "quorumlab.reads"  # images of earlier releases ignore the variable
_WILDCARDS = ("", "0.0.0.0", "::")


def find_servers(
    client: DockerClient,
    name: str,
    folder: Path,
    project: str,
    report: Callable[[Text], None],
) -> list[Server]:
    """Return the servers of a lab, by id; LabError if they cannot form one.

    Of several projects with this lab's name, the running one counts, or else `project`.
    A minority of containers with faulty settings is passed to `report`.
    """
    candidates = list(filter(runs_server, users_containers(client)))
    joined = [container for container in candidates if lab_of(container) == name]
    if not joined:
        is_project = project != DOCKER_RUN  # else they may be anybody's
        if others := [c for c in candidates if is_project and project_of(c) == project]:
            raise _not_joined_error(others, name)
        return []
    _check_one_project_runs(joined, name)
    first = min(
        joined,
        key=lambda c: (
            not is_alive(c),
            project_of(c) != project,
            c.attrs["Created"],
        ),
    )
    ours = [c for c in joined if project_of(c) == project_of(first)]
    readable, unreadable = _read_servers(ours, folder)
    for server in readable:
        _check_image(server.container, joined)
    servers, duplicates = _assign_ids(readable)
    problems = unreadable | duplicates
    if len(problems) >= len(servers):
        raise next(iter(problems.values()))
    for container, error in problems.items():
        _add_by_host_name(servers, container)
        report(Text("compose.lacks", {"what": error.message, "remedy": error.hint}))
    found = [servers[sid] for sid in sorted(servers)]
    _check_some_server_starts(found)
    _check_no_member_is_outside(client, found, name)
    return found


def _read_servers(
    containers: Sequence[Container], folder: Path
) -> tuple[list[Server], dict[Container, LabError]]:
    """Return the servers, and what is wrong with each other container."""
    servers = []
    problems = {}
    for container in sorted(containers, key=_precedence):
        try:
            servers.append(read_server(container, folder))
        except LabError as error:
            if error.code != USAGE:  # the engine has failed, not the settings
                raise
            problems[container] = advice.replacing(error, [container])
    return servers, problems


def _assign_ids(
    servers: Sequence[Server],
) -> tuple[dict[int, Server], dict[Container, LabError]]:
    """Give each id to one server; of two, to the one that the others seek for it."""
    hosts = _hosts(servers)

    def is_sought(server: Server) -> bool:
        return hosts.get(server.sid) in _names_of(server.container)

    by_id: dict[int, Server] = {}
    problems = {}
    for server in servers:
        container, other = server.container, by_id.setdefault(server.sid, server)
        # One that has exited is a renamed service's, or the runtime gives its error.
        is_running = is_alive(container) and not Description(container).has_failed
        if other is not server and is_running:
            error = _same_id_error(other, server)
            if is_sought(server) == is_sought(other):
                raise error  # a command could act on the wrong one
            odd, by_id[server.sid] = sorted((other, server), key=is_sought)
            problems[odd.container] = error
    return by_id, problems


def _add_by_host_name(servers: dict[int, Server], container: Container) -> None:
    """Take a container without an id for the member that the others seek there."""
    for peer in list(servers.values()):
        for sid, host in _hosts([peer]).items():
            if host in _names_of(container):
                guess = peer._replace(container=container, sid=sid, is_final=False)
                servers.setdefault(sid, guess)


def _precedence(container: Container) -> tuple[bool, bool]:
    """Of containers with the same id, the first in this order is that server."""
    return not is_alive(container), Description(container).has_failed


def not_joined_hint(client: DockerClient, name: str) -> Text | None:
    """Say what some running servers of the user's lack to be this lab."""
    running = list(filter(_could_join, users_containers(client)))
    if not running:
        return None
    newest = max(running, key=lambda c: (not lab_of(c), c.attrs["Created"]))
    project = project_of(newest)
    if other_lab := lab_of(newest):
        key = key_for(project, "compose.other-lab")
        return Text(key, {"project": project, "name": other_lab})
    ours = [container for container in running if project_of(container) == project]
    unjoined = [container for container in ours if not lab_of(container)]
    error = _not_joined_error(unjoined, name)
    if other_lab := max(map(lab_of, ours)):
        params = {"name": other_lab, "project": project, "compose": program_of(newest)}
        key = key_for(project, "compose.lacks.other-lab")
        hint = Text(key, {"what": error.message, **params})
        return advice.with_replacement_warning(hint, unjoined)
    return Text("compose.lacks", {"what": error.message, "remedy": error.hint})


def _could_join(container: Container) -> bool:
    """Return whether a container runs a server, and not a standalone one of its own."""
    variables = variables_of(container)
    is_member = variables.get("ZOO_SERVERS") or variables.get(LAB_VARIABLE)
    is_service = project_of(container) != DOCKER_RUN
    is_running = is_alive(container) or container.status == "restarting"
    return is_running and runs_server(container) and bool(is_service or is_member)


def _not_joined_error(containers: Sequence[Container], name: str) -> LabError:
    """Say that these containers have another lab's name, or none."""
    for container in sorted(containers, key=service_of):
        if (value := lab_of(container)) not in ("", name):
            error = service_error(
                "compose.other-name", container, value=value, name=name
            )
            return advice.replacing(error, containers)
    services = tuple(sorted({service_of(container) for container in containers}))
    error = service_error(
        "compose.not-joined", containers[0], services=services, name=name
    )
    return advice.replacing(error, containers)


def _check_one_project_runs(containers: Sequence[Container], name: str) -> None:
    """Raise LabError if a command could act on another project than the user means."""
    running = list(filter(is_alive, containers))
    projects = tuple(sorted({project_of(container) for container in running}))
    if len(projects) < 2:
        return
    volatile = {project_of(c) for c in running if Description(c).lost_on_stop()}
    safe = [c for c in running if project_of(c) not in volatile]
    newest = max(safe or running, key=lambda c: (c.attrs["Created"], project_of(c)))
    to_stop = [c for c in running if project_of(c) == project_of(newest)]
    names = " ".join(sorted(str(container.name) for container in to_stop))
    error = service_error(
        "compose.two-projects", newest, projects=projects, name=name, names=names
    )
    raise advice.stopping_or_replacing(error, to_stop)


def _same_id_error(first: Server, second: Server) -> LabError:
    containers = [first.container, second.container]
    error = service_error(
        "compose.same-id",
        second.container,
        sid=second.sid,
        names=tuple(sorted(str(container.name) for container in containers)),
        myid=f"{data_folders(second.container)[0]}/myid",
    )
    return advice.stopping_or_replacing(error, containers)


def _check_image(container: Container, joined: Sequence[Container]) -> None:
    """Raise LabError if a server's image cannot answer the lab."""
    if _READS_LABEL not in container.labels:
        image = container.attrs["Config"]["Image"]
        error = service_error("compose.old-image", container, image=image)
        raise advice.replacing(error, joined)


def _check_some_server_starts(servers: Sequence[Server]) -> None:
    """Raise LabError with the image's own advice if it has refused every server."""
    containers = [server.container for server in servers]
    if (why := refusal_of(containers[0])) and all(map(refusal_of, containers[1:])):
        error = service_error("compose.invalid", containers[0], why=why)
        raise advice.replacing(error, containers)


def _check_no_member_is_outside(
    client: DockerClient, servers: Sequence[Server], name: str
) -> None:
    """Raise LabError if a member runs outside the lab, where it would seem down."""
    sids = {server.sid for server in servers}
    missing = {host for sid, host in _hosts(servers).items() if sid not in sids}
    if not missing:
        return
    project = project_of(servers[0].container)
    networks = {
        network for server in servers for network in networks_of(server.container)
    }
    ours = [c for c in users_containers(client) if project_of(c) == project]
    if project == DOCKER_RUN:  # only a name on their network makes it one of them
        neighbours = [c for c in ours if not networks.isdisjoint(networks_of(c))]
        ours = [c for c in neighbours if missing & _names_of(c)]
    others = [c for c in ours if is_alive(c) and runs_server(c) and lab_of(c) != name]
    unjoined = [c for c in others if not lab_of(c) or missing & _names_of(c)]
    if unjoined:
        raise _not_joined_error(unjoined, name)
    if not networks:  # an empty filter would match every container
        return
    filters: Any = {"network": sorted(networks)}
    for container in engine.call(
        client.containers.list, filters=filters, ignore_removed=True
    ):
        if container in ours and runs_server(container) and lab_of(container) == name:
            continue  # it has another server's id
        if hosts := missing & _names_of(container):
            params: dict[str, Any] = {
                "host": min(hosts),
                "container": container.name,
                "project": project,
            }
            raise LabError.of(
                key_for(project, "compose.outside"), USAGE, name=name, **params
            )


def _names_of(container: Container) -> set[str]:
    names = {container.name, container.attrs["Config"]["Hostname"]}
    for settings in networks_of(container).values():
        names |= {settings.get("IPAddress"), *(settings.get("Aliases") or ())}
    return set(filter(None, names))


def _hosts(servers: Sequence[Server]) -> dict[int, str]:
    """Return each member's host name; a server may call itself 0.0.0.0."""
    return {
        sid: member.host
        for server in servers
        for sid, member in server.members.items()
        if member.host not in _WILDCARDS
    }


def adopt(
    client: DockerClient,
    url: str,
    folder: Path,
    servers: Sequence[Server],
    known: Topology | None,
) -> Topology:
    """Write or update the lab of these servers."""
    check_free(folder)
    first = servers[0]
    project = project_of(first.container)
    earlier = known.nodes if known and known.source == project else ()
    topology = Topology(
        lab_of(first.container),
        COMPOSE,
        _nodes(servers, earlier),
        base_port=0,
        source=project,
        sync_limit_s=first.number("tickTime", 3000)
        * first.number("syncLimit", 0)
        / 1000,
        engine=url,
    )
    if known is None:  # first, since it proves that the folder is a lab's
        folder.mkdir(parents=True, exist_ok=True)
        _record_opening(client, topology, folder, servers)
    hosts = _hosts(servers)
    services = load_services(folder, project, topology.sids) if earlier else {}
    for server in servers:
        host = hosts.get(server.sid, "")
        services[server.sid] = server.service(host, services.get(server.sid))
        write_if_changed(folder / f"n{server.sid}" / "zoo.cfg", server.text)
    for sid in topology.sids:
        (folder / f"n{sid}").mkdir(exist_ok=True)
        services.setdefault(sid, Service(""))  # Compose has not created it yet
    save_services(folder, services)
    secret = variables_of(first.container).get(TOKEN_VARIABLE)
    if secret and token(folder) != secret:
        write_secret(folder / TOKEN_FILE, secret)
    if topology != known:
        save(topology, folder)
    return topology


def _nodes(servers: Sequence[Server], known: Sequence[Node]) -> tuple[Node, ...]:
    """Return all voters, and the observers that Compose has ever created."""
    earlier = {node.sid: node for node in known}
    nodes = {}
    for server in servers:
        for sid, member in server.members.items():
            role = server.role_of(sid)
            if role == VOTER or sid in earlier:
                ports = member.quorum_port, member.election_port
                absent = Node(sid, role, 0, *ports, 0, "/data")
                nodes[sid] = earlier.get(sid, absent)._replace(role=role)
    secrets = {variables_of(server.container).get(TOKEN_VARIABLE) for server in servers}
    for server in servers:
        node = _node(server)
        nodes[server.sid] = node if len(secrets) == 1 else node._replace(admin=0)
    return tuple(nodes[sid] for sid in sorted(nodes))


def _node(server: Server) -> Node:
    container, member = server.container, server.members[server.sid]
    if container.attrs["HostConfig"]["NetworkMode"] == "host":
        host, client = "", server.client_port
    else:
        current = container.attrs["NetworkSettings"].get("Ports")
        configured = container.attrs["HostConfig"]["PortBindings"]
        host, client = _published(current or configured, server.client_port)
    admin_host, admin = _admin_address(server)
    if not client or host in _WILDCARDS:
        host = admin_host  # a node has one address for both
    elif admin_host not in (*_WILDCARDS, host):
        admin = 0
    return Node(
        server.sid,
        server.role_of(server.sid),
        client,
        member.quorum_port,
        member.election_port,
        admin,
        server.settings.get("dataDir", ""),
        host=engine.address() if host in _WILDCARDS else host,
    )


def _admin_address(server: Server) -> tuple[str, int]:
    """Return where the AdminServer is published, if that is a fixed port."""
    bindings = server.container.attrs["HostConfig"]["PortBindings"]
    return _published(bindings, server.admin_port)


def _published(
    bindings: Mapping[str, Sequence[Mapping[str, str]] | None] | None, port: int
) -> tuple[str, int]:
    """Return the host's address and port for a container's port; 0 if it has none."""
    for binding in (bindings or {}).get(f"{port}/tcp") or ():
        if binding["HostPort"].isdecimal():
            return binding["HostIp"], int(binding["HostPort"])
    return "", 0


def _record_opening(
    client: DockerClient, topology: Topology, folder: Path, servers: Sequence[Server]
) -> None:
    created_ms = min(time_ms(server.container.attrs["Created"]) for server in servers)
    at_ms = EngineClock(folder, lambda: engine.clock_ms(client)).to_local_ms(created_ms)
    recorder = Recorder(topology.lab, folder)
    event = LabOpened(topology.voters, topology.observers, COMPOSE)
    recorder.store(recorder.dated(event, at_ms))
