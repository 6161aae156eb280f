"""Tracks which transactions each node has logged, and whether they committed.

Logs are spans of zxids, so a hundred thousand writes are one pair of numbers
per epoch.  All functions are pure.
"""

from collections import deque
from typing import NamedTuple

from node.events import events
from node.zxid import epoch_of, make_zxid

Spans = tuple[tuple[int, int], ...]  # (first, last) zxids, ascending, apart

LOGGED = "logged"  # on this disk; it may or may not survive
COMMITTED = "committed"  # agreed, and applied here
DOOMED = "doomed"  # on this disk, but an epoch began without it: TRUNC or SNAP follows
CUT = "cut"  # was on this disk until TRUNC, SNAP or a power cut removed it
IN_SNAPSHOT = "before"  # in the snapshot that came by SNAP: not a record of its own


class NodeLog(NamedTuple):
    """One node's transaction log, reconstructed from events; it survives restarts."""

    logged: Spans = ()
    committed: Spans = ()  # agreed, as far as this node knows
    cut: Spans = ()
    base: int = 0  # a snapshot stands for everything up to this zxid
    # While it synchronizes: the leader's history. A leader sends that with COMMITs
    # before a quorum has adopted it, so it counts as committed only at UPTODATE.
    offered: Spans | None = None

    @property
    def last(self) -> int:
        """The last zxid of this history."""
        return max(self.logged[-1][1] if self.logged else 0, self.base)

    @property
    def last_committed(self) -> int:
        """The last zxid that this node knows to be committed."""
        return max(self.committed[-1][1] if self.committed else 0, self.base)


def union_spans(spans: Spans, more: Spans) -> Spans:
    """Return the union of spans, merging neighbours within an epoch."""
    merged: list[tuple[int, int]] = []
    for first, last in sorted((*spans, *more)):
        if (
            merged
            and first <= merged[-1][1] + 1
            and epoch_of(first) == epoch_of(merged[-1][1])
        ):
            merged[-1] = (merged[-1][0], max(merged[-1][1], last))
        else:
            merged.append((first, last))
    return tuple(merged)


def subtract_spans(spans: Spans, removed: Spans) -> Spans:
    """Return the zxids of `spans` that are not in `removed`."""
    if not (spans and removed):
        return spans
    rest: list[tuple[int, int]] = []
    holes = deque(sorted(removed))
    for start, last in spans:
        first = start
        while holes and holes[0][1] < first:
            holes.popleft()
        for low, high in holes:
            if last < low:
                break
            if first < low:
                rest.append((first, low - 1))
            first = max(first, high + 1)
        if first <= last:
            rest.append((first, last))
    return tuple(rest)


def spans_up_to(spans: Spans, zxid: int) -> Spans:
    """Return the parts of the spans up to and including this zxid."""
    return tuple((first, min(last, zxid)) for first, last in spans if first <= zxid)


def spans_contain(spans: Spans, zxid: int) -> bool:
    """Return whether the zxid is in one of the spans."""
    return any(first <= zxid <= last for first, last in spans)


def count(spans: Spans) -> int:
    """Return how many zxids the spans hold."""
    return sum(last - first + 1 for first, last in spans)


def batch_spans(first: int, last: int, txns: int, gaps: Spans = ()) -> Spans:
    """Return the spans of one group commit; `gaps` are those of the last sync.

    Without recorded gaps, a batch is taken to cross into at most one later epoch.
    """
    spans = subtract_spans(((first, last),), gaps)
    if count(spans) == txns:
        return spans
    if epoch_of(first) == epoch_of(last):
        return ((first, last),)
    start = make_zxid(epoch_of(last), 1)
    earlier_count = max(1, txns - (last - start + 1))
    return ((first, first + earlier_count - 1), (start, last))


def advance_log(log: NodeLog, event: object, sync_gaps: Spans = ()) -> NodeLog:
    """Return a node's log state after one of its events."""
    match event:
        case events.TxnsLogged(first=first, last=last, txns=txns):
            new = batch_spans(first, last, txns, sync_gaps)
            logged_spans = union_spans(log.logged, new)
            return log._replace(logged=logged_spans, cut=subtract_spans(log.cut, new))
        case events.TxnsCommitted(first=first, last=last, txns=txns):
            new = batch_spans(first, last, txns, sync_gaps)
            if log.offered is not None:
                return log._replace(offered=union_spans(log.offered, new))
            return log._replace(committed=union_spans(log.committed, new))
        case events.LeaderEstablished():
            return _commit_history(log, log.logged)
        case events.UpToDate():
            return _commit_history(log, log.offered or ())
        case events.SyncReceived(mode=mode, zxid=zxid):
            return _begin_sync(log, mode, zxid)
        case events.Recovered(last_zxid=last, replayed=txns) if txns and not log.last:
            first = max(last - txns + 1, make_zxid(epoch_of(last), 1))  # Java wrote it
            return log._replace(logged=((first, last),), base=first - 1)
        case events.Recovered(last_zxid=last):
            return recovered(log, max(last, 0))
        case _:
            return log


def _begin_sync(log: NodeLog, mode: str, zxid: int) -> NodeLog:
    if mode == "TRUNC":
        log = truncate_log(log, zxid)
    elif mode == "SNAP":
        lost_spans = subtract_spans(log.logged, log.committed)
        log = NodeLog(cut=union_spans(log.cut, lost_spans), base=zxid)
    return log._replace(offered=spans_up_to(log.logged, zxid))


def _commit_history(log: NodeLog, history: Spans) -> NodeLog:
    return log._replace(committed=union_spans(log.committed, history), offered=None)


def truncate_log(log: NodeLog, zxid: int) -> NodeLog:
    """Return the log truncated after this zxid."""
    kept_spans = spans_up_to(log.logged, zxid)
    lost_spans = subtract_spans(log.logged, kept_spans)
    return NodeLog(
        logged=kept_spans,
        committed=spans_up_to(log.committed, zxid),
        cut=union_spans(log.cut, lost_spans),
        base=min(log.base, zxid),
    )


def recovered(log: NodeLog, last: int) -> NodeLog:
    """Return the log state after a restart recovered up to zxid `last`."""
    if last <= log.last:
        return truncate_log(log, last)
    if log == NodeLog():
        return NodeLog(base=last)  # an older history that no event mentioned
    if log.last and epoch_of(log.last) == epoch_of(last):
        start = log.last + 1
    else:
        start = make_zxid(epoch_of(last), 1)
    return log._replace(logged=union_spans(log.logged, ((start, last),)))


def stored(log: NodeLog, agreed: Spans) -> Spans:
    """Return the zxids in a node's log or in its snapshot."""
    return union_spans(log.logged, spans_up_to(agreed, log.base))


def doomed(log: NodeLog, agreed: Spans, epoch: int) -> Spans:
    """Return the logged zxids that the new epoch's history lacks and will drop."""
    rest = subtract_spans(log.logged, union_spans(agreed, log.committed))
    return tuple(span for span in rest if epoch_of(span[1]) < epoch)


def dropped_commits(log: NodeLog, agreed: Spans) -> Spans:
    """Return the committed zxids that a log once had, and its history now lacks."""
    gone = subtract_spans(log.cut, ((0, log.base), *log.committed))
    return subtract_spans(gone, subtract_spans(gone, agreed))


def zxid_status(log: NodeLog, zxid: int, agreed: Spans, epoch: int) -> str:
    """Return this zxid's status in a node's log; "" if it was never logged."""
    if spans_contain(log.logged, zxid):
        if spans_contain(log.committed, zxid):
            return COMMITTED
        return DOOMED if spans_contain(doomed(log, agreed, epoch), zxid) else LOGGED
    if spans_contain(log.cut, zxid):
        return CUT
    return IN_SNAPSHOT if zxid <= log.base else ""
