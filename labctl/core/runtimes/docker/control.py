"""Signals and inspects one node's container, whoever has created it."""

import posixpath
import re
import shlex
from collections.abc import Iterable
from functools import partial
from io import BytesIO
from ipaddress import IPv4Address
from pathlib import Path
from typing import IO, Any

from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.core.config.lab_configs import readable_text
from labctl.core.config.server_files import ServerFiles, read_server_files
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun, Signal
from labctl.core.runtimes.docker import freezing
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.event_copy import download, file_chunks
from labctl.core.runtimes.docker.image import SOURCE_LABEL
from labctl.core.runtimes.docker.impairment import has_limits
from labctl.core.runtimes.owner import BOOT
from labctl.core.runtimes.remote import TAR_LOGS_HERE, logs_in

# A line of /proc/net/tcp for a listening socket; the address is little-endian.
_LISTENING = re.compile(r"([0-9A-F]{8}):\w{4} 0+:0000 0A ")


def is_alive(container: Container) -> bool:
    """Return whether a container has a process, which may be paused."""
    return container.status in ("running", "paused")


def networks_of(container: Container) -> dict[str, Any]:
    """Return a container's settings on each of its networks, by the network's name."""
    return container.attrs["NetworkSettings"].get("Networks") or {}


def listening_address(container: Container) -> str:
    """Return the network address to which a server has bound a port; "" if none."""
    if container.status != "running":
        return ""
    _, table = call(container.exec_run, ["cat", "/proc/net/tcp"])
    for digits in _LISTENING.findall(str(table)):
        address = IPv4Address(bytes.fromhex(digits)[::-1])
        if not (address.is_loopback or address.is_unspecified):
            return str(address)
    return ""


def state_of(container: Container, node_folder: Path, *, is_connected: bool) -> NodeRun:
    """Return the state of a node's container."""
    state: dict[str, Any] = container.attrs["State"]
    boot = str(container.labels.get(BOOT, ""))
    run = NodeRun(DOWN, boot, started=state.get("StartedAt", ""))
    if container.status == "created":
        return run
    run = run._replace(is_disconnected=not is_connected)
    if not is_alive(container):
        return run._replace(exit_code=int(state.get("ExitCode", 0)))
    is_frozen = freezing.is_frozen(container, node_folder)
    return run._replace(
        condition=PAUSED if is_frozen or container.status == "paused" else UP,
        pid=int(state["Pid"]),
        code=container.labels.get(SOURCE_LABEL) or container.attrs["Image"],
    )


def send_signal(container: Container | None, node_folder: Path, name: Signal) -> None:
    """Signal a node's container; STOP and CONT use Docker's pause and unpause."""
    if container is None or not is_alive(container):
        return
    is_paused = container.status == "paused"
    if name == "STOP":
        if not is_paused:
            call(container.pause)
        return
    is_frozen = name != "KILL" and freezing.is_frozen(container, node_folder)
    # Signal first, or a paused server would do more work before it ends.
    if name != "CONT":
        call(container.kill, signal=f"SIG{name}")
    if is_frozen:
        call(container.kill, signal="SIGCONT")
    if is_paused:
        _unpause(container)


def _unpause(container: Any) -> None:
    try:
        call(container.unpause)
    except LabError:  # Docker itself unpauses a container that gets a fatal signal
        current = find(container.collection.get, container.id)
        if current is not None and current.status == "paused":
            raise


def server_files(container: Container, config_path: str) -> ServerFiles:
    """Fetch a zoo.cfg and the files that it names from a container, running or not."""
    read = partial(read_text, container)
    return read_server_files(config_path, read, str(container.name))


def read_text(container: Container, path: str) -> str:
    """Return the text of a configuration file in a container; "" if there is none."""
    chunks = file_chunks(container, absolute_path(container, path))
    return readable_text(b"".join(chunks))


def absolute_path(container: Container, path: str) -> str:
    """Resolve a path as the server in a container does."""
    from node.image.variables import server_folder  # slow to import, and rarely needed

    start = server_folder(container.attrs["Config"]["WorkingDir"] or "/")
    return posixpath.normpath(posixpath.join(start, path))


def txn_logs(container: Container | None, folder: str) -> Iterable[IO[bytes]]:
    """Fetch the transaction logs from a folder of a container, running or not."""
    if container is None:
        return []
    # The engine can always copy them, but with their padding.
    archive = _sparse_archive(container, folder) or download(container, folder)
    return [] if archive is None else logs_in(archive)


def _sparse_archive(container: Any, folder: str) -> BytesIO | None:
    """Pack the logs inside a running container; None unless GNU tar succeeds there."""
    # Under a limit, tar would compete with the server for the little that it has.
    if container.status != "running" or has_limits(container.client, container):
        return None
    command = ["sh", "-c", f"cd {shlex.quote(folder)} && {TAR_LOGS_HERE}"]
    try:
        exit_code, output = call(container.exec_run, command, stderr=False)
    except LabError:  # it has just exited
        return None
    return BytesIO(output) if exit_code == 0 else None
