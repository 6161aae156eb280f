"""Stores the files that each server was started with, in `nN/started.json`.

A server reads its files once, so they may have been edited since. The record has one
entry for each change, because a Java server's log is read again for all of its runs.
"""

import json
from collections.abc import Iterable
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.system.atomic import write_atomically
from labctl.base.system.small_files import read_file
from labctl.core.config.server_config import (
    ServerConfig,
    edited_hosts,
    has_same_part,
    parse_config,
)
from labctl.core.config.server_files import ServerFile, ServerFiles
from labctl.core.config.topology import Topology

_FILE = "started.json"


class Start(NamedTuple):
    """The files that a server has been started with since some time."""

    at_ms: float
    files: ServerFiles
    copy: str  # the lab's zoo.cfg when labctl last started the server

    @property
    def config(self) -> ServerConfig | None:
        """The settings in these files, if they have any."""
        return parse_config(self.files)


def read_starts(node_folder: Path) -> tuple[Start, ...]:
    """Return a server's starts, oldest first."""
    return _decode(_read(node_folder, _FILE))


def last_start(node_folder: Path) -> Start | None:
    """Return the files of a server's present or last run, if they are known."""
    starts = read_starts(node_folder)
    return starts[-1] if starts else None


def started_configs(lab_folder: Path, sids: Iterable[int]) -> dict[int, ServerConfig]:
    """Return the settings of these servers' present or last runs, where known."""
    configs = {}
    for sid in sorted(sids):
        if config := _last_config(_read(lab_folder, f"n{sid}/{_FILE}")):
            configs[sid] = config
    return configs


def may_reconfigure(topology: Topology, lab_folder: Path) -> bool:
    """Return whether the servers have reconfigEnabled, whoever wrote their files."""
    configs = started_configs(lab_folder, topology.sids).values()
    return topology.dynamic or any(config.is_dynamic for config in configs)


def add_start(node_folder: Path, start: Start) -> None:
    """Record a start, unless its files are those of the last one."""
    starts = read_starts(node_folder)
    if starts and starts[-1]._replace(at_ms=start.at_ms) == start:
        return
    document = [_encode(entry) for entry in (*starts, start)]
    with suppress(OSError):  # a server may start on a full disk, and say so itself
        write_atomically(node_folder / _FILE, json.dumps(document).encode())


def _encode(start: Start) -> dict[str, Any]:
    files = start.files
    return {
        "at_ms": start.at_ms,
        "configs": files.configs,
        "myid": files.myid,
        "source": files.source and str(files.source),
        "copy": start.copy,
    }


def _read(folder: Path, name: str) -> bytes:
    try:
        return read_file(folder, name)
    except OSError:
        return b""


@lru_cache(maxsize=256)
def _decode(data: bytes) -> tuple[Start, ...]:
    """Parse the file; a missing or damaged one has no starts."""
    starts = []
    try:
        for entry in json.loads(data):
            configs = tuple(ServerFile(*file) for file in entry["configs"])
            source = Path(entry["source"]) if entry["source"] else None
            files = ServerFiles(configs, ServerFile(*entry["myid"]), source)
            starts.append(Start(entry["at_ms"], files, entry["copy"]))
    except (ValueError, KeyError, TypeError):
        return ()
    return tuple(starts)


@lru_cache(maxsize=256)
def _last_config(data: bytes) -> ServerConfig | None:
    starts = _decode(data)
    config = starts[-1].config if starts else None
    if config is None:
        return None
    first = starts[0].config
    if first is None or first is config:
        return config._replace(is_original=first is config)
    hosts = edited_hosts(first, config)
    is_original = has_same_part(first, config) and not hosts
    return config._replace(is_original=is_original, edited_hosts=hosts)
