"""Finds the settings in which a lab differs from one that plain `up` would start."""

from collections.abc import Iterator, Mapping
from pathlib import Path

from labctl.core.config import topology as plans
from labctl.core.config.adopt import files_of
from labctl.core.config.adopted_files import copied_folders
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.config.config_files import (
    OPTIONAL_ADDRESS_KEYS,
    PER_NODE_KEYS,
    PER_NODE_PREFIXES,
)
from labctl.core.config.own_files import read_config_file
from labctl.core.config.topology import Topology

# Any setting that is not listed here may change what the servers do.
_HARMLESS_PREFIXES = (
    *PER_NODE_KEYS,
    *PER_NODE_PREFIXES,
    *OPTIONAL_ADDRESS_KEYS.values(),
    *("dataLogDir", "quorumListenOnAllIPs", "reconfigEnabled"),
    *("4lw.", "admin.", "autopurge.", "metricsProvider."),
)
_USUAL_VALUES = {
    "tickTime": str(plans.TICK_MS),
    "initLimit": str(plans.INIT_LIMIT),
    "syncLimit": str(plans.SYNC_LIMIT),
    "maxClientCnxns": "60",  # ZooKeeper's default, which many files repeat
}


def custom_settings(topology: Topology, folder: Path) -> tuple[str, ...]:
    """Return the keys of a new lab's own settings; their values may be passwords.

    Other server ids count as `server.N`, and data from before as `dataDir`. The
    settings of `--patient` do not count, since a recording has that option.
    """
    keys = {
        key
        for settings in _settings(topology, folder)
        for key, value in settings.items()
        if value != _USUAL_VALUES.get(key) and not key.startswith(_HARMLESS_PREFIXES)
    }
    if plans.PATIENT_SETTINGS.items() <= topology.settings.items():
        keys -= plans.PATIENT_SETTINGS.keys()
    for usual_sid, sid in enumerate(topology.voters + topology.observers, start=1):
        if sid != usual_sid:
            keys.add(f"server.{sid}")
    if topology.files and _has_earlier_data(topology):
        keys.add("dataDir")
    return tuple(sorted(keys))


def _has_earlier_data(topology: Topology) -> bool:
    if has(topology.runtime, VirtualTime):  # a replay has not the user's files
        return False
    return any(
        any(folder.glob("version-2/*"))
        for sid, file in files_of(topology).items()
        for folder in copied_folders(topology, sid, file)
    )


def _settings(topology: Topology, folder: Path) -> Iterator[Mapping[str, str]]:
    """Yield the settings for all servers, or those of each of the user's files."""
    yield topology.settings
    for sid, original in topology.files.items():
        path = folder / f"n{sid}" / "zoo.cfg"  # a replay has only this copy
        if not (has(topology.runtime, VirtualTime) and path.exists()):
            path = Path(original)
        # Without this line ZooKeeper's ticks are longer than a lab's.
        yield {"tickTime": "3000", **read_config_file(path).settings}
