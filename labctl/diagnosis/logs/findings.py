"""Findings about a whole log: each cause once, and patterns across lines."""

import re
from collections.abc import Iterator, Mapping, Sequence
from statistics import median
from typing import NamedTuple

from labctl.diagnosis.logs.causes import caller_in, cause_of
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.failure import Failure, evidence_in, host_and_port
from labctl.diagnosis.logs.peers import (
    SERVING_KEYS,
    VAGUE_CAUSE_KEYS,
    awaited_peer_id,
    peer_failures,
)
from labctl.diagnosis.logs.verdicts import STALLS, stall_ms
from labctl.i18n.text import CATALOG, Text

_ROOT_CAUSES = frozenset(  # what stops a server or an ensemble
    """
    disk-slow long-pause no-space read-only-disk disk-io no-memory open-files permission
    folders-mixed log-empty log-magic log-crc no-snapshot no-valid-snapshot length.disk
    epoch-behind epoch-accepted one-myid my-id-file my-id-text my-id-strange backslash
    own-address loopback-address not-my-address name-unknown port-taken
    """.split()
)
_CONSEQUENCES = frozenset(  # and what that looks like from further away
    """
    not-serving elections no-majority no-majority.smaller probe-late
    session-lost session-over client-loss client-loss-read client-timeout
    client-script client-refused client-turned-away client-silent
    config-refused
    """.split()
)
# Why a server closes a connection that it accepted.
_REFUSALS = {*"too-many client-ahead not-tls length.tls length.large tls-trust".split()}
_STALL_EFFECT_KEYS = ("sync.slow", "lost", "gave-up", "looking", "expires", "handler")
_IMPACT_MS = 120_000  # from a stall to what it causes
_ADDRESSES_PER_CAUSE_MAX = 10  # reported for one server
_VOTE_REQUEST_KEYS = ("asks", "yields", "open")
_SESSION_LOST_KEYS = ("cl.expired", "cl.app-expired", "cl.lost")
_DISCONNECT_KEYS = ("cl.fails", "cl.silent", "cl.server-closed")
_SOCKET_KEYS = ("client", "client-left", "client.io", "word", "caller")
_RELEVANT_KEYS = {"vote", "looking", "gave-up", "expires", "cl.session", "cl.begins"}
_RELEVANT_KEYS.update(SERVING_KEYS, _VOTE_REQUEST_KEYS, _SOCKET_KEYS)
_RELEVANT_KEYS.update(_SESSION_LOST_KEYS, _DISCONNECT_KEYS)
_SUSPECT_ADDRESS = re.compile(r"(?:^|/)(?P<ip>0\.0\.0\.0|::|127\.0\.1\.1)[:/]")
_NO_PURGE = re.compile(
    r"autopurge\.purgeInterval set to (?:0|-\d+)$|Purge task is not scheduled"
)
_ELECTIONS_MIN = 5
_ZXID_ROLLOVER = "zxid lower 32 bits have rolled over"
_SKEW_MIN_MS = 1000.0  # less is the network's, or the order of two threads
_NO_SESSION = re.compile(
    r"no session established|session(?:id| =) 0x0\b|writing challenge"
)
_HANDSHAKE = re.compile(r"attempting to|Established session|Refusing|old client")
_PERIOD_MIN_MS = 900
_JITTER = 0.1  # of the period; a client that retries waits a random time


Log = Sequence[LogEntry]


class LogFinding(NamedTuple):
    """One finding about a log; `key` selects its description and repair advice."""

    key: str
    params: Mapping[str, object]
    who: str  # n1, a host, or ""
    line: int  # where it was seen first
    act: bool = True
    at_ms: float | None = None
    after: "LogFinding | None" = None  # the cause that this one follows from
    failure: Failure | None = None  # then its words come from there

    @property
    def what(self) -> Text:
        """The description of the finding."""
        if self.failure:
            return self.failure.what
        return Text(f"cause.{self.key}", self.params)

    @property
    def unsure(self) -> bool:
        """Whether a connection failed, and no known cause fits."""
        return self.failure is not None and not self.failure.candidates()

    @property
    def keep(self) -> Text | None:
        """Advice on what to back up before repairing; None if nothing is at risk."""
        key = f"cause.{self.key}.keep"
        return Text(key, self.params) if key in CATALOG else None

    @property
    def repair(self) -> Text:
        """The advice on how to repair it."""
        if self.failure:
            return self.failure.advice()
        return Text(f"cause.{self.key}.repair", self.params)


def finding_of(
    key: str, entry: LogEntry, params: Mapping[str, object], *, act: bool = True
) -> LogFinding:
    """Return a finding located at this line."""
    return LogFinding(key, params, entry.who, entry.line.number, act, entry.line.at_ms)


def find(entries: Log) -> list[LogFinding]:
    """Return the log's distinct findings, with causes before consequences."""
    # Most lines cannot contribute to a finding.
    relevant = [e for e in entries if e.verdict or e.host or e.key in _RELEVANT_KEYS]
    server_checks = (_shared_ids, _addresses, _causes, _stalls, _isolated, _full_epochs)
    client_checks = (_bad_chroots, _check_timeouts, _lost_sessions, _resumed_sessions)
    checks = (*server_checks, *client_checks, _frequent_elections, _clock_skew, _probes)
    findings = [finding for check in checks for finding in check(relevant)]
    keys = {item.key for item in findings}
    if "no-space" in keys:  # otherwise it is a choice
        no_purge = [entry for entry in entries if _NO_PURGE.search(entry.line.message)]
        findings += [finding_of("no-purge", entry, {}) for entry in no_purge]
    for entry, failure, blocks in peer_failures(entries):
        if _SUSPECT_ADDRESS.search(failure.address):
            continue  # it calls itself, which `_addresses` reports
        named = ("name-unknown", host_and_port(failure.address)[0])
        findings = [f for f in findings if (f.key, f.params.get("host")) != named]
        new_finding = finding_of(failure.key, entry, entry.params, act=blocks)
        findings.append(new_finding._replace(failure=failure))
    first: dict[object, LogFinding] = {}
    for item in findings:
        identity = (item.key, repr(item.params), item.who)
        first.setdefault(identity, _add_evidence(item, keys))
    roots = [i for i in first.values() if i.act and _is_root_cause(i)]
    linked = [item._replace(after=_root_cause(item, roots)) for item in first.values()]
    return sorted(linked, key=_rank)


def _add_evidence(finding: LogFinding, keys: set[str]) -> LogFinding:
    """Add the log's other findings to a connection failure's evidence."""
    if finding.failure is None:
        return finding
    evidence = finding.failure.evidence | keys
    if keys & _REFUSALS and "not-serving" not in keys:
        evidence.add("server-refuses")
    return finding._replace(failure=finding.failure._replace(evidence=evidence))


def _rank(finding: LogFinding) -> tuple[bool, ...]:
    is_root = finding.key in _ROOT_CAUSES
    return not finding.act, not is_root, finding.key in _CONSEQUENCES, finding.unsure


def _is_root_cause(finding: LogFinding) -> bool:
    is_peer_failure = finding.failure and finding.failure.phase != "session"
    return finding.key in _ROOT_CAUSES or bool(is_peer_failure)


def _root_cause(finding: LogFinding, roots: Sequence[LogFinding]) -> LogFinding | None:
    """Return the root cause that explains a finding, if it is a consequence."""
    if finding.key not in _CONSEQUENCES:
        return None
    for root in roots:
        delay_ms = finding.at_ms - root.at_ms if finding.at_ms and root.at_ms else 0
        effect_has_ended = root.key in STALLS.values() and delay_ms > _IMPACT_MS
        if delay_ms > -_IMPACT_MS and not effect_has_ended:
            return root
    return None


def _causes(entries: Log) -> Iterator[LogFinding]:
    """Yield the causes that single lines name, once per server and address."""
    seen: dict[tuple[str, str], set[str]] = {}
    clients = {e.line.source or e.file for e in entries if e.who == "cl"}
    for entry in entries:
        who = entry.who
        if who == "cl" and len(clients) > 1:
            who = entry.line.source or entry.file
        if entry.failure:
            finding = finding_of(entry.failure.key, entry, {})
            yield finding._replace(who=who, failure=entry.failure)
        if entry.verdict is None or not entry.verdict.how.key.startswith("cause."):
            continue
        kind, (key, params) = entry.verdict
        if entry.key in ("open", "broken") and key in VAGUE_CAUSE_KEYS:
            continue  # peers.py says more
        key = key.removeprefix("cause.")
        caller = str(params.get("who")).rpartition(":")[0]
        names_caller = "{who}" in CATALOG[f"cause.{key}"][0]
        subject = caller if names_caller else str(params.get("host", "?"))
        others = seen.setdefault((key, who), set())
        if subject not in others and len(others) < _ADDRESSES_PER_CAUSE_MAX:
            others.add(subject)
            finding = finding_of(key, entry, params, act=kind == "act")
            yield finding._replace(who=who, failure=_failure(finding, entry, entries))


def _failure(finding: LogFinding, entry: LogEntry, entries: Log) -> Failure | None:
    """Return the `Failure` for a failed lookup, login or TLS handshake."""
    if finding.key == "name-unknown":
        host = str(finding.params["host"])
        return Failure(finding.key, "election", "no-name", host, set(), finding.what)
    kind = {"sasl-login": "sasl", "tls-common": "tls"}.get(finding.key)
    if kind is None:
        return None
    traces = [e.line.text for e in entries if e.verdict and "Exception" in e.line.text]
    evidence = evidence_in(" ".join(traces))
    phase = "election" if "Quorum" in entry.line.cls else "session"
    exception_text = entry.line.more[0] if entry.line.more else entry.line.message
    params = {"what": finding.what, "text": exception_text[:300]}
    description = Text(f"failure.{phase}.handshake", params)
    return Failure(finding.key, phase, kind, "", evidence, description)


def _shared_ids(entries: Log) -> Iterator[LogFinding]:
    hosts: dict[int, dict[str, LogEntry]] = {}
    for entry in entries:
        if entry.host:
            hosts.setdefault(entry.node, {}).setdefault(entry.host, entry)
    standalone_hosts = {entry.host for entry in entries if entry.key == "standalone"}
    for sid, hosts_with_id in hosts.items():
        if len(hosts_with_id.keys() - standalone_hosts) > 1:
            first = next(iter(hosts_with_id.values()))
            params = {"hosts": ", ".join(sorted(hosts_with_id)), "sid": sid}
            yield LogFinding("one-myid", params, "", first.line.number)


def _addresses(entries: Log) -> Iterator[LogFinding]:
    seen = set()
    for entry in entries:
        if entry.node in seen or entry.key != "open":
            continue
        params = entry.params
        match = _SUSPECT_ADDRESS.search(params["addr"])
        if match and int(params["sid"]) != entry.node:
            is_wildcard = match["ip"] in ("0.0.0.0", "::")
            key = "own-address" if is_wildcard else "loopback-address"
            details = {**params, "who": entry.node or "?", "addr": match["ip"]}
            seen.add(entry.node)
            yield finding_of(key, entry, details)


def _isolated(entries: Log) -> Iterator[LogFinding]:
    """Report servers that asked for votes until the log ends, and got none."""
    attempts: dict[int, LogEntry] = {}
    larger_sids: dict[int, set[int]] = {}
    progressed = set()
    for entry in entries:
        key = entry.key
        if key in _VOTE_REQUEST_KEYS:
            attempts.setdefault(entry.node, entry)
        if peer := awaited_peer_id(entry):
            larger_sids.setdefault(entry.node, set()).add(peer)
        elif key in SERVING_KEYS or (
            key == "vote" and int(entry.params["sid"]) != entry.node
        ):
            progressed.add(entry.node)
    voting_nodes = {entry.node for entry in entries if entry.key == "asks"}
    for node, entry in attempts.items():
        if node in progressed or node not in voting_nodes or entry.host or not node:
            continue
        if ids := larger_sids.get(node):
            params = {"who": node, "larger": ", ".join(f"n{n}" for n in sorted(ids))}
            yield finding_of("no-majority.smaller", entry, params)
        else:
            yield finding_of("no-majority", entry, {"who": node})


def _stalls(entries: Log) -> Iterator[LogFinding]:
    """Report each server's worst fsync and pause, preferring those that did harm."""
    latest: dict[tuple[str, str], LogEntry] = {}
    worst_stalls: dict[tuple[str, str], tuple[bool, int, LogEntry]] = {}
    for entry in entries:
        if entry.key in STALLS:
            latest[entry.who, entry.key] = entry
        elif entry.key not in _STALL_EFFECT_KEYS:
            continue
        for kind, stall in latest.items():
            recent = (entry.line.at_ms or 0) - (stall.line.at_ms or 0) < _IMPACT_MS
            weight = (recent and entry.key in _STALL_EFFECT_KEYS, stall_ms(stall.line))
            if kind not in worst_stalls or weight > worst_stalls[kind][:2]:
                worst_stalls[kind] = (*weight, stall)
    for harmful, ms, entry in sorted(worst_stalls.values(), key=lambda item: -item[1]):
        is_frequent = entry.verdict is not None and entry.verdict.kind == "act"
        params = {"seconds": f"{ms / 1000:.1f}"}
        yield finding_of(STALLS[entry.key], entry, params, act=harmful or is_frequent)


def _full_epochs(entries: Log) -> Iterator[LogFinding]:
    """Report leaders that stepped down because their epoch ran out of zxids."""
    for entry in entries:
        if entry.key == "gave-up" and _ZXID_ROLLOVER in entry.line.message:
            yield finding_of("epoch-full", entry, {}, act=False)


def _frequent_elections(entries: Log) -> Iterator[LogFinding]:
    looking_entries: dict[int, list[LogEntry]] = {}
    for entry in entries:
        if entry.key == "looking" and not entry.host:
            looking_entries.setdefault(entry.node, []).append(entry)
    for node, times in looking_entries.items():
        with_cause = [e for e in times if e.why and not e.why.key.endswith("start")]
        if len(with_cause) >= _ELECTIONS_MIN:
            params = {"who": node, "count": len(with_cause)}
            yield finding_of("elections", with_cause[0], params, act=False)


def _clock_skew(entries: Log) -> Iterator[LogFinding]:
    """Detect clock skew: a vote logged as received before it was sent."""
    sent: dict[tuple[str, ...], float] = {}
    first_entries: dict[tuple[int, tuple[str, ...]], LogEntry] = {}
    for entry in entries:
        if entry.key != "vote" or entry.line.at_ms is None:
            continue
        params = entry.params
        if params["state"] != "LOOKING":  # later votes are sent without being logged
            continue
        vote_key = tuple(params[k] for k in ("sid", "leader", "zxid", "round", "epoch"))
        if entry.node == int(params["sid"]):
            sent.setdefault(vote_key, entry.line.at_ms)
        else:
            first_entries.setdefault((entry.node, vote_key), entry)
    worst: dict[tuple[int, int], tuple[float, LogEntry]] = {}
    for (node, vote_key), entry in first_entries.items():
        skew_ms = sent.get(vote_key, 0.0) - (entry.line.at_ms or 0.0)
        pair = (node, int(vote_key[0]))
        if skew_ms > max(_SKEW_MIN_MS, worst.get(pair, (0.0, entry))[0]):
            worst[pair] = skew_ms, entry
    for (node, other), (skew_ms, entry) in worst.items():
        details = {"who": node, "other": other, "apart": f"{skew_ms / 1000:.1f}"}
        yield finding_of("clocks-apart", entry, details, act=False)


def _bad_chroots(entries: Log) -> Iterator[LogFinding]:
    """Report connect strings that repeat the chroot after each server."""
    for entry in entries:
        if entry.key == "cl.begins":
            cause = cause_of(entry.line)
            if cause is not None and cause.how.key == "cause.chroot-each":
                yield finding_of("chroot-each", entry, cause.how.params)


def _check_timeouts(entries: Log) -> Iterator[LogFinding]:
    """Report session timeouts that differ from what the client requested."""
    requested_ms = ""
    for entry in entries:
        if entry.key == "cl.begins":
            requested_ms = entry.params["ms"]
        elif entry.key == "cl.session" and requested_ms:
            if requested_ms != (granted_ms := entry.params["ms"]):
                params = {"asked": requested_ms, "got": granted_ms}
                yield finding_of("session-bounded", entry, params, act=False)
            requested_ms = ""


def _lost_sessions(entries: Log) -> Iterator[LogFinding]:
    """Report the sessions that a client lost, with their negotiated timeouts."""
    timeouts: dict[str, str] = {}
    seen = False
    for entry in entries:
        params = entry.params
        if entry.key == "cl.session":
            timeouts[params["id"]] = f"{int(params['ms']) / 1000:g}"
        elif entry.key in _SESSION_LOST_KEYS:
            sid = params.get("id", "?")
            if sid == "?" and seen:
                continue  # the application says what its client said before
            seen = True
            timeout = timeouts.get(sid) or next(iter(timeouts.values()), "")
            kind = "unnamed" if sid == "?" else "named" if timeout else "untimed"
            description = Text(f"cause.session.{kind}", {"id": sid, "timeout": timeout})
            yield finding_of("session-lost", entry, {"which": description})


def _resumed_sessions(entries: Log) -> Iterator[LogFinding]:
    """Report sessions that survived a server failure by moving to another."""
    broken: dict[str, LogEntry] = {}
    session_ids: set[str] = set()
    for entry in entries:
        if not (sid := entry.params.get("id")):
            continue
        if entry.key in _DISCONNECT_KEYS:
            broken.setdefault(sid, entry)
        elif entry.key == "cl.session":
            first = broken.pop(sid, None)
            if first is not None and sid in session_ids:
                gap_ms = (entry.line.at_ms or 0.0) - (first.line.at_ms or 0.0)
                params = {"id": sid, "seconds": f"{gap_ms / 1000:.1f}"}
                params["server"] = entry.params["server"]
                params["timeout"] = f"{int(entry.params['ms']) / 1000:g}"
                yield finding_of("session-kept", first, params, act=False)
            session_ids.add(sid)


def _probes(entries: Log) -> Iterator[LogFinding]:
    """Report hosts that connect without opening a session, such as probes."""
    first_entries: dict[tuple[str, str], LogEntry] = {}  # by server and host:port
    clients = set()
    latest: dict[str, str] = {}
    for entry in entries:
        if entry.key.startswith("cl.") or not (
            entry.key in _SOCKET_KEYS or entry.verdict
        ):
            continue
        server = entry.who
        text = "\n".join((entry.line.message, *entry.line.more[:1]))
        latest[server] = caller_in(text) or latest.get(server, "")
        cause = entry.verdict.how if entry.verdict else None
        if cause and cause.key.startswith(("cause.not-", "cause.length")):
            clients |= {latest[server], str(cause.params.get("who"))}  # was turned away
        elif _HANDSHAKE.search(text):
            clients.add(latest[server])
        elif latest[server] and (entry.key == "word" or _NO_SESSION.search(text)):
            first_entries.setdefault((server, latest[server]), entry)
    hosts: dict[tuple[str, str], list[LogEntry]] = {}
    for (server, address), entry in first_entries.items():
        if address not in clients:
            hosts.setdefault((server, address.rpartition(":")[0]), []).append(entry)
    for (_, host), connections in hosts.items():
        params = {"host": host.lstrip("/"), "count": len(connections)}
        if period_ms := _period([entry.line.at_ms or 0.0 for entry in connections]):
            params["seconds"] = round(period_ms / 1000)
            yield finding_of("probe", connections[0], params, act=False)
        elif all(entry.key not in ("word", "cnx.handshake") for entry in connections):
            yield finding_of("sessionless", connections[0], params, act=False)


def _period(times: Sequence[float]) -> float:
    """Return the period of the timestamps, or 0; up to 3 series may be interleaved."""
    for series_count in (1, 2, 3):
        gaps = [b - a for a, b in zip(times, times[series_count:], strict=False)]
        if len(gaps) > series_count and (period := median(gaps)) >= _PERIOD_MIN_MS:
            regular_gaps = sum(abs(gap - period) <= _JITTER * period for gap in gaps)
            if regular_gaps >= 0.75 * len(gaps):
                return period
    return 0
