"""State shared by the client-side components: connections and request queues.

The handshaker, the service and the final processor share one `ClientState`.
"""

from collections import Counter, deque
from typing import Any, NamedTuple

from node.clients.auth import AuthSettings
from node.clients.cleaner import CleanerLimits
from node.clients.clock import SessionClock
from node.clients.connection import UNSENT_BYTES_MAX, Connection, Latency, Pending
from node.clients.reads import Reads
from node.clients.request import Refused, Request
from node.clients.session import SessionTracker
from node.clients.throttle import ThrottleLimits
from node.events.events import SessionClosed, SessionExpired
from node.events.service_events import RequestsThrottled
from node.measures import Measures
from node.tree.acl import AclRules
from node.tree.watches import Watches
from node.tree.znodes import Tree
from node.wire.client import Err, Op, Xid, reply
from node.wire.jute import INT

OUTSTANDING_MAX = 1000  # globalOutstandingLimit: requests in flight

# Request types that need the quorum; createSession comes only from the handshake.
WRITE_OPS = frozenset(
    (
        Op.CREATE,
        Op.CREATE2,
        Op.CREATE_CONTAINER,
        Op.CREATE_TTL,
        Op.DELETE,
        Op.DELETE_CONTAINER,  # to be refused
        Op.SET_DATA,
        Op.SET_ACL,
        Op.MULTI,
        Op.RECONFIG,
        Op.CLOSE_SESSION,
    )
)
TXN_OPS = WRITE_OPS | {Op.CREATE_SESSION}
FORWARDED_OPS = TXN_OPS | {Op.SYNC}
# What a server without a leader refuses; after ReadOnlyRequestProcessor.
REFUSED_IF_READ_ONLY = WRITE_OPS - {Op.CLOSE_SESSION} | {Op.SYNC}
# Internal types for writes that this server answers itself, in the client's order.
# No client can send these numbers: on the wire an op has 32 bits.
END_LOCAL_SESSION_OP, REFUSED_PSEUDO_OP = 1 << 32, 2 << 32


COUNTERS = (
    "auth_failed_count",
    "bytes_received_count",
    "connection_drop_count",
    "connection_request_count",
    "connection_revalidate_count",
    "digest_mismatches_count",
    "response_bytes",
    "revalidate_count",
    "sessionless_connections_expired",
)
SUMMARIES = (
    "node_changed_watch_count",
    "node_children_watch_count",
    "node_created_watch_count",
    "node_deleted_watch_count",
    "readlatency",
    "updatelatency",
)


class ClientSettings(NamedTuple):
    """The client-related settings from zoo.cfg."""

    sid: int
    tick_ms: int
    min_session_ms: int
    max_session_ms: int
    max_client_cnxns: int  # connections per source address; 0: no limit
    outstanding_max: int = OUTSTANDING_MAX
    cleaner: CleanerLimits = CleanerLimits()
    standalone: bool = True  # standaloneEnabled: no reconfig to a single voter
    enforce_quota: bool = False
    local_sessions: bool = False  # a session begins without a transaction
    upgrade_sessions: bool = False  # and becomes global with its first ephemeral
    throttle: ThrottleLimits = ThrottleLimits()  # of handshakes
    requests_max: int = 0  # request_throttle_max_requests; 0: no limit
    leader_serves: bool = True  # leaderServes
    max_cnxns: int = 0  # connections in total; 0: no limit
    auth: AuthSettings = AuthSettings()
    acl_rules: AclRules = AclRules()
    audit_user: str = ""  # who runs the server; empty: no audit log
    multi_address: bool = False  # a reconfig may give a server several
    digests: bool = True  # digest.enabled: compare our tree with the leader's
    reconfig_enabled: bool = False  # reconfigEnabled


class ClientState:
    """The state shared by the handshaker, the service and the final processor."""

    def __init__(self, tree: Tree, settings: ClientSettings, owner: object) -> None:
        self.tree = tree
        self.settings = settings
        self.owner = owner  # our sessions' owner in the leader's session tracker
        self.watches: Watches[Connection] = Watches()
        self.reads = Reads(tree, self.watches)
        self.connections: dict[Connection, None] = {}
        self.connections_per_host: Counter[str] = Counter()  # connections per host
        self.by_session: dict[int, Connection] = {}
        self.awaiting_sync: deque[Connection] = deque()  # awaiting the leader's SYNC
        self.touched: dict[int, int] = {}  # session to timeout in ms
        self.read_only = False  # there is no leader: answer reads, and nothing else
        self.clock = SessionClock(settings.tick_ms // 2)
        self.local = SessionTracker(settings.tick_ms, clock=self.clock)
        # Local until their createSession is applied.
        self.upgrading_sessions: set[int] = set()
        self.now_ms = 0  # the latest time passed in
        # Output queues, drained by the I/O layer.
        self.requests: list[Request] = []
        self.revalidations: list[tuple[int, int]] = []  # session, timeout in ms
        self.pending_revalidations: Counter[int] = Counter()  # by session
        self.dirty: dict[Connection, None] = {}  # with output, or closing
        self.notes: list[Any] = []  # of node.events
        self.outstanding = 0  # writes and syncs in flight
        self.throttled: deque[tuple[Connection, Pending]] = deque()  # not sent yet
        self.throttled_since_tick = 0  # how many had to wait since the last tick
        self.latency = Latency()
        self.measures = Measures(COUNTERS, SUMMARIES)
        self.read_latency = self.measures.summaries["readlatency"]
        self.update_latency = self.measures.summaries["updatelatency"]
        self.reset_counters()

    def reset_counters(self) -> None:
        """Reset the counters, except the count of outstanding requests."""
        self.latency.reset()
        self.recved = 0
        self.sent = 0

    def register(self, conn: Connection) -> None:
        """Register a new connection."""
        self.connections[conn] = None
        self.connections_per_host[conn.ip] += 1

    def forget(self, conn: Connection) -> None:
        """Unregister a closed connection."""
        del self.connections[conn]
        self.connections_per_host[conn.ip] -= 1
        if not self.connections_per_host[conn.ip]:
            del self.connections_per_host[conn.ip]

    def submit(self, conn: Connection, request: Pending) -> None:
        """Send a request to the leader, queuing it to preserve the reply order."""
        conn.pending.append(request)
        self.outstanding += 1
        limit = self.settings.requests_max
        if limit and self.outstanding > limit:
            self.throttled.append((conn, request))
            self.throttled_since_tick += 1
            return
        self._send(conn, request)

    def send_throttled(self) -> None:
        """Send throttled requests, in order, while there is room."""
        limit = self.settings.requests_max
        while self.throttled and self.outstanding - len(self.throttled) < limit:
            self._send(*self.throttled.popleft())

    def report_throttled(self) -> None:
        """Report how many requests were throttled since the last report."""
        if self.throttled_since_tick:
            limit = self.settings.requests_max
            waiting = len(self.throttled)
            self.notes.append(
                RequestsThrottled(limit, self.throttled_since_tick, waiting)
            )
            self.throttled_since_tick = 0

    def _send(self, conn: Connection, request: Pending) -> None:
        xid, op, body, _ = request
        if op == Op.SYNC:
            self.awaiting_sync.append(conn)
        self.requests.append(Request(conn.session, xid, op, body, conn.ids, self.owner))

    def answer(self, conn: Connection, request: Pending, now_ms: int) -> None:
        """Answer a request that does not need the quorum."""
        xid, op, body, at_ms = request
        if op == Op.PING:
            xid = Xid.PING  # whatever xid the client sent, as in ZooKeeper
        if op == END_LOCAL_SESSION_OP:
            self._end_local_session(conn, xid)
            return
        if op != REFUSED_PSEUDO_OP and not self.reads.supports(op):
            self.put(conn, reply(xid, -1, Err.UNIMPLEMENTED))
            self.close(conn, "unimplemented")
            return
        zxid = self.tree.processed_zxid
        try:
            if op == REFUSED_PSEUDO_OP:
                raise Refused(*INT.unpack(body))
            frame = reply(xid, zxid, Err.OK, self.reads.answer(conn, op, body))
        except Refused as refused:
            frame = reply(xid, zxid, refused.err)
        self.read_latency.add(now_ms - at_ms)
        self.latency.add(now_ms - at_ms)
        self.queue_reply(conn, frame, zxid, now_ms - at_ms)

    def _end_local_session(self, conn: Connection, xid: int) -> None:
        """End a local session; no other server needs to know."""
        self.put(conn, reply(xid, self.tree.processed_zxid, Err.OK))
        self.forget_local_session(conn.session)

    def forget_local_session(self, session: int) -> None:
        """Forget a local session and close its connection."""
        self.local.remove(session)
        self.notes.append(SessionClosed(session, 0))
        conn = self.by_session.pop(session, None)
        if conn is not None:
            self.close(conn)

    def expire_local_sessions(self) -> None:
        """Expire the local sessions that have timed out."""
        self.touch_local_sessions()
        for session in self.local.expired(self.now_ms, len(self.local)):
            timeout_ms = self.local.timeout_of(session)
            self.notes.append(SessionExpired(session, timeout_ms))
            self.forget_local_session(session)

    def touch_local_sessions(self) -> None:
        """Refresh the local sessions; the leader refreshes the others."""
        for session in [session for session in self.touched if session in self.local]:
            self.local.touch(session, self.touched.pop(session), self.now_ms)

    def count_reads(self, conn: Connection, took_ms: list[int]) -> None:
        """Update the statistics for a batch of answered reads."""
        for latency in (conn.latency, self.latency, self.read_latency):
            latency.extend(took_ms)
        conn.sent += len(took_ms)
        self.sent += len(took_ms)
        conn.last_zxid = self.tree.processed_zxid
        conn.last_response_ms = self.now_ms
        self.dirty[conn] = None

    def queue_reply(
        self, conn: Connection, frame: bytes, zxid: int, took_ms: int
    ) -> None:
        """Queue a reply, and update the client's statistics."""
        conn.latency.add(took_ms)
        conn.last_zxid = zxid
        conn.last_response_ms = self.now_ms
        self.put(conn, frame)

    def put(self, conn: Connection, frame: bytes) -> None:
        """Queue a frame for a client."""
        conn.out.append(frame)
        conn.unsent_bytes += len(frame)
        conn.sent += 1
        self.sent += 1
        self.dirty[conn] = None
        if conn.unsent_bytes > UNSENT_BYTES_MAX and not conn.closing:
            self.close(conn, "unread-replies")

    def close(self, conn: Connection, why: str = "") -> None:
        """Mark a connection to be flushed and closed by the I/O layer.

        `why` is for `ClientLost`, so it is needed if the connection has a session.
        """
        conn.why_closed = conn.why_closed or why
        conn.closing = True
        self.drop_pending(conn)
        self.dirty[conn] = None

    def drop_pending(self, conn: Connection) -> None:
        """Drop the pending requests of a connection that is closing."""
        self.outstanding -= sum(request.op in FORWARDED_OPS for request in conn.pending)
        conn.pending.clear()
        if self.throttled:
            waiting = [entry for entry in self.throttled if entry[0] is not conn]
            self.throttled = deque(waiting)
            self.send_throttled()


def refused_request(request: Pending, err: int) -> Pending:
    """Return a queue placeholder for a request that will be answered with an error."""
    return request._replace(op=REFUSED_PSEUDO_OP, body=INT.pack(err))
