"""Finds the writes that a server was handling when it was killed.

A server records a request with its reply, so only the leader's proposal shows these.
"""

from collections.abc import Container, Iterator
from itertools import repeat

from labctl.core.events.session import SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.events.trees import SEQUENCE_DIGITS, is_sequential
from node.events.client_events import ClientDid
from node.events.events import Record, TxnsProposed
from node.outcome import NO_REPLY

_WRITES_MAX = 20  # of one session
_DYING_MS = 1000  # a kill is dated when it begins, and a reply may still follow


class UnansweredWrites:
    """The proposed writes of outside clients, until their replies are recorded."""

    def __init__(self, sessions: Sessions) -> None:
        self._sessions = sessions
        self._pending: dict[int, dict[int, ClientDid]] = {}  # by session and zxid
        self._answered: dict[int, int] = {}  # by session: the zxid of its last reply
        self._doubtful: dict[int, tuple[Record, dict[int, ClientDid]]] = {}

    def update(self, record: Record) -> None:
        """Apply one record."""
        match event := record.event:
            case TxnsProposed():
                options = event.options or repeat("")  # up to 0.10.0
                writes = zip(event.sessions, event.requests, options, strict=False)
                for zxid, (session_id, request, flags) in enumerate(
                    writes, event.first
                ):
                    session = self._sessions.get(session_id)
                    is_recorded = session.is_outside and not session.is_unrecorded
                    if request and is_recorded and session.server is not None:
                        self._add(session_id, zxid, _as_sent(request, flags.split()))
            case ClientDid(by_server=True) if event.outcome.is_unknown:
                self._pending.pop(event.session, None)  # its server has told of them
                self._doubtful.pop(event.session, None)
            case ClientDid(by_server=True):
                self._answered[event.session] = event.zxid
            case _:
                pass

    def note_loss(self, loss: SessionChange, *, is_killed: bool) -> None:
        """Take those of a lost connection; a running server records them itself."""
        session = loss.before
        pending = self._pending.pop(session.id, {})
        if pending and is_killed and not session.is_unrecorded:
            self._doubtful[session.id] = loss.record, pending

    def certain(self, now_ms: float, changed: Container[int]) -> Iterator[Record]:
        """Yield those whose session has moved on, or whose server is long dead."""
        for session, (loss, pending) in list(self._doubtful.items()):
            if session not in changed and now_ms < loss.at_ms + _DYING_MS:
                continue
            del self._doubtful[session]
            for zxid, request in pending.items():
                if zxid > self._answered.get(session, 0):
                    event = request._replace(node=loss.node, began_ms=loss.at_ms)
                    yield loss._replace(event=event._replace(session=session))

    def _add(self, session_id: int, zxid: int, request: ClientDid) -> None:
        pending = self._pending.setdefault(session_id, {})
        pending[zxid] = request
        if len(pending) > _WRITES_MAX:
            del pending[next(iter(pending))]


def _as_sent(summary: str, options: list[str]) -> ClientDid:
    """Return the request behind a proposal, whose path has its sequence number."""
    op, path, value = (*summary.split(" ", 2), "", "")[:3]
    if "-s" in options and is_sequential(path):
        path = path[:-SEQUENCE_DIGITS]
    return ClientDid(
        client="",
        node=0,
        op=op,
        path=path,
        value=value,
        result=str(NO_REPLY),
        began_ms=0.0,
        took_ms=0.0,
        ephemeral="-e" in options,
        sequential="-s" in options,
        version=next((int(word) for word in options if word.isdecimal()), -1),
    )
