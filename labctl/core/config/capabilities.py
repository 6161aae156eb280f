"""What only some runtimes can do, and which runtime can do what.

A capability is a class, and a runtime's declaration at the end of this file lists its
capabilities as base classes. `has(name, Capability)` asks the declaration, so it needs
neither a lab nor the runtime's libraries.

Each implementation in `runtimes/` inherits its declaration. So `isinstance` gives the
same answer about a runtime object, and lets the type checker see the capability's
methods. Those are abstract, so a runtime that forgets one cannot be created.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text

Impairments = Sequence[Mapping[str, Any]]  # as the ledger of faults has them


class Sighting(NamedTuple):
    """Something that a container engine saw happen to a node."""

    at_ms: float
    # start | kill | oom | die | pause | unpause | disconnect | connect | no-volume
    action: str
    exit_code: int | None = None


class Capability(ABC):  # noqa: B024  (some capabilities need no methods)
    """A property of some runtimes."""


# --- capabilities without methods ---------------------------------------------------


class LocalServers(Capability):
    """The servers use this machine's files, and a lab is known by its folder alone."""


class HostProcesses(LocalServers):
    """Each server is a process of this machine."""


class VirtualTime(LocalServers):
    """A lab is a seed and a script, run inside labctl, without ports or processes."""


class Containers(Capability):
    """Each server has its own host name, ports and file system."""


class DockerEngine(Containers):
    """A Docker engine runs the containers."""


class OwnBridge(DockerEngine):
    """labctl puts plain containers on a bridge network, and publishes their ports."""


class ForwardedPorts(Capability):
    """A port forwarder binds the servers' ports, even those of stopped servers."""


class JavaServers(Capability):
    """A server can be Apache ZooKeeper: `up --impl`."""


class StudentServers(Capability):
    """A server can run a student's file: `up --election` and `--replication`."""


# --- capabilities with methods; `runtimes/servers.py` says what happens without -----


class Provisioning(Capability):
    """labctl creates and removes the servers, their settings and their data."""

    @abstractmethod
    def create(self) -> Iterator[Text]:
        """Create the resources that nodes need to start; yield progress messages."""

    @abstractmethod
    def configure(self, sid: int, members: str = "") -> None:
        """Rewrite one node's files; see `servers.configure`."""

    @abstractmethod
    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Delete files of a node that is down, by patterns; return how many."""

    @abstractmethod
    def remove(self) -> list[str]:
        """Delete everything of this lab; return what was removed."""


class EngineProvisioning(Provisioning):
    """labctl also builds the servers' image and their network, on a Docker engine."""

    @abstractmethod
    def update_code(self) -> Iterator[Text]:
        """Make the nodes that start next run the current source; yield progress."""

    @abstractmethod
    def restore_config(self, sid: int) -> None:
        """Write a zoo.cfg that suits the node's container, after the file was lost."""

    @abstractmethod
    def guests(self) -> list[str]:
        """Return the user's containers that `remove` will disconnect from the lab."""


class Adopted(Capability):
    """Another program creates and removes the servers: the opposite of provisioning."""

    @abstractmethod
    def refusal(self, command: str, sids: Sequence[int] = ()) -> LabError | None:
        """Return why a command cannot work on these nodes.

        `connect` stands for any client, and `exit` for any fault that may end a server.
        """

    @abstractmethod
    def reconnection_order(self, sids: Iterable[int]) -> list[int]:
        """Return the order in which these nodes best get their old addresses back."""

    @abstractmethod
    def moved_error(self, sids: Iterable[int]) -> LabError | None:
        """Say which of these reconnected nodes need a restart, if any."""

    @abstractmethod
    def duplicate_notes(self) -> list[Text]:
        """Name the servers that have failed and stand for no node."""

    @abstractmethod
    def created_ms(self, sid: int) -> float:
        """Return when that program made the node's container; inf if it is gone."""

    @abstractmethod
    def names_note(self) -> Text:
        """Say what that program calls the servers."""

    @abstractmethod
    def ending_note(self) -> Text:
        """Say what outlasts the lab, once that program has removed its servers."""


class RemoteEvents(Capability):
    """The nodes write their events elsewhere, and date them by another clock."""

    @abstractmethod
    def collect_events(self, sid: int) -> None:
        """Save the node's events on this machine."""

    @abstractmethod
    def to_local_time(self, events: list[str]) -> list[str]:
        """Convert the timestamps in these event lines to the local clock."""


class ContainerControl(Capability):
    """An engine changes the nodes' networks and limits, and remembers their fate."""

    @abstractmethod
    def impair(self, sid: int, impairments: Impairments) -> None:
        """Set exactly these network and resource faults on a node's container.

        See `labctl.core.runtimes.docker.impairment`.
        """

    @abstractmethod
    def reconnect(self, sid: int) -> None:
        """Put a node's container back on the lab's network."""

    @abstractmethod
    def sightings(self) -> Mapping[int, Sequence[Sighting]]:
        """Return what the engine remembers of each node, with local times."""


class PreparedStarts(Capability):
    """A node's container can start before its server does."""

    @abstractmethod
    def prepare_starts(self, sids: Sequence[int]) -> None:
        """Do in advance, side by side, whatever starting these nodes allows."""

    @abstractmethod
    def hold(self, sid: int) -> bool:
        """Start a node's container, but not yet its server; False if impossible."""

    @abstractmethod
    def is_held(self, sid: int) -> bool:
        """Return whether a node's container has started, but not yet its server."""

    @abstractmethod
    def cancel_prepared_starts(self) -> None:
        """Free the ports of nodes that a killed command prepared and did not start."""


class SeveralHosts(Capability):
    """The nodes run on hosts that may fall silent; see `NodeRun.is_host_silent`."""

    @abstractmethod
    def removal_notes(self) -> list[Text]:
        """Say what `remove` has forced, and what it could not confirm."""


class MovableServers(SeveralHosts):
    """A node's volume may be able to leave a silent host."""

    @abstractmethod
    def move_obstacle(self, sid: int) -> str:
        """Return why no other host can run the node, or ""; the node stays as it is."""

    @abstractmethod
    def abandon(self, sid: int) -> None:
        """Give up the node's run on its silent host; it starts elsewhere next."""


# --- the runtimes -------------------------------------------------------------------


class ProcessCapabilities(HostProcesses, Provisioning, JavaServers, StudentServers):
    """Processes on this machine."""


class SimCapabilities(VirtualTime, Provisioning, StudentServers):
    """The simulator."""


class DockerCapabilities(
    OwnBridge,
    EngineProvisioning,
    RemoteEvents,
    ContainerControl,
    PreparedStarts,
    JavaServers,
    StudentServers,
):
    """Containers that labctl makes."""


class ComposeCapabilities(DockerEngine, Adopted, RemoteEvents, ContainerControl):
    """Containers that `docker compose up` or `docker run` has made."""


class SwarmCapabilities(
    DockerEngine, EngineProvisioning, RemoteEvents, ContainerControl, SeveralHosts
):
    """Services of a Docker swarm."""


class KubernetesCapabilities(
    Containers, ForwardedPorts, Provisioning, RemoteEvents, MovableServers
):
    """Pods of a Kubernetes cluster."""


RUNTIMES: Mapping[str, type[Capability]] = {
    "process": ProcessCapabilities,
    "sim": SimCapabilities,
    "docker": DockerCapabilities,
    "compose": ComposeCapabilities,
    "swarm": SwarmCapabilities,
    "kubernetes": KubernetesCapabilities,
}


def has(runtime: str | None, capability: type) -> bool:
    """Return whether the named runtime has a capability; an unchosen one has none."""
    declaration = RUNTIMES.get(runtime or "")
    return declaration is not None and issubclass(declaration, capability)
