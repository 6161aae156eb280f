"""The lock recipe's guarantee: at most one live session believes it holds the lock."""

from simulator.checkers.model import Model
from simulator.checkers.violation import Violation


class Lock:
    """Tracks which sessions believe that they hold the lock."""

    def __init__(self, model: Model) -> None:
        """`model` is used to look up which sessions are alive."""
        self.model = model
        self.holders: set[int] = set()  # the sessions that believe they hold it

    def on_acquired(self, session: int) -> None:
        """Record that a session holds the lock; check that no other one does."""
        self.holders = {*self.holders, session} & self.model.sessions.keys()
        if len(self.holders) > 1:
            names = " and ".join(f"{holder:#x}" for holder in sorted(self.holders))
            raise Violation(f"Lock: the live sessions {names} both hold it")

    def on_released(self, session: int) -> None:
        """Record that a client has released the lock."""
        self.holders.discard(session)

    def check_queue(self, session: int, nodes: list[str]) -> None:
        """Check that a contender has at most one znode in the lock's queue."""
        if len(nodes) > 1:
            raise Violation(f"Lock: {session:#x} waits behind its own node {nodes[0]}")
