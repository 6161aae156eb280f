"""Decides when the next snapshot is due, by transaction count or log size.

The threshold is random, between half the limit and all of it, so that servers do not
all write at once.  After SyncRequestProcessor.shouldSnapshot.  A snapshot's cost grows
with the tree, so if snapCount is unset and the tree has more znodes than snapCount's
default, the znode count is the limit.  That keeps the cost per write constant.
"""

from collections.abc import Callable

from node.config.config import Config

DEFAULT_SNAP_COUNT = 100_000  # snapCount
DEFAULT_SNAP_SIZE_KB = 4 << 20  # snapSizeLimitInKb


class SnapshotTrigger:
    """Tracks how much was logged since the last snapshot."""

    def __init__(self, config: Config, draw: Callable[[int], int]) -> None:
        """`draw(n)` returns a random integer from 0 up to n."""
        self.txns = 0  # since the last snapshot; for the owner to add to
        self._count = max(2, config.number("snapCount", DEFAULT_SNAP_COUNT))
        self._count_is_set = "snapCount" in config.extra
        self._bytes_max = config.number("snapSizeLimitInKb", DEFAULT_SNAP_SIZE_KB) << 10
        self._random_int = draw
        self.restart(0, 0)

    def restart(self, written: int, znodes: int) -> None:
        """Restart the count, given the log's size and the snapshot's znode count."""
        self.txns = 0
        self._log_bytes_at_start = written
        half_count = (
            self._count if self._count_is_set else max(self._count, znodes)
        ) // 2
        self._txn_threshold = half_count + self._random_int(half_count)
        self._byte_threshold = self._bytes_max * self._txn_threshold // (2 * half_count)

    def due(self, written: int) -> bool:
        """Return whether a snapshot is due; a size limit of 0 or less is ignored."""
        log_is_large = 0 < self._byte_threshold < written - self._log_bytes_at_start
        return self.txns >= self._txn_threshold or log_is_large
