"""Events about what clients ask and are told. Only a lab records them."""

from typing import NamedTuple

from node.outcome import Outcome

WRITE_OPS = ("create", "set", "delete", "multi", "setAcl")  # as `ClientDid.op`
HIDDEN = "…"  # in place of what is private, or too long
# The kinds of watch, in the order of their numbers in `node.tree.watches`.
WATCH_KINDS = ("data", "children", "persistent", "recursive")

# Who records a session's requests. A client of labctl does so itself, since only it
# knows when it gave up, and since its server may be Java's.
BY_SERVER, BY_CLIENT, BY_NOBODY = "server", "client", "nobody"


class ClientDid(NamedTuple):
    """A client request finished, with a response or with an unknown outcome."""

    client: str  # the command of labctl, or the name of `do --client`; "" for any other
    node: int
    op: str  # create | set | get | delete | sync | …
    path: str
    value: str
    result: str  # the stored form of `outcome`
    began_ms: float  # wall clock
    took_ms: float
    session: int = 0  # 0: none, or not recorded
    children: str = ""  # the first names that `children` returned, space-separated
    ephemeral: bool = False
    sequential: bool = False
    watch: bool = False
    version: int = -1  # that a set or a delete requires; -1: any
    created: str = ""  # the path of a new znode, with its sequence number
    zxid: int = -1  # of the reply; 0: there was none; -1: not recorded
    times: int = 1  # how many equal requests with this reply it stands for
    by_server: bool = False  # its client is not labctl, so its server recorded it
    parts: tuple[str, ...] = ()  # a multi's last operations, such as "delete /a"

    @property
    def outcome(self) -> Outcome:
        """Whether it succeeded, failed or got no reply."""
        return Outcome.parse(self.result)

    @property
    def written_zxid(self) -> int:
        """The zxid of a write that succeeded; 0 for any other request."""
        return self.outcome.zxid if self.op in WRITE_OPS else 0


class ClientUnrecorded(NamedTuple):
    """A client is too busy to be recorded; repeated now and then until that is over."""

    session: int
    what: str  # requests | watches
    missed: int  # since the gap began
    is_over: bool


class ClientWrote(NamedTuple):
    """Only in recordings up to 0.9.0: the server has answered a write."""

    session: int
    op: str
    path: str
    value: str  # the first bytes of its data
    result: str  # OK, NODE_EXISTS, …; unknown: the connection broke before the reply
    zxid: int

    @property
    def outcome(self) -> Outcome:
        """Whether the server had carried it out, or refused it."""
        return Outcome.parse(self.result)


class WatchRequested(NamedTuple):
    """A read has set a watch that its connection did not have yet."""

    session: int
    op: str  # get | exists | children | addwatch
    path: str
    is_recursive: bool = False


class WatchRestored(NamedTuple):
    """A client that has reconnected sets one of its watches again."""

    session: int
    kind: str  # data | children | persistent | recursive
    path: str


class WatchRemoved(NamedTuple):
    """A watch has ended without a notification, as by `removewatches`."""

    session: int
    kind: str
    path: str


class WatchFired(NamedTuple):
    """The server sends a watch event."""

    session: int
    change: str  # NODE_CREATED | NODE_DELETED | NODE_DATA_CHANGED | …
    path: str
    zxid: int = 0  # of the change; -1: it was missed before a reconnection
