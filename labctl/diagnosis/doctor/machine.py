"""Check whether this machine can run a lab, and what earlier labs left on it."""

import contextlib
import importlib.util
import platform
import shutil
import statistics
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from labctl.base.system.ephemeral_ports import ephemeral_range
from labctl.base.system.ports import describe_listener, is_port_in_use
from labctl.core.config.topology import Topology, load
from labctl.core.files.home import home, lab_folder, lab_names
from labctl.core.lab.resources import LEFT_OVER, find, is_listed, ownership
from labctl.core.runtimes.base import DOWN
from labctl.core.runtimes.registry import make_runtime
from labctl.diagnosis.doctor.finding import CONSIDER, FINE, FIX, Finding
from node.system.durable import sync_data
from node.system.packages import install_command
from node.system.resources import file_limits

_PORTS = {"client": 2181, "quorum": 2888, "election": 3888, "admin": 8081}
_FREE_MB = 1024  # three nodes reserve 64 MB each for their logs
_SLOW_SYNC_MS = 50.0
_OPEN_FILES_MIN = 1024
_CLOCK_SAMPLE_S = 0.2
_DRIFT_MS_MAX = 20.0


def examine() -> list[Finding]:
    """Check this machine; the findings include the checks that passed."""
    software_checks = (_check_python, _check_engine, _check_ports, _check_port_range)
    resources = (_check_clock, _check_disk, _check_file_limit, _check_leftovers)
    return [finding for check in (*software_checks, *resources) for finding in check()]


def _check_python() -> Iterator[Finding]:
    yield Finding(FINE, "python", "", {"version": platform.python_version()})
    for name in ("h11",) if sys.platform == "win32" else ("uvloop", "h11"):
        if importlib.util.find_spec(name) is None:
            params = {"command": join_command(install_command(name))}
            yield Finding(FIX if name == "h11" else CONSIDER, f"no-{name}", "", params)


def _check_engine() -> Iterator[Finding]:
    from labctl.core.runtimes.docker.engine import connect  # 270 ms

    try:
        client = connect()
    except LabError as error:
        yield Finding(CONSIDER, "no-engine", "", {"why": error.message})
        return
    version = client.version().get("Version", "?")
    yield Finding(FINE, "engine", "", {"version": version})
    client.close()


def _check_ports() -> Iterator[Finding]:
    busy_ports = {
        port: kind
        for kind, first in _PORTS.items()
        for port in range(first, first + 3)
        if is_port_in_use(port)
    }
    if not busy_ports:
        yield Finding(FINE, "ports-free")
    for lab in _labs():
        if own_ports := [port for port in _in_use(lab) if busy_ports.pop(port, None)]:
            params = {"ports": ", ".join(map(str, sorted(own_ports))), "lab": lab.lab}
            yield Finding(FINE, "ports-own", "", params)
    for port, kind in busy_ports.items():
        conflict = {"port": port, "kind": kind, "who": describe_listener(port) or "?"}
        yield Finding(CONSIDER, "port-taken", "", conflict)


def _labs() -> Iterator[Topology]:
    for name in lab_names():
        with contextlib.suppress(LabError):
            if lab := load(lab_folder(name)):
                yield lab


def _in_use(lab: Topology) -> list[int]:
    """Return the ports of a lab's running nodes."""
    with contextlib.suppress(LabError):
        runtime = make_runtime(lab, lab_folder(lab.lab))
        nodes = [
            node
            for node in lab.nodes
            if runtime.process_state(node.sid).condition != DOWN
        ]
        return [port for node in nodes for port in node.host_ports(lab.runtime)]
    return []


def _check_port_range() -> Iterator[Finding]:
    """Check the port ranges of existing labs, and of the next lab to be created."""
    kernel_range = ephemeral_range()
    if kernel_range is None:
        return
    ports = {port + offset for port in _PORTS.values() for offset in range(3)}
    for lab in _labs():
        ports.update(lab.ports)
    if risky_ports := kernel_range.of(ports):
        yield Finding(CONSIDER, "ports-ephemeral", "", kernel_range.params(risky_ports))
    else:
        params = {"first": kernel_range.first, "last": kernel_range.last}
        yield Finding(FINE, "ports-kept", "", params)


def _check_clock() -> Iterator[Finding]:
    wall_s, monotonic_s = time.time(), time.monotonic()
    time.sleep(_CLOCK_SAMPLE_S)
    drift_ms = ((time.time() - wall_s) - (time.monotonic() - monotonic_s)) * 1000
    key = "clock-jumps" if abs(drift_ms) > _DRIFT_MS_MAX else "clock"
    severity = CONSIDER if key == "clock-jumps" else FINE
    yield Finding(severity, key, "", {"off": f"{drift_ms:+.1f}"})


def _check_disk() -> Iterator[Finding]:
    folder = home()
    while not folder.exists():
        folder = folder.parent
    free_mb = shutil.disk_usage(folder).free >> 20
    params: dict[str, object] = {"folder": folder, "free": free_mb, "least": _FREE_MB}
    severity, key = (FINE, "disk-free") if free_mb >= _FREE_MB else (FIX, "disk-full")
    yield Finding(severity, key, "", params)
    try:
        params["ms"] = f"{(took := _measure_fsync_ms(folder)):.2f}"
    except OSError as error:
        yield Finding(FIX, "disk-refuses", "", params | {"why": error})
        return
    severity, key = (CONSIDER, "sync-slow") if took > _SLOW_SYNC_MS else (FINE, "sync")
    yield Finding(severity, key, "", params)
    if _file_system(folder) == "tmpfs":
        yield Finding(CONSIDER, "tmpfs", "", params)


def _measure_fsync_ms(folder: Path) -> float:
    """Measure the median time to write and sync a small block."""
    times = []
    with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
        for _ in range(7):
            file.write(bytes(512))
            start_s = time.perf_counter()
            sync_data(file.fileno())
            times.append((time.perf_counter() - start_s) * 1000)
    return statistics.median(times)


def _file_system(folder: Path) -> str:
    """Return the type of a folder's file system; "" if it is unknown."""
    try:
        mounts = Path("/proc/mounts").read_text(encoding="utf-8").splitlines()
    except OSError:
        return ""
    kinds = dict(mount.split()[1:3] for mount in mounts)  # by mount point
    mount_point = max(filter(folder.is_relative_to, kinds), key=len, default="")
    return kinds.get(mount_point, "")


def _check_file_limit() -> Iterator[Finding]:
    if (limits := file_limits()) is None:
        return
    _, ceiling = limits  # our servers and Java's raise the soft limit to the ceiling
    severity, key = (
        (CONSIDER, "few-files") if 0 <= ceiling < _OPEN_FILES_MIN else (FINE, "files")
    )
    yield Finding(severity, key, "", {"limit": ceiling, "least": _OPEN_FILES_MIN})


def _check_leftovers() -> Iterator[Finding]:
    """Report resources that labs left behind, or that belong to other users."""
    totals = Counter(
        (ownership(resource), resource.kind, resource.lab)
        for resource in find().resources
        if resource.lab and not is_listed(resource)
    )
    for (owner, kind, lab), count in sorted(totals.items()):
        params = {"n": count, "kind": Text(f"kind.{kind}"), "lab": lab}
        params["resource"] = kind
        key = "left-over" if owner == LEFT_OVER else "elsewhere"
        yield Finding(CONSIDER if owner == LEFT_OVER else FINE, key, "", params)
