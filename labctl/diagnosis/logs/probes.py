"""Finds hosts that connect to a server without opening a session.

Health checks and load balancers do this, and the server logs a warning each time. They
differ from a client in trouble by their rhythm: a probe comes at fixed intervals.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from statistics import median

from labctl.diagnosis.logs.causes import caller_in
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.finding import Log, LogFinding, finding_of
from labctl.diagnosis.logs.keys import CLIENT_PREFIX, Cause, LineKey

# The lines that this check reads, besides warnings and errors.
LINE_KEYS = frozenset(
    {
        LineKey.CLIENT_SOCKET,
        LineKey.CLIENT_LEFT,
        LineKey.CLIENT_IO_ERROR,
        LineKey.FOUR_LETTER_WORD,
        LineKey.ELECTION_CALLER,
    }
)
_SELF_EXPLAINING_KEYS = (LineKey.FOUR_LETTER_WORD, LineKey.HANDSHAKE_FAILED)
_REFUSAL_PREFIXES = ("not-", "length")
_NO_SESSION = re.compile(
    r"no session established|session(?:id| =) 0x0\b|writing challenge"
)
_SESSION_REQUEST = re.compile(r"attempting to|Established session|Refusing|old client")
_PERIOD_MIN_MS = 900
_JITTER = 0.1  # of the period; a client that retries waits a random time
_REGULAR_SHARE_MIN = 0.75  # of the gaps; a busy machine delays some probes
_SERIES_MAX = 3  # Kubernetes has startup, liveness and readiness probes


def sessionless_hosts(entries: Log) -> Iterator[LogFinding]:
    """Report each host whose connections to a server never asked for a session."""
    for host, connections in _sessionless_connections(entries):
        first = connections[0]
        params: dict[str, object] = {
            "host": host.lstrip("/"),
            "count": len(connections),
        }
        if period_ms := _period_ms([entry.line.at_ms or 0.0 for entry in connections]):
            params["seconds"] = round(period_ms / 1000)
            yield finding_of(Cause.PROBE, first, params, act=False)
        elif not any(entry.key in _SELF_EXPLAINING_KEYS for entry in connections):
            yield finding_of(Cause.SESSIONLESS, first, params, act=False)


def _sessionless_connections(entries: Log) -> Iterator[tuple[str, list[LogEntry]]]:
    """Yield a host, and one line for each of its connections to one server."""
    first_lines: dict[tuple[str, str], LogEntry] = {}  # by server and host:port
    client_addresses = set()
    latest_callers: dict[str, str] = {}  # by server
    for entry in filter(_may_concern_caller, entries):
        text = "\n".join((entry.line.message, *entry.line.more[:1]))
        # Some lines omit the address; they follow a line with that address.
        caller = caller_in(text) or latest_callers.get(entry.who, "")
        latest_callers[entry.who] = caller
        is_word = entry.key == LineKey.FOUR_LETTER_WORD
        if entry.verdict and entry.cause.startswith(_REFUSAL_PREFIXES):
            # The server closed the connection, so the caller may have been a client.
            client_addresses |= {caller, str(entry.verdict.how.params.get("who"))}
        elif _SESSION_REQUEST.search(text):
            client_addresses.add(caller)
        elif caller and (is_word or _NO_SESSION.search(text)):
            first_lines.setdefault((entry.who, caller), entry)
    by_server_and_host: dict[tuple[str, str], list[LogEntry]] = defaultdict(list)
    for (server, address), entry in first_lines.items():
        if address not in client_addresses:
            host, _, _port = address.rpartition(":")
            by_server_and_host[server, host].append(entry)
    for (_server, host), connections in by_server_and_host.items():
        yield host, connections


def _may_concern_caller(entry: LogEntry) -> bool:
    if entry.key.startswith(CLIENT_PREFIX):
        return False
    return entry.key in LINE_KEYS or entry.verdict is not None


def _period_ms(times_ms: Sequence[float]) -> float:
    """Return the period of the times, or 0; several series may be interleaved."""
    for series_count in range(1, _SERIES_MAX + 1):
        pairs = zip(times_ms, times_ms[series_count:], strict=False)
        gaps = [later - earlier for earlier, later in pairs]
        if len(gaps) <= series_count:
            continue
        period = median(gaps)
        regular_count = sum(abs(gap - period) <= _JITTER * period for gap in gaps)
        if period >= _PERIOD_MIN_MS and regular_count >= _REGULAR_SHARE_MIN * len(gaps):
            return period
    return 0
