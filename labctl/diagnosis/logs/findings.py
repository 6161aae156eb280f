"""Turns a whole log into a short list of findings, the most useful one first.

One fault fills a log with errors. A full disk stops a server, the others lose their
quorum, and the clients lose their sessions. The reader needs the disk first, so `find`
works in four steps:

    collect   each check reports what it sees      server_checks.py, client_checks.py,
                                                   probes.py, peers.py, _named_causes
    merge     a finding that repeats is kept once  _distinct
    link      a consequence points to its cause    _root_cause
    rank      causes come before consequences      _rank
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs import client_checks, probes, server_checks
from labctl.diagnosis.logs.causes import NEEDS_ACTION, Basis
from labctl.diagnosis.logs.entry import CLIENT, LogEntry
from labctl.diagnosis.logs.failure import Failure, evidence_in, host_and_port
from labctl.diagnosis.logs.finding import Log, LogFinding, finding_of
from labctl.diagnosis.logs.keys import (
    BLOCKING_LINES,
    CONSEQUENCES,
    REFUSALS,
    ROOT_CAUSES,
    Cause,
    Evidence,
    FailureKind,
    LineKey,
    Phase,
)
from labctl.diagnosis.logs.peers import VAGUE_CAUSES, peer_failures
from labctl.diagnosis.logs.verdicts import STALLS

_CHECKED_KEYS = server_checks.LINE_KEYS | client_checks.LINE_KEYS | probes.LINE_KEYS
_PEER_KEYS = (LineKey.PEER_UNREACHABLE, LineKey.PEER_DISCONNECTED)
_HANDSHAKE_KINDS: dict[str, FailureKind] = {
    Cause.SASL_LOGIN: FailureKind.SASL,
    Cause.TLS_MISMATCH: FailureKind.TLS,
}
_CAUSES_ABOUT_A_CALLER = {
    "client-ahead",
    "not-my-address",
    "not-tls",
    *(f"length.{kind}" for kind in ("http", "tls", "word", "text", "large", "odd")),
}
_PURGE_IS_OFF = re.compile(
    r"autopurge\.purgeInterval set to (?:0|-\d+)$|Purge task is not scheduled"
)
_SUBJECTS_PER_CAUSE_MAX = 10  # a port scan must not fill the report
_QUOTED_CHARS_MAX = 300


def find(entries: Log) -> list[LogFinding]:
    """Return the log's distinct findings, with causes before consequences."""
    findings = _run_checks(entries)
    keys = {finding.key for finding in findings}
    if (
        Cause.DISK_FULL in keys
    ):  # on a disk with room, keeping all snapshots is a choice
        findings += _purge_settings(entries)
    findings = _with_peer_failures(findings, entries)
    findings += _other_action_lines(findings, entries)
    findings = [_with_evidence(finding, keys) for finding in _distinct(findings)]
    roots = [finding for finding in findings if _is_root_cause(finding)]
    linked = [item._replace(after=_root_cause(item, roots)) for item in findings]
    return sorted(linked, key=_rank)


# --- collect ------------------------------------------------------------------------


def _run_checks(entries: Log) -> list[LogFinding]:
    # Most lines of a large log concern no check, so they are dropped once for all.
    relevant = [e for e in entries if e.verdict or e.host or e.key in _CHECKED_KEYS]
    checks = (  # findings of equal rank keep this order
        server_checks.shared_ids,
        server_checks.self_addresses,
        _named_causes,
        server_checks.stalls,
        server_checks.isolated_servers,
        server_checks.full_epochs,
        client_checks.repeated_chroots,
        client_checks.adjusted_timeouts,
        client_checks.lost_sessions,
        client_checks.moved_sessions,
        server_checks.frequent_elections,
        server_checks.clock_skew,
        probes.sessionless_hosts,
    )
    return [finding for check in checks for finding in check(relevant)]


def _named_causes(entries: Log) -> Iterator[LogFinding]:
    """Yield the causes that single lines name, once per writer and subject."""
    clients = {_client_name(entry) for entry in entries if entry.who == CLIENT}
    reported: dict[tuple[str, str], set[str]] = defaultdict(set)
    for entry in entries:
        who = entry.who
        if who == CLIENT and len(clients) > 1:
            who = _client_name(entry)
        if entry.failure:
            finding = finding_of(entry.failure.key, entry, {})
            yield finding._replace(who=who, failure=entry.failure)
        if named := _cause_on_line(entry):
            subjects = reported[named.key, who]
            subject = _subject(named)
            if subject not in subjects and len(subjects) < _SUBJECTS_PER_CAUSE_MAX:
                subjects.add(subject)
                failure = _connection_failure(named, entry, entries)
                yield named._replace(who=who, failure=failure)


def _client_name(entry: LogEntry) -> str:
    return entry.line.source or entry.file


def _cause_on_line(entry: LogEntry) -> LogFinding | None:
    if entry.verdict is None or not entry.cause:
        return None
    if entry.key in _PEER_KEYS and entry.cause in VAGUE_CAUSES:
        return None  # peers.py reports the failure, and names the peer
    needs_action = entry.verdict.kind == NEEDS_ACTION
    return finding_of(entry.cause, entry, entry.verdict.how.params, act=needs_action)


def _subject(finding: LogFinding) -> str:
    """Return the host that a finding is about; one host's many ports count once."""
    if finding.key in _CAUSES_ABOUT_A_CALLER:
        caller_host, _, _port = str(finding.params.get("who")).rpartition(":")
        return caller_host
    return str(finding.params.get("host", "?"))


def _connection_failure(
    finding: LogFinding, entry: LogEntry, entries: Log
) -> Failure | None:
    """Describe a failed lookup, login or TLS handshake, which has several causes."""
    if finding.key == Cause.NAME_UNKNOWN:
        host = str(finding.params["host"])
        return Failure(
            finding.key, Phase.ELECTION, FailureKind.NO_NAME, host, set(), finding.what
        )
    kind = _HANDSHAKE_KINDS.get(finding.key)
    if kind is None:
        return None
    # The mechanism, such as Kerberos, is often named in another line's stack trace.
    traces = [e.line.text for e in entries if e.verdict and "Exception" in e.line.text]
    evidence = evidence_in(" ".join(traces))
    phase = Phase.ELECTION if "Quorum" in entry.line.cls else Phase.SESSION
    exception_text = entry.line.more[0] if entry.line.more else entry.line.message
    params = {"what": finding.what, "text": exception_text[:_QUOTED_CHARS_MAX]}
    description = Text(f"failure.{phase}.handshake", params)
    return Failure(finding.key, phase, kind, "", evidence, description)


def _purge_settings(entries: Log) -> Iterator[LogFinding]:
    for entry in entries:
        if _PURGE_IS_OFF.search(entry.line.message):
            yield finding_of(Cause.NO_PURGE, entry, {})


def _with_peer_failures(findings: list[LogFinding], entries: Log) -> list[LogFinding]:
    """Add the failures between servers; each replaces a bare "unknown host"."""
    for entry, failure, blocks_server in peer_failures(entries):
        if server_checks.SELF_ADDRESS.search(failure.address):
            continue  # `self_addresses` has the reason
        host, _port = host_and_port(failure.address)
        findings = [item for item in findings if not _is_unknown_host(item, host)]
        finding = finding_of(failure.key, entry, entry.params, act=blocks_server)
        findings.append(finding._replace(failure=failure))
    return findings


def _is_unknown_host(finding: LogFinding, host: str) -> bool:
    return finding.key == Cause.NAME_UNKNOWN and finding.params.get("host") == host


def _other_action_lines(findings: list[LogFinding], entries: Log) -> list[LogFinding]:
    """Report the remaining lines that need action, once per writer and message."""
    reported_lines = {(finding.line, finding.at_ms) for finding in findings}
    first_findings: dict[tuple[str, str], LogFinding] = {}
    for entry in entries:
        verdict = entry.verdict
        if verdict is None or verdict.kind != NEEDS_ACTION:
            continue
        if entry.key in STALLS or verdict.basis is not Basis.TEMPLATE:
            continue  # another check reports this line
        finding = finding_of(f"log.{entry.key}", entry, entry.params)
        finding = finding._replace(advice=verdict.how)
        first_findings.setdefault((entry.who, entry.key), finding)
    return [
        finding
        for finding in first_findings.values()
        if (finding.line, finding.at_ms) not in reported_lines
    ]


# --- merge, link and rank -----------------------------------------------------------


def _distinct(findings: Sequence[LogFinding]) -> list[LogFinding]:
    first_findings: dict[tuple[str, str, str], LogFinding] = {}
    for finding in findings:
        identity = (finding.key, repr(finding.params), finding.who)
        first_findings.setdefault(identity, finding)
    return list(first_findings.values())


def _with_evidence(finding: LogFinding, other_keys: set[str]) -> LogFinding:
    """Let the log's other findings narrow down why a connection failed."""
    if finding.failure is None:
        return finding
    evidence = finding.failure.evidence | other_keys
    # A server without a quorum closes every connection, whatever else it logs.
    if other_keys & REFUSALS and Cause.NOT_SERVING not in other_keys:
        evidence.add(Evidence.SERVER_REFUSES)
    return finding._replace(failure=finding.failure._replace(evidence=evidence))


def _is_root_cause(finding: LogFinding) -> bool:
    failure = finding.failure
    is_between_servers = failure is not None and failure.phase != Phase.SESSION
    stops_server = finding.key in ROOT_CAUSES or finding.key in BLOCKING_LINES
    return finding.act and (stops_server or is_between_servers)


def _root_cause(finding: LogFinding, roots: Sequence[LogFinding]) -> LogFinding | None:
    """Return the first root cause that can explain a consequence."""
    if finding.key not in CONSEQUENCES:
        return None
    for root in roots:
        if not finding.at_ms or not root.at_ms:
            return root  # without times, nothing rules this cause out
        delay_ms = finding.at_ms - root.at_ms
        # A cause may be logged after its effect: a stall is reported when it ends.
        came_too_late = delay_ms <= -server_checks.IMPACT_MS
        # A stall passes; a full disk stays full.
        has_passed = root.key in STALLS.values() and delay_ms > server_checks.IMPACT_MS
        if not came_too_late and not has_passed:
            return root
    return None


def _rank(finding: LogFinding) -> tuple[bool, ...]:
    """Return a sort key, in which False comes first."""
    return (
        not finding.act,
        finding.key not in ROOT_CAUSES,
        finding.advice is not None and finding.key not in BLOCKING_LINES,
        finding.key in CONSEQUENCES,
        finding.unsure,
    )
