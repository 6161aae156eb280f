"""Write latencies across the ensemble, under ZooKeeper's metric names.

A transaction carries its leader's wall-clock time.  If our clock is behind the
leader's, nothing is counted, as in ZooKeeper.  The transactions of a batch were made
together, so the first stands for all.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence

from node.measures import Measures, Summary
from node.wire.txn import time_of

PENDING_WRITES_MAX = (
    256  # writes; well below the number that the quantiles are taken from
)
SUMMARIES = (
    "commit_propagation_latency",
    "local_write_committed_time_ms",
    "propagation_latency",
    "proposal_latency",
    "quorum_ack_latency",
    "server_write_committed_time_ms",
)


class WriteTimes:
    """Measures the latency of transaction batches and of our clients' writes.

    Most writes take the same few milliseconds, so equal latencies are tallied first,
    and added to the summary metrics in bulk.
    """

    def __init__(self, wall_ms: Callable[[], int], update_latency: Summary) -> None:
        self.wall_ms = wall_ms
        self.update_latency = update_latency
        self._answered_count = update_latency.count  # its value before the next batch
        self._measures = Measures((), SUMMARIES)
        self._counts: dict[tuple[str, int], int] = defaultdict(int)  # by name and ms
        self._pending_writes = 0  # writes in `_counts`

    def proposed(self, proposals: Sequence[tuple[int, bytes]]) -> None:
        """Record the latency of proposals received from the leader."""
        _, first = proposals[0]
        age_ms = self.wall_ms() - time_of(first)
        self._counts["proposal_latency", age_ms] += len(proposals)

    def applied(
        self, entries: Sequence[bytes], took_ms: int, *, is_leader: bool
    ) -> None:
        """Record the latency of a batch that was committed `took_ms` ago."""
        own_writes = self.update_latency.count - self._answered_count
        writes = len(entries)
        self._answered_count += own_writes
        age_ms = self.wall_ms() - time_of(entries[0])
        name = "quorum_ack_latency" if is_leader else "commit_propagation_latency"
        counts = self._counts
        counts[name, age_ms - took_ms] += writes
        counts["propagation_latency", age_ms] += writes
        counts["local_write_committed_time_ms", took_ms] += own_writes
        counts["server_write_committed_time_ms", took_ms] += writes - own_writes
        self._pending_writes += writes
        if self._pending_writes >= PENDING_WRITES_MAX:
            self.summarize()

    def summarize(self) -> Measures:
        """Bring the summaries up to date, and return them."""
        for (name, took_ms), writes in self._counts.items():
            if took_ms >= 0 and writes > 0:
                self._measures.summaries[name].add(took_ms, writes)
        self._counts.clear()
        self._pending_writes = 0
        return self._measures
