"""Build a lab from a user's own `zoo.cfg` files, one for each server.

The lab plays all their machines. A server gets a data folder inside the lab, and
another port where two servers would now want the same one. `adopted_files.py` writes
the copies of the files and the data that the servers run on; the user's own are only
read.
"""

import glob
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain
from pathlib import Path

from labctl.base.errors import ENVIRONMENT, NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.shipped import SHIPPED
from labctl.base.system.ports import is_loopback, is_port_in_use
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.config.own_files import (
    ConfigFile,
    config_error,
    read_config_file,
    standalone_error,
)
from labctl.core.config.server_ids import WILDCARD_HOSTS, server_ids
from labctl.core.config.starts import read_starts
from labctl.core.config.topology import OBSERVER, LabSpec, Node, Topology
from node.config.config import (
    METRICS_PORT,
    PROMETHEUS_PROVIDER,
    Config,
    ConfigError,
    UnsupportedConfigError,
    load_config,
)

DEFAULT_ADMIN_PORT = 8080
_PORTS = range(1024, 65536)  # that the lab may choose


def adopt(spec: LabSpec, lab: str, folder: Path) -> Topology:
    """Build a lab topology from existing zoo.cfg files."""
    files = _files_by_id([read_config_file(p) for p in matches(spec.config or "")])
    first = next(iter(files.values()))
    voters = {s.sid for s in first.members().values() if s.role != OBSERVER}
    if missing := voters - files.keys():
        params = {"nodes": tuple(sorted(missing))}
        raise config_error(first.path, Text("config.no-file", params))
    runtime = spec.runtime or "process"
    nodes = [_node(sid, file, folder, runtime) for sid, file in files.items()]
    sync_limit_ms = first.number("tickTime", 3000) * first.number("syncLimit", 5)
    return Topology(
        lab=lab,
        runtime=runtime,
        nodes=_with_own_ports(nodes, files, runtime),
        base_port=0,
        source=spec.config or "",
        files={sid: str(file.path.absolute()) for sid, file in files.items()},
        sync_limit_s=sync_limit_ms / 1000,
    )


def matches(pattern: str) -> list[Path]:
    """Expand the pattern as a shell would; LabError if nothing matches."""
    bundled_pattern = str(SHIPPED / pattern)  # the article's files work from any folder
    names = sorted(glob.glob(pattern) or glob.glob(bundled_pattern))  # noqa: PTH207  (absolute)
    if not names:
        raise LabError.of("config.no-match", NO_MATCH, glob=pattern)
    return [Path(name) for name in names]


def new_members(topology: Topology, pattern: str) -> tuple[int, ...]:
    """Return the servers that these files now ask for, and the lab lacks."""
    try:
        files = [read_config_file(path) for path in matches(pattern)]
    except LabError:  # the lab runs on its copies, also without the originals
        return ()
    has_new_files = len(files) > len(topology.sids)
    members = [member for file in files for member in file.members().values()]
    wanted = {m.sid for m in members if has_new_files or m.role != OBSERVER}
    return tuple(sorted(wanted - {*topology.sids, *topology.left}))


def with_former_nodes(
    topology: Topology, sids: Sequence[int], folder: Path
) -> Topology:
    """Give a lab of own files back its removed nodes, as they first were."""
    if not topology.files:
        return topology
    nodes = list(topology.nodes)
    for sid in sorted({*sids} - {*topology.sids}):
        starts = read_starts(folder / f"n{sid}")
        if not starts or starts[0].config is None:
            raise LabError.of("add.no-file", USAGE, sid=sid)
        node = _node(sid, files_of(topology)[sid], folder, topology.runtime)
        data_dir = starts[0].files.settings.get("dataDir", node.data_dir)
        if not Path(data_dir).is_relative_to(folder):  # in a lab of 0.9.0 or earlier
            node = node._replace(data_dir=data_dir, owns_data=False)
        nodes.append(starts[0].config.with_ports(node))
    return topology._replace(nodes=tuple(nodes))


def check(path: Path) -> Config:
    """Read a configuration with the node's own parser; raise LabError if it refuses."""
    try:
        return load_config(str(path))
    except ConfigError as error:
        key = "not-here" if isinstance(error, UnsupportedConfigError) else "refused"
        reason = Text(f"doctor.{key}", {"why": str(error)})
        raise LabError(reason, Text(f"doctor.{key}.repair"), USAGE) from error


def is_remote(host: str) -> bool:
    """Return whether a host in a `server.N` line may be another machine."""
    return not is_loopback(host) and host not in WILDCARD_HOSTS


def files_of(topology: Topology) -> dict[int, ConfigFile]:
    """Read the files that a lab was built from, by server id."""
    return {sid: read_config_file(Path(name)) for sid, name in topology.files.items()}


def client_port(sid: int, file: ConfigFile) -> int:
    """Return the client port that a file gives its server; 0 if none."""
    server = file.members().get(sid)
    return file.number("clientPort", server.client_port if server else 0)


def admin_port(file: ConfigFile) -> int:
    """Return the AdminServer's port according to a file; 0 if it is disabled."""
    if file.settings.get("admin.enableServer") == "false":
        return 0
    port = file.number("admin.serverPort", DEFAULT_ADMIN_PORT)
    return port if 0 < port < _PORTS.stop else DEFAULT_ADMIN_PORT


def optional_ports(file: ConfigFile) -> dict[str, int]:
    """Return the TLS and metrics ports that a file opens, by key."""
    ports = {"secureClientPort": file.number("secureClientPort", 0)}
    if file.settings.get("metricsProvider.className", "").endswith(PROMETHEUS_PROVIDER):
        http, https = "metricsProvider.httpPort", "metricsProvider.httpsPort"
        ports[http] = file.number(http, 0 if https in file.settings else METRICS_PORT)
        ports[https] = file.number(https, 0)
    return {key: port for key, port in ports.items() if port}


def moved_optional_ports(
    topology: Topology, files: Mapping[int, ConfigFile]
) -> dict[int, dict[str, int]]:
    """Return, by server and key, new ports for TLS and metrics ports that clash.

    They are not stored, so they must follow from the topology and the files alone.
    """
    wanted = {sid: optional_ports(files[sid]) for sid in sorted(files)}
    reserved = {port for ports in wanted.values() for port in ports.values()}
    taken = set(topology.ports)
    moved: dict[int, dict[str, int]] = {sid: {} for sid in files}
    for sid, ports in wanted.items():
        for key, port in ports.items():
            if port in taken:
                unused = (p for p in _ports_after(port) if p not in reserved | taken)
                moved[sid][key] = next(unused)
            taken.add(moved[sid].get(key, port))
    return moved


def _files_by_id(files: Sequence[ConfigFile]) -> dict[int, ConfigFile]:
    for file in files:
        if not file.settings.get("dataDir"):
            raise config_error(file.path, Text("doctor.no-data-dir"))
        if not file.members():
            raise standalone_error(file.path)
    members = files[0].members()
    hosts = {server.host for server in members.values() if is_remote(server.host)}
    if len(files) == 1 and len(hosts) == len(members):  # every host gets this file
        return dict.fromkeys(sorted(members), files[0])
    by_id = dict(zip(server_ids(files), files, strict=True))
    return {sid: by_id[sid] for sid in sorted(by_id)}


def _node(sid: int, file: ConfigFile, folder: Path, runtime: str) -> Node:
    server = file.members()[sid]
    admin = admin_port(file)
    if has(runtime, VirtualTime):  # the lab has no other way to reach such a server
        admin = admin or DEFAULT_ADMIN_PORT
    return Node(
        sid=sid,
        role=server.role,
        client=client_port(sid, file),
        quorum=server.quorum_port,
        election=server.election_port,
        admin=admin,
        data_dir=str(folder / f"n{sid}" / "data"),
    )


def _with_own_ports(
    nodes: Sequence[Node], files: Mapping[int, ConfigFile], runtime: str
) -> tuple[Node, ...]:
    """Move each port that an earlier server has taken to the next free one."""
    reserved = {p for n in nodes for p in (n.client, n.quorum, n.election, n.admin)}
    taken: set[int] = set()

    def is_busy(port: int) -> bool:
        return not has(runtime, VirtualTime) and is_port_in_use(port)

    def claim(port: int, *, must_move: bool = False) -> int:
        if port and (must_move or port in taken):
            unused = (p for p in _ports_after(port) if p not in reserved | taken)
            port = next((p for p in unused if not is_busy(p)), 0)
            if not port:
                raise LabError.of(
                    "port.none", ENVIRONMENT, first=_PORTS[0], last=_PORTS[-1]
                )
        taken.add(port)
        return port

    # Servers on one host may share a quorum port, since only the leader binds it.
    quorum_ports: dict[tuple[str, int], int] = {}
    placed = []
    for node in nodes:
        host = files[node.sid].members()[node.sid].host
        address = (str(node.sid) if host in WILDCARD_HOSTS else host, node.quorum)
        if address not in quorum_ports:
            quorum_ports[address] = claim(node.quorum)
        client = claim(node.client)
        election = claim(node.election)
        quorum = quorum_ports[address]
        placed.append(node._replace(client=client, quorum=quorum, election=election))
    # ZooKeeper runs without its AdminServer, so that port gives way to all others.
    return tuple(
        node._replace(admin=claim(node.admin, must_move=is_busy(node.admin)))
        for node in placed
    )


def _ports_after(port: int) -> Iterator[int]:
    return chain(range(port + 1, _PORTS.stop), range(_PORTS.start, port))
