"""A session's card: what its client has been told, and so believes."""

from typing import Literal, NamedTuple

from labctl.core.events.requests import command_of
from labctl.core.events.session import Session, Watch
from labctl.core.events.trees import Stat, Tree, Trees, parent_of
from labctl.web.pictures.client_view.frame import Notice, Program
from node.events.client_events import WRITE_OPS, ClientDid, ClientUnrecorded

_WATCHES_MAX = 200  # that are drawn of one session; the newest


class Notification(NamedTuple):
    """A notification that a server has sent, and that has yet to arrive."""

    notice: Notice
    is_for_children: bool
    sent_ms: float
    zxid: int = -1  # of the change; -1: not recorded


class Card(NamedTuple):
    """What the picture knows of a client, beside the state of its session."""

    session: Session
    name: str = ""  # "" until it does something
    is_named: bool = False  # by `do --client` or `run`; the others get numbers
    number: int = 1  # among the sessions of a named client
    silent_since_ms: float | None = None  # since when the leader cannot hear it
    watches: tuple[Watch, ...] = ()  # those of its session that are drawn
    notifications: tuple[Notification, ...] = ()
    has_had_gap: bool = False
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
    notice_zxid: int = -1
    owned: tuple[tuple[str, int], ...] = ()  # as it believes: path and czxid
    ahead: frozenset[str] = frozenset()  # older siblings, until a listing lacks them
    program: Program | None = None  # that has opened it

    @property
    def end(self) -> Literal["", "unnoticed", "expired", "closed"]:
        """How its session has ended; an expiry is unnoticed until it is told."""
        if self.session.has_expired:
            return "expired" if self.session.is_told else "unnoticed"
        return "closed" if self.session.is_over else ""

    @property
    def has_crashed(self) -> bool:
        """Whether its client has gone without closing the session."""
        return self.session.is_orphan and self.end != "closed"

    @property
    def is_given_up(self) -> bool:
        """Whether its client has crashed, or goes on in a newer session."""
        return self.has_crashed or self.session.is_replaced

    @property
    def server(self) -> int | None:
        """The server of its connection; a crashed client has none."""
        return None if self.has_crashed else self.session.server

    @property
    def is_lasting(self) -> bool:
        """Whether its client is one to follow, unlike the session of a single `do`."""
        return self.is_named or self.session.is_outside

    @property
    def coordinates(self) -> bool:
        """Whether it is a program's, has a watch, or keeps an ephemeral znode."""
        return bool(self.program or self.watches or (self.owned and self.is_lasting))

    @property
    def late_write(self) -> ClientDid | None:
        """The write that may still be on its way, if there is only one candidate."""
        if len(self.unanswered_writes) == 1 and not self.request:
            return self.unanswered_writes[0]
        return None

    def following(self, session: Session) -> "Card":
        """Apply the new state of its session."""
        old = self.session
        card = self._replace(session=session)
        watches = session.live_watches
        if watches is not old.live_watches:
            kept = [watch for watch in self.watches if watch in watches]
            added = sorted(watches - old.live_watches)
            card = card._replace(watches=(*kept, *added)[-_WATCHES_MAX:])
            if added:
                card = card._replace(notice=None)
        if (session.server, session.address) != (old.server, old.address):
            card = card._replace(notifications=())
        if session.is_over and not old.is_over:
            card = card._replace(notice=None)
        if session.is_told or card.end == "closed":
            card = card._replace(owned=())
        if card.is_given_up:  # it believes nothing and hears nothing any more
            card = card._replace(watches=(), notifications=(), notice=None)
            card = card._replace(request="", reply=None, owned=())
        return card

    def receiving(self, notification: Notification) -> "Card":
        """Apply the arrival of a notification."""
        waiting = tuple(it for it in self.notifications if it is not notification)
        notice = notification.notice
        card = self._replace(
            notifications=waiting, notice=notice, notice_zxid=notification.zxid
        )
        return card.disowning(notice.path) if notice.change == "NODE_DELETED" else card

    def with_reply(self, reply: ClientDid, trees: Trees) -> "Card":
        """Apply the outcome of a request."""
        card = self._replace(
            request="",
            reply=reply,
            previous_reply=self.reply,
            asked=self.request or command_of(reply),
            created=reply.created,
            czxid=0,
            notice=None,
            is_stale=trees.is_stale(reply),
        )
        if reply.outcome.is_unknown and reply.op in WRITE_OPS:
            unanswered = (*self.unanswered_writes[-1:], reply)
            return card._replace(unanswered_writes=unanswered)
        if reply.outcome.is_unknown:
            return card
        if card.asked.startswith("stat ") and reply.outcome.is_ok:
            stat = trees.on(reply.node).znodes.get(reply.path, Stat())
            earlier = trees.earlier_czxid(reply.path, stat.czxid)
            card = card._replace(czxid=stat.czxid, earlier_czxid=earlier)
        if reply.outcome.error == "NO_NODE" and reply.op != "multi":
            return card.disowning(reply.path)
        if reply.op == "children" and reply.outcome.is_ok:
            listed = trees.on(reply.node).znodes
            gone = {p for p in self.ahead - {*listed} if parent_of(p) == reply.path}
            return card._replace(ahead=self.ahead - gone)
        zxid = reply.written_zxid
        for change in trees.changes.get(zxid, ()):
            if change.op in ("create", "delete"):
                card = card.disowning(change.path)
            if change.op == reply.op == "create":
                card = card._replace(created=change.path)
            if change.op == "create" and change.session:
                card = card.owning(change.path, zxid, trees.decided)
        return card

    def owning(self, path: str, zxid: int, tree: Tree) -> "Card":
        """Apply the news that its ephemeral znode was created."""
        older = {
            other
            for other, stat in tree.znodes.items()
            if stat.owner and stat.czxid < zxid and parent_of(other) == parent_of(path)
        }
        elsewhere = {p for p in self.ahead if parent_of(p) != parent_of(path)}
        owned = (*self.owned, (path, zxid))
        return self._replace(owned=owned, ahead=frozenset(elsewhere | older))

    def with_gap(self, gap: ClientUnrecorded) -> "Card":
        """Forget what a gap in the recording may have outdated."""
        card = self._replace(has_had_gap=True)
        if gap.what == "watches":
            return card
        return card._replace(reply=None, owned=(), ahead=frozenset())

    def disowning(self, path: str) -> "Card":
        """Apply the news that a znode is gone."""
        owned = tuple((other, zxid) for other, zxid in self.owned if other != path)
        return self._replace(owned=owned)
