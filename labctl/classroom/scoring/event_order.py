"""The order in which checks see a step's events.

One transaction makes both a notification and the write's reply, or a session's end.
Which of them is recorded first is a race, so for a check they happen at the same time.
"""

from bisect import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence

from node.events.client_events import WRITE_OPS, ClientDid, WatchFired, WatchRequested
from node.events.events import Record, SessionClosed

_DISTANCE_MAX = 200  # records between a notification and its cause
_ANY_PATH = ""


class EventOrder:
    """The order of records; a notification lasts from or until its cause."""

    def __init__(self, records: Sequence[Record]) -> None:
        self.starts = {record.id: index for index, record in enumerate(records)}
        self._ends = dict(self.starts)
        for index, cause in _causes(records):
            record_id = records[index].id
            self.starts[record_id], self._ends[record_id] = sorted((index, cause))

    def allows(self, first_id: str, then: Record) -> bool:
        """Return whether a record can follow another; it can if that one is unknown."""
        return self.starts.get(first_id, 0) <= self._ends[then.id]


def _causes(records: Sequence[Record]) -> Iterator[tuple[int, int]]:
    """Yield the index of each notification, and that of the nearest possible cause."""
    changes: dict[str, list[int]] = defaultdict(list)  # indexes, by path
    for index, record in enumerate(records):
        for path in _changed_paths(record.event):
            changes[path].append(index)
    watched_at: dict[tuple[int, str], int] = {}
    for index, record in enumerate(records):
        event = record.event
        if isinstance(event, WatchRequested):
            watched_at[event.session, event.path] = index
        elif isinstance(event, WatchFired):
            first = watched_at.get((event.session, event.path), 0)
            near = [
                cause
                for path in (event.path, _ANY_PATH)
                for cause in _neighbours(changes[path], index)
                if cause >= first and abs(cause - index) <= _DISTANCE_MAX
            ]
            if near:
                yield index, min(near, key=lambda cause: abs(cause - index))


def _neighbours(indexes: Sequence[int], index: int) -> Sequence[int]:
    position = bisect(indexes, index)
    return indexes[max(0, position - 1) : position + 1]


def _changed_paths(event: object) -> list[str]:
    """Return the paths whose watches an event may fire."""
    if isinstance(event, SessionClosed):
        return [_ANY_PATH] if event.ephemerals else []
    if not isinstance(event, ClientDid) or event.op not in WRITE_OPS:
        return []
    if not event.outcome.is_ok:
        return []
    paths = (event.created or event.path).split()  # a multi has several
    return [*paths, *(path.rpartition("/")[0] or "/" for path in paths)]
