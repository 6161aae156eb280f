"""What is true of one session, at one point of a recording."""

from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import ClientFault
from node.events.client_events import BY_NOBODY, BY_SERVER, WatchFired, WatchRequested
from node.events.events import Record
from node.zxid import show

DATA, CHILDREN, PERSISTENT, RECURSIVE = "data", "children", "persistent", "recursive"
LASTING = (PERSISTENT, RECURSIVE)  # no notification uses these up
OVER = "session-over"  # why a server disconnects a client once it applies the close
LEFT = "left"  # why a connection is lost that its server has yet to report
PAUSED = "paused"  # or whose server could not have seen its client leave
UNSEEN = (LEFT, PAUSED)  # such a loss may be much older than its record
_KIND_BY_OP = {"children": CHILDREN, "addwatch": PERSISTENT}
_KINDS_SPENT_BY = {
    "NODE_DELETED": (DATA, CHILDREN),
    "NODE_CHILDREN_CHANGED": (CHILDREN,),
}


class Watch(NamedTuple):
    """A watch that a server holds for a connection."""

    path: str
    kind: str  # data | children | persistent | recursive

    @classmethod
    def set_by(cls, event: WatchRequested) -> "Watch":
        """Return the watch that a read or an `addWatch` has set."""
        if event.is_recursive:
            return cls(event.path, RECURSIVE)
        return cls(event.path, _KIND_BY_OP.get(event.op, DATA))

    def covers(self, path: str) -> bool:
        """Return whether it is on this znode, or is recursive and above it."""
        is_above = path.startswith(f"{self.path.rstrip('/')}/")
        return path == self.path or (self.kind == RECURSIVE and is_above)


def spent_by(event: WatchFired) -> set[Watch]:
    """Return the watches that a notification uses up; persistent ones stay."""
    kinds = _KINDS_SPENT_BY.get(event.change, (DATA,))
    return {Watch(event.path, kind) for kind in kinds}


class Session(NamedTuple):
    """A session as the servers have it. Its ephemeral znodes are in their trees."""

    id: int
    timeout_ms: int = 0  # 0 if only a Java server knows it
    recorded_by: str = ""  # as in `SessionOpened`
    program: str = ""  # that has opened it
    server: int | None = None  # of its connection; None while it has none
    last_server: int | None = None  # of its latest connection
    address: str = ""  # the client's end of that connection
    unseen_until_ms: float = 0.0  # a pause has kept its server from noticing a loss
    watches: frozenset[Watch] = frozenset()  # they end with the connection
    expiry: Record | None = None  # the leader's decision to end it
    is_over: bool = False  # its end is committed
    is_told: bool = False  # a server has answered its client that it has expired
    is_orphan: bool = False  # its client has crashed, or has never learned of it
    is_replaced: bool = False  # without a connection, and its client has a newer one
    is_lost: bool = False  # the servers have forgotten it, without any close
    kept_by: int | None = None  # the only server that knows a local session
    is_in_gap: bool = False  # its requests are only counted just now
    has_unknown_watches: bool = False  # its connection may have more of them

    @property
    def is_outside(self) -> bool:
        """Whether its client is not labctl's."""
        return self.recorded_by == BY_SERVER

    @property
    def is_unrecorded(self) -> bool:
        """Whether its requests are missing from the recording just now."""
        return self.is_in_gap or self.recorded_by == BY_NOBODY

    @property
    def has_expired(self) -> bool:
        """Whether it is over, and its client did not close it."""
        return self.is_over and (
            self.expiry is not None or self.is_told or self.is_lost
        )

    @property
    def live_watches(self) -> frozenset[Watch]:
        """Its watches, unless it is over; a paused server holds them for longer."""
        return frozenset() if self.is_over else self.watches

    def disconnected(self) -> "Session":
        """Return it without a connection."""
        return self._replace(
            server=None, address="", unseen_until_ms=0.0, watches=frozenset()
        )

    def faults(self, cluster: ClusterState) -> dict[str, ClientFault]:
        """Return the active faults between its client and the servers, by id."""
        kinds = {name: fault.what for name, fault in cluster.faults.items()}
        return {
            name: kind
            for name, kind in kinds.items()
            if isinstance(kind, ClientFault)
            and kind.selects(show(self.id), self.program)
        }


class SessionChange(NamedTuple):
    """One step in a session's life, and an event that says which."""

    record: Record
    before: Session
    after: Session
    deleted: tuple[str, ...] = ()  # of an end: the ephemeral znodes that are known
