"""Events about client service: quotas, read-only mode, local sessions, throttling.

These events have the same format and common fields as those in `events.py`.
"""

from typing import NamedTuple


class QuotaExceeded(NamedTuple):
    """Writes went, or would have gone, beyond what a quota allows."""

    path: str  # the path that has the quota
    what: str  # count | bytes
    usage: int  # including the last of these writes
    limit: int
    hard: bool  # they were refused
    writes: int


class ReadOnlyStarted(NamedTuple):
    """After this long without a leader, the server starts serving reads only."""

    zxid: int  # the last transaction that it has
    after_ms: int


class ReadOnlyStopped(NamedTuple):
    """There is a leader again; read-only clients are disconnected."""


class SessionKept(NamedTuple):
    """A local session was opened; only its own server knows about it."""

    session: int


class SessionUpgraded(NamedTuple):
    """A local session became global: it is about to create an ephemeral node."""

    session: int


class RequestsThrottled(NamedTuple):
    """Requests had to wait since the last half tick: too many are in flight."""

    limit: int  # request_throttle_max_requests
    waited: int
    waiting: int  # how many wait now


class ConnectionsShed(NamedTuple):
    """An operator disconnected some clients; they move to other servers."""

    shed: int
    connections: int  # before shedding
    percentage: int  # as requested


class DescriptorsExhausted(NamedTuple):
    """A port closes new connections: the remaining file descriptors are reserved."""

    port_of: str  # client | secure client | admin | metrics | quorum | election
    limit: int  # how many files the process may open


class ExceptionRaised(NamedTuple):
    """The server's code raised an exception; only a lab's servers publish this."""

    place: str  # node/rules.py:68
    error: str  # its type and message


class ElectionCodeFailed(NamedTuple):
    """A student's election raised an exception, looped or flooded; the server exits."""

    file: str
    line: int  # 0: unknown
    kind: str  # raised | endless | decided-twice | vote-flood | timer-flood | …
    call: str  # the method that was running, if that matters
    detail: str

    @property
    def place(self) -> str:
        """The file, with the line if that is known."""
        return f"{self.file}:{self.line}" if self.line else self.file


class ElectionCodePrinted(NamedTuple):
    """A student's election called `print`."""

    text: str = ""  # the default keeps it out of a simulated run's digest


class ReplicationCodeLoaded(NamedTuple):
    """A student's Zab makes this server's decisions as a leader or follower."""

    file: str


class ReplicationCodeStep(NamedTuple):
    """A student's Zab sent a PROPOSAL, ACK or COMMIT, or its leader applied writes."""

    action: str  # PROPOSAL | ACK | COMMIT: sent | apply: by a leader
    first: int
    last: int
    to: tuple[int, ...]
    on_disk: bool  # this server's own fsync of them had ended
    acked: tuple[int, ...]  # the followers whose ACK had arrived


class ReplicationCodeFailed(NamedTuple):
    """A student's Zab raised an exception, looped or flooded; the server exits."""

    file: str
    line: int  # 0: unknown
    kind: str  # raised | endless | append-order | apply-order | message-flood | …
    call: str  # the method that was running, if that matters
    detail: str

    @property
    def place(self) -> str:
        """The file, with the line if that is known."""
        return f"{self.file}:{self.line}" if self.line else self.file


class ReplicationCodePrinted(NamedTuple):
    """A student's Zab called `print`."""

    text: str = ""  # the default keeps it out of a simulated run's digest


CodeFailed = ElectionCodeFailed | ReplicationCodeFailed
CodePrinted = ElectionCodePrinted | ReplicationCodePrinted
