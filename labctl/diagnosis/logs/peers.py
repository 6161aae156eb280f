"""Find the servers that cannot reach one another, or cannot catch up."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import takewhile

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import Basis
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.failure import (
    UNKNOWN,
    Failure,
    evidence_in,
    failure_kind,
    host_and_port,
    reason,
)
from labctl.diagnosis.logs.keys import Cause, LineKey
from labctl.diagnosis.logs.verdicts import leader_loss_kind

SERVING_KEYS = ("following", "leading", "observing")
_SYNCED_KEYS = ("uptodate", "newleader", "first-proposal", "snapshot", "leading")
VAGUE_CAUSES = (Cause.NAME_UNKNOWN, Cause.TLS_MISMATCH, Cause.SASL_LOGIN)
_CAUSE_KEYS = {"refused": "peer-down", UNKNOWN: "peer-down", "no-name": "name-unknown"}
_LARGER_SID = re.compile(r"(?:\(|sid:)(\d{1,18})[,)]")  # (2, 1) or (myId:1 --> sid:2)
_SEND_FAILED = re.compile(r"Exception when using channel: for id (\d{1,18})")
_LEADER_ADDRESS = re.compile(r"(?:connecting|Failed connect) to (\S+:\d+)")
_JOIN_ATTEMPT = re.compile(r"(?:connectTo|registerWith|syncWith)Leader|Failed connect")


PeerFailure = tuple[LogEntry, Failure, bool]


def awaited_peer_id(entry: LogEntry) -> int | None:
    """Return the peer id in a "Have smaller server identifier" line; else None."""
    match = _LARGER_SID.search(entry.line.message) if entry.key == "yields" else None
    return int(match[1]) if match else None


def peer_failures(entries: Sequence[LogEntry]) -> Iterator[PeerFailure]:
    """Yield each lasting failure, its first line, and whether it blocks the server."""
    servers: dict[str, list[LogEntry]] = defaultdict(list)
    for entry in entries:
        servers[entry.who].append(entry)
    log_ends_ms = {log[-1].node: log[-1].line.at_ms or 0 for log in servers.values()}
    for server_log in servers.values():
        yield from _election_failures(server_log, log_ends_ms)
        yield from _join_failure(server_log)


def _election_failures(
    entries: Sequence[LogEntry], log_ends_ms: dict[int | None, float]
) -> Iterator[PeerFailure]:
    failures: dict[int, list[LogEntry]] = defaultdict(list)
    heard = set()
    unresolved_hosts = set()
    has_served = False
    for entry in entries:
        if entry.key in ("open", "broken") and _is_unexplained(entry):
            failures[int(entry.params["sid"])].append(entry)
        elif entry.key in ("vote", "joins"):
            heard.add(int(entry.params["sid"]))
        elif (awaited := awaited_peer_id(entry)) is not None:
            failures.pop(awaited, None)
        elif entry.key in (*SERVING_KEYS, "looking"):
            has_served = entry.key in SERVING_KEYS
        elif entry.verdict and entry.cause == Cause.NAME_UNKNOWN:
            unresolved_hosts.add(entry.verdict.how.params["host"])
    for sid, tries in failures.items():
        last = tries[-1]
        address = last.params.get("addr", "")
        kind = _peer_failure_kind(last, entries)
        if last.key == "broken" and (len(tries) < 2 or sid in heard or kind == UNKNOWN):
            continue  # a peer that restarts looks the same
        if kind == UNKNOWN and host_and_port(address)[0] in unresolved_hosts:
            kind = "no-name"
        evidence = evidence_in(last.line.text)
        if sid in heard:
            evidence.add("worked-before")
        if log_ends_ms.get(sid, 0) > (last.line.at_ms or 0) > 0:  # its own log goes on
            evidence.add("peer-up")
        cause = reason(kind, address or f"n{sid}")
        description = Text("failure.election", {"sid": sid, "why": cause})
        key = _CAUSE_KEYS.get(kind, f"peer-{kind}")
        failure = Failure(key, "election", kind, address, evidence, description)
        yield tries[0], failure, not has_served


def _peer_failure_kind(failure: LogEntry, entries: Sequence[LogEntry]) -> str:
    """Return how a connection between two servers failed.

    One thread reads the socket and another writes it. If the writer notices the failure
    first, it logs the reason and closes the socket, and the reader sees only that.
    """
    exception_text = "\n".join(failure.line.more) or failure.line.message
    if "Socket closed" in exception_text:
        exception_text += _write_error_before(failure, entries)
    return failure_kind(exception_text) or UNKNOWN


def _write_error_before(failure: LogEntry, entries: Sequence[LogEntry]) -> str:
    """Return what the writer of this failure's socket logged, if anything."""
    peer = failure.params["sid"]
    error_text = ""
    for entry in takewhile(lambda entry: entry is not failure, entries):
        if entry.key == LineKey.PEER_SENDER_ENDED:
            writer = _SEND_FAILED.search(entry.line.message)
            if writer and writer[1] == peer:
                error_text = f"\n{entry.line.text}"
        elif entry.key == LineKey.PEER_DISCONNECTED and entry.params["sid"] == peer:
            error_text = ""  # that was an earlier socket
    return error_text


def _join_failure(entries: Sequence[LogEntry]) -> Iterator[PeerFailure]:
    """Report a learner that never got in sync with its leader."""
    failures: list[LogEntry] = []
    address = ""
    for entry in entries:
        if entry.key in _SYNCED_KEYS:
            failures.clear()
        elif entry.key in ("lost", "no-leader", "retry") and _is_unexplained(entry):
            match = _LEADER_ADDRESS.search(entry.line.text)
            address = match[1] if match else address
            if entry.key != "lost" or _JOIN_ATTEMPT.search(entry.line.text):
                failures.append(entry)
    known_failures = [entry for entry in failures if failure_kind(entry.line.text)]
    if not known_failures or (len(failures) < 3 and failures[-1].key == "retry"):
        return  # a new leader's port opens a moment after the election
    last = known_failures[-1]
    kind = failure_kind(last.line.text)
    phase = "sync" if "syncWithLeader" in last.line.text else "join"
    cause = reason(kind, address or "leader")
    if leader_loss_kind(last.line, "lost") == "sync":
        cause = Text("logwhy.sync")
    description = Text("failure.join", {"why": cause})
    evidence = evidence_in(last.line.text) | {"peer-up"}  # the peer was just elected
    failure = Failure(f"{phase}-{kind}", phase, kind, address, evidence, description)
    yield failures[0], failure, True


def _is_unexplained(entry: LogEntry) -> bool:
    """Return whether a failure neither resolved later nor has a specific cause."""
    if entry.verdict is None or entry.verdict.kind == "expected":
        return False
    if entry.cause:
        return entry.cause in VAGUE_CAUSES
    return entry.verdict.basis is not Basis.NONE
