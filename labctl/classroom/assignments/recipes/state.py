"""One state of a run: the server, the clients, and what an observer has seen."""

from typing import Any, NamedTuple

from labctl.classroom.assignments.recipes.behavior import Inbox, Point
from labctl.classroom.assignments.recipes.server import TreeState


class Lag(NamedTuple):
    """The server of one client has stopped applying the leader's writes."""

    tree: TreeState  # what it answers reads from
    triggers: tuple[tuple[int, str, int], ...] = ()  # of the writes that it lacks


class ClientState(NamedTuple):
    """A client and its session."""

    point: Point
    session: int
    watches: frozenset[tuple[int, str]] = frozenset()
    inbox: Inbox = ()
    started: bool = False
    running: bool = True  # it has neither returned nor crashed
    # The ephemeral znodes that an expiry took, until the client has had a look at one.
    unnoticed_loss: frozenset[str] | None = None
    lag: Lag | None = None


class State(NamedTuple):
    """A search state: everything that determines how a run can continue."""

    tree: TreeState
    clients: tuple[ClientState, ...]
    observed: Any  # belongs to the recipe's `Spec`
    faults_left: int
