"""Effects returned by a leader or learner; inputs are in `node.broadcast.events`.

Safety depends on running an event's effects in order. Whatever follows an `Fsync` waits
until everything appended so far is on disk, so a power cut cannot break a promise
(`Send(ACK)`) that comes after it. The server handles other events meanwhile; during a
`BlockingFsync` it does not.

Work is batched: transactions and packets travel in ordered lists, even when there is
only one.
"""

from collections.abc import Sequence
from typing import NamedTuple

from node.effects import Note, SetTimer, StopTimer
from node.members.quorum import Ensemble
from node.wire.quorum import Batch, ForwardedRequest
from node.wire.txn import Proposal
from node.zxid import hex_repr

UPSTREAM = 0  # the link of a learner to its leader; a leader's links count from 1


# --- effects: the disk --------------------------------------------------------


@hex_repr
class Append(NamedTuple):
    """Write transactions to the log; durable only after the next fsync."""

    proposals: Sequence[Proposal]


@hex_repr
class ReadLog(NamedTuple):
    """Read committed transactions back for a learner; the result is a `LogRead`.

    The range is inclusive.  The result is empty if the log does not hold `first`, or if
    so much is missing that sending the whole tree is faster.
    """

    link: int
    first: int  # zxid
    last: int


class Fsync(NamedTuple):
    """Delay the remaining effects until the log is durable; other events still run."""


FSYNC = Fsync()  # it has no fields, so one instance serves all writes


class BlockingFsync(NamedTuple):
    """Make everything appended durable, blocking all other work until then."""


class SaveEpoch(NamedTuple):
    """Replace `acceptedEpoch` or `currentEpoch` on disk, durably."""

    name: str
    epoch: int


class Configure(NamedTuple):
    """Persist the membership and connect to the servers of both configurations.

    `committed` is in force, `last_seen` may be a reconfig that is in flight.
    """

    committed: Ensemble
    last_seen: Ensemble


@hex_repr
class Truncate(NamedTuple):
    """Durably truncate the log after `zxid` and reload the tree from disk."""

    zxid: int


@hex_repr
class AdoptTree(NamedTuple):
    """Install the snapshot received with SNAP: on disk first, then in memory.

    If no snapshot was received and `zxid` is 0, install an empty tree.
    Snapshots and log records newer than `zxid` are removed: they belong to a
    history that the leader does not share.
    """

    zxid: int


class SaveTree(NamedTuple):
    """Write a snapshot of our tree in the background."""


# --- effects: peers -------------------------------------------------------------


class Dial(NamedTuple):
    """Connect to a leader's quorum port or a follower's observer master port."""

    sid: int
    follower: bool = False


class Listen(NamedTuple):
    """Accept learners on our quorum port; results in Listening or ListenFailed.

    A follower accepts observers, on `observerMasterPort`.
    """

    observers: bool = False


class Send(NamedTuple):
    """Send packets on these links."""

    links: tuple[int, ...]
    batches: Sequence[Batch]


class SendTree(NamedTuple):
    """Stream our tree after a SNAP packet; later packets queue behind it."""

    link: int


class CloseLink(NamedTuple):
    """Close one quorum connection."""

    link: int


class CloseLinks(NamedTuple):
    """Close every link and the quorum port, because the role has ended."""


@hex_repr
class Pong(NamedTuple):
    """Answer a PING with the sessions that were active since the last one."""

    zxid: int


# --- effects: the service -------------------------------------------------------


@hex_repr
class OwnAck(NamedTuple):
    """The leader's ACK to itself: its own log counts toward the quorum.

    Like a follower's ACK, it comes after an `Fsync`. It needs no network, so the server
    hands it straight back to the leader, as an event.
    """

    zxid: int


@hex_repr
class Deliver(NamedTuple):
    """Apply committed transactions to the tree and reply to their clients."""

    proposals: Sequence[Proposal]


@hex_repr
class ApplyTail(NamedTuple):
    """Apply logged transactions that may be uncommitted to the tree.

    This happens when a role ends; no client is told that they are committed.
    """

    proposals: Sequence[Proposal]


class NoteWithWrites(NamedTuple):
    """Publish an event along with the next batch of events about writes."""

    note: Note


class Prepare(NamedTuple):
    """Queue a learner's requests, to become `Propose` and `SyncRequested` in order."""

    link: int
    requests: Sequence[ForwardedRequest]


class Relay(NamedTuple):
    """Forward an observer's request to our leader, and relay the answer."""

    link: int
    batch: Batch


class Touch(NamedTuple):
    """Refresh the sessions that a learner reported as active."""

    link: int
    sessions: dict[int, int]


class Revalidate(NamedTuple):
    """Check, for a learner, whether a session that moved to it is still alive."""

    link: int
    session: int
    timeout_ms: int


class Revalidated(NamedTuple):
    """Pass on the leader's answer to whether a session is still alive."""

    session: int
    alive: bool


class SessionsMoved(NamedTuple):
    """Close our connections of these sessions: they have resumed elsewhere."""

    sessions: Sequence[int]


class SyncDone(NamedTuple):
    """Complete the oldest pending `sync` of our clients."""


class Serve(NamedTuple):
    """Start serving clients."""

    state: str
    epoch: int


class ServeReadOnly(NamedTuple):
    """Serve reads without a leader to clients that allow read-only mode."""


class StopServing(NamedTuple):
    """Disconnect every client, because a server without a leader must not serve."""

    why: str


class Abandon(NamedTuple):
    """End this role: stop serving and start a new election.

    If a reconfig has designated the next leader, no election is needed.
    """

    why: str
    designated: int = -1


Effect = (
    Append
    | ReadLog
    | Fsync
    | ServeReadOnly
    | BlockingFsync
    | SaveEpoch
    | Configure
    | Truncate
    | AdoptTree
    | SaveTree
    | Dial
    | Listen
    | Send
    | SendTree
    | CloseLink
    | CloseLinks
    | Pong
    | OwnAck
    | Deliver
    | ApplyTail
    | Prepare
    | Relay
    | Touch
    | Revalidate
    | Revalidated
    | SessionsMoved
    | SyncDone
    | Serve
    | StopServing
    | Abandon
    | Note
    | NoteWithWrites
    | SetTimer
    | StopTimer
)
