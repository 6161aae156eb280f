"""Watches: which clients are notified when a znode changes.

A standard watch fires once; a persistent one stays; a recursive one also fires for all
descendants.  A watcher is notified once per change, however many of its watches match.
A watcher is anything hashable (for the server, a client's connection); dictionaries
keep the order, so that runs are reproducible.  After WatchManager.
"""

from collections.abc import Hashable, Iterable
from typing import Generic, TypeVar

from node.wire.client import EventType

DATA, CHILD, PERSISTENT, RECURSIVE = range(4)

# What removeWatches and checkWatches name by number.
KINDS_BY_WATCHER_TYPE = {
    1: (CHILD,),
    2: (DATA,),
    3: (DATA, CHILD, PERSISTENT, RECURSIVE),
    4: (PERSISTENT,),
    5: (RECURSIVE,),
}

# Which watches an event concerns; the recursive ones are looked up on ancestors too.
_TRIGGERED_KINDS = {
    EventType.NODE_CREATED: (DATA, PERSISTENT),
    EventType.NODE_DATA_CHANGED: (DATA, PERSISTENT),
    EventType.NODE_DELETED: (DATA, CHILD, PERSISTENT),
    EventType.NODE_CHILDREN_CHANGED: (CHILD, PERSISTENT),
}

W = TypeVar("W", bound=Hashable)


class Watches(Generic[W]):
    """All watches of one server, by kind and path and by watcher."""

    def __init__(self) -> None:
        self.tables: tuple[dict[str, dict[W, None]], ...] = ({}, {}, {}, {})
        # Empty means that nobody watches anything: the one test per transaction.
        self.by_watcher: dict[W, dict[tuple[int, str], None]] = {}

    def add(self, kind: int, path: str, watcher: W) -> None:
        """Set a watch; exists and getData set DATA, getChildren sets CHILD."""
        self.tables[kind].setdefault(path, {})[watcher] = None
        self.by_watcher.setdefault(watcher, {})[kind, path] = None

    def fire(self, event_type: int, path: str) -> list[W]:
        """Return the watchers to notify of an event; drop their one-time watches."""
        notified_watchers: dict[W, None] = {}
        for kind in _TRIGGERED_KINDS[event_type]:
            watchers = self.tables[kind].get(path)
            if watchers is not None:
                notified_watchers.update(watchers)
                if kind in (DATA, CHILD):
                    for watcher in tuple(watchers):
                        self._drop(kind, path, watcher)
        if self.tables[RECURSIVE] and event_type != EventType.NODE_CHILDREN_CHANGED:
            for ancestor in _path_and_ancestors(path):
                notified_watchers.update(self.tables[RECURSIVE].get(ancestor, {}))
        return list(notified_watchers)

    def has(self, path: str, watcher: W, kinds: Iterable[int]) -> bool:
        """Return whether this watcher has a watch of one of these kinds here."""
        return any(watcher in self.tables[kind].get(path, {}) for kind in kinds)

    def remove(self, path: str, watcher: W, kinds: Iterable[int]) -> list[int]:
        """Remove watches; return the kinds that there were."""
        held_kinds = [k for k in kinds if watcher in self.tables[k].get(path, {})]
        for kind in held_kinds:
            self._drop(kind, path, watcher)
        return held_kinds

    def forget(self, watcher: W) -> None:
        """Drop all of a watcher's watches when its connection closes."""
        for kind, path in tuple(self.by_watcher.get(watcher, ())):
            self._drop(kind, path, watcher)
        for table in self.tables:
            if not table:
                table.clear()  # a dict that is emptied key by key keeps its memory

    def count(self) -> int:
        """Return how many watches there are."""
        return sum(len(watches) for watches in self.by_watcher.values())

    def _drop(self, kind: int, path: str, watcher: W) -> None:
        watchers = self.tables[kind][path]
        del watchers[watcher]
        if not watchers:
            del self.tables[kind][path]
        own_watches = self.by_watcher[watcher]
        del own_watches[kind, path]
        if not own_watches:
            del self.by_watcher[watcher]


def spent_kinds(event_type: int) -> list[int]:
    """Return the kinds of watch that an event uses up."""
    return [kind for kind in _TRIGGERED_KINDS[event_type] if kind in (DATA, CHILD)]


def _path_and_ancestors(path: str) -> Iterable[str]:
    """Yield a path and every path above it, up to the root."""
    while len(path) > 1:
        yield path
        path = path.rpartition("/")[0]
    yield "/"
