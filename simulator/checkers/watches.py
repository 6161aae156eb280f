"""Checks that each watch fires once, for the first change, before any newer reply.

A watch event must precede any reply that is newer than the change.  A client that
reconnects must get all the events it missed before the reply to its setWatches.
"""

from node.wire.client import EventType, WatcherEvent
from node.wire.jute import read
from simulator.checkers.history import CHILD, DATA, AgreedHistory, Watched
from simulator.checkers.violation import Violation

MISSED_EVENT_ZXID = -1  # the zxid of an event that was due while the client was away


class WatchChecker:
    """Checks the watches of one session."""

    def __init__(self, history: AgreedHistory) -> None:
        self.history = history
        self.registered: dict[Watched, tuple[int, bool]] = {}  # zxid, and if it existed
        self.reregistering = False  # between a disconnect and the setWatches reply

    def register(self, kind: str, path: str, zxid: int, *, existed: bool) -> None:
        """Record a watch that a reply has set; a duplicate has no effect."""
        self.registered.setdefault((kind, path), (zxid, existed))

    def lists(self) -> tuple[tuple[str, ...], tuple[str, ...], tuple[str, ...]]:
        """Return the paths that are watched: data, existence, children."""
        watches = self.registered.items()
        data = [path for (kind, path), _ in watches if kind == DATA]
        absent = [path for (_, path), (_, existed) in watches if not existed]
        child = [p for kind, p in self.registered if kind == CHILD]
        return tuple(p for p in data if p not in absent), tuple(absent), tuple(child)

    def check_reply(self, zxid: int) -> None:
        """Check that every event due before a reply's zxid has arrived."""
        if self.reregistering:
            return
        for key, (since, _) in self.registered.items():
            if self.history.changed(key, since, zxid):
                raise Violation(
                    f"Watches: {zxid:#x} was shown before the event of {key[1]},"
                    f" watched since {since:#x}"
                )

    def on_reregistered(self, zxid: int) -> None:
        """Check that missed events arrived before the reply to setWatches."""
        for (kind, path), (since, existed) in self.registered.items():
            znode = self.history.at(path, zxid)
            if kind == CHILD:
                has_missed_event = self.history.changed((CHILD, path), since, zxid)
            elif existed:
                has_missed_event = znode is None or znode.mzxid > since
            else:
                has_missed_event = znode is not None
            if has_missed_event:
                raise Violation(f"Watches: {path} changed unheard before {zxid:#x}")
            self.registered[kind, path] = zxid, existed
        self.reregistering = False

    def on_watch_event(self, body: bytes, last_zxid: int) -> None:
        """Check that a watch event was expected, and is for the first change."""
        zxid = int.from_bytes(body[4:12], "big", signed=True)
        event = read(WatcherEvent, body, 16)[0]
        path = event.path or ""
        kind = CHILD if event.type == EventType.NODE_CHILDREN_CHANGED else DATA
        since, existed = self.registered.pop((kind, path), (None, False))
        if since is None:
            raise Violation(f"Watches: {path} at {zxid:#x}: nobody waits for that")
        if kind == DATA and (event.type == EventType.NODE_CREATED) == existed:
            raise Violation(f"Watches: {path} at {zxid:#x}: event {event.type}")
        if zxid == MISSED_EVENT_ZXID:
            return
        if zxid < last_zxid:
            raise Violation(f"Watches: event {zxid:#x} after {last_zxid:#x} was shown")
        if not self.history.changed((kind, path), since, zxid):
            raise Violation(f"Watches: {path} did not change at {zxid:#x}")
        if self.history.changed((kind, path), since, zxid - 1):
            raise Violation(f"Watches: {path} changed before {zxid:#x}, unheard")
