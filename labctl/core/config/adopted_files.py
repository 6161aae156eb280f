"""Write a node's copy of a user's own `zoo.cfg` and data, and say what differs.

A replaced line stays in the copy as a comment, above the line that replaces it.
"""

import shutil
from collections.abc import Iterator, Mapping
from pathlib import Path

from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.ports import LOOPBACK
from labctl.core.config.adopt import (
    DEFAULT_ADMIN_PORT,
    admin_port,
    client_port,
    files_of,
    is_remote,
    moved_optional_ports,
    optional_ports,
)
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.config.config_files import (
    OPTIONAL_ADDRESS_KEYS,
    escape,
    lab_lines,
    missing_defaults,
    optional_address_lines,
    write_node,
)
from labctl.core.config.own_files import (
    ConfigFile,
    folder_with,
    read_properties,
    working_folder,
)
from labctl.core.config.server_ids import WILDCARD_HOSTS, read_my_id
from labctl.core.config.topology import Node, Topology
from node.config.java_rules import is_integer
from node.members.members import OBSERVER, ServerSpec

_LAB_KEY_PREFIX = "quorumlab."  # keys and files that only our node knows
_KEY_STORE_SUFFIXES = ("Store.location", "Store.passwordPath")
_OPTIONAL_NUMBER_KEYS = ("snapCount", "preAllocSize", "globalOutstandingLimit")


def write_adopted_node(topology: Topology, node: Node, folder: Path) -> None:
    """Write a node's zoo.cfg and myid; a new node also gets a copy of its data."""
    log_dir = ""
    if (folder / "zoo.cfg").exists():
        # The log stays where it is: older releases left it in the user's dataLogDir.
        log_dir = read_properties(folder / "zoo.cfg").settings.get("dataLogDir", "")
    else:
        for source in copied_folders(topology, node.sid, files_of(topology)[node.sid]):
            _copy_files(source / "version-2", Path(node.data_dir, "version-2"))
    events = str(folder / "events.jsonl")
    write_node(folder, node, adopted_cfg(topology, node, events, log_dir))


def adopted_cfg(topology: Topology, node: Node, events: str, log_dir: str = "") -> str:
    """Return the file with the lab's lines added and replaced ones commented out."""
    files = files_of(topology)
    file = files[node.sid]
    overrides = _overrides(file, node, log_dir) | _member_lines(topology, node, files)
    moved_ports = moved_optional_ports(topology, files)[node.sid]
    overrides |= {key: str(port) for key, port in moved_ports.items()}
    overrides |= _key_store_paths(file)
    lines = []
    for text, key in file.lines:
        if key in overrides and overrides[key] != file.settings.get(key, ""):
            lines += [f"# {part}" for part in text.split("\n")]
            if (value := overrides[key]) is not None:
                lines.append(f"{key}={escape(value)}")
        else:
            lines.append(text)
    added_lines = [
        *([f"clientPortAddress={LOOPBACK}"] if "clientPort" in file.settings else []),
        f"admin.serverAddress={LOOPBACK}",
        *lab_lines(topology.lab, escape(events)),
    ]
    if node.admin:
        added_lines.append(f"admin.serverPort={node.admin}")
    added_lines += [f"{key}={port}" for key, port in moved_ports.items()]
    added_lines += optional_address_lines(file.settings)
    lines.append("# added by labctl")
    file_keys = {key for key in file.settings if not key.startswith(_LAB_KEY_PREFIX)}
    lines += missing_defaults(added_lines, file_keys)
    return "\n".join(lines) + "\n"


def _overrides(file: ConfigFile, node: Node, log_dir: str) -> dict[str, str | None]:
    """Return the values that keys must have if the file sets them; None drops one."""
    overrides: dict[str, str | None] = {
        "clientPort": str(node.client),
        "clientPortAddress": LOOPBACK,
        "admin.serverAddress": LOOPBACK,
        **dict.fromkeys(OPTIONAL_ADDRESS_KEYS.values(), LOOPBACK),
        "quorumListenOnAllIPs": "false",
        "dynamicConfigFile": None,  # its lines follow
    }
    if node.owns_data:
        overrides |= {"dataDir": node.data_dir, "dataLogDir": log_dir or node.data_dir}
    if node.admin:
        overrides |= {"admin.enableServer": "true", "admin.serverPort": str(node.admin)}
    left_by_a_lab = [key for key in file.settings if key.startswith(_LAB_KEY_PREFIX)]
    return overrides | dict.fromkeys([*left_by_a_lab, *_ignored_keys(file)])


def _key_store_paths(file: ConfigFile) -> dict[str, str]:
    """Make the key stores' paths absolute, since a node runs in the lab's folder."""
    paths = {}
    for key, name in file.settings.items():
        if not key.endswith(_KEY_STORE_SUFFIXES):
            continue
        if folder := folder_with(file.path, Path(name)):
            paths[key] = str(folder / name)
    return paths


def _ignored_keys(file: ConfigFile) -> Iterator[str]:
    """Yield the keys with a value that Java ignores, but our node would refuse."""
    if file.settings.get("skipACL", "no") not in ("yes", "no"):
        yield "skipACL"
    for key in _OPTIONAL_NUMBER_KEYS:
        if not is_integer(file.settings.get(key, "0"), bits=64):
            yield key


def _member_lines(
    topology: Topology, node: Node, files: Mapping[int, ConfigFile]
) -> dict[str, str | None]:
    """Return the `server.N` lines that must change in this node's file."""
    lines: dict[str, str | None] = {}
    for sid, listed in files[node.sid].members().items():
        if sid not in files and listed.role != OBSERVER:
            params = {"nodes": (sid,), "name": topology.lab}
            raise LabError.of("config.grown", CONFLICT, "up.conflict.hint", **params)
        if sid not in topology.sids:  # it was removed, or is an observer without a file
            lines[f"server.{sid}"] = None
            continue
        moved = _moved(listed, topology.node(sid))
        has_wildcard = any(item.host in WILDCARD_HOSTS for item in moved.addresses)
        if sid == node.sid and has_wildcard:  # it would listen there
            moved = moved._replace(host=LOOPBACK, more=())
        if moved != listed:
            lines[f"server.{sid}"] = moved.describe()
    return lines


def _moved(listed: ServerSpec, node: Node) -> ServerSpec:
    """Return a `server.N` line with the address that the node has in the lab."""
    moved = listed._replace(quorum_port=node.quorum, election_port=node.election)
    if any(is_remote(address.host) for address in listed.addresses):
        moved = moved._replace(host=LOOPBACK, more=())
    if listed.client_port:
        moved = moved._replace(client_host=LOOPBACK, client_port=node.client)
    if listed.secure_port:
        moved = moved._replace(secure_host=LOOPBACK)
    return moved


def copied_folders(topology: Topology, sid: int, file: ConfigFile) -> list[Path]:
    """Return the user's dataDir and dataLogDir, if the node starts from their data."""
    data_dir = file.settings["dataDir"]
    folder = working_folder(file.path, data_dir)
    if folder is None or has(topology.runtime, VirtualTime):
        return []
    if not topology.node(sid).owns_data:  # it runs on the originals
        return []
    if read_my_id(folder / data_dir / "myid") != sid:
        return []
    names = [data_dir, file.settings.get("dataLogDir") or data_dir]
    return [folder / name for name in dict.fromkeys(names)]


def _copy_files(source: Path, target: Path) -> None:
    for path in sorted(source.iterdir()) if source.is_dir() else []:
        if path.is_file() and not path.name.startswith(_LAB_KEY_PREFIX):
            target.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target / path.name)


def adoption_notes(topology: Topology) -> Iterator[Text]:
    """Say where the lab departs from the files, and what they cannot survive."""
    files = files_of(topology)
    members = files[topology.sids[0]].members()
    hosts = [s.host for file in files.values() for s in file.members().values()]
    if remote_hosts := sorted(set(filter(is_remote, hosts))):
        yield Text("plan.hosts", {"hosts": ", ".join(remote_hosts)})
    if moved := [n.sid for n in topology.nodes if _has_other_ports(n, files[n.sid])]:
        yield Text("plan.ports-moved", {"nodes": tuple(moved)})
    yield from _optional_port_notes(topology, files)
    if _disagree_about_ports(files):
        yield Text("plan.own-lines")
    if not remote_hosts:
        yield from _admin_note(topology, files)
    if keys := sorted({key for file in files.values() for key in _ignored_keys(file)}):
        yield Text("plan.ignored", {"keys": ", ".join(keys)})
    if absent := members.keys() - files.keys():
        yield Text("plan.left-out", {"nodes": tuple(sorted(absent))})
    if len(topology.voters) == 2:
        yield Text("plan.two-voters")
    folders = [
        p for sid in topology.sids for p in copied_folders(topology, sid, files[sid])
    ]
    if folders:
        yield Text("plan.copied", {"folders": ", ".join(map(str, folders))})


def _optional_port_notes(
    topology: Topology, files: Mapping[int, ConfigFile]
) -> Iterator[Text]:
    moved = moved_optional_ports(topology, files)
    tls_only = {}
    for node in topology.nodes:
        for key, port in moved[node.sid].items():
            yield Text("plan.port-moved", {"sid": node.sid, "key": key, "port": port})
        if not node.client:
            file = files[node.sid]
            ports = optional_ports(file) | moved[node.sid]
            listed_port = file.members()[node.sid].secure_port
            tls_only[node.sid] = ports.get("secureClientPort", listed_port)
    if addresses := ",".join(f"{LOOPBACK}:{p}" for p in tls_only.values() if p):
        yield Text("plan.tls-only", {"nodes": tuple(tls_only), "addresses": addresses})


def _has_other_ports(node: Node, file: ConfigFile) -> bool:
    own = file.members()[node.sid]
    in_file = (client_port(node.sid, file), own.quorum_port, own.election_port)
    return (node.client, node.quorum, node.election) != in_file


def _disagree_about_ports(files: Mapping[int, ConfigFile]) -> bool:
    servers = [server for file in files.values() for server in file.members().values()]
    ports = {(s.sid, s.quorum_port, s.election_port) for s in servers}
    return len(ports) > len({server.sid for server in servers})


def _admin_note(topology: Topology, files: Mapping[int, ConfigFile]) -> Iterator[Text]:
    wanted = [admin_port(files[sid]) for sid in topology.sids]
    chosen = [node.admin for node in topology.nodes]
    lost = [old for old, new in zip(wanted, chosen, strict=True) if old not in (0, new)]
    if not lost:
        return
    port = lost[0]
    params = {
        "port": port,
        "n": wanted.count(port),
        "ports": ", ".join(str(port) for port in chosen if port),
    }
    if wanted.count(port) == 1:
        yield Text("plan.admin-taken", params)
    elif port == DEFAULT_ADMIN_PORT:
        yield Text("plan.admin-default", params)
    else:
        yield Text("plan.admin-shared", params)
