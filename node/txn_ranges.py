"""Batches write events into zxid ranges, instead of one event per transaction.

A busy server commits thousands of transactions a second; an event for each one would
cost more than the transaction.  So they are published at once while there are few, and
otherwise gathered and published together, in order: proposed, logged, committed.
Without an event stream only the metrics need them, so they are always gathered.
"""

from collections.abc import Callable
from typing import Any

from node.effects import Note, note
from node.events.events import TxnsCommitted, TxnsLogged, TxnsProposed

WRITE_EVENTS_DELAY_MS = 20  # how long writes are gathered when there are many
UNBATCHED_EVENTS_MAX = 10  # this many publications per window need no batching
WINDOW_MS = 100
DESCRIBED_TXNS_MAX = 8  # a larger batch is published without its requests
# A herd of clients makes larger batches, and the lab's picture needs their changes.
# The budget keeps lasting load from paying for that.
BURST_TXNS_MAX = 64
BURST_BUDGET = 2000  # transactions in the life of a process


class TxnRange:
    """Gathers the zxids of one kind of event."""

    def __init__(self, event: Callable[[int, int, int], Any]) -> None:
        """`event(first, last, txns)` builds the event for a range."""
        self.event = event
        self.first = self.last = self.txns = 0

    def add(self, first: int, last: int, txns: int = 1) -> None:
        """Add transactions to the current zxid range."""
        if not self.txns:
            self.first = first
        self.last = last
        self.txns += txns

    def take(self) -> Any:
        """Return the event for this range, and start a new one."""
        event = self.event(self.first, self.last, self.txns)
        self.txns = 0
        return event


class ProposedRange(TxnRange):
    """A range of proposed zxids that also summarizes each write of a small batch."""

    def __init__(self, *, in_lab: bool) -> None:
        """Summaries of paths and values are included only if `in_lab`."""
        super().__init__(TxnsProposed)
        self.in_lab = in_lab
        # By zxid: the request, its session and its options.
        self.summaries: dict[int, tuple[str, int, str]] = {}
        self.changes: dict[int, str] = {}  # by zxid
        self._burst_budget = BURST_BUDGET

    def has_room(self, count: int) -> bool:
        """Return whether this many more transactions fit within the summary limit."""
        return self.txns + count <= DESCRIBED_TXNS_MAX

    def reserve_changes(self, count: int) -> bool:
        """Return whether to record the changes of this many more transactions."""
        if self.has_room(count):
            return True
        if self.txns + count > BURST_TXNS_MAX or count > self._burst_budget:
            return False
        self._burst_budget -= count
        return True

    def take(self) -> TxnsProposed:
        """Return the event for this range, and start a new one."""
        event: TxnsProposed = super().take()
        summaries, changes = self.summaries, self.changes
        # Later writes are waiting for a reconfig.
        self.summaries = {z: item for z, item in summaries.items() if z > event.last}
        self.changes = {z: item for z, item in changes.items() if z > event.last}
        zxids = range(event.first, event.last + 1)
        if all(zxid in changes for zxid in zxids):
            event = event._replace(changes=tuple(changes[zxid] for zxid in zxids))
        if not all(zxid in summaries for zxid in zxids):
            return event
        requests, sessions, options = zip(*(summaries[z] for z in zxids), strict=True)
        return event._replace(requests=requests, sessions=sessions, options=options)


class TxnRanges:
    """The zxid ranges proposed, logged and committed, waiting to be published."""

    def __init__(self, *, in_lab: bool) -> None:
        self.proposed = ProposedRange(in_lab=in_lab)
        self.logged = TxnRange(TxnsLogged)
        self.committed = TxnRange(TxnsCommitted)
        self.notes: list[Note] = []  # other events about writes; they precede commits
        self._window_start_ms = -WINDOW_MS  # when it began
        self._published_count = 0  # in this window

    def may_publish(self, now_ms: int) -> bool:
        """Return whether the pending ranges may be published at once."""
        if now_ms - self._window_start_ms >= WINDOW_MS:
            self._window_start_ms = now_ms
            self._published_count = 0
        return self._published_count < UNBATCHED_EVENTS_MAX

    @property
    def waiting(self) -> bool:
        """Whether any zxid range has not been published yet."""
        return bool(
            self.proposed.txns or self.logged.txns or self.committed.txns or self.notes
        )

    def take(self) -> list[Note]:
        """Return the events for the pending ranges, and reset them."""
        self._published_count += 1
        ranges = (self.proposed, self.logged)
        notes = [note(span.take()) for span in ranges if span.txns] + self.notes
        self.notes = []
        if self.committed.txns:
            notes.append(note(self.committed.take()))
        return notes
