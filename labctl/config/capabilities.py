"""What only some runtimes can do. A runtime has a capability by inheriting it.

                          process  sim  docker  compose  swarm  kubernetes
    Provisioning             x      x     x                x        x
    EngineProvisioning                    x                x
    Adopted                                        x
    RemoteEvents                          x        x       x        x
    ContainerControl                      x        x       x
    PreparedStarts                        x
    SeveralHosts                                           x        x
    MovableServers                                                  x

Every method is abstract, so a runtime that forgets one cannot be created. `servers.py`
says what happens without a capability. `topology.Traits` has the facts about ports,
files and time that planning needs before there is a runtime.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from labctl.errors import LabError
from labctl.i18n.text import Text

Impairments = Sequence[Mapping[str, Any]]  # as the ledger of faults has them


class Sighting(NamedTuple):
    """Something that a container engine saw happen to a node."""

    at_ms: float
    # start | kill | oom | die | pause | unpause | disconnect | connect | no-volume
    action: str
    exit_code: int | None = None


class Provisioning(ABC):
    """labctl creates and removes the servers, their settings and their data."""

    @abstractmethod
    def create(self) -> Iterator[Text]:
        """Create the resources that nodes need to start; yield progress messages."""

    @abstractmethod
    def configure(self, sid: int) -> None:
        """Rewrite one node's files with the current members."""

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


class Adopted(ABC):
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
        """Name the servers that have failed because they have another one's id."""

    @abstractmethod
    def created_ms(self, sid: int) -> float:
        """Return when that program made the node's container; inf if it is gone."""

    @abstractmethod
    def names_note(self) -> Text:
        """Say what that program calls the servers."""

    @abstractmethod
    def ending_note(self) -> Text:
        """Say what outlasts the lab, once that program has removed its servers."""


class RemoteEvents(ABC):
    """The nodes write their events elsewhere, and date them by another clock."""

    @abstractmethod
    def collect_events(self, sid: int) -> None:
        """Save the node's events on this machine."""

    @abstractmethod
    def to_local_time(self, events: list[str]) -> list[str]:
        """Convert the timestamps in these event lines to the local clock."""


class ContainerControl(ABC):
    """An engine changes the nodes' networks and limits, and remembers their fate."""

    @abstractmethod
    def impair(self, sid: int, impairments: Impairments) -> None:
        """Set exactly these network and resource faults on a node's container.

        See `labctl.runtimes.docker.impairment`.
        """

    @abstractmethod
    def reconnect(self, sid: int) -> None:
        """Put a node's container back on the lab's network."""

    @abstractmethod
    def sightings(self) -> Mapping[int, Sequence[Sighting]]:
        """Return what the engine remembers of each node, with local times."""


class PreparedStarts(ABC):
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


class SeveralHosts(ABC):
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
