"""Measurements of one ensemble, of our servers or of Java's."""

import contextlib
import json
import os
import platform
import re
import subprocess
import time
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from bench.sides import Side
from tools.harness.ensemble import Ensemble, Server
from tools.harness.kazoos import connected

DATA_BYTES = 128
LARGE_SET, LARGE_DATA_BYTES = "set of 10 kB", 10_000
KEYS = 1000
LIMIT_S = 300  # no single load may take longer, however busy the machine is


class Shape(NamedTuple):
    """A load's concurrency: the clients, and the requests in flight for each."""

    connections: int
    in_flight: int

    def __str__(self) -> str:
        """Return the label used in tables, such as 6×32."""
        return f"{self.connections}×{self.in_flight}"


class Load(NamedTuple):
    """The throughput, latencies and CPU time of one load."""

    ops_per_s: float
    p50_ms: float
    p99_ms: float
    max_ms: float
    cpu_us: float  # of all servers together, per operation


def build_zkload(folder: Path) -> Path:
    """Compile the load generator and return where it is."""
    tool = folder / "zkload"
    source = Path(__file__).with_name("zkload.c")
    subprocess.run(["cc", "-O2", "-o", str(tool), str(source)], check=True)
    return tool


def load(
    tool: Path, servers: Ensemble, operation: str, shape: Shape, count: int
) -> Load:
    """Run `count` operations; each must be acknowledged, in order and without error.

    The nodes that are read or set were made by `prepare`.
    """
    data_bytes = DATA_BYTES
    if operation == LARGE_SET:
        operation, data_bytes = "set", LARGE_DATA_BYTES
    command = [
        *(str(tool), "-j", "-s", servers.hosts, "-o", operation, "-W", "0"),
        *("-c", str(shape.connections), "-w", str(shape.in_flight)),
        *("-n", str(count), "-b", str(data_bytes), "-t", str(LIMIT_S)),
        *("-k", "1" if shape.connections == 1 else str(KEYS // 50)),
    ]
    before_us = sum(cpu_us(server) for server in servers.servers)
    run = subprocess.run(
        command, capture_output=True, text=True, timeout=2 * LIMIT_S, check=False
    )
    if run.returncode:
        raise RuntimeError(f"zkload {operation}: {run.stdout}{run.stderr}")
    after_us = sum(cpu_us(server) for server in servers.servers)
    report = json.loads(run.stdout)
    return Load(
        report["ops_per_s"],
        report["p50_ms"],
        report["p99_ms"],
        report["max_ms"],
        (after_us - before_us) / count,
    )


def kazoo_rate(servers: Ensemble, operation: str, seconds: float) -> float:
    """Return how many blocking `get` or `set` calls one kazoo client makes a second."""
    data = b"x" * DATA_BYTES
    with connected(servers.followers()[0].address) as client:
        path = client.create("/kazoo-", data, sequence=True)
        arguments = (path, data) if operation == "set" else (path,)
        call = getattr(client, operation)
        count = 0
        began = time.monotonic()
        while time.monotonic() - began < seconds:
            call(*arguments)
            count += 1
        return count / (time.monotonic() - began)


def cpu_us(server: Server) -> float:
    """Return the CPU time that a server has used since it started."""
    return sum(cpu_of_threads(server).values())


def cpu_of_threads(server: Server) -> dict[str, float]:
    """Return the CPU time of each thread in microseconds, by its number."""
    assert server.process is not None
    spent = {}
    for task in Path(f"/proc/{server.process.pid}/task").iterdir():
        # A thread may end between the listing and the reading.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            schedstat = (task / "schedstat").read_text()
            spent[task.name] = int(schedstat.split()[0]) / 1000
    return spent


def seconds_to_quorum(servers: Ensemble) -> float:
    """Start all servers at once; return the seconds until all of them serve."""
    began = time.monotonic()
    for server in servers.servers:
        server.start()
    servers.wait_for(lambda: all(s.mode() for s in servers.servers), "all serve")
    return time.monotonic() - began


def seconds_to_next_write(tool: Path, servers: Ensemble) -> float:
    """Kill the leader; return the seconds until a write is acknowledged again."""
    leader = servers.leader()
    rest = [server for server in servers.servers if server is not leader]
    began = time.monotonic()
    leader.kill()
    while not any(_writes(tool, server) for server in rest):
        pass
    took = time.monotonic() - began
    leader.start()
    servers.wait_serving()
    return took


def _writes(tool: Path, server: Server) -> bool:
    command = [str(tool), "-s", server.address, "-o", "create", "-n", "1", "-W", "0"]
    run = subprocess.run([*command, "-t", "5"], capture_output=True, check=False)
    return run.returncode == 0


def memory_mib(server: Server) -> float:
    """Return a process's fair share of its resident memory (PSS), in MiB."""
    assert server.process is not None
    rollup = Path(f"/proc/{server.process.pid}/smaps_rollup").read_text()
    pss = re.search(r"^Pss:\s+(\d+) kB", rollup, re.MULTILINE)
    assert pss, rollup
    return int(pss[1]) / 1024


def machine(where: Path, sides: Sequence[Side]) -> list[str]:
    """Describe the hardware, file system and runtimes of a measurement."""
    cpu = next(
        (
            line.split(":", 1)[1].strip()
            for line in Path("/proc/cpuinfo").read_text().splitlines()
            if line.startswith("model name")
        ),
        platform.processor(),
    )
    command = ["findmnt", "-no", "FSTYPE", "-T", str(where)]
    kind = subprocess.check_output(command, text=True).strip()
    return [
        f"{os.cpu_count()} cores, {cpu}; Linux {platform.release()}; data on {kind}",
        "; ".join(dict.fromkeys(side.runtime for side in sides)),
        f"{datetime.now(UTC):%Y-%m-%d}",
    ]
