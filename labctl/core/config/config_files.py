"""Turn a topology into files: `zoo.cfg` and `myid` for each node."""

import base64
import hashlib
from collections.abc import Container, Mapping
from pathlib import Path

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.system.atomic import write_atomically
from labctl.base.system.ports import LOOPBACK
from labctl.core.config.capabilities import (
    Containers,
    EngineProvisioning,
    OwnBridge,
    has,
)
from labctl.core.config.fault_ledger import token
from labctl.core.config.lab_configs import config_bytes
from labctl.core.config.topology import (
    INIT_LIMIT,
    SYNC_LIMIT,
    TICK_MS,
    Node,
    Topology,
)
from labctl.core.files.ownership import remove_files
from node import VERSION
from node.config.config_keys import JVM_PREFIX
from node.config.dynamic_files import with_members
from node.config.properties import PropertiesError, decode_settings, parse_properties
from node.members.members import ServerSpec

# What `labctl up` builds.  Without a host, the name would mean one on Docker Hub.
IMAGE = f"localhost/quorumlab/node:{VERSION}"
# Inside every container: the ports, and the files.
CONTAINER_CLIENT, CONTAINER_ADMIN = 2181, 8080
CONTAINER_QUORUM, CONTAINER_ELECTION = 2888, 3888
CONTAINER_CONFIG, CONTAINER_MYID = "/conf/zoo.cfg", "/data/myid"
VOLUME_EVENTS = "/data/events.jsonl"

# Settings that depend on where a node runs: folders, ports and addresses.
PER_NODE_KEYS = (
    "dataDir clientPort clientPortAddress peerType dynamicConfigFile"
    " admin.serverPort admin.serverAddress"
).split()
# A setting that opens a further port, and the setting for that port's address.
OPTIONAL_ADDRESS_KEYS = {
    "secureClientPort": "secureClientPortAddress",
    "metricsProvider.className": "metricsProvider.httpHost",
}
PER_NODE_PREFIXES = ("server.", "quorumlab.")
_SUPER_DIGEST_KEY = "DigestAuthenticationProvider.superDigest"


def zoo_cfg(topology: Topology, node: Node, folder: Path, members: str = "") -> str:
    """Return the zoo.cfg of a node, as a process or in a container.

    `folder` is the lab's. `members` replace those of the topology.
    """
    settings = topology.settings.items()
    overrides = {key.removeprefix(JVM_PREFIX): value for key, value in settings}
    if has(topology.runtime, Containers):
        node = node._replace(
            data_dir="/data", client=CONTAINER_CLIENT, admin=CONTAINER_ADMIN
        )
        addresses = []
        has_own_volume = has(topology.runtime, EngineProvisioning)
        events = VOLUME_EVENTS if has_own_volume else "stderr"
        if has(topology.runtime, OwnBridge):
            # `docker network connect` may give a running server another address.
            addresses = ["quorumListenOnAllIPs=true"]
    else:
        addresses = [f"clientPortAddress={LOOPBACK}", f"admin.serverAddress={LOOPBACK}"]
        addresses += optional_address_lines(overrides)
        events = str(folder / f"n{node.sid}/events.jsonl")
    defaults = [
        f"tickTime={TICK_MS}",
        f"initLimit={INIT_LIMIT}",
        f"syncLimit={SYNC_LIMIT}",
        f"dataDir={escape(node.data_dir)}",
        f"clientPort={node.client}",
    ]
    if not (node.voter or topology.dynamic):
        defaults.append("peerType=observer")
    defaults += [*addresses, f"admin.serverPort={node.admin}"]
    lines = [
        *missing_defaults(defaults, overrides),
        *(f"{key}={escape(value)}" for key, value in overrides.items()),
        *(server_line(topology, peer) for peer in topology.nodes),
        *(_reconfig_lines(folder) if topology.dynamic else ()),
        *missing_defaults(lab_lines(topology.lab, escape(events)), overrides),
    ]
    text = "\n".join(lines) + "\n"
    return with_members(text, members) if members else text


def optional_address_lines(settings: Mapping[str, str]) -> list[str]:
    """Return the lines that keep the TLS and metrics ports, if any, on loopback."""
    return [
        f"{address_key}={LOOPBACK}"
        for key, address_key in OPTIONAL_ADDRESS_KEYS.items()
        if settings.get(key, "0") != "0"
    ]


def missing_defaults(lines: list[str], keys: Container[str]) -> list[str]:
    """Return the lines of a zoo.cfg, except those that set one of these keys."""
    return [line for line in lines if line.partition("=")[0] not in keys]


def lab_lines(lab: str, events: str) -> list[str]:
    """Return the lines that every node of a lab gets; Java ZooKeeper ignores them."""
    return [
        "4lw.commands.whitelist=*",
        f"quorumlab.lab={lab}",
        f"quorumlab.events={events}",
    ]


def server_line(topology: Topology, node: Node) -> str:
    """Return a node's line `server.N=…`.

    With dynamic membership it also names the client port, which clients read to
    discover servers.
    """
    server = server_spec(topology, node)
    if topology.dynamic:
        return f"server.{node.sid}={server.describe()}"
    ports = f"{server.quorum_port}:{server.election_port}"
    observer_suffix = "" if node.voter else ":observer"
    return f"server.{node.sid}={server.host}:{ports}{observer_suffix}"


def server_spec(topology: Topology, node: Node) -> ServerSpec:
    """Return a node's addresses and role, as the other servers know them."""
    if has(topology.runtime, Containers):
        host = f"n{node.sid}"
        ports = (CONTAINER_QUORUM, CONTAINER_ELECTION)
        client = ("0.0.0.0", CONTAINER_CLIENT)
    else:
        # Followers all serve observers on the same port, so each needs an address.
        shares_port = "observerMasterPort" in topology.settings
        host = f"127.0.0.{node.sid}" if shares_port else LOOPBACK
        ports = (node.quorum, node.election)
        client = (LOOPBACK, node.client)
    return ServerSpec(node.sid, host, *ports, node.role, *client)


def escape(text: str) -> str:
    """Return the text as a value of Java's properties format."""
    return text.replace("\\", "\\\\")


def write_node(folder: Path, node: Node, config: str) -> None:
    """Write one node's `zoo.cfg` and `myid`, and remove files left by a reconfig."""
    folder.mkdir(parents=True, exist_ok=True)
    remove_files(folder.parent, only=rf"n{node.sid}/zoo\.cfg\.")
    write_atomically(folder / "zoo.cfg", config.encode())
    ensure_my_id(node)


def ensure_my_id(node: Node) -> None:
    """Write a node's `myid` if it has none."""
    data = Path(node.data_dir)
    data.mkdir(parents=True, exist_ok=True)
    if not (data / "myid").exists():
        write_atomically(data / "myid", f"{node.sid}\n".encode())


def write_container_config(
    folder: Path, topology: Topology, sid: int, members: str = ""
) -> None:
    """Write the `zoo.cfg` that is sent to the node's container."""
    node_folder = folder / f"n{sid}"
    node_folder.mkdir(parents=True, exist_ok=True)
    text = zoo_cfg(topology, topology.node(sid), folder, members)
    write_atomically(node_folder / "zoo.cfg", text.encode())


def ensemble_settings(folder: Path, sid: int) -> dict[str, str]:
    """Return a node's zoo.cfg without its local settings; `folder` is the lab's."""
    path = folder / f"n{sid}" / "zoo.cfg"
    try:
        properties = parse_properties(decode_settings(config_bytes(path)))
    except (OSError, PropertiesError) as error:
        params = {"path": path, "why": error}
        hint = "lab.unreadable.cfg"
        raise LabError.of("lab.unreadable", ENVIRONMENT, hint, **params) from error
    return {
        setting.key: setting.value
        for setting in properties
        if setting.key not in (*PER_NODE_KEYS, "dataLogDir", _SUPER_DIGEST_KEY)
        and not setting.key.startswith(PER_NODE_PREFIXES)
    }


def _reconfig_lines(folder: Path) -> list[str]:
    """Return the zoo.cfg lines that let labctl reconfig as the superuser."""
    credentials = f"super:{token(folder)}".encode("ascii")
    digest = base64.b64encode(hashlib.sha1(credentials).digest()).decode()  # noqa: S324  (ZooKeeper's)
    return ["reconfigEnabled=true", f"{_SUPER_DIGEST_KEY}=super:{digest}"]
