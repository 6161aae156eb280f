"""Queries about local processes.

A server is identified by the folder that it runs on, however its path was spelt. One
that labctl started also has a boot nonce in its environment, and works in that folder.

The `table` module needs psutil, which the browser build lacks, so it is imported lazily
everywhere except in the process runtime.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import LabError

BOOT = "QUORUMLAB_BOOT"  # in a node's environment: the nonce of its boot
_NODE_COMMAND = " -m node "
# The property tells a lab's Java server from any other ZooKeeper on this machine.
JAVA_NODE_ARGS = " -Dquorumlab.node org.apache.zookeeper.server.quorum.QuorumPeerMain "


class NodeProcess(NamedTuple):
    """One process that runs our node: its command line ends in `-m node …/zoo.cfg`."""

    pid: int
    folder: Path  # of its zoo.cfg
    boot: str  # nonce of its boot; "" if it has none, or that cannot be read
    ours: bool  # we can see its folder, and are allowed to kill it


def is_alive(pid: int, start: str = "") -> bool:
    """Return whether this pid, with this start time, runs or cannot be inspected."""
    from labctl.base.system.processes import table

    try:
        return table.find(pid) is not None and start in ("", table.start_time(pid))
    except LabError:
        return True


def start_time(pid: int) -> str:
    """Return a process's start time, for `is_alive`; "" if that is hidden."""
    from labctl.base.system.processes import table

    return table.start_time(pid)


def node_process(pid: int, command: str) -> NodeProcess | None:
    """Describe the process with this command line; None if it is not a server."""
    from labctl.base.system.processes import table

    node_args = JAVA_NODE_ARGS if JAVA_NODE_ARGS in command else _NODE_COMMAND
    _, _, config = command.partition(node_args)  # paths may have blanks
    if Path(config).name != "zoo.cfg":
        return None
    boot = table.environment_variable(pid, BOOT)
    working_folder = Path(table.working_folder(pid))
    if boot and working_folder.match("labs/[!.]*/n*"):
        folder = working_folder  # unlike the command line, it follows a moved home
    else:
        folder = (working_folder / config).parent
    is_ours = table.can_kill(pid) and not table.runs_out_of_sight(pid)
    return NodeProcess(pid, folder, boot, is_ours)


def nodes() -> Iterator[NodeProcess]:
    """Yield every process that runs our node on a zoo.cfg."""
    from labctl.base.system.processes import table

    for pid, command in table.all_processes():
        if node := node_process(pid, command):
            yield node
