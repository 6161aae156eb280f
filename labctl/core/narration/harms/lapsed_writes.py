"""Finds a write by a client that has lost its lock, over a write of the next holder.

A lock is an ephemeral znode, or the first place in a line. It guards a znode if every
write to that znode was made under it: a client may hold others by coincidence.
A client that never wrote the znode under its lock is taken to rely on that lock only
until it asks for it again, and only while the last writer holds it.
"""

from collections.abc import Iterator

from labctl.core.events.session import SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import SEQUENCE_DIGITS, is_sequential, parent_of
from labctl.core.narration.harms.harm import Harm
from node.events.client_events import ClientDid


class LapsedWrites:
    """Follows who writes each znode, and under which locks."""

    def __init__(self, sessions: Sessions) -> None:
        self._sessions = sessions
        self._writes: dict[str, dict[str, int]] = {}  # by path and client: a session
        self._guards: dict[str, frozenset[str]] = {}  # by path
        self._lost: dict[int, dict[str, str]] = {}  # by expired session and lock: znode
        self._deposed: dict[str, dict[str, str]] = {}  # likewise by client, if it held
        self._harms: dict[tuple[str, str], Harm] = {}  # by client and path

    def forget(self, client: str) -> None:
        """Forget a client whose past is over, or not known."""
        self._harms = {key: it for key, it in self._harms.items() if key[0] != client}
        self._deposed.pop(client, None)
        for writes in self._writes.values():
            writes.pop(client, None)

    def apply_change(self, change: SessionChange) -> None:
        """Apply a step of a session."""
        if change.after.has_expired and change.deleted:
            self._lost[change.after.id] = {_lock_of(it): it for it in change.deleted}
            held = filter(self._was_first, change.deleted)
            client = self._sessions.name_of(change.after.id)
            self._deposed[client] = {_lock_of(it): it for it in held}

    def apply_request(self, client: str, request: ClientDid) -> None:
        """Apply a request that has got its reply."""
        if request.op == "create" and request.ephemeral:
            lock = parent_of(request.path) if request.sequential else request.path
            self._deposed.get(client, {}).pop(lock, None)
        adds_item = request.op == "create" and request.sequential
        is_update = request.op == "set" or (adds_item and not request.ephemeral)
        if not (is_update and request.written_zxid):
            return
        locks = self._locks_of(request.session)
        guards = self._guards.get(request.path, locks)
        writes = self._writes.setdefault(request.path, {})
        lost = self._lost_by(client, writes)
        lapsed = sorted(guards & lost.keys())
        if guards & locks or not lapsed:
            self._guards[request.path] = guards & locks
            writes.pop(client, None)
            writes[client] = request.session
            return
        holder = next(reversed(writes))
        is_blind = request.version < 0 and request.session not in self._lost
        if is_blind and holder != client:
            params = {"znode": lost[lapsed[0]], "other": holder}
            harm = Harm.of("harm.lapsed-write", client, request.path, **params)
            self._harms[client, request.path] = harm

    def harms(self) -> Iterator[Harm]:
        """Yield the writes so far."""
        yield from self._harms.values()

    def _lost_by(self, client: str, writes: dict[str, int]) -> dict[str, str]:
        """Return the lost locks that a client may rely on, given a znode's writers."""
        if client in writes:
            return self._lost.get(writes[client], {})
        deposed = self._deposed.get(client)
        if not (deposed and writes):
            return {}
        taken = self._locks_of(next(reversed(writes.values())))
        return {lock: znode for lock, znode in deposed.items() if lock in taken}

    def _was_first(self, deleted: str) -> bool:
        if not is_sequential(deleted):
            return True
        line = self._sessions.trees.decided.line(parent_of(deleted))
        return not line or deleted[-SEQUENCE_DIGITS:] <= line[0][-SEQUENCE_DIGITS:]

    def _locks_of(self, session: int) -> frozenset[str]:
        tree = self._sessions.trees.decided
        return frozenset(
            _lock_of(path)
            for path in self._sessions.ephemerals_of(session)
            if not is_sequential(path) or tree.first_in_line(parent_of(path)) == session
        )


def _lock_of(path: str) -> str:
    return parent_of(path) if is_sequential(path) else path
