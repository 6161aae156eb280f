"""What a run knows of one program, and whether that is about to act."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from labctl.api.program import Program
from labctl.testing.turns.gate import Connection

# A program that sleeps looks as if it were at rest. These are the usual sleeps.
_RECONNECT_S = 3.0  # Java's client takes up to 2 s
_RETRY_S = 0.35  # before a library repeats a request


@dataclass
class Player:
    """A program in a run."""

    program: Program
    keeper_pid: int = 0
    expected_s: float = 0.0  # for so much more rest, it is likely to act
    request_count: int = 0
    streak: int = 0  # of turns since the test last had one
    is_held: bool = False
    is_crashed: bool = False  # by the search
    is_killed: bool = False  # by the search or the test
    informed_by: int = 0  # the session of its latest reply
    judged_count: int = 0  # of its lines
    has_connected: bool = False
    sessions: set[int] = field(default_factory=set)  # that are open
    connections: Sequence[Connection] = ()

    @property
    def name(self) -> str:
        """The program's name."""
        return self.program.name

    @property
    def waiting(self) -> Connection | None:
        """Its connection with a request that waits for its turn."""
        return next((it for it in self.connections if it.request), None)

    @property
    def is_pending(self) -> bool:
        """Whether something will happen to it without a turn."""
        return self.expected_s > 0 or any(it.awaits_reply for it in self.connections)

    def update(self, connections: Sequence[Connection], is_running: bool) -> None:  # noqa: FBT001
        """Take what the servers say of its connections."""
        before = {it.session for it in self.connections}
        now = {it.session for it in connections}
        self.connections = sorted(connections)
        if self.waiting or not is_running:
            self.expected_s = 0.0
        elif now - before:
            self.expected_s = _RETRY_S if self.has_connected else 0.0
        elif before - now:
            self.expected_s = _RECONNECT_S
        self.has_connected |= bool(now)
        self.sessions |= now

    def expect_reconnection(self) -> None:
        """Note that it has lost its connections, however soon it is back."""
        self.connections = ()
        self.expected_s = _RECONNECT_S
