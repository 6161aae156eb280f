"""Bugs in session lifetime, expiry and ownership."""

from node.broadcast import effects as do
from node.clients import finish
from node.clients.clock import SessionClock
from node.clients.connection import Connection, Pending
from node.clients.handshake import Handshaker
from node.clients.session import SessionTracker
from node.clients.state import TXN_OPS
from node.requests import Requests
from node.tree.apply import TxnResult
from node.wire.client import Err
from simulator.bugs.bug import Bugs

BUGS = Bugs()
# The correct code, which the bugs call.
_original_touch = SessionTracker.touch
_original_check = SessionTracker.check
_original_resume_session = Requests._resume_session
_original_pong = Requests.pong
_original_start_leading = Requests.start_leading


@BUGS.add("session-expires-early", "classic", SessionTracker, "touch")
def _bug_session_expires_early(
    self: SessionTracker, session: int, timeout_ms: int, now_ms: int
) -> bool:
    """Bug: a session's expiry time is rounded down to a tick instead of up."""
    return _original_touch(self, session, timeout_ms, now_ms - self.tick_ms)


@BUGS.add("touches-lost", "classic", Requests, "pong")
def _bug_touches_lost(self: Requests, effect: do.Pong) -> None:
    """Bug: a follower does not report its active sessions in its PING replies."""
    self.service.touched()
    _original_pong(self, effect)


@BUGS.add("no-time-under-a-new-leader", "classic", Requests, "start_leading")
def _bug_new_leader_halves_timeouts(self: Requests) -> None:
    """Bug: a new leader gives each session only half of its timeout."""
    _original_start_leading(self)
    now_ms = self.env.now_ms()
    for session, timeout_ms in self.service.tree.sessions.items():
        self.tracker.touch(session, timeout_ms, now_ms - timeout_ms // 2)


@BUGS.add("clock-of-the-last-look", "our own", SessionTracker, "advance")
def _bug_timeout_from_stale_clock(_self: SessionTracker, _now_ms: int) -> None:
    """Bug: a new session's timeout counts from the leader's last expiry check."""


@BUGS.add("dead-session-revalidated", "classic", Requests, "_resume_session")
def _bug_dead_session_revalidated(
    self: Requests, session: int, timeout_ms: int, owner: object
) -> bool:
    """Bug: a leader revalidates a session that has already ended."""
    _original_resume_session(self, session, timeout_ms, owner)
    return True


@BUGS.add("dead-session-writes", "ZOOKEEPER-1208", SessionTracker, "check")
def _bug_dead_session_writes(
    self: SessionTracker, session: int, owner: object, *, include_local: bool = True
) -> int:
    """Bug: a write is accepted from a session that has ended."""
    err = _original_check(self, session, owner, include_local=include_local)
    return Err.OK if err == Err.SESSION_EXPIRED else err


@BUGS.add("session-moved-unchecked", "ZOOKEEPER-710", SessionTracker, "check")
def _bug_session_moved_unchecked(
    self: SessionTracker, session: int, owner: object, *, include_local: bool = True
) -> int:
    """Bug: a server accepts requests of a session that has moved to another one."""
    err = _original_check(self, session, owner, include_local=include_local)
    return Err.OK if err == Err.SESSION_MOVED else err


@BUGS.add("session-may-not-move", "classic", Requests, "_resume_session")
def _bug_session_may_not_move(
    self: Requests, session: int, timeout_ms: int, owner: object
) -> bool:
    """Bug: every server except a session's first one rejects that session."""
    tracked_session = self.tracker._sessions.get(session)
    if tracked_session is not None and tracked_session.owner not in (None, owner):
        return False
    return _original_resume_session(self, session, timeout_ms, owner)


@BUGS.add("reconnect-forgets-writes", "our own", Handshaker, "_await_earlier_writes")
def _bug_reconnect_forgets_writes(_self: Handshaker, _conn: Connection) -> None:
    """Bug: a session that reconnects does not wait for its in-flight writes."""


@BUGS.also(finish, "_is_result_of")
def _has_same_xid(request: Pending, applied: TxnResult) -> bool:
    return request.xid == applied.cxid and request.op in TXN_OPS


@BUGS.add("stall-expires-sessions", "our own", SessionClock, "read")
def _bug_stall_expires_sessions(_self: SessionClock, now_ms: int) -> int:
    """Bug: time during which the leader was paused counts against sessions."""
    return now_ms
