"""Reads the transactions that a learner lacks from the log.

This only pays off for small gaps: beyond a fraction of the snapshot's size, sending the
whole tree is faster.  After ZKDatabase.getProposalsFromTxnLog.
"""

from node.storage.disk import Disk, StorageError
from node.storage.snapshot import snapshot_names
from node.storage.txnlog import TxnLog
from node.wire.txn import Proposal, shorten_close_session

SNAPSHOT_SIZE_FACTOR = 0.33  # snapshotSizeFactor
DIFF_BYTES_MAX = 8 << 20  # regardless of the tree's size: a DIFF is sent in one go


class LogReader:
    """Reads ranges of the log; it changes nothing, so any thread may use it."""

    def __init__(
        self, snap_disk: Disk, log_disk: Disk, size_factor: float = SNAPSHOT_SIZE_FACTOR
    ) -> None:
        """`size_factor` caps a DIFF relative to the snapshot; negative: no reads."""
        self.snap_disk = snap_disk
        self.log_disk = log_disk
        self.size_factor = size_factor
        # Our tree was built from the log starting here.  Earlier records may belong to
        # another tree's history: Java leaves such files behind.
        self.since = 0

    def read(self, first: int, last: int) -> list[Proposal]:
        """Return the durable transactions from `first` to `last`.

        The result is empty if `first` is not in the log or too much follows it.
        """
        if first < self.since:
            return []
        txns: list[Proposal] = []
        try:
            bytes_left = self._bytes_max()
            for zxid, entry in TxnLog(self.log_disk).read(first - 1, last):
                bytes_left -= len(entry)
                if bytes_left < 0 or (not txns and zxid != first):
                    return []
                txns.append(Proposal(zxid, shorten_close_session(entry)))
        except (StorageError, OSError):  # a gap, or purged meanwhile
            return []
        return txns

    def _bytes_max(self) -> float:
        """Return the size of the largest DIFF that is cheaper than a SNAP."""
        newest = snapshot_names(self.snap_disk.names())[:1]
        size = self.snap_disk.size(newest[0]) if newest else 0
        return min(self.size_factor * size, DIFF_BYTES_MAX)
