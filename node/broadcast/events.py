"""Input events of a leader or learner; outputs are in `node.broadcast.effects`.

An event reports something that happened outside the state machine. This module is
imported as `on` (`on.LinkUp`), and the effects as `do` (`do.CloseLink`).
"""

from collections.abc import Sequence
from typing import NamedTuple

from node.broadcast.effects import UPSTREAM, OwnAck
from node.effects import TimerFired
from node.wire.quorum import Batch
from node.wire.txn import Proposal
from node.zxid import hex_repr


class Listening(NamedTuple):
    """Our quorum port is open."""


class ListenFailed(NamedTuple):
    """Our quorum port is unavailable."""

    address: str
    port: int
    why: str


class OracleAnswered(NamedTuple):
    """The oracle of a two-server ensemble says whether we may continue alone."""

    alone: bool


class LinkUp(NamedTuple):
    """A connection on the quorum port is open."""

    link: int


class LinkDown(NamedTuple):
    """A connection on the quorum port ended, or could not be opened."""

    link: int
    why: str


class DialFailed(NamedTuple):
    """The connection to the leader's quorum port failed."""

    host: str
    port: int
    why: str


class Received(NamedTuple):
    """Packets of one type arrived together."""

    link: int
    batch: Batch


@hex_repr
class TreeReceived(NamedTuple):
    """The snapshot that follows a SNAP packet has been received in full."""

    zxid: int


class TreeSent(NamedTuple):
    """The last chunk of our snapshot has been sent to a learner."""

    link: int


class TreeProgressed(NamedTuple):
    """A chunk of a snapshot was sent or received on this link."""

    link: int


@hex_repr
class LogRead(NamedTuple):
    """The transactions read from the log for a learner; possibly none."""

    link: int
    proposals: Sequence[Proposal]


class Truncated(NamedTuple):
    """The log is truncated, and the tree is rebuilt from it."""


@hex_repr
class CannotTruncate(NamedTuple):
    """Our oldest usable snapshot is newer than the truncation point."""

    zxid: int


@hex_repr
class Propose(NamedTuple):
    """Prepared transactions are ready to propose, starting at `Leader.next_zxid`."""

    proposals: Sequence[Proposal]


class SyncRequested(NamedTuple):
    """A client asked for `sync`, and the writes ahead of it have been proposed."""

    link: int = UPSTREAM  # of the learner that forwarded it; UPSTREAM: our own client


Event = (
    Listening
    | ListenFailed
    | OracleAnswered
    | LinkUp
    | LinkDown
    | DialFailed
    | Received
    | LogRead
    | TreeReceived
    | TreeSent
    | TreeProgressed
    | Truncated
    | CannotTruncate
    | Propose
    | OwnAck
    | SyncRequested
    | TimerFired
)
