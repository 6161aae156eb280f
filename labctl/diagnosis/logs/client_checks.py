"""Findings about a client's sessions, from the client's own log."""

from collections.abc import Iterator

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import cause_of
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.finding import Log, LogFinding, finding_of
from labctl.diagnosis.logs.keys import Cause, LineKey

_UNNAMED_SESSION = "?"
_SESSION_LOST_KEYS = (
    LineKey.CLIENT_EXPIRED,
    LineKey.APP_EXPIRED,
    LineKey.APP_SESSION_LOST,
)
_DISCONNECT_KEYS = (
    LineKey.CLIENT_FAILED,
    LineKey.CLIENT_TIMED_OUT,
    LineKey.CLIENT_SERVER_CLOSED,
)
# The lines that these checks read.
LINE_KEYS = frozenset(
    {
        LineKey.CLIENT_STARTED,
        LineKey.CLIENT_HAS_SESSION,
        *_SESSION_LOST_KEYS,
        *_DISCONNECT_KEYS,
    }
)


def repeated_chroots(entries: Log) -> Iterator[LogFinding]:
    """Report connect strings that repeat the chroot after each server."""
    for entry in entries:
        if entry.key != LineKey.CLIENT_STARTED:
            continue
        verdict = cause_of(entry.line)  # an INFO line has not been judged
        if verdict is not None and verdict.cause == Cause.CHROOT_REPEATED:
            yield finding_of(Cause.CHROOT_REPEATED, entry, verdict.how.params)


def adjusted_timeouts(entries: Log) -> Iterator[LogFinding]:
    """Report session timeouts that differ from what the client requested."""
    requested_ms = ""
    for entry in entries:
        if entry.key == LineKey.CLIENT_STARTED:
            requested_ms = entry.params["ms"]
        elif entry.key == LineKey.CLIENT_HAS_SESSION and requested_ms:
            granted_ms = entry.params["ms"]
            if granted_ms != requested_ms:
                params = {"asked": requested_ms, "got": granted_ms}
                yield finding_of(Cause.TIMEOUT_ADJUSTED, entry, params, act=False)
            requested_ms = ""  # a reconnection would only repeat the finding


def lost_sessions(entries: Log) -> Iterator[LogFinding]:
    """Report the sessions that a client lost, with their negotiated timeouts."""
    timeouts: dict[str, str] = {}  # by session id
    has_reported = False
    for entry in entries:
        if entry.key == LineKey.CLIENT_HAS_SESSION:
            timeouts[entry.params["id"]] = _timeout_seconds(entry)
        elif entry.key in _SESSION_LOST_KEYS:
            session = entry.params.get("id", _UNNAMED_SESSION)
            if session == _UNNAMED_SESSION and has_reported:
                continue  # the application repeats what its client has logged
            has_reported = True
            params = {"which": _describe_session(session, timeouts)}
            yield finding_of(Cause.SESSION_LOST, entry, params)


def _describe_session(session: str, timeouts: dict[str, str]) -> Text:
    # The log may begin after this session did; a program's sessions share one timeout.
    timeout = timeouts.get(session) or next(iter(timeouts.values()), "")
    params = {"id": session, "timeout": timeout}
    if session == _UNNAMED_SESSION:
        return Text("cause.session.unnamed", params)
    return Text("cause.session.named" if timeout else "cause.session.untimed", params)


def moved_sessions(entries: Log) -> Iterator[LogFinding]:
    """Report sessions that survived a server failure by moving to another."""
    disconnects: dict[str, LogEntry] = {}  # the first since the session was connected
    established: set[str] = set()
    for entry in entries:
        session = entry.params.get("id")
        if not session:
            continue
        if entry.key in _DISCONNECT_KEYS:
            disconnects.setdefault(session, entry)
        elif entry.key == LineKey.CLIENT_HAS_SESSION:
            disconnect = disconnects.pop(session, None)
            if disconnect is not None and session in established:
                gap_ms = (entry.line.at_ms or 0.0) - (disconnect.line.at_ms or 0.0)
                params = {
                    "id": session,
                    "seconds": f"{gap_ms / 1000:.1f}",
                    "server": entry.params["server"],
                    "timeout": _timeout_seconds(entry),
                }
                yield finding_of(Cause.SESSION_MOVED, disconnect, params, act=False)
            established.add(session)


def _timeout_seconds(entry: LogEntry) -> str:
    return f"{int(entry.params['ms']) / 1000:g}"
