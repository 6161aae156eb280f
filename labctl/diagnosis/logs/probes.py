"""Connections that never ask for a session: health checks and port scans."""

import re
from collections.abc import Iterator, Sequence
from statistics import median

from labctl.diagnosis.logs.causes import caller_in
from labctl.diagnosis.logs.explain import Read
from labctl.diagnosis.logs.finding import LogFinding, finding_of

KEYS = frozenset({"client", "client-left", "client.io", "word", "caller"})
_SILENT = re.compile(r"no session established|session(?:id| =) 0x0\b|writing challenge")
_ASKS = re.compile(r"attempting to|Established session|Refusing|old client")
_BEAT_MIN_MS = 900
_JITTER = 0.1  # of the period; a client that retries waits a random time


def probes(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Yield each host that connects and leaves without asking for a session."""
    visits: dict[tuple[str, str], Read] = {}  # by server and host:port
    clients = set()
    latest: dict[str, str] = {}
    for read in reads:
        if read.key.startswith("cl.") or not (read.key in KEYS or read.verdict):
            continue
        who = read.who
        text = "\n".join((read.line.message, *read.line.more[:1]))
        latest[who] = caller_in(text) or latest.get(who, "")
        cause = read.verdict.how if read.verdict else None
        if cause and cause.key.startswith(("cause.not-", "cause.length")):
            clients |= {latest[who], str(cause.facts.get("who"))}  # was turned away
        elif _ASKS.search(text):
            clients.add(latest[who])
        elif latest[who] and (read.key == "word" or _SILENT.search(text)):
            visits.setdefault((who, latest[who]), read)
    hosts: dict[tuple[str, str], list[Read]] = {}
    for (who, address), read in visits.items():
        if address not in clients:
            hosts.setdefault((who, address.rpartition(":")[0]), []).append(read)
    for (_, host), seen in hosts.items():
        facts = {"host": host.lstrip("/"), "count": len(seen)}
        if period_ms := _period([one.line.at_ms or 0.0 for one in seen]):
            facts["seconds"] = round(period_ms / 1000)
            yield finding_of("probe", seen[0], facts, act=False)
        elif all(one.key not in ("word", "cnx.handshake") for one in seen):
            yield finding_of("sessionless", seen[0], facts, act=False)


def _period(times: Sequence[float]) -> float:
    """Return the period of these times, or 0; up to three series may interleave."""
    for stride in (1, 2, 3):
        gaps = [b - a for a, b in zip(times, times[stride:], strict=False)]
        if len(gaps) > stride and (period := median(gaps)) >= _BEAT_MIN_MS:
            steady = sum(abs(gap - period) <= _JITTER * period for gap in gaps)
            if steady >= 0.75 * len(gaps):
                return period
    return 0
