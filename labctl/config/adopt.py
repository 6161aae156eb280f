r"""Build a lab from existing `zoo.cfg` files, one for each server.

Every line of the files is kept, with two overrides for this machine: a data folder that
cannot exist here (`D:\\zookeeper\\data1` without a D:) is mapped below the lab's
folder, and the ports are bound to the loopback only.
"""

import glob
import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from labctl.config.config_files import escape, lab_lines, missing_defaults
from labctl.config.topology import LabSpec, Node, Topology
from labctl.errors import NO_MATCH, USAGE, LabError
from labctl.i18n.text import Text
from labctl.shipped import SHIPPED
from labctl.system.ports import LOOPBACK
from node.config import ConfigError, UnsupportedConfigError, load_config
from node.members import parse_server
from node.properties import decode_settings

_SETTING = re.compile(r"^\s*([^\s=:#!]+)\s*[=:]\s*(.*?)\s*$")
_WINDOWS_PATH = re.compile(r"^[A-Za-z]:[\\/]|\\")
_LAB_KEY_PREFIX = "quorumlab."  # keys that only our node knows


class _ConfigFile(NamedTuple):
    path: Path
    lines: tuple[str, ...]
    settings: Mapping[str, str]


def adopt(spec: LabSpec, lab: str, folder: Path) -> Topology:
    """Build a lab topology from existing zoo.cfg files."""
    files = [_read(path) for path in matches(spec.config or "")]
    nodes = [_node_from_file(file, folder) for file in files]
    sids = [node.sid for node in nodes]
    if len(set(sids)) != len(sids):
        raise _config_error(files[-1].path, Text("config.same-id"))
    if missing := _members(files[0]).keys() - set(sids):
        message = Text("config.no-file", {"nodes": tuple(missing)})
        raise _config_error(files[0].path, message)
    order = sorted(zip(nodes, files, strict=True), key=lambda pair: pair[0].sid)
    tick_ms = _int_setting(files[0].settings, "tickTime", 3000)
    return Topology(
        lab=lab,
        runtime="process",
        nodes=tuple(node for node, _ in order),
        base_port=0,
        source=spec.config or "",
        files={node.sid: str(file.path.absolute()) for node, file in order},
        sync_limit_s=tick_ms * _int_setting(files[0].settings, "syncLimit", 5) / 1000,
    )


def matches(pattern: str) -> list[Path]:
    """Expand the pattern as a shell would; LabError if nothing matches."""
    bundled_pattern = str(SHIPPED / pattern)  # the article's files work from any folder
    names = sorted(glob.glob(pattern) or glob.glob(bundled_pattern))  # noqa: PTH207  (absolute)
    if not names:
        raise LabError.of("config.no-match", NO_MATCH, glob=pattern)
    return [Path(name) for name in names]


def adopted_cfg(topology: Topology, node: Node, events: str) -> str:
    """Return the file with the lab's lines added and replaced ones commented out."""
    file = _read(Path(topology.files[node.sid]))
    overrides = _overrides(file, node)
    lines = []
    for line in file.lines:
        setting = _SETTING.match(line)
        if setting and setting[1] in overrides:
            lines += [f"# {line}", f"{setting[1]}={overrides[setting[1]]}"]
        elif setting and setting[1].startswith(_LAB_KEY_PREFIX):  # left by another lab
            lines.append(f"# {line}")
        else:
            lines.append(line)
    added_lines = [
        *([f"clientPortAddress={LOOPBACK}"] if "clientPort" in file.settings else []),
        f"admin.serverAddress={LOOPBACK}",
        *lab_lines(topology.lab, escape(events)),
    ]
    lines.append("# added by labctl")
    file_keys = {key for key in file.settings if not key.startswith(_LAB_KEY_PREFIX)}
    lines += missing_defaults(added_lines, file_keys)
    return "\n".join(lines) + "\n"


def _overrides(file: _ConfigFile, node: Node) -> dict[str, str]:
    """Return the settings that must be overridden on this machine.

    If the node's own `server.N` line has a client address, it becomes the loopback.
    """
    replacements = {"dataDir": escape(node.data_dir)} if node.owns_data else {}
    key = f"server.{node.sid}"
    server = parse_server(file.settings[key])
    if server and server.client_port and "clientPortAddress" not in file.settings:
        loopback_server = server._replace(client_host=LOOPBACK, secure_host=LOOPBACK)
        replacements[key] = loopback_server.describe()
    return replacements


def check(path: Path) -> None:
    """Validate a configuration with the node's own parser before starting it."""
    try:
        load_config(str(path))
    except ConfigError as error:
        key = "not-here" if isinstance(error, UnsupportedConfigError) else "refused"
        reason = Text(f"doctor.{key}", {"why": str(error)})
        raise LabError(reason, Text(f"doctor.{key}.repair"), USAGE) from error


def _read(path: Path) -> _ConfigFile:
    """Read a zoo.cfg, inlining the members from its dynamicConfigFile."""
    try:
        lines = tuple(decode_settings(path.read_bytes()).splitlines())
    except (OSError, UnicodeDecodeError) as error:
        raise _config_error(path, Text("as-is", {"text": str(error)})) from error
    settings = {match[1]: match[2] for match in map(_SETTING.match, lines) if match}
    if dynamic := settings.pop("dynamicConfigFile", ""):
        members = _read(_dynamic_file(path, dynamic))
        pattern = re.compile(r"\s*dynamicConfigFile\b")
        lines = tuple(f"# {line}" if pattern.match(line) else line for line in lines)
        lines += members.lines
        settings |= members.settings
    return _ConfigFile(path, lines, settings)


def _dynamic_file(path: Path, name: str) -> Path:
    """Find the dynamic configuration file: as named, or next to the zoo.cfg."""
    for candidate in (Path(name), path.parent / name):
        if candidate.is_file():
            return candidate
    raise _config_error(path, Text("doctor.dynamic-missing", {"path": name}))


def _node_from_file(file: _ConfigFile, folder: Path) -> Node:
    data_dir = file.settings.get("dataDir", "").replace("\\\\", "\\")
    if not data_dir:
        raise _config_error(file.path, Text("doctor.no-data-dir"))
    members = _members(file)
    sid = _sid(file, data_dir, members)
    server = parse_server(line := members.get(sid, ""))
    if server is None:
        params = {"key": f"server.{sid}", "value": line}
        raise _config_error(file.path, Text("doctor.server-line", params))
    observer = "observer" in (server.role, file.settings.get("peerType", "").lower())
    must_relocate = _must_relocate(data_dir)
    return Node(
        sid=sid,
        role="observer" if observer else "participant",
        client=_int_setting(file.settings, "clientPort", server.client_port),
        quorum=server.quorum_port,
        election=server.election_port,
        admin=_admin_port(file.settings),
        data_dir=str(folder / f"n{sid}" / "data") if must_relocate else data_dir,
        owns_data=must_relocate,
    )


def _members(file: _ConfigFile) -> dict[int, str]:
    """Return the values of the `server.N` lines, by N."""
    return {
        int(key.removeprefix("server.")): value
        for key, value in file.settings.items()
        if re.fullmatch(r"server\.\d+", key)
    }


def _must_relocate(data_dir: str) -> bool:
    """Return whether dataDir must move: it is relative, or its drive is missing."""
    if os.name != "nt" and _WINDOWS_PATH.search(data_dir):
        return True
    path = Path(data_dir)
    return not (path.is_absolute() and os.path.isdir(path.anchor))  # noqa: PTH112  (never raises)


def _sid(file: _ConfigFile, data_dir: str, members: Mapping[int, str]) -> int:
    """Return a config's server id: its myid, or else the number in its paths."""
    myid = Path(data_dir) / "myid"
    if not _must_relocate(data_dir) and myid.is_file():
        return int(myid.read_text(encoding="ascii").strip())
    for name in (file.path.stem, data_dir):
        number = re.search(r"(\d+)$", name)
        if number and int(number[1]) in members:
            return int(number[1])
    raise _config_error(file.path, Text("config.whose"))


def _admin_port(settings: Mapping[str, str]) -> int:
    """Return the AdminServer's port; 0 if it is disabled."""
    if settings.get("admin.enableServer") == "false":
        return 0
    return _int_setting(settings, "admin.serverPort", 8080)


def _int_setting(settings: Mapping[str, str], key: str, default: int) -> int:
    text = settings.get(key, "")
    return int(text) if text.isdecimal() else default


def _config_error(path: Path, why: Text) -> LabError:
    return LabError.of("config.bad", USAGE, path=path, why=why)
