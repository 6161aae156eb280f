"""The session handshake: a connection's ConnectRequest and its response.

The order of the checks is ZooKeeper's (ZooKeeperServer.processConnectRequest), except
that the password is checked before another connection of the session is closed.  The
bytes are in docs/design/protocol/wire.md.
"""

from node.clients.connection import CONNECTING, OPEN, Connection, Pending
from node.clients.session import make_session_id
from node.clients.state import ClientState
from node.clients.throttle import TokenBucket
from node.events.events import SessionOpened, SessionRefused
from node.events.service_events import SessionKept
from node.wire import limits
from node.wire.client import (
    ConnectRequest,
    ConnectResponse,
    Op,
    frame,
    pack_connect_response,
    password_of,
    unpack_connect_request,
)
from node.wire.jute import INT, LONG, MalformedRecord, ustring_bytes

FOUR_LETTER_WORDS = frozenset(
    b"conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat stmk "
    b"wchc wchp wchs".split()
)
NO_PASSWORD = bytes(16)


class Handshaker:
    """Opens a session for each new connection, or rejects the connection."""

    def __init__(self, state: ClientState) -> None:
        self.state = state
        self._next_session = 0
        self._bucket = TokenBucket(state.settings.throttle)

    def handshake(
        self, conn: Connection, chunk: bytes, now_ms: int, *, serving: bool
    ) -> int:
        """Process a connection's first bytes; return how many were consumed."""
        if conn.state == CONNECTING or len(chunk) < 4:
            return 0
        if conn.command or chunk[:4] in FOUR_LETTER_WORDS:
            if not conn.command:
                conn.command = chunk[:4].decode()
                if len(chunk) >= 4 + LONG.size:  # the mask that follows `stmk`
                    (conn.argument,) = LONG.unpack_from(chunk, 4)
            self.state.dirty[conn] = None
            return len(chunk)
        length: int = INT.unpack_from(chunk)[0]
        if not 0 <= length <= limits.buffer_max or len(chunk) < 4 + length:
            return 0
        try:
            request = unpack_connect_request(chunk[4 : 4 + length])
        except MalformedRecord:
            self.state.close(conn)
            return 4 + length
        if serving:
            self._open_session(conn, request, now_ms)
        else:
            self.state.close(conn)
        return 4 + length

    def revalidated(self, conn: Connection, *, alive: bool) -> None:
        """Handle the leader's answer to whether a resumed session is still alive."""
        state = self.state
        if alive or state.local.touch(conn.session, conn.timeout_ms, state.now_ms):
            self.opened(conn, reattached=True)
            if not state.read_only:
                self._await_earlier_writes(conn)
            return
        del state.by_session[conn.session]
        self._refuse(conn, conn.session, "expired", expired_response(conn))

    def _await_earlier_writes(self, conn: Connection) -> None:
        """Make a resumed session wait for the writes of its earlier connections.

        Before revalidating the session, the leader proposed all its earlier writes, and
        it refuses late ones from another server. So after a `sync`, they are all in our
        tree. Otherwise a read could overtake such a write, or the write could be
        mistaken for a new request with the same xid (kazoo restarts its xids).
        """
        conn.is_resuming = True
        sync = Pending(0, Op.SYNC, ustring_bytes("/"), self.state.now_ms)
        self.state.submit(conn, sync)

    def opened(self, conn: Connection, *, reattached: bool) -> None:
        """Send the ConnectResponse once a client's session is open."""
        conn.state = OPEN
        conn.paused = False
        conn.bytes_needed = 0  # requests that arrived early may be served
        conn.last_op = Op.CREATE_SESSION
        self.state.put(conn, connect_response(conn, read_only=self.state.read_only))
        self.state.touched[conn.session] = conn.timeout_ms
        event = SessionOpened(conn.session, conn.timeout_ms, reattached, conn.address)
        if trace := conn.trace:
            event = event._replace(
                recorded_by=trace.recorded_by,
                name=trace.name,
                asked_ms=trace.asked_ms,
                is_abandoned=_is_abandoned(conn),
            )
        self.state.notes.append(event)

    def _open_session(
        self, conn: Connection, request: ConnectRequest, now_ms: int
    ) -> None:
        """Request a new session, or the revalidation of an existing one."""
        state = self.state
        settings = self.state.settings
        conn.recved += 1
        state.recved += 1
        state.measures.counters["connection_request_count"] += 1
        conn.sends_read_only_flag = request.read_only is not None
        if conn.trace:
            conn.trace.greeted(request)
        is_renewal = request.session != 0
        is_local = settings.local_sessions
        if not self._bucket.take(now_ms, is_renewal=is_renewal, local=is_local):
            self._refuse(conn, request.session, "throttled")
            return
        if state.read_only and not request.read_only:
            self._refuse(conn, request.session, "not-read-only")
            return
        if request.last_zxid_seen > state.tree.processed_zxid:
            # It has seen writes that we do not have: it must not go back in time.
            refusal = SessionRefused(
                request.session,
                conn.address,
                "saw-newer-zxid",
                seen_zxid=request.last_zxid_seen,
                last_zxid=state.tree.processed_zxid,
                is_abandoned=_is_abandoned(conn),
            )
            state.notes.append(refusal)
            state.close(conn)
            return
        conn.timeout_ms = max(
            settings.min_session_ms, min(request.timeout_ms, settings.max_session_ms)
        )
        conn.state = CONNECTING
        conn.paused = True
        if request.session == 0:
            self._new_session(conn, now_ms)
            return
        if state.read_only and request.session in state.tree.sessions:
            self._refuse(conn, request.session, "not-read-only")
            return
        if request.password != password_of(request.session):
            self._refuse(conn, request.session, "bad-password", expired_response(conn))
            return
        other = state.by_session.pop(request.session, None)
        if other is not None:
            state.close(other)
        conn.session = request.session
        state.by_session[conn.session] = conn
        if state.read_only:
            self.revalidated(conn, alive=False)
            return
        # The leader does not know a local session, but may hold writes from it.
        state.local.touch(conn.session, conn.timeout_ms, now_ms)
        state.measures.counters["connection_revalidate_count"] += 1
        state.revalidations.append((conn.session, conn.timeout_ms))
        state.pending_revalidations[conn.session] += 1

    def _new_session(self, conn: Connection, now_ms: int) -> None:
        state = self.state
        if not self._next_session:
            self._next_session = make_session_id(state.settings.sid, now_ms)
        while (
            self._next_session in state.tree.sessions
            or self._next_session in state.local
        ):
            self._next_session += 1  # the clock was set back
        conn.session = self._next_session
        self._next_session += 1
        state.by_session[conn.session] = conn
        if state.read_only or state.settings.local_sessions:
            state.local.add(conn.session, conn.timeout_ms, now_ms)
            self.opened(conn, reattached=False)
            state.notes.append(SessionKept(conn.session))
            return
        timeout_bytes = INT.pack(conn.timeout_ms)
        state.submit(conn, Pending(0, Op.CREATE_SESSION, timeout_bytes, now_ms))

    def _refuse(
        self, conn: Connection, session: int, why: str, response: bytes = b""
    ) -> None:
        if response:
            self.state.put(conn, response)
        refusal = SessionRefused(session, conn.address, why)
        self.state.notes.append(refusal._replace(is_abandoned=_is_abandoned(conn)))
        self.state.close(conn)


def _is_abandoned(conn: Connection) -> bool:
    return conn.trace is not None and conn.trace.has_hung_up()


def connect_response(conn: Connection, *, read_only: bool = False) -> bytes:
    """Return the framed ConnectResponse for an open session."""
    password = password_of(conn.session)
    read_only_flag = read_only if conn.sends_read_only_flag else None
    answer = ConnectResponse(0, conn.timeout_ms, conn.session, password, read_only_flag)
    return frame(pack_connect_response(answer))


def expired_response(conn: Connection) -> bytes:
    """Return the framed ConnectResponse for an expired session."""
    read_only_flag = False if conn.sends_read_only_flag else None
    return frame(
        pack_connect_response(ConnectResponse(0, 0, 0, NO_PASSWORD, read_only_flag))
    )
