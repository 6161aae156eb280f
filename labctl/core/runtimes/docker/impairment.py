"""Faults applied to a container from outside, so they work on any server, even Java.

    cut, delay    rules in the container's network namespace, using the Docker host's
                  own iptables and tc (Docker itself requires iptables), run by a
                  short-lived helper container
    unplug        such rules for all traffic: no peer and no client reaches it
    limit         less memory, less CPU time

The rules disappear with the namespace when the node exits. A container is never
detached from its network: it could come back with another address, and its server
would go on using the old one.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import docker.errors
from docker import DockerClient
from docker.models.containers import Container

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.config.capabilities import Impairments
from labctl.core.config.fault_ledger import Ledger
from labctl.core.runtimes.base import ImpairmentRefused
from labctl.core.runtimes.docker.engine import call

CUT, DELAY, UNPLUG, LIMIT = "cut", "delay", "unplug", "limit"
_CHAIN_NAME = "QUORUMLAB"
_PUBLISHED_PORTS = (2181, 8080)  # for clients, and the AdminServer
_CPU_PERIOD_US = 100_000  # of the kernel's CPU scheduler
_UNLIMITED = -1
_DEFAULT_BANDS = 3  # those that tc's prio has for everybody
_ENGINE_MOUNT = "/engine"
_ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "XTABLES_LOCKFILE": "/dev/null",  # the engine's root is read-only for us
}


def script(impairments: Impairments, address: Callable[[int], str]) -> str:
    """Return the iptables and tc commands that set exactly these network faults.

    `address` returns a peer's address, or "" if it currently has none. The
    commands run on the engine's host, which may have a shell but no tools such as grep.
    """
    sids = [
        int(entry["to"]) for entry in impairments if entry["action"] in (CUT, DELAY)
    ]
    peers = {sid: address(sid) for sid in sids}
    delay_entries = [
        entry
        for entry in impairments
        if entry["action"] == DELAY and peers[entry["to"]]
    ]
    # The first filter that matches wins. As in a server, that is the longest delay.
    delay_entries.sort(key=lambda entry: entry["delay_ms"], reverse=True)
    lines = [
        "set -e",
        # Undoing must succeed on a host that lacks iptables, where no chain exists.
        "old=0",
        f"for word in $(iptables -w -S {_CHAIN_NAME} 2>/dev/null);"
        ' do [ "$word" != -A ] || old=$((old + 1)); done',
    ]
    drop_rules = [
        f"iptables -w -A {_CHAIN_NAME} -d {peers[entry['to']]} -j DROP"
        for entry in impairments
        if entry["action"] == CUT and peers[entry["to"]]
    ]
    if any(entry["action"] == UNPLUG for entry in impairments):
        drop_rules = _unplug_rules()
    if drop_rules:
        lines += [
            f"iptables -w -N {_CHAIN_NAME} 2>/dev/null || iptables -w -S {_CHAIN_NAME}",
            f"iptables -w -C OUTPUT -j {_CHAIN_NAME} 2>/dev/null"
            f" || iptables -w -I OUTPUT -j {_CHAIN_NAME}",
            *drop_rules,
        ]
    lines += [
        # The old rules go last, or a packet could slip through a cut that stays.
        f'while [ "$old" -gt 0 ]; do iptables -w -D {_CHAIN_NAME} "$old";'
        " old=$((old - 1)); done",
        "tc qdisc del dev eth0 root 2>/dev/null || true",
    ]
    if delay_entries:
        band_count = _DEFAULT_BANDS + len(delay_entries)
        lines.append(f"tc qdisc add dev eth0 root handle 1: prio bands {band_count}")
    for band, entry in enumerate(delay_entries, _DEFAULT_BANDS + 1):
        wait = f"{entry['delay_ms']}ms {entry['jitter_ms']}ms"
        lines += [
            f"tc qdisc add dev eth0 parent 1:{band} netem delay {wait}",
            "tc filter add dev eth0 parent 1: protocol ip u32"
            f" match ip dst {peers[entry['to']]}/32 flowid 1:{band}",
        ]
    return "\n".join(lines)


def _unplug_rules() -> list[str]:
    """Return the rules that drop all traffic; clients are refused without a wait."""
    rules = ["-i lo -j RETURN", "-o lo -j RETURN"]
    for port in _PUBLISHED_PORTS:
        rules += [
            f"-p tcp --dport {port} -j REJECT --reject-with tcp-reset",
            f"-p tcp --sport {port} --tcp-flags RST RST -j RETURN",
        ]
    return [
        *(f"iptables -w -A {_CHAIN_NAME} {rule}" for rule in [*rules, "-j DROP"]),
        f"iptables -w -C INPUT -j {_CHAIN_NAME} 2>/dev/null"
        f" || iptables -w -I INPUT -j {_CHAIN_NAME}",
    ]


def set_rules(run_once: Callable[..., bytes], node: Container, commands: str) -> None:
    """Run commands in the node's network namespace, with the Docker host's tools."""
    try:
        run_once(
            ["chroot", _ENGINE_MOUNT, "/bin/sh", "-c", commands],
            user="0",
            cap_add=["NET_ADMIN", "NET_RAW"],
            network_mode=f"container:{node.id}",
            volumes={"/": {"bind": _ENGINE_MOUNT, "mode": "ro"}},
            environment=_ENVIRONMENT,
        )
    except LabError as error:
        if isinstance(error.__cause__, docker.errors.ContainerError):
            raise _unsupported_error(error.__cause__) from error
        raise


def set_limits(client: DockerClient, node: Container, impairments: Impairments) -> None:
    """Set or lift the container's memory and CPU limits.

    Docker cannot unset either, so one that was never set is left alone.
    """
    limits = [item for item in impairments if item["action"] == LIMIT]
    memory = min((item["memory"] for item in limits if item["memory"]), default=0)
    cpus = min((item["cpus"] for item in limits if item["cpus"]), default=0.0)
    config = node.attrs["HostConfig"]
    changes: dict[str, Any] = {}
    if memory:
        changes |= {"mem_limit": memory, "memswap_limit": memory}
    elif config.get("Memory"):
        total = int(call(client.info)["MemTotal"])
        # With cgroup v1, a running container may refuse unlimited swap here.
        changes |= {"mem_limit": total, "memswap_limit": total}
    if cpus:
        changes["cpu_quota"] = int(cpus * (config.get("CpuPeriod") or _CPU_PERIOD_US))
    elif config.get("CpuQuota"):
        changes["cpu_quota"] = _UNLIMITED
    if not changes:
        return
    try:
        call(node.update, **changes)
    except LabError as error:
        if isinstance(error.__cause__, docker.errors.NotFound):
            raise ImpairmentRefused.of("real.no-limits", ENVIRONMENT) from error
        if isinstance(error.__cause__, docker.errors.APIError):
            raise ImpairmentRefused(error.message, error.hint, error.code) from error
        raise  # the engine has not answered, and may have made the change


def has_limit_fault(lab_folder: Path, sid: int) -> bool:
    """Return whether a limit is to be set or lifted; any other is not the lab's."""
    return any(e.kind == LIMIT and sid in e.commands for e in Ledger(lab_folder))


def has_limits(client: DockerClient, node: Container) -> bool:
    """Return whether a container has less memory or CPU time than its host."""
    config = node.attrs["HostConfig"]
    if any((config.get(key) or 0) > 0 for key in ("CpuQuota", "NanoCpus")):
        return True
    return 0 < (config.get("Memory") or 0) < int(call(client.info)["MemTotal"])


def _unsupported_error(error: docker.errors.ContainerError) -> LabError:
    stderr = error.stderr or ""
    line = (stderr.strip().splitlines() or [str(error)])[-1]
    lacks_netem = "qdisc" in stderr and ("unknown" in stderr or "not found" in stderr)
    key = "real.no-netem" if lacks_netem else "real.refused"
    return LabError.of(key, ENVIRONMENT, why=line)
