"""Finds the lab that holds a port."""

import contextlib
from pathlib import Path

from labctl.base.errors import LabError
from labctl.core.config import topology as plans
from labctl.core.files.home import user_lab_folders
from labctl.core.runtimes.base import DOWN
from labctl.core.runtimes.registry import make_runtime


def other_lab_on(port: int, own_folder: Path) -> str:
    """Name the user's other lab, if one of its running servers has this port."""
    for folder in user_lab_folders():
        with contextlib.suppress(LabError):  # unreadable, or its engine is gone
            other = plans.load(folder) if folder != own_folder else None
            if other is None:
                continue
            sids = [n.sid for n in other.nodes if port in n.host_ports(other.runtime)]
            if any(
                make_runtime(other, folder).process_state(s).condition != DOWN
                for s in sids
            ):
                return folder.name
    return ""
