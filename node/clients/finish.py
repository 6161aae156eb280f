"""The final request stage: apply committed transactions and notify clients.

Watchers are notified first, then the writer gets its reply, then the reads queued
behind the write are answered.  So a client never sees a change before the
event that announces it.
"""

from collections.abc import Callable, Iterable
from itertools import zip_longest

from node.clients.audit import audit_events, session_end_events
from node.clients.connection import (
    OPEN,
    PENDING_MAX,
    UNSENT_BYTES_MAX,
    Connection,
    Pending,
)
from node.clients.fast_reads import FAST_READ_OPS, answer_fast
from node.clients.handshake import Handshaker
from node.clients.multi import requested_types
from node.clients.reads import event_frame
from node.clients.state import TXN_OPS, ClientState
from node.events.events import SessionClosed
from node.events.service_events import SessionUpgraded
from node.tree.apply import TxnResult, apply, reply_body
from node.tree.watches import spent_kinds
from node.wire.client import (
    MULTI_END,
    REPLY_HEAD_BYTES,
    REPLY_HEADER,
    Err,
    EventType,
    Op,
    PathRequest,
    Perm,
    multi_error,
    multi_result,
    reply,
)
from node.wire.jute import MalformedRecord, pack, read

# In a multi, any create that returns a Stat is reported as create2.
_REPLY_TYPES = {Op.CREATE_CONTAINER: Op.CREATE2, Op.CREATE_TTL: Op.CREATE2}

_SESSION_TYPES = frozenset((Op.CREATE_SESSION, Op.CLOSE_SESSION))
# The writes whose body begins with a path.
_OPS_WITH_PATH = TXN_OPS - _SESSION_TYPES - {Op.MULTI, Op.RECONFIG}

_WATCH_METRICS = {
    EventType.NODE_CREATED: "node_created_watch_count",
    EventType.NODE_DELETED: "node_deleted_watch_count",
    EventType.NODE_DATA_CHANGED: "node_changed_watch_count",
    EventType.NODE_CHILDREN_CHANGED: "node_children_watch_count",
}


class FinalProcessor:
    """Applies transactions and completes the requests they came from."""

    def __init__(
        self,
        state: ClientState,
        handshaker: Handshaker,
        on_session_opened: Callable[[int], None],
    ) -> None:
        """`on_session_opened` is called for each new session, on any server."""
        self.state = state
        self.handshaker = handshaker
        self.opened = on_session_opened
        self.took_ms: list[int] = []  # latencies of the writes in this batch

    def deliver(self, entries: Iterable[bytes], now_ms: int) -> list[TxnResult]:
        """Apply a batch of committed transactions; notify watchers, then reply."""
        state = self.state
        results = []
        tree = state.tree
        watchers = state.watches.by_watcher
        for entry in entries:
            applied = apply(tree, entry)
            results.append(applied)
            if watchers and applied.triggers:
                self._fire_watches(applied)
            conn = state.by_session.get(applied.session)
            if conn and conn.pending and _is_result_of(conn.pending[0], applied):
                self._complete_write(conn, applied, now_ms)
            if applied.type in _SESSION_TYPES:
                self._on_session_changed(applied)
            if state.throttled:
                state.send_throttled()
        if self.took_ms:
            state.latency.extend(self.took_ms)
            state.update_latency.extend(self.took_ms)
            self.took_ms.clear()
        return results

    def sync_done(self) -> None:
        """Complete the oldest sync: the leader answers them in order."""
        if self.state.awaiting_sync:
            conn = self.state.awaiting_sync.popleft()
            conn.syncs_done += 1
            self._answer_queued_reads(conn, self.state.now_ms)
            self.state.send_throttled()

    def _complete_write(
        self, conn: Connection, applied: TxnResult, now_ms: int
    ) -> None:
        """Answer a write, and the reads that were queued after it."""
        request = conn.pending.popleft()
        self.state.outstanding -= 1
        if request.op == Op.CREATE_SESSION:
            if conn.state == OPEN:
                self.state.notes.append(SessionUpgraded(applied.session))
            else:
                self.handshaker.opened(conn, reattached=False)
                self.took_ms.append(now_ms - request.at_ms)
                conn.latency.add(now_ms - request.at_ms)
            return
        if (applied.err or applied.results) and _is_session_moved(applied):
            # The session has moved to another server, so this connection must
            # send nothing more to its client (ZOOKEEPER-710).
            self.state.close(conn, "moved")
            return
        took_ms = now_ms - request.at_ms
        self.took_ms.append(took_ms)
        self.state.queue_reply(
            conn, write_reply(request, applied), applied.zxid, took_ms
        )
        if self.state.settings.audit_user:
            self.state.notes.extend(audit_events(conn, request, applied))
        if conn.pending and (conn.paused or conn.pending[0].op not in TXN_OPS):
            self._answer_queued_reads(conn, now_ms)

    def _answer_queued_reads(self, conn: Connection, now_ms: int) -> None:
        """Answer the reads queued ahead of the connection's next write."""
        pending = conn.pending
        while pending and not conn.closing and pending[0].op not in TXN_OPS:
            if pending[0].op == Op.SYNC:
                if not conn.syncs_done:
                    break
                self._answer_sync(conn, pending.popleft(), now_ms)
            elif took_ms := self._answer_fast_reads(conn, now_ms):
                self.state.count_reads(conn, took_ms)
            else:
                self.state.answer(conn, pending.popleft(), now_ms)
        if conn.paused and len(pending) <= PENDING_MAX // 2:
            conn.paused = False
            self.state.dirty[conn] = None  # so the shell resumes reading

    def _answer_fast_reads(self, conn: Connection, now_ms: int) -> list[int]:
        """Answer queued reads while the fast path takes them; return their waits."""
        tree = self.state.tree
        took_ms = []
        while conn.pending and conn.unsent_bytes <= UNSENT_BYTES_MAX:
            xid, op, body, at_ms = conn.pending[0]
            if op not in FAST_READ_OPS or not answer_fast(tree, conn, xid, op, body):
                break
            conn.pending.popleft()
            took_ms.append(now_ms - at_ms)
        return took_ms

    def _answer_sync(self, conn: Connection, request: Pending, now_ms: int) -> None:
        conn.syncs_done -= 1
        self.state.outstanding -= 1
        if conn.is_resuming:
            conn.is_resuming = False
            return
        zxid = self.state.tree.processed_zxid
        try:
            path = read(PathRequest, request.body, 0)[0]
            frame = reply(request.xid, zxid, Err.OK, pack(path))
        except MalformedRecord:
            frame = reply(request.xid, zxid, Err.MARSHALLING)
        self.state.latency.add(now_ms - request.at_ms)
        self.state.queue_reply(conn, frame, zxid, now_ms - request.at_ms)

    def _fire_watches(self, applied: TxnResult) -> None:
        """Queue a transaction's watch events for clients allowed to read the node."""
        state = self.state
        for event_type, path, acl in applied.triggers:
            watchers = state.watches.fire(event_type, path)
            if watchers:
                state.measures.summaries[_WATCH_METRICS[event_type]].add(len(watchers))
            frame = event_frame(event_type, path, applied.zxid) if watchers else b""
            for conn in watchers:
                allowed = state.tree.acls.allows(acl, Perm.READ, conn.ids)
                if allowed and not conn.closing:
                    state.put(conn, frame)
                elif conn.trace and not allowed:
                    for kind in spent_kinds(event_type):
                        conn.trace.watch_removed(kind, path)

    def _on_session_changed(self, applied: TxnResult) -> None:
        """Handle a session that was opened or closed, here or at another server."""
        if applied.type == Op.CLOSE_SESSION:
            self._on_session_closed(applied)
        else:
            self.state.upgrading_sessions.discard(applied.session)
            self.opened(applied.session)

    def _on_session_closed(self, applied: TxnResult) -> None:
        """Close an ended session's connection, if it is on this server."""
        state = self.state
        if user := state.settings.audit_user:
            state.notes.extend(session_end_events(user, applied))
        ephemerals = len(applied.triggers) // 2  # each deletion has two triggers
        state.notes.append(SessionClosed(applied.session, ephemerals))
        conn = state.by_session.get(applied.session)
        if conn is not None and conn.state == OPEN:
            del state.by_session[applied.session]
            state.close(conn)


def _is_result_of(request: Pending, applied: TxnResult) -> bool:
    """Return whether a transaction of a session can be the result of this request.

    A Java leader does not tell us when a session moves, so the transaction may come
    from the session's next connection, with the same xid.  Type and path are all that
    can tell them apart.
    """
    xid, op, body, _ = request
    if xid != applied.cxid or op not in TXN_OPS:
        return False
    if applied.type != op:
        return applied.type == Op.ERROR
    if op not in _OPS_WITH_PATH or not applied.path:
        return True
    path = body[4 : 4 + int.from_bytes(body[:4])].decode("utf-8", "replace")
    return applied.path.startswith(path)  # a sequential node's name is longer


def _is_session_moved(applied: TxnResult) -> bool:
    """Return whether the leader refused a write because its session has moved."""
    results = [applied, *(applied.results or ())]  # Java refuses a multi's operations
    return any(result.err == Err.SESSION_MOVED for result in results)


def write_reply(request: Pending, applied: TxnResult) -> bytes:
    """Return the framed reply to a write; its zxid is the write's own."""
    body = b""
    if applied.results is not None:
        body = _pack_multi_results(applied.results, request.body)
    elif not applied.err:
        body = reply_body(applied)
    size = REPLY_HEAD_BYTES + len(body)
    return REPLY_HEADER.pack(size, request.xid, applied.zxid, applied.err) + body


def _pack_multi_results(results: list[TxnResult], request: bytes) -> bytes:
    """Return a multi's results; if it was refused, each operation's error.

    A create2 is logged as a plain create, because ZooKeeper 3.8.0 cannot read it in a
    multi. So only the request shows whether a result needs a Stat (ZOOKEEPER-4026).
    """
    if any(result.type == Op.ERROR for result in results):
        return b"".join([*(multi_error(result.err) for result in results), MULTI_END])
    has_create = any(result.type == Op.CREATE for result in results)
    requested_ops = requested_types(request) if has_create else []
    parts = []
    for result, requested_type in zip_longest(results, requested_ops[: len(results)]):
        if result.type == Op.CREATE and requested_type == Op.CREATE2:
            parts.append(multi_result(Op.CREATE2, result.body + result.stat))
        else:
            shown = _REPLY_TYPES.get(result.type, result.type)
            parts.append(multi_result(shown, result.body))
    return b"".join([*parts, MULTI_END])
