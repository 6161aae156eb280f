"""The order in which checks see a step's events.

One transaction makes both a notification and the write's reply, or a session's end.
Which of them is recorded first is a race, so for a check they happen at the same time.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, takewhile, zip_longest

from node.client_events import WRITE_OPS, ClientDid, WatchFired, WatchRequested
from node.events import Record, SessionClosed

_DISTANCE_MAX = 200  # records between a notification and its cause


class EventOrder:
    """The order of records; a notification lasts from or until its cause."""

    def __init__(self, records: Sequence[Record]) -> None:
        self.starts = {record.id: index for index, record in enumerate(records)}
        self._ends = dict(self.starts)
        for index, record in enumerate(records):
            if isinstance(record.event, WatchFired):
                near = _nearest_first(records, index)
                cause = next((it for it in near if _may_fire(it, record.event)), record)
                span = sorted((index, self.starts[cause.id]))
                self.starts[record.id], self._ends[record.id] = span

    def allows(self, first_id: str, then: Record) -> bool:
        """Return whether a record can follow another; it can if that one is unknown."""
        return self.starts.get(first_id, 0) <= self._ends[then.id]


def _nearest_first(records: Sequence[Record], index: int) -> Iterator[Record]:
    """Yield the records around a notification, back to where its watch was set."""
    fired = records[index].event

    def is_after_the_watch(record: Record) -> bool:
        event = record.event
        if not isinstance(event, WatchRequested):
            return True
        return (event.session, event.path) != (fired.session, fired.path)

    earlier = reversed(records[max(0, index - _DISTANCE_MAX) : index])
    later = records[index + 1 : index + _DISTANCE_MAX]
    pairs = zip_longest(later, takewhile(is_after_the_watch, earlier))
    return filter(None, chain.from_iterable(pairs))


def _may_fire(record: Record, fired: WatchFired) -> bool:
    """Return whether this write, or this session's end, can explain a notification."""
    event = record.event
    if isinstance(event, SessionClosed):
        is_deletion = fired.change in ("NODE_DELETED", "NODE_CHILDREN_CHANGED")
        return is_deletion and event.ephemerals > 0
    if not isinstance(event, ClientDid) or event.op not in WRITE_OPS:
        return False
    paths = (event.created or event.path).split()  # a multi has several
    if fired.change == "NODE_CHILDREN_CHANGED":
        paths = [path.rpartition("/")[0] or "/" for path in paths]
    return event.result.startswith("ok") and fired.path in paths
