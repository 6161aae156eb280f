"""Reads or takes back what one command has added to a simulated lab's event logs."""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from labctl.base.system.small_files import node_files, read_file
from labctl.core.events.recorder import FILE

Sizes = Mapping[str, int]  # of each log, by its path in the lab


def sizes(folder: Path) -> Sizes:
    """Return the present size of each log."""
    found = {}
    for name in (FILE, *node_files(folder, "events.jsonl")):
        with suppress(FileNotFoundError):
            found[name] = (folder / name).stat().st_size
    return found


def read_since(folder: Path, before: Sizes) -> bytes:
    """Return what the logs have gained since they had these sizes."""
    names = sizes(folder)
    return b"".join(read_file(folder, name, before.get(name, 0)) for name in names)


def truncate(folder: Path, before: Sizes) -> None:
    """Cut the logs back to these sizes."""
    for name, size in sizes(folder).items():
        os.truncate(folder / name, min(before.get(name, 0), size))
