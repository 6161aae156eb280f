"""The client service: parses requests, answers reads and forwards writes.

Bytes come in through `feed`, committed transactions through `deliver`; output collects
in plain queues that the I/O layer empties: each connection's `out`, and here `requests`
(for the leader), `revalidations`, `notes`, `dirty`. No I/O, no clock: `now_ms` is
handed in (from a monotonic clock).

A session's requests are answered in order: a read that follows a write waits for that
write's commit, even if the write came on an earlier connection: see
`Handshaker._await_earlier_writes`.  Otherwise sessions do not wait for each other.
"""

from collections.abc import Callable, Iterable

from node.clients.auth import add_certificate_id
from node.clients.connection import (
    CONNECTING,
    OPEN,
    UNSENT_BYTES_HIGH,
    Connection,
    Pending,
)
from node.clients.fast_reads import FAST_READ_OPS, answer_fast
from node.clients.finish import FinalProcessor
from node.clients.handshake import Handshaker
from node.clients.logins import OPS_WITHOUT_LOGIN, Logins
from node.clients.multi import makes_ephemeral
from node.clients.reply_sizes import reserve_reply_bytes
from node.clients.state import (
    END_LOCAL_SESSION_OP,
    REFUSED_IF_READ_ONLY,
    WRITE_OPS,
    ClientSettings,
    ClientState,
    refused_request,
)
from node.events.events import ClientLost, SessionRefused
from node.tree.apply import TxnResult
from node.tree.znodes import Tree
from node.wire import limits
from node.wire.client import REQUEST_HEADER, Err, Op
from node.wire.jute import INT

HANDSHAKE_TIMEOUT_MS = 10_000  # how long a connection may take to open a session
LENGTH_BYTES = INT.size  # before every request: the length of the rest
BODY_OFFSET = REQUEST_HEADER.size  # after that length, the xid and the type
REQUEST_MIN_BYTES = BODY_OFFSET - LENGTH_BYTES  # the length of a request without a body
_unpack_header = REQUEST_HEADER.unpack_from


def _missing_nonce_source() -> str:
    raise AssertionError("a SASL login needs a source of nonces")


def _client_lost_event(conn: Connection) -> ClientLost:
    event = ClientLost(conn.session, conn.address, conn.why_closed)
    if event.why != "too-large":
        return event
    return event._replace(length=conn.bytes_needed - INT.size, limit=limits.buffer_max)


class Service:
    """Serves all client connections of one server.

    The caller empties the output queues `requests`, `revalidations`, `notes` and
    `dirty` with `clear`, never by replacing them. In the session tracker, this object
    is the owner of the sessions connected here.
    """

    def __init__(
        self,
        tree: Tree,
        settings: ClientSettings,
        nonce: Callable[[], str] = _missing_nonce_source,
    ) -> None:
        """`nonce` is a function that returns an unguessable string for SASL."""
        self.settings = settings
        self.state = state = ClientState(tree, settings, self)
        self.use_tree(tree)
        self.serving = False
        self._accepts_sessions = True
        self.watches = state.watches
        self.connections = state.connections
        self.latency = state.latency
        self.requests = state.requests
        self.revalidations = state.revalidations
        self.dirty = state.dirty
        self.notes = state.notes
        self._handshaker = Handshaker(state)
        self._logins = Logins(state, settings.auth, nonce)
        self._final_processor = FinalProcessor(
            state, self._handshaker, self._serve_buffered
        )

    # --- lifecycle ------------------------------------------------------------

    @property
    def read_only(self) -> bool:
        """Whether reads are answered although there is no leader."""
        return self.state.read_only

    @property
    def is_answering(self) -> bool:
        """Whether the server is serving clients, in normal or read-only mode."""
        return self.serving or self.state.read_only

    def start(self, *, read_only: bool = False, leading: bool = False) -> None:
        """Start serving: the tree is in sync with the quorum, or we are read-only.

        A leader may be configured to accept no clients (leaderServes).
        """
        self._accepts_sessions = self.settings.leader_serves or not leading
        self.serving = not read_only
        self.state.read_only = read_only

    def stop(self) -> None:
        """Stop serving: without a leader no server may answer.

        Requests in flight are dropped; their clients see the connection close and
        cannot know whether they took effect.
        """
        self.serving = self.state.read_only = False
        self.state.throttled.clear()  # first, or each connection would search it
        self.state.local.clear()
        self.state.upgrading_sessions.clear()
        for conn in self.connections:
            if not conn.command:  # a four-letter word is still answered
                self.state.close(conn, "not-serving")
        self.requests.clear()
        self.revalidations.clear()
        self.state.pending_revalidations.clear()
        self.state.awaiting_sync.clear()
        self.state.touched.clear()

    def use_tree(self, tree: Tree) -> None:
        """Switch to the tree that a SNAP or TRUNC has put in place."""
        tree.acls.rules = self.settings.acl_rules
        tree.digest.enabled = self.settings.digests
        self.state.tree = self.state.reads.tree = tree

    def tick(self, now_ms: int) -> None:
        """Handle timeouts, and publish the events accumulated since the last tick."""
        self.state.now_ms = now_ms
        self.state.report_throttled()
        self.state.expire_local_sessions()
        for conn in self.connections:
            if (
                conn.state != OPEN
                and now_ms - conn.established_ms > HANDSHAKE_TIMEOUT_MS
            ):
                self.state.measures.counters["sessionless_connections_expired"] += 1
                self.state.close(conn)

    def touched(self) -> dict[int, int]:
        """Return the sessions active since the last call, with their timeouts."""
        self.state.touch_local_sessions()
        touched = dict(self.state.touched)
        self.state.touched.clear()
        return touched

    # --- counters, for srvr, mntr and the AdminServer -------------------------

    @property
    def tree(self) -> Tree:
        """The tree that reads are served from."""
        return self.state.tree

    @property
    def recved(self) -> int:
        """The number of requests received."""
        return self.state.recved

    @property
    def sent(self) -> int:
        """The number of replies and watch events sent."""
        return self.state.sent

    @property
    def outstanding(self) -> int:
        """The number of outstanding writes and syncs."""
        return self.state.outstanding

    def reset_counters(self) -> None:
        """Reset the packet counters and latencies."""
        self.state.reset_counters()

    # --- connections ----------------------------------------------------------

    def connect(self, client_address: str, now_ms: int) -> Connection | None:
        """Accept a connection; None if the per-host or total limit is reached."""
        conn = Connection(client_address, now_ms)
        limit = self.settings.max_client_cnxns
        max_connections = self.settings.max_cnxns
        refusal = SessionRefused(0, client_address, "too-many-connections")
        if max_connections and len(self.connections) >= max_connections:
            self.notes.append(refusal)
            return None
        if limit and self.state.connections_per_host[conn.ip] >= limit:
            self.notes.append(refusal._replace(limit=limit))
            return None
        self.state.register(conn)
        return conn

    def add_certificate(self, conn: Connection, name: str) -> None:
        """Add the identity from a client's trusted certificate."""
        add_certificate_id(conn, name, self.settings.auth)

    def disconnect(self, conn: Connection) -> None:
        """Unregister a connection that either side has closed."""
        if conn not in self.connections:
            return
        self.state.forget(conn)
        self.dirty.pop(conn, None)
        self.watches.forget(conn)
        self.state.drop_pending(conn)
        if self.state.by_session.get(conn.session) is conn:
            del self.state.by_session[conn.session]
            if conn.state == OPEN:
                self.notes.append(_client_lost_event(conn))

    def feed(self, conn: Connection, chunk: bytes, now_ms: int) -> None:
        """Process bytes from a client and act on every frame that is complete.

        Large replies could fill the memory, so once `UNSENT_BYTES_HIGH` bytes are
        queued or reserved, the remaining frames wait (`has_backlog`).  When the port
        has written the replies it feeds `b""`, and we continue.
        """
        self.state.now_ms = now_ms
        self.state.measures.counters["bytes_received_count"] += len(chunk)
        conn.has_backlog = False
        if conn.closing:
            return
        if conn.waiting:
            conn.waiting.append(chunk)
            conn.waiting_bytes += len(chunk)
            if conn.waiting_bytes < conn.bytes_needed or conn.state == CONNECTING:
                return
            chunk = b"".join(conn.waiting)
            conn.waiting.clear()
        if not conn.pending:
            conn.reserved_bytes = conn.largest_write = 0
        if conn.state == OPEN:
            at = self._serve(conn, chunk, now_ms)
        else:
            serving = self.is_answering and self._accepts_sessions
            at = self._handshaker.handshake(conn, chunk, now_ms, serving=serving)
        if at < len(chunk) and not conn.closing:
            self._buffer_partial_frame(conn, chunk[at:] if at else chunk)

    def _serve(self, conn: Connection, chunk: bytes, now_ms: int) -> int:
        """Split a chunk into requests and handle each; return the offset of the rest.

        A write goes to `_request`, and so does any read that the fast path declines.
        """
        tree = self.state.tree
        is_authenticated = self._logins.may_forward(conn)
        trace = conn.trace
        is_traced = trace is not None and trace.wants_requests
        chunk_end = len(chunk)
        start = received = fast_reads = pings = 0
        xid, op = conn.last_cxid, conn.last_op
        while start + BODY_OFFSET <= chunk_end and not conn.closing:
            if conn.unsent_bytes + conn.reserved_bytes > UNSENT_BYTES_HIGH:
                break
            length, xid, op = _unpack_header(chunk, start)
            end = start + LENGTH_BYTES + length
            if end > chunk_end or length < REQUEST_MIN_BYTES:
                break  # incomplete or malformed: see `_buffer_partial_frame`
            body = chunk[start + BODY_OFFSET : end]
            if is_traced and trace:
                trace.requested(xid, chunk[start:end])
            # A read must not overtake the client's pending requests.
            may_be_fast = op in FAST_READ_OPS and is_authenticated and not conn.pending
            if may_be_fast and answer_fast(tree, conn, xid, op, body):
                fast_reads += 1
            else:
                self._request(conn, Pending(xid, op, body, now_ms))
                if xid < 0:  # or a login
                    pings += 1
            received += 1
            start = end
        conn.update_back_pressure()
        if received:
            self._count_received(conn, received, xid, op)
            if trace and not is_traced:
                trace.skipped(received - pings)
        if fast_reads:
            self._count_fast_reads(conn, fast_reads)
        return start

    def _count_received(self, conn: Connection, count: int, xid: int, op: int) -> None:
        """Keep the session alive, and count requests; `xid` and `op` are the latest."""
        self.state.touched[conn.session] = conn.timeout_ms
        self.state.recved += count
        conn.recved += count
        conn.last_op = op
        if xid >= 0:  # a ping's is negative
            conn.last_cxid = xid

    def _count_fast_reads(self, conn: Connection, count: int) -> None:
        """Count replies that took no time, and have the port write them."""
        state = self.state
        state.sent += count
        conn.sent += count
        conn.latency.add(0, count)
        state.latency.add(0, count)
        state.read_latency.add(0, count)
        conn.last_zxid = state.tree.processed_zxid
        conn.last_response_ms = state.now_ms
        state.dirty[conn] = None

    def _buffer_partial_frame(self, conn: Connection, rest: bytes) -> None:
        """Buffer an incomplete frame once its length has been validated.

        A large frame comes in many chunks; they are joined only when it is complete, or
        a slow sender could make us copy endlessly.
        """
        conn.bytes_needed = INT.size
        if len(rest) >= INT.size and conn.state != CONNECTING:
            (length,) = INT.unpack_from(rest)
            min_length = REQUEST_MIN_BYTES if conn.state == OPEN else 0
            conn.bytes_needed = INT.size + length
            if not min_length <= length <= limits.buffer_max:
                self.state.close(
                    conn, "malformed" if length < min_length else "too-large"
                )
                return
        conn.waiting = [rest]
        conn.waiting_bytes = len(rest)

    def _request(self, conn: Connection, request: Pending) -> None:
        """Forward a write to the leader; answer or queue any other request."""
        state = self.state
        op = request.op
        if op in OPS_WITHOUT_LOGIN:
            self._logins.answer(conn, request)
        elif not self._logins.may_forward(conn):
            self._logins.reject_unauthenticated(conn, request)
        elif state.read_only and op in REFUSED_IF_READ_ONLY:
            self._answer_in_order(conn, refused_request(request, Err.NOT_READ_ONLY))
        elif op == Op.CLOSE_SESSION and conn.session in state.local:
            self._answer_in_order(conn, request._replace(op=END_LOCAL_SESSION_OP))
        elif (
            op in WRITE_OPS
            and conn.session in state.local
            and makes_ephemeral(op, request.body)
        ):
            self._submit_ephemeral(conn, request)
        elif op in WRITE_OPS or op == Op.SYNC:
            state.submit(conn, request)
        else:
            self._answer_in_order(conn, request)

    def _submit_ephemeral(self, conn: Connection, request: Pending) -> None:
        """Upgrade a local session to a global one first, or refuse the request.

        An ephemeral is deleted with its session, so all servers must know the session.
        Based on ZooKeeper's UpgradeableSessionTracker.
        """
        state = self.state
        if not state.settings.upgrade_sessions:
            self._answer_in_order(
                conn, refused_request(request, Err.EPHEMERAL_ON_LOCAL_SESSION)
            )
            return
        packed_timeout = INT.pack(state.local.timeout_of(conn.session))
        state.local.remove(conn.session)
        state.upgrading_sessions.add(conn.session)
        state.submit(conn, Pending(0, Op.CREATE_SESSION, packed_timeout, request.at_ms))
        state.submit(conn, request)

    def _answer_in_order(self, conn: Connection, request: Pending) -> None:
        """Answer a local request, or queue it behind the client's earlier writes."""
        if conn.pending:
            reserve_reply_bytes(self.state.tree, conn, request.op, request.body)
            conn.pending.append(request)
        else:
            self.state.answer(conn, request, request.at_ms)

    # --- input from the quorum -------------------------------------------------

    def deliver(self, entries: Iterable[bytes], now_ms: int) -> list[TxnResult]:
        """Apply a batch of committed transactions; notify watchers, then reply.

        Raises MalformedRecord if an entry is not a transaction.
        """
        self.state.now_ms = now_ms
        return self._final_processor.deliver(entries, now_ms)

    def sync_done(self) -> None:
        """Complete the oldest sync: the leader answers them in order."""
        self._final_processor.sync_done()

    def revalidated(self, session: int, is_alive: bool) -> None:  # noqa: FBT001 (a verdict)
        """Handle the leader's answer to whether a resumed session is still alive.

        If its client connected twice, only the second answer counts. Otherwise a
        revalidation still in flight could reclaim the session after it has moved to
        another server.
        """
        if remaining := self.state.pending_revalidations.pop(session, 1) - 1:
            self.state.pending_revalidations[session] = remaining
            return
        conn = self.state.by_session.get(session)
        if conn is not None and conn.state == CONNECTING and not conn.pending:
            self._handshaker.revalidated(conn, alive=is_alive)
            self._serve_buffered(session)

    def close_moved_sessions(self, sessions: Iterable[int]) -> None:
        """Close the connections of sessions that have resumed at another server."""
        for session in sessions:
            conn = self.state.by_session.get(session)
            if conn is not None and conn.state == OPEN:
                self.state.close(conn, "moved")

    def _serve_buffered(self, session: int) -> None:
        """Serve the requests that a client sent before its session was open."""
        conn = self.state.by_session.get(session)
        if conn and conn.state == OPEN and conn.waiting:
            self.feed(conn, b"", self.state.now_ms)
