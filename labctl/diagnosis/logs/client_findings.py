"""What a log shows of its clients: sessions lost or kept."""

from collections.abc import Iterator, Sequence

from labctl.diagnosis.logs.causes import cause_of
from labctl.diagnosis.logs.explain import Read
from labctl.diagnosis.logs.finding import LogFinding, finding_of
from labctl.words.phrase import Phrase

_LOST = ("cl.expired", "cl.app-expired", "cl.lost")
_BROKE = ("cl.fails", "cl.silent", "cl.server-closed")
KEYS = frozenset((*_LOST, *_BROKE, "cl.session", "cl.begins", "cl.dials"))
_DIALS_MIN = 10  # for fewer than one session in five


def of_clients(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Yield everything that the lines of clients, and of servers about them, show."""
    parts = (_owners, _strings, _bounded, _sessions, _storm, _kept_sessions)
    for part in parts:
        yield from part(reads)


def _strings(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Connect strings whose servers a starting client cannot reach."""
    for read in reads:
        if read.key == "cl.begins":
            cause = cause_of(read.line)
            if cause is not None and cause.key == "chroot-each":
                yield finding_of(cause.key, read, cause.facts)


def _bounded(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Sessions that are shorter or longer than the client asked for."""
    asked = ""
    for read in reads:
        if read.key == "cl.begins":
            asked = read.facts["ms"]
        elif read.key == "cl.session" and asked:
            if asked != (got := read.facts["ms"]):
                facts = {"asked": asked, "got": got}
                yield finding_of("session-bounded", read, facts, act=False)
            asked = ""


def _sessions(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Sessions that a client lost, with the timeout that was agreed on."""
    agreed: dict[str, str] = {}
    seen = False
    for read in reads:
        facts = read.facts
        if read.key == "cl.session":
            agreed[facts["id"]] = f"{int(facts['ms']) / 1000:g}"
        elif read.key in _LOST:
            sid = facts.get("id", "?")
            if sid == "?" and seen:
                continue  # the application says what its client said before
            seen = True
            one = agreed.get(sid) or next(iter(agreed.values()), "")
            kind = "unnamed" if sid == "?" else "named" if one else "untimed"
            which = Phrase(f"cause.session.{kind}", {"id": sid, "timeout": one})
            yield finding_of("session-lost", read, {"which": which})


def _kept_sessions(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Sessions that outlived their server: the client moved, and lost nothing."""
    broke: dict[str, Read] = {}
    had: set[str] = set()
    for read in reads:
        if not (sid := read.facts.get("id")):
            continue
        if read.key in _BROKE:
            broke.setdefault(sid, read)
        elif read.key == "cl.session":
            first = broke.pop(sid, None)
            if first is not None and sid in had:
                gap_ms = (read.line.at_ms or 0.0) - (first.line.at_ms or 0.0)
                facts = {"id": sid, "seconds": f"{gap_ms / 1000:.1f}"}
                facts["server"] = read.facts["server"]
                facts["timeout"] = f"{int(read.facts['ms']) / 1000:g}"
                yield finding_of("session-kept", first, facts, act=False)
            had.add(sid)


def _owners(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """An ephemeral that one other session held for longer than a timeout."""
    held: dict[tuple[object, object], tuple[Read, Read]] = {}
    timeout_ms = 0.0
    for read in reads:
        if read.key == "cl.session":
            timeout_ms = max(timeout_ms, float(read.facts["ms"]))
        if read.verdict is not None and read.verdict.how.key == "cause.ephemeral-taken":
            facts = read.verdict.how.facts
            pair = (facts["path"], facts["owner"])
            held[pair] = (held.get(pair, (read, read))[0], read)
    for (path, owner), (first, last) in held.items():
        span_ms = (last.line.at_ms or 0.0) - (first.line.at_ms or 0.0)
        if span_ms > timeout_ms > 0:
            details = {"path": path, "owner": owner, "seconds": f"{span_ms / 1000:.0f}"}
            details["timeout"] = f"{timeout_ms / 1000:g}"
            yield finding_of("owner-lives", first, details)


def _storm(reads: Sequence[Read]) -> Iterator[LogFinding]:
    dials = [read for read in reads if read.key == "cl.dials"]
    had = sum(read.key == "cl.session" for read in reads)
    hows = {read.verdict.how.key for read in reads if read.verdict}
    explained = any(how.startswith("cause.client-") for how in hows)
    if len(dials) >= _DIALS_MIN and had * 5 < len(dials) and not explained:
        yield finding_of("storm", dials[0], {"count": len(dials), "sessions": had})
