"""Bugs in session lifetime, expiry and ownership."""

from node.broadcast import effects as do
from node.clients import finish
from node.clients.clock import SessionClock
from node.clients.connection import Pending
from node.clients.handshake import Handshaker
from node.clients.session import SessionTracker
from node.clients.state import COMMITTED
from node.requests import Requests
from node.tree.apply import Applied
from node.wire.client import Err
from simulator.bugs.bug import Bugs, Swap

BUGS = Bugs()
_touch = SessionTracker.touch
_check = SessionTracker.check
_alive = Requests._alive


def _ignore_session_error(error: int) -> list[Swap]:
    def check(
        self: SessionTracker, session: int, owner: object, *, local_too: bool = True
    ) -> int:
        err = _check(self, session, owner, local_too=local_too)
        return Err.OK if err == error else err

    return [(SessionTracker, "check", check)]


@BUGS.add("session-expires-early", "classic")
def _session_expires_early() -> list[Swap]:
    """Bug: a session's expiry time is rounded down to a tick instead of up."""

    def touch(self: SessionTracker, session: int, timeout_ms: int, now_ms: int) -> bool:
        return _touch(self, session, timeout_ms, now_ms - self.tick_ms)

    return [(SessionTracker, "touch", touch)]


@BUGS.add("touches-lost", "classic")
def _touches_lost() -> list[Swap]:
    """Bug: a follower does not report its active sessions in its PING replies."""
    pong = Requests.pong

    def pong_without_sessions(self: Requests, effect: do.Pong) -> None:
        self.service.touched()
        pong(self, effect)

    return [(Requests, "pong", pong_without_sessions)]


@BUGS.add("no-time-under-a-new-leader", "classic")
def _no_time_under_a_new_leader() -> list[Swap]:
    """Bug: a new leader gives each session only half of its timeout."""
    lead = Requests.lead

    def lead_with_half_timeouts(self: Requests) -> None:
        lead(self)
        now_ms = self.env.now_ms()
        for session, timeout_ms in self.service.tree.sessions.items():
            self.tracker.touch(session, timeout_ms, now_ms - timeout_ms // 2)

    return [(Requests, "lead", lead_with_half_timeouts)]


@BUGS.add("clock-of-the-last-look", "our own")
def _clock_of_the_last_look() -> list[Swap]:
    """Bug: a new session's timeout counts from the leader's last expiry check."""
    return [(SessionTracker, "advance", lambda _self, _now_ms: None)]


@BUGS.add("dead-session-revalidated", "classic")
def _dead_session_revalidated() -> list[Swap]:
    """Bug: a leader revalidates a session that has already ended."""

    def revive(self: Requests, session: int, timeout_ms: int, owner: object) -> bool:
        _alive(self, session, timeout_ms, owner)
        return True

    return [(Requests, "_alive", revive)]


@BUGS.add("dead-session-writes", "ZOOKEEPER-1208")
def _dead_session_writes() -> list[Swap]:
    """Bug: a write is accepted from a session that has ended."""
    return _ignore_session_error(Err.SESSION_EXPIRED)


@BUGS.add("session-moved-unchecked", "ZOOKEEPER-710")
def _session_moved_unchecked() -> list[Swap]:
    """Bug: a server accepts requests of a session that has moved to another one."""
    return _ignore_session_error(Err.SESSION_MOVED)


@BUGS.add("session-may-not-move", "classic")
def _session_may_not_move() -> list[Swap]:
    """Bug: every server except a session's first one rejects that session."""

    def refuse(self: Requests, session: int, timeout_ms: int, owner: object) -> bool:
        tracked = self.tracker._sessions.get(session)
        if tracked is not None and tracked.owner not in (None, owner):
            return False
        return _alive(self, session, timeout_ms, owner)

    return [(Requests, "_alive", refuse)]


@BUGS.add("reconnect-forgets-writes", "our own")
def _reconnect_forgets_writes() -> list[Swap]:
    """Bug: a session that reconnects does not wait for its in-flight writes."""

    def same_xid(request: Pending, applied: Applied) -> bool:
        return request.xid == applied.cxid and request.op in COMMITTED

    return [
        (Handshaker, "_catch_up", lambda _self, _conn: None),
        (finish, "_is_result_of", same_xid),
    ]


@BUGS.add("stall-expires-sessions", "our own")
def _stall_expires_sessions() -> list[Swap]:
    """Bug: time during which the leader was paused counts against sessions."""
    return [(SessionClock, "read", lambda _self, now_ms: now_ms)]
