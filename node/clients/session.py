"""Sessions: which are alive, which server owns each, and their passwords.

Only the leader expires sessions. It checks once per tick, so a session's end is rounded
up to the next tick and sessions that end together share a bucket. Based on ZooKeeper's
SessionTrackerImpl and ExpiryQueue.
"""

from collections.abc import Callable

from node import rules
from node.clients.clock import SessionClock
from node.tree.znodes import is_session_owner
from node.wire.client import Err


def _default_close_cost(_session: int) -> int:
    return 1


def _never_local(_session: int, _owner: object) -> bool:
    return False


class _Session:
    __slots__ = ("closing", "expiry_ms", "owner", "timeout_ms")

    def __init__(self, timeout_ms: int, expiry_ms: int) -> None:
        self.timeout_ms = timeout_ms
        self.expiry_ms = expiry_ms  # the bucket it is in, by the session clock
        self.owner: object = None  # the learner or local service that serves it
        self.closing = False


class SessionTracker:
    """The leader's list of live sessions; times are from a monotonic clock."""

    def __init__(
        self,
        tick_ms: int,
        *,
        may_be_local: Callable[[int, object], bool] = _never_local,
        clock: SessionClock | None = None,
    ) -> None:
        """`may_be_local` tests whether an unknown id may be a local session."""
        self.tick_ms = tick_ms
        self.may_be_local = may_be_local
        self.clock = clock or SessionClock(tick_ms // 2)
        self.now_ms = 0  # the latest time passed in
        self._sessions: dict[int, _Session] = {}
        self._buckets: dict[int, dict[int, None]] = {}

    def __len__(self) -> int:
        return len(self._sessions)

    def __contains__(self, session: int) -> bool:
        return session in self._sessions

    def clear(self) -> None:
        """Forget all sessions."""
        self._sessions.clear()
        self._buckets.clear()

    def advance(self, now_ms: int) -> None:
        """Advance the clock; it never runs backward."""
        self.now_ms = max(self.now_ms, now_ms)

    def add(self, session: int, timeout_ms: int, now_ms: int | None = None) -> None:
        """Start tracking a session, by default from the latest known time."""
        if now_ms is None:
            now_ms = self.now_ms
        if session not in self._sessions:
            self._sessions[session] = _Session(timeout_ms, -1)
        self.touch(session, timeout_ms, now_ms)

    def touch(self, session: int, timeout_ms: int, now_ms: int) -> bool:
        """Refresh a session; False if it is closing or unknown."""
        self.advance(now_ms)
        known = self._sessions.get(session)
        if known is None or known.closing:
            return False
        known.timeout_ms = timeout_ms
        touched_ms = self.clock.read(now_ms)
        expiry_ms = rules.session_expiry(touched_ms, timeout_ms, self.tick_ms)
        if expiry_ms != known.expiry_ms:
            self._leave_bucket(session, known)
            known.expiry_ms = expiry_ms
            self._buckets.setdefault(expiry_ms, {})[session] = None
        return True

    def set_owner(self, session: int, owner: object) -> None:
        """Set the only server (owner) from which a session's requests are accepted."""
        known = self._sessions.get(session)
        if known is not None:
            known.owner = owner

    def owner_of(self, session: int) -> object:
        """Return the server that may send a session's requests; None if unknown."""
        known = self._sessions.get(session)
        return known.owner if known is not None else None

    def check(self, session: int, owner: object, *, include_local: bool = True) -> int:
        """Return 0 if this owner may send the session's requests, else the error.

        With `include_local`, accept an unknown session: it may be local elsewhere.
        """
        known = self._sessions.get(session)
        if known is None and include_local and self.may_be_local(session, owner):
            return Err.OK
        if known is None or known.closing:
            return Err.SESSION_EXPIRED
        if known.owner is None:
            known.owner = owner
        return Err.OK if known.owner is owner else Err.SESSION_MOVED

    def close(self, session: int) -> None:
        """Mark a session as closing, so that its further requests are refused."""
        known = self._sessions.get(session)
        if known is not None:
            known.closing = True
            self._leave_bucket(session, known)

    def remove(self, session: int) -> None:
        """Forget a session that has ended."""
        known = self._sessions.pop(session, None)
        if known is not None:
            self._leave_bucket(session, known)

    def timeout_of(self, session: int) -> int:
        """Return a session's timeout in milliseconds; 0 if it is unknown."""
        known = self._sessions.get(session)
        return known.timeout_ms if known is not None else 0

    def by_expiry_time(self) -> dict[int, list[int]]:
        """Return the sessions grouped by expiry time, in monotonic milliseconds."""
        return {
            expiry_ms + self.clock.stalled_ms: [*self._buckets[expiry_ms]]
            for expiry_ms in sorted(self._buckets)
        }

    def expired(
        self,
        now_ms: int,
        limit: int,
        close_cost: Callable[[int], int] = _default_close_cost,
    ) -> list[int]:
        """Return the expired sessions and mark them as closing.

        Their total cost, as given by `close_cost`, stays within `limit`; but one
        session is returned even if it alone costs more.
        """
        self.advance(now_ms)
        clock_ms = self.clock.read(now_ms)
        due_expiries_ms = sorted(
            expiry_ms for expiry_ms in self._buckets if expiry_ms <= clock_ms
        )
        waiting = (
            session
            for expiry_ms in due_expiries_ms
            for session in self._buckets[expiry_ms]
        )
        expired_sessions: list[int] = []
        for session in waiting:
            limit -= close_cost(session)
            if expired_sessions and limit < 0:
                break
            expired_sessions.append(session)
        for session in expired_sessions:
            self.close(session)
        return expired_sessions

    def _leave_bucket(self, session: int, known: _Session) -> None:
        bucket = self._buckets.get(known.expiry_ms)
        if bucket is not None:
            bucket.pop(session, None)
            if not bucket:
                del self._buckets[known.expiry_ms]


def make_session_id(sid: int, now_ms: int) -> int:
    """Return a server's first session id; later ids count up from it.

    The highest byte is the server id, followed by the low 40 bits of the time, so ids
    are unique across servers and restarts. A znode's owner field holds either a session
    id or the mark of a container or TTL node; an id that would read as such a mark
    (server 255, soon after boot) gets its top time bit set.
    """
    value = (now_ms & 0xFFFFFFFFFF) << 16 | (sid & 0xFF) << 56
    session = value - (1 << 64) if value >> 63 else value
    return session if is_session_owner(session) else session | 1 << 55


def server_of(session: int) -> int:
    """Return the id of the server that created a session."""
    return session >> 56 & 0xFF
