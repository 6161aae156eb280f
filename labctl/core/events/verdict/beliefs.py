"""What one server believes: the input of a verdict."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from labctl.core.events.quorum import Proposal, Quorum
from node.members.members import JoinProgress
from node.zxid import counter_of

_BATCHES_IN_FLIGHT_MAX = 2  # as in node/requests.py


class Loss(NamedTuple):
    """A message that a fault has dropped from a connection that is still open."""

    fault: str
    to: int
    message: str


class Server(NamedTuple):
    """What one server believes, and whether its process runs."""

    sid: int
    up: bool = False
    paused: bool = False
    state: str = ""
    serving: bool = False
    leader: int | None = None  # whom it follows
    epoch: int = 0
    history_epoch: int = 0  # on its disk, also while it has no leader
    vote: int | None = None
    answers: bool = True  # False: clients cannot reach it
    withholding: tuple[int, ...] = ()  # a `hold --from` has begun on these links
    syncs_left: int = 0  # until a disk fault fills its disk
    lost: tuple[Loss, ...] = ()
    uncommitted: int = 0  # transactions in its log that wait for their COMMIT
    my_id: int | None = None  # None: the same as `sid`
    quorum: Quorum | None = None  # by its own file; None: the ensemble's
    abstains: bool = False  # its own file gives it no vote in the ensemble
    is_odd: bool = False  # its files disagree with the others'
    sync_limit_s: float = 0.0  # 0: unknown
    election_file: str = ""  # a student's, which runs its election
    replication_file: str = ""  # likewise
    progress: JoinProgress = JoinProgress()
    proposal: Proposal = Proposal()  # of a reconfig in flight
    is_retimed: bool = False  # it is odd only in its timeouts
    active_voters: tuple[int, ...] = ()  # its own, if a reconfig may change them

    @property
    def server_id(self) -> int:
        """The id by which the other servers know it."""
        return self.sid if self.my_id is None else self.my_id

    @property
    def is_running(self) -> bool:
        """Whether its process exists, and is not paused."""
        return self.up and not self.paused


def binding_proposals(servers: Collection[Server]) -> list[Proposal]:
    """Return the proposals that the leader must finish, or else the next leader.

    A Java leader reports none, but its followers may.
    """
    running = [server for server in servers if server.is_running]
    serving = [server for server in running if server.serving]
    epoch = max((server.epoch for server in serving), default=0)
    newest = [server for server in serving if server.epoch == epoch]
    return [server.proposal for server in newest or running or servers]


def awaited(
    losses: Iterable[Loss], uncommitted: int, *, is_serving: bool
) -> list[Loss]:
    """Return the lost messages of a server that no later one makes up for.

    An ACK covers the earlier ones. But none follows the one that ends a follower's
    synchronization, or those of all the batches that the leader may have in flight.
    """
    more_acks_follow = is_serving and uncommitted < _BATCHES_IN_FLIGHT_MAX
    return [loss for loss in losses if loss.message != "ACK" or not more_acks_follow]


def count_uncommitted(logged_zxid: int, committed_zxid: int) -> int:
    """Return how many transactions of its last epoch a log has beyond the committed."""
    epoch_start = logged_zxid - counter_of(logged_zxid)
    return max(0, logged_zxid - max(committed_zxid, epoch_start))
