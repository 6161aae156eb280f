"""The server's per-connection state: buffers, pending requests and statistics."""

from collections import deque
from collections.abc import Callable
from typing import NamedTuple, Protocol

from node.sasl.digest_md5 import DigestServer
from node.wire.client import ConnectRequest, Id, Op
from node.wire.operations import show_operation
from node.zxid import show

# Connection states; plain ints, since the hot path compares them.
GREETING, CONNECTING, OPEN = range(3)

PENDING_MAX = 1000  # requests in flight per client before we stop reading
UNSENT_BYTES_HIGH = 1 << 20  # bytes of replies that must be flushed before we continue
UNSENT_BYTES_MAX = 64 << 20  # the most reply bytes we queue: no client needs that much

# The operation names used by `cons` and the AdminServer.
OPERATION_NAMES = {
    Op.CREATE_SESSION: "SESS",
    Op.CLOSE_SESSION: "CLOS",
    Op.CREATE: "CREA",
    Op.CREATE2: "CREA",
    Op.CREATE_CONTAINER: "CREA",
    Op.CREATE_TTL: "CREA",
    Op.DELETE: "DELE",
    Op.DELETE_CONTAINER: "DELE",
    Op.EXISTS: "EXIS",
    Op.GET_DATA: "GETD",
    Op.SET_DATA: "SETD",
    Op.GET_ACL: "GETA",
    Op.SET_ACL: "SETA",
    Op.GET_CHILDREN: "GETC",
    Op.GET_CHILDREN2: "GETC",
    Op.SYNC: "SYNC",
    Op.PING: "PING",
    Op.MULTI: "MULT",
    Op.MULTI_READ: "MLTR",
    Op.RECONFIG: "RECO",
    Op.CHECK_WATCHES: "CHKW",
    Op.REMOVE_WATCHES: "REMW",
    Op.SET_WATCHES: "SETW",
    Op.SET_WATCHES2: "STW2",
    Op.ADD_WATCH: "ADDW",
    Op.GET_EPHEMERALS: "GETE",
    Op.GET_ALL_CHILDREN_NUMBER: "GETACN",
    Op.WHO_AM_I: "HOMI",
}


class Pending(NamedTuple):
    """A queued request: a write awaiting its commit, or a read behind a write."""

    xid: int
    op: int
    body: bytes
    at_ms: int  # when it arrived

    def __repr__(self) -> str:
        return f"Pending({show_operation(self.op, self.body)}, xid={self.xid})"


class Latency:
    """Minimum, mean and maximum response time, in milliseconds."""

    __slots__ = ("count", "last_ms", "max_ms", "min_ms", "total_ms")

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Reset the statistics."""
        self.count = self.total_ms = self.max_ms = self.last_ms = 0
        self.min_ms = 0

    def add(self, took_ms: int, count: int = 1) -> None:
        """Record `count` replies with the same latency."""
        if took_ms < self.min_ms or not self.count:
            self.min_ms = took_ms
        if took_ms > self.max_ms:  # noqa: PLR1730 (faster than max)
            self.max_ms = took_ms
        self.count += count
        self.total_ms += took_ms * count
        self.last_ms = took_ms

    def extend(self, took_ms: list[int]) -> None:
        """Record the latencies of one or more answers."""
        smallest, largest = min(took_ms), max(took_ms)
        self.min_ms = min(self.min_ms, smallest) if self.count else smallest
        self.max_ms = max(self.max_ms, largest)
        self.count += len(took_ms)
        self.total_ms += sum(took_ms)
        self.last_ms = took_ms[-1]

    def average_ms(self) -> float:
        """Return the mean latency in milliseconds."""
        return self.total_ms / self.count if self.count else 0.0


class Trace(Protocol):
    """In a lab, notes what a connection does; see `node.faults.client_trace`."""

    wants_requests: bool  # otherwise they are only counted
    is_proxied: bool  # a fault may delay or lose what the server writes
    recorded_by: str
    name: str
    tag: int  # the protocol version of its handshake
    asked_ms: int  # the session timeout in its handshake
    has_hung_up: Callable[[], bool]  # even if the server has yet to read that

    def greeted(self, request: ConnectRequest) -> None:
        """Note the client's handshake."""

    def requested(self, xid: int, frame: bytes) -> None:
        """Note a request that has arrived."""

    def skipped(self, count: int) -> None:
        """Count requests that were not wanted."""

    def watch_set(self, op: str, kind: int, path: str) -> None:
        """Note a new watch."""

    def watch_restored(self, kind: int, path: str) -> None:
        """Note a watch of an earlier connection that is set again."""

    def watch_removed(self, kind: int, path: str) -> None:
        """Note a watch that has ended without a notification."""

    def produced(self, output: bytes) -> None:
        """Record the frames that the server is about to write."""

    def delivered(self, frame: bytes) -> None:
        """Record a reply that has passed all faults."""

    def closed(self) -> None:
        """Record what is still open, since the client will get nothing more."""


class Connection:
    """The server-side state of one client connection."""

    __slots__ = (
        "address",
        "argument",
        "bytes_needed",
        "closing",
        "command",
        "established_ms",
        "has_backlog",
        "ids",
        "ip",
        "is_resuming",
        "largest_write",
        "last_cxid",
        "last_op",
        "last_response_ms",
        "last_zxid",
        "latency",
        "login",
        "out",
        "paused",
        "pending",
        "recved",
        "reserved_bytes",
        "secure",
        "sends_read_only_flag",
        "sent",
        "session",
        "state",
        "syncs_done",
        "timeout_ms",
        "trace",
        "unsent_bytes",
        "waiting",
        "waiting_bytes",
        "why_closed",
    )

    def __init__(self, address: str, now_ms: int) -> None:
        self.address = address  # "host:port" as the shell gives it
        self.ip = address.rpartition(":")[0].strip("[]")
        self.secure = False  # it speaks TLS
        self.login: DigestServer | None = None  # the SASL login in progress
        self.state = GREETING
        self.out: list[bytes] = []  # to be written, in order; the shell empties it
        self.unsent_bytes = 0  # bytes in `out`; of a fast read, only the data
        self.reserved_bytes = 0  # bytes of replies to the reads in `pending`, estimated
        self.largest_write = 0  # size of the largest write in `pending`
        # Complete requests are buffered until `out` is written.
        self.has_backlog = False
        self.closing = False  # write what is in `out`, then close
        self.why_closed = ""  # if the server closed it: see `ClientLost`
        self.paused = False  # stop reading for now
        self.command = ""  # a four-letter word, which the shell answers
        self.argument: int | None = None  # the argument of `stmk`
        self.session = 0
        self.timeout_ms = 0
        self.trace: Trace | None = None
        self.sends_read_only_flag = False  # the client knows the readOnly byte
        self.ids: tuple[Id, ...] = (Id("ip", self.ip),)
        self.pending: deque[Pending] = deque()
        # The first sync in `pending` is ours, not the client's.
        self.is_resuming = False
        self.syncs_done = 0  # syncs the leader has answered but we have not
        # Bytes of a frame that is not complete: kept in pieces until it is.
        self.waiting: list[bytes] = []
        self.waiting_bytes = 0
        self.bytes_needed = 0
        # What cons and stat show.
        self.established_ms = now_ms
        self.latency = Latency()
        self.reset_counters()

    def reset_counters(self) -> None:
        """Reset the counters."""
        self.recved = 0
        self.sent = 0
        self.last_op = 0
        self.last_cxid = -1
        self.last_zxid = -1
        self.last_response_ms = 0
        self.latency.reset()

    def update_back_pressure(self) -> None:
        """Stop taking requests while too many requests or reply bytes are queued."""
        self.paused |= len(self.pending) > PENDING_MAX
        queued_bytes = self.unsent_bytes + self.reserved_bytes
        self.has_backlog = queued_bytes > UNSENT_BYTES_HIGH and not self.closing

    def last_op_name(self) -> str:
        """Return the last operation as `cons` shows it."""
        return OPERATION_NAMES.get(self.last_op, "NA")

    def __repr__(self) -> str:
        return f"<Connection from {self.address}, session {show(self.session)}>"
