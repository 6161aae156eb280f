"""Queries about local processes.

The `table` module needs psutil, which the browser build lacks, so it is imported lazily
everywhere except in the process runtime.
"""

import os
from collections.abc import Iterator
from typing import NamedTuple

from labctl.errors import LabError

BOOT = "QUORUMLAB_BOOT"  # in a node's environment: the nonce of its boot
_NODE_COMMAND = " -m node "
# The property tells a lab's Java server from any other ZooKeeper on this machine.
JAVA_NODE_ARGS = " -Dquorumlab.node org.apache.zookeeper.server.quorum.QuorumPeerMain "


class NodeProcess(NamedTuple):
    """One process that runs our node: its command line ends in `-m node …/zoo.cfg`."""

    pid: int
    config: str  # the zoo.cfg that it was given
    boot: str  # nonce of its boot; "" if it cannot be read
    ours: bool  # we are allowed to kill it


def is_alive(pid: int, start: str = "") -> bool:
    """Return whether this pid, with this start time, runs or cannot be inspected."""
    from labctl.system.processes import table

    try:
        return table.find(pid) is not None and start in ("", table.start_time(pid))
    except LabError:
        return True


def start_time(pid: int) -> str:
    """Return a process's start time, for `is_alive`; "" if that is hidden."""
    from labctl.system.processes import table

    return table.start_time(pid)


def nodes() -> Iterator[NodeProcess]:
    """Yield every process that runs our node on a zoo.cfg."""
    from labctl.system.processes import table

    for pid, command in table.all_processes():
        node_args = JAVA_NODE_ARGS if JAVA_NODE_ARGS in command else _NODE_COMMAND
        _, is_node, config = command.partition(node_args)  # paths may have blanks
        if is_node and config.endswith(f"{os.sep}zoo.cfg"):
            boot = table.environment_variable(pid, BOOT)
            yield NodeProcess(pid, config, boot, table.can_kill(pid))
