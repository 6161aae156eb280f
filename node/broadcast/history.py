"""A server's history, kept across roles: last zxid, epochs and recent commits.

`last_zxid` is the last transaction in the log, committed or not; votes carry it.
`recent` is the window of committed transactions from which a leader brings learners up
to date without sending the whole tree (ZooKeeper's committedLog, 500 long). A learner
keeps the window too: it may lead later, and would pass any gap on to its learners
(ZOOKEEPER-4925).
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Iterable, Sequence
from itertools import islice
from operator import attrgetter
from typing import NamedTuple

from node.rules import Epochs
from node.wire import limits
from node.wire.txn import Proposal
from node.zxid import show


class TruncatedTail(NamedTuple):
    """The transactions that `History.cut` removed from the end of the log."""

    last_zxid: int
    committed_zxid: int
    recent: tuple[Proposal, ...]


class History:
    """The in-memory view of the end of the log and the two epoch files."""

    def __init__(
        self,
        last_zxid: int = 0,
        accepted_epoch: int = 0,
        current_epoch: int = 0,
        recent: Iterable[Proposal] = (),
        window: int = limits.COMMIT_LOG_COUNT,
    ) -> None:
        """Initialize from the state that recovery read from disk."""
        self.last_zxid = last_zxid
        self.committed_zxid = last_zxid  # recovery takes the whole log as committed
        self.accepted_epoch = accepted_epoch
        self.current_epoch = current_epoch
        self.force_snap_sync = False  # learners get a SNAP, always: forceSnapshotSync
        self.needs_tree = False  # our log could not be truncated: ask for a SNAP
        self.lost = False  # data was lost: do not vote until synced with a leader
        self.recent: deque[Proposal] = deque(recent, maxlen=window)
        self._size_upper_bound = 0  # the window holds at most this many bytes
        self._trim()

    def committed(self, proposals: Sequence[Proposal]) -> None:
        """Add a non-empty batch of commits to the in-memory committed log."""
        self.committed_zxid = proposals[-1].zxid
        self.recent.extend(proposals)
        for proposal in proposals:
            self._size_upper_bound += len(proposal.entry)
        if self._size_upper_bound > limits.WINDOW_BYTES:
            self._trim()

    def _trim(self) -> None:
        """Drop the oldest commits until the committed log fits its byte limit."""
        size = sum(len(entry) for _, entry in self.recent)
        while size > limits.WINDOW_BYTES and len(self.recent) > 1:
            size -= len(self.recent.popleft().entry)
        self._size_upper_bound = size

    def cut(self, zxid: int) -> TruncatedTail:
        """Remove and return everything after `zxid`, which is being truncated."""
        last_zxid = self.last_zxid
        committed_zxid = self.committed_zxid
        removed_proposals: deque[Proposal] = deque()
        while self.recent and self.recent[-1].zxid > zxid:
            removed_proposals.appendleft(self.recent.pop())
        self.last_zxid = self.committed_zxid = zxid
        return TruncatedTail(last_zxid, committed_zxid, tuple(removed_proposals))

    def undo_cut(self, tail: TruncatedTail) -> None:
        """Undo `cut`: truncation failed, so the disk still holds everything."""
        self.recent.extend(tail.recent)
        self.last_zxid = tail.last_zxid
        self.committed_zxid = tail.committed_zxid

    def replace(self, zxid: int) -> None:
        """Reset the in-memory committed log after a snapshot replaced the tree."""
        self.recent.clear()
        self.needs_tree = self.lost = False
        self.last_zxid = self.committed_zxid = zxid

    @property
    def epochs(self) -> Epochs:
        """The contents of the two epoch files."""
        return Epochs(self.accepted_epoch, self.current_epoch)

    @property
    def window(self) -> tuple[int, int]:
        """The oldest and newest zxid in the in-memory committed log."""
        oldest = self.recent[0].zxid if self.recent else self.committed_zxid
        return oldest, self.committed_zxid

    def after(self, zxid: int) -> tuple[Proposal, ...]:
        """Return the in-memory committed transactions after `zxid`, oldest first."""
        start = bisect_right(self.recent, zxid, key=attrgetter("zxid"))
        return tuple(islice(self.recent, start, None))

    def __repr__(self) -> str:
        return (
            f"<History: last {show(self.last_zxid)},"
            f" committed {show(self.committed_zxid)}, {self.epochs}>"
        )
