"""The rows of the log comparison: single transactions, or ranges of equal status."""

import itertools

from labctl.core.events.cluster_state import ClusterState
from labctl.web.pictures.writes import Writes
from node.zxid import counter_of, epoch_of

ROWS_MAX = 120  # the newest
SINGLE_ROWS_MAX = 60  # up to this many get a row each
_SPANS_MAX = 400


class LogRows:
    """Collects the zxid ranges of all logs, and keeps the newest."""

    def __init__(self) -> None:
        self.spans: set[tuple[int, int]] = set()
        self.last: ClusterState | None = None
        self.names: dict[int, str] = {}  # of writes, by zxid
        self.writes_version = 0

    def update(self, state: ClusterState, writes: Writes) -> None:
        """Add the ranges of every log that changed since the previous state."""
        for sid, peer in state.peers.items():
            before = self.last.peers.get(sid) if self.last else None
            if before is None or peer.log is not before.log:
                for spans in (peer.log.logged, peer.log.committed, peer.log.cut):
                    self.spans.update(spans)
        self.last = state
        if writes.version != self.writes_version:
            self.writes_version = writes.version
            self._name_writes(writes)
        if len(self.spans) > 2 * _SPANS_MAX:
            newest = sorted(self.spans, key=lambda span: span[1])[-_SPANS_MAX:]
            self.spans = set(newest)

    def _name_writes(self, writes: Writes) -> None:
        self.names |= {zxid: write.label for zxid, write in writes.by_zxid.items()}
        for zxid in sorted(self.names)[:-ROWS_MAX]:
            del self.names[zxid]

    def rows(self) -> list[tuple[int, str, str]]:
        """Return the last zxid, label and write of the newest rows, oldest first."""
        spans = self.spans
        bounds = [*spans, *((zxid, zxid) for zxid in self.names)]
        edges = sorted({edge for first, last in bounds for edge in (first, last + 1)})
        rows = [
            range(low, high)
            for low, high in itertools.pairwise(edges[-2 * ROWS_MAX :])
            if any(first <= low <= last for first, last in spans)
        ]
        if sum(row.stop - row.start for row in rows) <= SINGLE_ROWS_MAX:
            rows = [range(zxid, zxid + 1) for row in rows for zxid in row]
        shown = [
            (row[-1], _label(row[0], row[-1]), self.names.get(row[-1], ""))
            for row in rows[-ROWS_MAX:]
        ]
        if len(rows) > ROWS_MAX or len(edges) > 2 * ROWS_MAX:  # there are older ones
            zxid, label, write = shown[0]
            shown[0] = zxid, f"… {label}", write
        return shown


def _label(first: int, last: int) -> str:
    """Return the epoch and counter, such as `1·3` or `1·3–7`."""
    start = f"{epoch_of(first)}·{counter_of(first)}"
    return start if first == last else f"{start}–{counter_of(last)}"
