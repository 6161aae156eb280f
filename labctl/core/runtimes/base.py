"""The interface that every runtime implements.

A runtime manages processes or containers, not ZooKeeper. It starts and signals each
node, and provides its two streams (log text, event lines). What only some runtimes can
do is in `config/capabilities.py`, and the duties that all share are in `servers.py`.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import IO, TYPE_CHECKING, Literal, NamedTuple, Protocol

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.config.topology import Topology

if TYPE_CHECKING:
    from labctl.core.config.server_files import ServerFiles

UP, DOWN, PAUSED = "up", "down", "paused"
Signal = Literal["TERM", "KILL", "STOP", "CONT"]


class NodeRun(NamedTuple):
    """One node's process or container as the operating system or engine sees it."""

    condition: str  # up | down | paused
    boot: str = ""  # nonce of this run
    pid: int = 0
    exit_code: int | None = None  # of the last run, where it is known
    started: str = ""  # tells apart the runs that labctl did not give a nonce
    is_removed: bool = False  # its container or pod does not exist
    is_disconnected: bool = False  # its container is not on the lab's network
    code: str = ""  # equal for Python servers that run the same source; "" if unknown
    host: str = ""  # the name of its machine, in a cluster
    # Then its condition is DOWN, because no command can reach it. It may still run.
    is_host_silent: bool = False


class Resource(NamedTuple):
    """A process, container or other resource of a lab, found by discovery."""

    kind: str  # process | container | network | volume | image | folder
    name: str  # a pid, the engine's name, or a path
    lab: str  # "": of no lab
    folder: str  # the state folder that it names; "": it names none
    boot: str = ""  # nonce of its boot, if it is a process that runs
    ours: bool = True  # whether we may end it
    guests: tuple[str, ...] = ()  # of a network: the user's containers on it


class ImpairmentRefused(LabError):
    """The engine has refused a container's fault, so nothing needs to be undone."""


class HostSilent(LabError):
    """A host of the cluster does not answer."""


class LineTail(Protocol):
    """Follows a stream of lines from some point on; never blocks."""

    def read(self) -> list[str]:
        """Return the complete lines that arrived since the last call."""

    def close(self) -> None:
        """Stop following the stream."""


class Runtime(ABC):
    """Runs a lab's nodes, as processes or containers."""

    def __init__(self, topology: Topology, folder: Path) -> None:
        self.topology = topology
        self.folder = folder  # the lab's

    @property
    def name(self) -> str:
        """The runtime's name, as `--runtime` takes it."""
        return self.topology.runtime

    @property
    def prefix(self) -> str:
        """The name of the lab's network, with which its containers' names begin."""
        return self.topology.prefix

    def node_folder(self, sid: int) -> Path:
        """Return the folder of a node's files on this machine."""
        return self.folder / f"n{sid}"

    def container_name(self, sid: int) -> str:
        """Return the name of the container, service or pod that runs a node."""
        return f"{self.prefix}-{sid}"

    def has_config(self, sid: int) -> bool:
        """Return whether a node has a zoo.cfg, which the user may have edited."""
        return (self.node_folder(sid) / "zoo.cfg").exists()

    @abstractmethod
    def start(self, sid: int) -> None:
        """Start one node with a fresh boot nonce (a random id for this start)."""

    @abstractmethod
    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal a node, unless it is down. TERM and KILL also end a paused one."""

    @abstractmethod
    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's process, ignoring a reused pid or name."""

    @abstractmethod
    def events(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""

    @abstractmethod
    def history(self, sid: int) -> Iterable[str]:
        """Return the lines of all events that the node has written so far."""

    @abstractmethod
    def log(self, sid: int, *, last: int) -> tuple[list[str], LineTail]:
        """Return the last lines of the node's log, and follow it from there."""

    @abstractmethod
    def last_output(self, sid: int) -> str:
        """Return the last line that the node wrote before it exited, or ""."""

    @abstractmethod
    def recent_errors(self, sid: int) -> list[str]:
        """Return the node's last output, with any traceback that it has printed."""

    @abstractmethod
    def save_logs(self, to: Path) -> None:
        """Copy every node's log and events to a folder, to diagnose a failed start."""

    @abstractmethod
    def server_files(self, sid: int) -> "ServerFiles":
        """Return the configuration and myid that the node's server reads."""

    @abstractmethod
    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Yield the node's transaction log files in order, each open until the next."""


def wait_until(done: Callable[[], bool], limit_s: float, poll_s: float = 0.1) -> bool:
    """Poll a condition; return False if the time limit passes first."""
    deadline = clock.monotonic() + limit_s
    while not done():
        if clock.monotonic() > deadline:
            return False
        clock.sleep(poll_s)
    return True
