"""Detects a server that got SIGSTOP, whose container the engine calls running.

Asking for a container's processes is slow, so it needs a suspicion: this machine's
/proc shows it, or a marker in the node's folder says that a request has timed out.
"""

from contextlib import suppress
from pathlib import Path

from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.core.runtimes.docker.engine import call

_MARKER = "silent"


def suspect(node_folder: Path) -> None:
    """Note that the node took a request and did not answer."""
    with suppress(OSError):
        (node_folder / _MARKER).touch()


def is_frozen(container: Container, node_folder: Path) -> bool:
    """Return whether the main process of a running container is stopped."""
    pid = str(container.attrs["State"]["Pid"])
    marker = node_folder / _MARKER
    if container.status != "running" or not (marker.exists() or _is_stopped_here(pid)):
        return False
    with suppress(LabError):
        rows = call(container.top, ps_args="-o pid,state")["Processes"]
        if [pid, "T"] in (rows or ()):
            return True
    with suppress(OSError):
        marker.unlink()
    return False


def _is_stopped_here(pid: str) -> bool:
    try:
        return b") T " in Path("/proc", pid, "stat").read_bytes()
    except OSError:
        return False
