"""One recorded session: its connection, its watches, and what its client was told."""

from typing import Literal, NamedTuple

from labctl.core.events.requests import command_of
from labctl.web.pictures.client_view.frame import Notice, Program
from labctl.web.pictures.client_view.trees import Stat, Tree, Trees, parent_of
from labctl.web.pictures.writes import acknowledged_zxid
from node.client_events import (
    WRITE_OPS,
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRequested,
)

_WATCHES_MAX = 200  # of one session; the newest


class SetWatch(NamedTuple):
    """A watch, from its request until the client has its notification."""

    path: str
    op: str  # get | exists | children | addwatch
    seen: Stat | None  # the znode when the watch was set
    is_confirmed: bool = True  # the client has the reply to the read that set it
    fired: str = ""  # the change that the server has reported
    fired_ms: float = 0.0
    is_from_old_connection: bool = False

    def is_fired_by(self, event: WatchFired) -> bool:
        """Return whether this notification is for this watch."""
        if event.path != self.path or self.fired:
            return False
        if event.change == "NODE_DELETED" or self.op == "addwatch":
            return True
        return (self.op == "children") == (event.change == "NODE_CHILDREN_CHANGED")

    def is_on_its_way(self, tree: Tree) -> bool:
        """Return whether it has fired, and its server's tree shows why.

        A server may record a notification just before the commit that causes it.
        """
        has_changed = tree.znodes.get(self.path) != self.seen
        return bool(self.fired) and (has_changed or not tree.is_complete)


class Session(NamedTuple):
    """What a recording says of a session so far."""

    timeout_ms: int
    server: int | None  # None while it has no connection
    name: str = ""  # "" until it does something
    is_named: bool = False  # by `do --client` or `run`; the others get numbers
    is_outside: bool = False  # its client is not labctl
    number: int = 1  # among the sessions of a named client
    silent_since_ms: float | None = None  # since when the leader cannot hear it
    is_expiring: bool = False  # the leader has decided to end it
    end: Literal["", "unnoticed", "expired", "closed"] = ""
    has_crashed: bool = False
    watches: tuple[SetWatch, ...] = ()
    has_dropped_watches: bool = False  # it has had too many to keep
    request: str = ""  # of a named client, as typed, until it has an outcome
    reply: ClientDid | None = None  # the last one
    previous_reply: ClientDid | None = None
    unanswered_writes: tuple[ClientDid, ...] = ()  # the last two
    asked: str = ""  # the request behind that reply, with its flags if they are known
    created: str = ""  # the path in that reply
    czxid: int = 0  # in that reply, if the request was `stat`
    earlier_czxid: int = 0  # of the znode that had the same path before
    is_stale: bool = False  # that reply came from an outdated tree
    notice: Notice | None = None  # since its last request
    owned: tuple[tuple[str, int], ...] = ()  # as it believes: path and czxid
    ahead: frozenset[str] = frozenset()  # older siblings, until a listing lacks them
    program: Program | None = None  # that has opened it

    @property
    def is_lasting(self) -> bool:
        """Whether its client is one to follow, unlike the session of a single `do`."""
        return self.is_named or self.is_outside

    @property
    def coordinates(self) -> bool:
        """Whether it is a program's, has a watch, or keeps an ephemeral znode."""
        return bool(self.program or self.watches or (self.owned and self.is_lasting))

    @property
    def has_assumed_watches(self) -> bool:
        """Whether it is drawn with watches that a client such as kazoo would drop.

        Servers do not record which watches a client sets again as it reconnects.
        """
        is_users = self.is_outside or self.program is not None
        is_carried = any(watch.is_from_old_connection for watch in self.watches)
        return is_users and is_carried and self.server is not None

    @property
    def is_paused(self) -> bool:
        """Whether its program is paused."""
        return self.program is not None and self.program.is_paused

    @property
    def late_write(self) -> ClientDid | None:
        """The write that may still be on its way, if there is only one candidate."""
        if len(self.unanswered_writes) == 1 and not self.request:
            return self.unanswered_writes[0]
        return None

    def with_watch(self, event: WatchRequested, tree: Tree) -> "Session":
        """Apply a read with a watch; only `exists` can watch a missing znode."""
        seen = tree.znodes.get(event.path)
        is_missing = seen is None and tree.is_complete and not is_built_in(event.path)
        if is_missing and event.op in ("get", "children"):
            return self
        others = [
            watch
            for watch in self.watches
            if watch.fired or (watch.path, watch.op) != (event.path, event.op)
        ]
        is_repeated = len(others) < len(self.watches)
        new = SetWatch(event.path, event.op, seen, is_repeated or not self.request)
        watches = (*others, new)
        return self._replace(
            watches=watches[-_WATCHES_MAX:],
            has_dropped_watches=self.has_dropped_watches or len(watches) > _WATCHES_MAX,
            notice=None,
        )

    def with_fired(self, event: WatchFired, now_ms: float) -> "Session":
        """Apply a notification that the server has sent."""
        watches = tuple(
            watch._replace(fired=event.change, fired_ms=now_ms)
            if watch.is_fired_by(event)
            else watch
            for watch in self.watches
        )
        return self._replace(watches=watches)

    def with_notice(self, watch: SetWatch, tree: Tree) -> "Session":
        """Apply the arrival of a watch's notification."""
        watches = tuple(other for other in self.watches if other is not watch)
        if watch.op == "addwatch":  # it is persistent
            watches += (SetWatch(watch.path, watch.op, tree.znodes.get(watch.path)),)
        session = self._replace(watches=watches, notice=Notice(watch.path, watch.fired))
        return (
            session.disowning(watch.path) if watch.fired == "NODE_DELETED" else session
        )

    def with_reply(self, reply: ClientDid, trees: Trees) -> "Session":
        """Apply the outcome of a request."""
        session = self._replace(
            request="",
            reply=reply,
            previous_reply=self.reply,
            asked=self.request or command_of(reply),
            created=reply.created,
            czxid=0,
            notice=None,
            is_stale=_is_stale(reply, trees),
        )
        if reply.result == "SESSION_EXPIRED":
            return session.told_of_expiry()
        if reply.result == "unknown" and reply.op in WRITE_OPS:
            unanswered = (*self.unanswered_writes[-1:], reply)
            return session._replace(unanswered_writes=unanswered)
        if reply.result == "unknown":
            return session
        if session.asked.startswith("stat ") and reply.result.startswith("ok"):
            stat = trees.on(reply.node).znodes.get(reply.path, Stat())
            earlier = trees.earlier_czxid(reply.path, stat.czxid)
            session = session._replace(czxid=stat.czxid, earlier_czxid=earlier)
        removed = reply.path if reply.op == "removeWatches" else None
        kept = (watch for watch in self.watches if watch.path != removed)
        watches = tuple(watch._replace(is_confirmed=True) for watch in kept)
        session = session._replace(watches=watches)
        if reply.result == "NO_NODE" and reply.op != "multi":
            return session.disowning(reply.path)
        if reply.op == "children" and reply.result.startswith("ok"):
            listed = trees.on(reply.node).znodes
            gone = {p for p in self.ahead - {*listed} if parent_of(p) == reply.path}
            return session._replace(ahead=self.ahead - gone)
        zxid = acknowledged_zxid(reply)
        for change in trees.changes.get(zxid, ()):
            if change.op in ("create", "delete"):
                session = session.disowning(change.path)
            if change.op == reply.op == "create":
                session = session._replace(created=change.path)
            if change.op == "create" and change.session:
                session = session.owning(change.path, zxid, trees.decided)
        return session

    def owning(self, path: str, zxid: int, tree: Tree) -> "Session":
        """Apply the news that its ephemeral znode was created."""
        older = {
            other
            for other, stat in tree.znodes.items()
            if stat.owner and stat.czxid < zxid and parent_of(other) == parent_of(path)
        }
        elsewhere = {p for p in self.ahead if parent_of(p) != parent_of(path)}
        owned = (*self.owned, (path, zxid))
        return self._replace(owned=owned, ahead=frozenset(elsewhere | older))

    def connected_to(self, server: int | None) -> "Session":
        """Replace the connection. Most clients set their watches again on the next."""
        if self.has_crashed:  # a server may still answer its last handshake
            return self
        watches = tuple(
            watch._replace(fired="", is_from_old_connection=True)
            for watch in self.watches
            if watch.is_confirmed
        )
        return self._replace(server=server, watches=watches)

    def ended(self) -> "Session":
        """Apply the commit that closes the session."""
        if self.end:
            return self
        session = self._replace(server=None, watches=(), notice=None)
        if self.is_expiring:
            return session._replace(end="unnoticed")
        return session._replace(end="closed", owned=())

    def crashed(self) -> "Session":
        """Apply the client's crash: it believes nothing and hears nothing any more."""
        return self._replace(
            has_crashed=True,
            server=None,
            watches=(),
            request="",
            reply=None,
            notice=None,
            owned=(),
        )

    def with_gap(self, gap: ClientUnrecorded) -> "Session":
        """Forget what a gap in the recording may have outdated."""
        if gap.what == "watches":
            return self._replace(watches=())
        return self._replace(reply=None, owned=(), ahead=frozenset())

    def told_of_expiry(self) -> "Session":
        """Apply a server's answer that the session has expired."""
        return self.ended()._replace(end="expired", owned=())

    def disowning(self, path: str) -> "Session":
        """Apply the news that a znode is gone."""
        owned = tuple((other, zxid) for other, zxid in self.owned if other != path)
        return self._replace(owned=owned)


def is_built_in(path: str) -> bool:
    """Return whether a path is in the subtree that no transaction has created."""
    return f"{path}/".startswith("/zookeeper/")


def _is_stale(reply: ClientDid, trees: Trees) -> bool:
    """Return whether a read missed a committed change of what it asked for."""
    status, _, zxid = reply.result.partition(" ")
    if reply.op not in ("get", "exists", "children") or status not in ("ok", "NO_NODE"):
        return False
    if reply.times > 1:  # a count of repeats is recorded later than they were answered
        return False
    if zxid == hex(trees.decided.zxid):  # its server has yet to record that commit
        return False
    read = trees.on(reply.node).znodes.get(reply.path)
    decided = trees.decided.znodes.get(reply.path)
    if read is None or decided is None:
        return (status == "ok") == (read is not None) != (decided is not None)
    if reply.op == "children":
        return read.pzxid < decided.pzxid
    return read.mzxid < decided.mzxid
