"""The layout of a lab: its nodes, with their roles, ports and files."""

import json
import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import ENVIRONMENT, USAGE, LabError, newer_format_error
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.base.system.ports import LOOPBACK, is_port_in_use
from labctl.core.config.capabilities import LocalServers, VirtualTime, has
from labctl.core.files.ownership import is_ours
from node.usercode.parts import ELECTION, REPLICATION

# Increase this whenever `lab.json` changes. Older files get defaults for the fields
# that they lack; newer files are refused.
# 1: the earliest files lack the fields after `sync_limit_s`.
# 2: Java servers.  A lab that never had a Java server is still written as 1.
# 3: the namespace and image of a Kubernetes lab.  Other labs keep their format.
# 4: a student's election.  Other labs keep their format.
# 5: a student's replication.  Other labs keep their format.
FORMAT_VERSION = 5
PYTHON, JAVA = "python", "java"
VOTER, OBSERVER = "participant", "observer"
SIM = "sim"  # the runtime in virtual time
COMPOSE = "compose"  # containers that `docker compose up` has made
DOCKER_RUN = "docker run"  # the `source` of adopted containers that are in no project
MAX_NODES = 100  # voters and observers together
MAX_NODES_UNCONFIRMED = 9  # more nodes than this need confirmation
TICK_MS = 2000  # these three as in ZooKeeper's own sample
INIT_LIMIT = 10
SYNC_LIMIT = 5
PATIENT_SETTINGS = {"syncLimit": "1800"}  # an hour of ticks: `up --patient`
_PORT_BLOCK_SIZE = 100  # from one family of ports to the next with --base-port
_DEFAULT_PORTS = (2181, 2888, 3888, 8081)  # client, quorum, election, admin


class Node(NamedTuple):
    """One member of a lab: its id, role, ports and data directory."""

    sid: int
    role: str
    client: int
    quorum: int
    election: int
    admin: int  # 0: none
    data_dir: str
    owns_data: bool = True  # False: a user's folder, in a lab of 0.9.0 or earlier
    host: str = LOOPBACK  # where its ports are published; the engine may be remote
    impl: str = PYTHON
    distribution: str = ""  # of Java, a folder or an image; kept for a swap back
    election_path: str = ""  # of a student's file; also kept for a swap back
    replication_path: str = ""  # likewise

    @property
    def code_paths(self) -> dict[str, str]:
        """The paths of the student's files, by the part that each replaces."""
        paths = {ELECTION: self.election_path, REPLICATION: self.replication_path}
        return {part: path for part, path in paths.items() if path}

    @property
    def election_file(self) -> str:
        """The student's election that the node runs, if any."""
        return self.code_file(ELECTION)

    @property
    def replication_file(self) -> str:
        """The name of a student's file that replaces its Zab; "" for none."""
        return self.code_file(REPLICATION)

    def code_file(self, part: str) -> str:
        """Return the file that the node runs for a part, as a user would type it."""
        path = self.code_paths.get(part)
        if not path or self.impl == JAVA:
            return ""
        with suppress(OSError):
            working_dir = os.getcwd()  # noqa: PTH109  (a string is a cheaper cache key)
            return _as_typed(path, working_dir)
        return path

    def with_code(self, part: str, path: str) -> "Node":
        """Return this node with a student's file for a part; "" for none."""
        if part == ELECTION:
            return self._replace(election_path=path)
        return self._replace(replication_path=path)

    def host_ports(self, runtime: str) -> tuple[int, ...]:
        """Return the ports that the node uses on the host, for this runtime."""
        if self.host != LOOPBACK or has(runtime, VirtualTime):
            return ()
        ports: tuple[int, ...] = (self.client, self.admin)
        if has(runtime, LocalServers):
            ports = (*ports, self.quorum, self.election)
        return tuple(port for port in ports if port)

    def with_ports_of(self, other: "Node") -> "Node":
        """Return this node with the ports of another."""
        return self._replace(
            client=other.client,
            quorum=other.quorum,
            election=other.election,
            admin=other.admin,
        )

    @property
    def voter(self) -> bool:
        """Whether the node is a voter rather than an observer."""
        return self.role == VOTER


@lru_cache(maxsize=4)  # every verdict asks each node
def _as_typed(path: str, working_dir: str) -> str:
    with suppress(ValueError):
        return Path(path).relative_to(working_dir).as_posix()
    return path


class Topology(NamedTuple):
    """The description of a lab, as stored in `lab.json`."""

    lab: str
    runtime: str  # process | docker | compose | swarm | kubernetes | sim
    nodes: tuple[Node, ...]
    base_port: int  # 0: the article's ports
    source: str  # "" when generated, else a glob of zoo.cfg files, or a project
    files: Mapping[int, str] = {}  # sid -> the article's file, for --config
    sync_limit_s: float = 10.0  # how long a silent learner counts as alive
    dynamic: bool = False  # its members can change while it runs (reconfigEnabled)
    settings: Mapping[str, str] = {}  # lines of zoo.cfg, in place of the lab's own
    left: tuple[int, ...] = ()  # ids of removed nodes, whose output is kept
    engine: str = ""  # a Docker engine's URL, or a kubeconfig context
    blind: bool = False  # a quiz: the output hides which nodes run Java
    namespace: str = ""  # on Kubernetes; "": the context's, as in earlier releases
    image: str = ""  # on Kubernetes

    @property
    def prefix(self) -> str:
        """The base name of the lab's containers, services and other resources."""
        return f"quorumlab-{self.lab}"

    @property
    def java(self) -> tuple[int, ...]:
        """The ids of the nodes that run Apache ZooKeeper."""
        return tuple(node.sid for node in self.nodes if node.impl == JAVA)

    @property
    def code_paths(self) -> dict[str, str]:
        """The paths of the student's files that `up` was given, by part."""
        return {part: path for n in self.nodes for part, path in n.code_paths.items()}

    @property
    def election_file(self) -> str:
        """The student's election, if a node runs one."""
        return self.code_file(ELECTION)

    @property
    def replication_file(self) -> str:
        """The student's Zab, if a node runs one."""
        return self.code_file(REPLICATION)

    @property
    def runs_student_code(self) -> bool:
        """Whether any node runs a student's file."""
        return bool(self.election_file or self.replication_file)

    def code_file(self, part: str) -> str:
        """Return a part's file as a user would type it, if a node runs it."""
        return next(filter(None, (node.code_file(part) for node in self.nodes)), "")

    def require_python(self, sids: Iterable[int], feature: str) -> None:
        """Raise LabError if one of these nodes runs Java, which lacks the feature."""
        if java_sids := set(sids) & set(self.java):
            raise LabError.of("java.cannot", USAGE, sid=min(java_sids), what=feature)

    @property
    def sids(self) -> tuple[int, ...]:
        """All node ids, in ascending order."""
        return tuple(node.sid for node in self.nodes)

    @property
    def voters(self) -> tuple[int, ...]:
        """The ids of the voters."""
        return tuple(node.sid for node in self.nodes if node.voter)

    @property
    def observers(self) -> tuple[int, ...]:
        """The ids of the observers."""
        return tuple(node.sid for node in self.nodes if not node.voter)

    @property
    def ports(self) -> tuple[int, ...]:
        """All ports that the lab has on this machine."""
        return tuple(p for node in self.nodes for p in node.host_ports(self.runtime))

    @property
    def connection(self) -> str:
        """The connection string for clients."""
        return ",".join(f"{n.host}:{n.client}" for n in self.nodes if n.client)

    def shares_quorum_port(self, node: Node) -> bool:
        """Return whether another node has this quorum port; only a leader binds it."""
        return sum(other.quorum == node.quorum for other in self.nodes) > 1

    def node(self, sid: int) -> Node:
        """Return the node with this id."""
        return next(node for node in self.nodes if node.sid == sid)


class LabSpec(NamedTuple):
    """The flags of `up`; None for those that were omitted."""

    nodes: int | None = None
    observers: int | None = None
    runtime: str | None = None  # as in Topology; None: docker, else process
    base_port: int | None = None
    config: str | None = None
    dynamic: bool | None = None
    settings: Mapping[str, str] | None = None  # more lines for every zoo.cfg
    impl: Sequence[str] | None = None  # as typed: 2=java
    election: str | None = None  # as typed: 1,3=server_election.py
    replication: str | None = None  # likewise

    @property
    def code_options(self) -> dict[str, str]:
        """The options that name a student's file, by part."""
        options = {ELECTION: self.election, REPLICATION: self.replication}
        return {part: value for part, value in options.items() if value is not None}


def plan(spec: LabSpec, lab: str, runtime: str, folder: Path) -> Topology:
    """Return the topology of a new lab with generated configurations."""
    voters = 3 if spec.nodes is None else spec.nodes
    roles = {
        sid: VOTER if sid <= voters else OBSERVER
        for sid in range(1, voters + (spec.observers or 0) + 1)
    }
    base_port = spec.base_port or 0
    return Topology(
        lab,
        runtime,
        _nodes(roles, base_port, folder),
        base_port,
        source="",
        sync_limit_s=_sync_timeout_s(spec.settings or {}),
        dynamic=bool(spec.dynamic),
        settings=spec.settings or {},
    )


def free_base_port(nodes: int = 3, first: int = 21_000) -> int:
    """Return a base port at which a temporary lab finds all its ports free."""
    last = 31_000  # below the ports that systems hand out
    for base_port in range(first, last, 400):
        topology = plan(LabSpec(nodes, base_port=base_port), "", "process", Path())
        if not any(map(is_port_in_use, topology.ports)):
            return base_port
    raise LabError.of("port.none", ENVIRONMENT, first=first, last=last)


def _sync_timeout_s(settings: Mapping[str, str]) -> float:
    try:
        tick_ms = int(settings.get("tickTime", TICK_MS))
        return tick_ms * int(settings.get("syncLimit", SYNC_LIMIT)) / 1000
    except ValueError:  # the server's own parser will refuse the file, and say why
        return _sync_timeout_s({})


def with_roles(topology: Topology, roles: Mapping[int, str], folder: Path) -> Topology:
    """Return the topology with these members; existing ones keep ports and data."""
    existing = {node.sid: node for node in topology.nodes}
    planned = _nodes(roles, topology.base_port, folder)
    host = topology.nodes[0].host
    nodes = [
        existing.get(n.sid, n._replace(host=host))._replace(role=n.role)
        for n in planned
    ]
    removed_sids = {*topology.left, *topology.sids} - {*roles}
    return topology._replace(nodes=tuple(nodes), left=tuple(sorted(removed_sids)))


def _nodes(roles: Mapping[int, str], base_port: int, folder: Path) -> tuple[Node, ...]:
    first_ports = _first_ports(base_port, max(roles))
    nodes = []
    for sid, role in sorted(roles.items()):
        client, quorum, election, admin = (first + sid - 1 for first in first_ports)
        data_dir = str(folder / f"n{sid}" / "data")
        nodes.append(Node(sid, role, client, quorum, election, admin, data_dir))
    return tuple(nodes)


def _first_ports(base_port: int, count: int) -> tuple[int, ...]:
    first_ports: tuple[int, ...] = _DEFAULT_PORTS
    if base_port:
        first_ports = tuple(base_port + _PORT_BLOCK_SIZE * step for step in range(4))
    if count > _PORT_BLOCK_SIZE or first_ports[-1] + count > 65536:
        raise LabError.of("port.range", USAGE, port=base_port, count=count)
    return first_ports


class Difference(NamedTuple):
    """A flag of `up` that contradicts an existing lab."""

    flag: str
    has: object
    wants: object

    @property
    def is_set(self) -> bool:
        """Whether the lab has a value for this flag; zero observers are a value."""
        return bool(self.has) or self.flag == "observers"

    @property
    def text(self) -> Text:
        """The sentence that gives both values."""
        return Text("diff" if self.is_set else "diff.unset", self._asdict())


def differences(spec: LabSpec, existing: Topology) -> list[Difference]:
    """Return how the spec differs from an existing lab, ignoring omitted flags."""
    requested = {
        "nodes": (spec.nodes, len(existing.voters)),
        "observers": (spec.observers, len(existing.observers)),
        "runtime": (spec.runtime, existing.runtime),
        "base-port": (spec.base_port, existing.base_port),
        "config": (spec.config, existing.source),
        "dynamic": (spec.dynamic, existing.dynamic),
        "settings": (spec.settings, existing.settings),
    }
    return [
        Difference(flag, old, new)
        for flag, (new, old) in requested.items()
        if new is not None and new != old
    ]


def check_ports(topology: Topology) -> None:
    """Refuse a plan in which two listeners want the same port."""
    owners: dict[int, str] = {}
    for node in topology.nodes:
        for kind in ("client", "quorum", "election", "admin"):
            port = getattr(node, kind)
            name = f"n{node.sid} {kind}"
            is_shared = kind == "quorum" and topology.shares_quorum_port(node)
            if port and port in owners and not is_shared:
                params = {"port": port, "one": owners[port], "other": name}
                hint = "port.twice.admin" if kind == "admin" else "port.twice.hint"
                raise LabError.of("port.twice", ENVIRONMENT, hint, **params)
            owners[port] = name


def to_json(topology: Topology, indent: int | None = None) -> str:
    """Serialize a topology as JSON, in the oldest format that can hold it."""
    document = topology._asdict()
    document["nodes"] = [node._asdict() for node in topology.nodes]
    if REPLICATION in topology.code_paths:
        return json.dumps({"v": FORMAT_VERSION, **document}, indent=indent)
    for node in document["nodes"]:
        del node["replication_path"]
    if ELECTION in topology.code_paths:
        return json.dumps({"v": 4, **document}, indent=indent)
    for node in document["nodes"]:
        del node["election_path"]
    if topology.namespace:
        return json.dumps({"v": 3, **document}, indent=indent)
    del document["namespace"], document["image"]
    if any(node.distribution for node in topology.nodes):
        return json.dumps({"v": 2, **document}, indent=indent)
    del document["blind"]
    for node in document["nodes"]:
        del node["impl"], node["distribution"]
    return json.dumps({"v": 1, **document}, indent=indent)


def from_json(text: str) -> Topology:
    """Parse a topology; ValueError, KeyError or TypeError if it is invalid."""
    document = json.loads(text)
    if (version := document.pop("v")) > FORMAT_VERSION:
        raise newer_format_error("lab.json", version, FORMAT_VERSION)
    document["nodes"] = tuple(Node(**node) for node in document["nodes"])
    document["left"] = tuple(document.get("left", ()))
    document["files"] = {int(sid): name for sid, name in document["files"].items()}
    return Topology(**document)


def save(topology: Topology, folder: Path) -> None:
    """Write `lab.json` atomically."""
    folder.mkdir(parents=True, exist_ok=True)
    write_atomically(folder / "lab.json", to_json(topology, indent=1).encode())


def load(folder: Path) -> Topology | None:
    """Read `lab.json`; None if there is no lab in this folder."""
    path = folder / "lab.json"
    try:
        return from_json(path.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return None
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        why = error if isinstance(error, ValueError) else repr(error)  # not a bare key
        params = {"path": path, "folder": folder, "name": folder.name, "why": why}
        has_run_files = any(folder.glob("n*/run.json"))
        hint = "lab.unreadable.files" if has_run_files else "lab.unreadable.engine"
        if (folder / "sim").is_dir():
            hint = "lab.unreadable.sim"
        if not is_ours(folder):
            hint = "lab.unreadable.foreign"
        raise LabError.of("lab.unreadable", ENVIRONMENT, hint, **params) from error
