"""Finds the changes that a client has missed, because its watch was spent or dropped.

A client may also let a watch go on purpose. It has done so if it has acted on what it
waited for, if it is first in the line, if it polls, or if it has shown before that it
renews this watch.
"""

from collections.abc import Iterator
from math import inf
from typing import NamedTuple

from labctl.core.events.session import (
    CHILDREN,
    DATA,
    LASTING,
    PERSISTENT,
    Session,
    SessionChange,
    Watch,
    spent_by,
)
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import Tree, parent_of
from labctl.core.narration.harms.harm import Harm
from labctl.core.narration.narrator.requests import notification_text
from node.events.client_events import ClientDid, WatchFired, WatchRemoved

_KIND_READ_BY = {"get": DATA, "exists": DATA, "children": CHILDREN}
# A wait for a znode's creation or deletion is over with the notification.
_RECURRING_CHANGES = ("NODE_DATA_CHANGED", "NODE_CHILDREN_CHANGED")


class _Lapse(NamedTuple):
    """A watch that a client has had, and has not set again."""

    cause: str  # spent | dropped | expired | persistent
    zxid: float  # the client knows of the changes up to here
    existed: bool  # the znode, then
    is_read: bool = False  # since the watch went


class MissedChanges:
    """Follows one client's watches, through all its sessions."""

    def __init__(self, name: str, sessions: Sessions) -> None:
        self._name = name
        self._sessions = sessions
        self._lapses: dict[Watch, _Lapse] = {}
        self._writes = 0  # so far
        self._looked: dict[Watch, int] = {}  # after how many of them it last did
        self._written: dict[str, int] = {}  # by path: the number of the last write
        self._last_seen: dict[Watch, Tree] = {}  # by persistent watch that is not set
        self._renewed: set[Watch] = set()

    def apply_change(self, change: SessionChange) -> None:
        """Apply a step of one of its sessions."""
        event, before, after = change.record.event, change.before, change.after
        for watch in after.watches - before.watches:
            lapse = self._lapses.pop(watch, None)
            if lapse and lapse.cause == "spent":
                self._renewed.add(watch)
            self._looked[watch] = self._writes
            if seen := self._last_seen.pop(watch, None):
                self._note_interval(watch, seen, self._sessions.trees.on(after.server))
        tree = self._sessions.trees.on(before.server)
        if isinstance(event, WatchFired):
            self._notify(event, before, tree)
        elif after.is_over and not after.has_expired:
            self._lapses.clear()
        elif not isinstance(event, WatchRemoved):
            cause = "expired" if after.is_over else "dropped"
            for watch in before.watches - after.watches:
                if watch.kind in LASTING:
                    self._last_seen[watch] = tree
                self._lapses[watch] = _Lapse(
                    cause, tree.zxid, watch.path in tree.znodes
                )

    def apply_request(self, request: ClientDid) -> None:
        """Apply a request that has got its reply."""
        if request.op == "multiRead":  # its paths are not recorded
            self._lapses.clear()
        elif request.written_zxid:
            self._writes += 1
            self._written |= dict.fromkeys(request.path.split(), self._writes)
        elif kind := _KIND_READ_BY.get(request.op):
            if kind == CHILDREN:
                self._apply_listing(request)
            watch = Watch(request.path, kind)
            lapse = self._lapses.pop(watch, None)
            if lapse or request.watch:
                self._looked[watch] = self._writes
            if lapse and not lapse.is_read and lapse.cause != "persistent":
                exists = request.outcome.is_ok
                self._lapses[watch] = _Lapse(
                    lapse.cause, request.zxid, exists, is_read=True
                )

    def harms(self, session: Session) -> Iterator[Harm]:
        """Yield each change that it still does not know of."""
        tree = self._sessions.trees.decided
        lasting = [w for w in session.watches if w.kind in LASTING]
        for watch, lapse in sorted(self._lapses.items()):
            change = _change_since(lapse, watch, tree)
            is_covered = any(other.covers(watch.path) for other in lasting)
            if not change or (is_covered and lapse.cause != "persistent"):
                continue
            is_first = (
                watch.kind == CHILDREN and tree.first_in_line(watch.path) == session.id
            )
            if not (is_first or self._has_acted_on(watch)):
                news = notification_text(WatchFired(session.id, change, watch.path))
                key = f"harm.missed.{lapse.cause}"
                yield Harm.of(key, self._name, watch.path, news=news)

    def _apply_listing(self, request: ClientDid) -> None:
        """A list of children tells which of them were created or deleted."""
        znodes = self._sessions.trees.on(request.node).znodes
        for watch, lapse in list(self._lapses.items()):
            is_child = parent_of(watch.path) == request.path
            if is_child and lapse.existed != (watch.path in znodes):
                del self._lapses[watch]

    def _note_interval(self, lasting: Watch, before: Tree, now: Tree) -> None:
        """Note the changes that a persistent watch was not there for."""
        kinds = (DATA, CHILDREN) if lasting.kind == PERSISTENT else (DATA,)
        for path in filter(lasting.covers, before.znodes.keys() | now.znodes.keys()):
            lapse = _Lapse("persistent", before.zxid, path in before.znodes)
            watches = (Watch(path, kind) for kind in kinds)
            missed = (it for it in watches if _change_since(lapse, it, now))
            if watch := next(missed, None):
                self._lapses[watch] = lapse
                self._looked[watch] = self._writes

    def _has_acted_on(self, watch: Watch) -> bool:
        """Return whether it has written near a znode, since it last looked at it."""
        parent = parent_of(watch.path)
        prefix = watch.path if parent == "/" else parent
        looked = self._looked.get(watch, 0)
        return any(
            number > looked and path.startswith(prefix)
            for path, number in self._written.items()
        )

    def _notify(self, event: WatchFired, session: Session, tree: Tree) -> None:
        # A recording of 0.10.0 lacks the zxid, so only a read says what it knows.
        zxid = max(event.zxid, tree.zxid if event.zxid < 0 else 0) or inf
        for watch in spent_by(event):
            was_set = self._lapses.pop(watch, None) or watch in session.watches
            is_recurring = event.change in _RECURRING_CHANGES
            if was_set and is_recurring and watch not in self._renewed:
                self._lapses[watch] = _Lapse("spent", zxid, existed=True)


def _change_since(lapse: _Lapse, watch: Watch, tree: Tree) -> str:
    """Return the change that would have fired a watch; "" if there was none."""
    stat = tree.znodes.get(watch.path)
    if tree.zxid <= lapse.zxid:
        return ""
    if stat is None:
        return "NODE_DELETED" if lapse.existed and tree.lacks(watch.path) else ""
    if stat.czxid > lapse.zxid:
        return "NODE_DELETED" if lapse.existed else "NODE_CREATED"
    if watch.kind == CHILDREN:
        return "NODE_CHILDREN_CHANGED" if stat.pzxid > lapse.zxid else ""
    return "NODE_DATA_CHANGED" if stat.mzxid > lapse.zxid else ""
