"""The user's edits of a simulated lab's files, which the next command stores."""

import re
from collections.abc import Mapping
from pathlib import Path

from labctl.base.system.atomic import write_atomically
from labctl.core.runtimes.sim import config_texts
from labctl.core.runtimes.sim_script import (
    BUSY_MARKER,
    Script,
    read_cached_status,
    relocated,
)

_CONFIG_FILE_PATTERN = re.compile(
    r"lab\.json|n\d+/(zoo\.cfg|data/myid|election|replication)"
)


def find(folder: Path, script: Script) -> dict[str, str]:
    """Return each zoo.cfg and myid that was edited since the last command."""
    if (folder / BUSY_MARKER).exists():
        return {}
    # The cached status of a release up to 0.5.0 has no myid.
    known = {**script.my_ids, **read_cached_status(folder).configs}
    configs = config_texts(folder).items()
    edits = {name: text for name, text in configs if known.get(name, text) != text}
    return relocated(edits, folder)


def apply(folder: Path, files: Mapping[str, str]) -> None:
    """Write the configuration files among those that a command has stored."""
    for name in filter(_CONFIG_FILE_PATTERN.fullmatch, files):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_atomically(folder / name, files[name].encode())
