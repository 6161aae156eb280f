"""What a log shows as a whole: its causes, each once, and what no line says alone."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from labctl.diagnosis.logs.client_findings import KEYS as CLIENT_KEYS
from labctl.diagnosis.logs.client_findings import of_clients
from labctl.diagnosis.logs.explain import Read
from labctl.diagnosis.logs.finding import LogFinding, finding_of
from labctl.diagnosis.logs.probes import KEYS as PROBE_KEYS
from labctl.diagnosis.logs.probes import probes
from labctl.diagnosis.logs.verdicts import STALLS, stall_ms
from labctl.words.phrase import CATALOG

_ROOTS = frozenset(  # what stops a server or an ensemble
    """
    disk-slow long-pause no-space read-only-disk disk-io no-memory open-files permission
    folders-mixed log-empty log-magic log-crc no-snapshot no-valid-snapshot length.disk
    epoch-behind epoch-accepted one-myid my-id-file my-id-text my-id-strange backslash
    own-address loopback-address not-my-address name-unknown port-taken peer-down
    """.split()
)
_CONSEQUENCES = frozenset(  # and what that looks like from further away
    """
    not-serving elections no-majority no-majority.reset no-majority.smaller probe-late
    session-lost session-over storm client-loss client-loss-read client-timeout
    client-script client-refused client-turned-away client-silent
    other-solr other-clickhouse config-refused
    """.split()
)
_TROUBLE = ("sync.slow", "lost", "gave-up", "looking", "expires", "handler")
_SOON_MS = 120_000  # from a stall to what it causes
_EACH_MAX = 10  # addresses for which one server is told the same cause
_ASKS = ("asks", "yields", "open")
_SERVES = ("following", "leading", "observing")
_LOOKED_AT = frozenset((*_ASKS, *_SERVES, "vote", "looking", "gave-up")) | CLIENT_KEYS
_LOOKED_AT |= {"expires", *PROBE_KEYS}
_ADDRESS = re.compile(r"(?:^|/)(?P<ip>0\.0\.0\.0|::|127\.0\.1\.1)[:/]")
_PAIR = re.compile(r"\((\d+), (\d+)\)")
_NO_PURGE = re.compile(
    r"autopurge\.purgeInterval set to (?:0|-\d+)$|Purge task is not scheduled"
)
_ELECTIONS_MIN = 5
_RESETS_MIN = 2  # one may be a server that restarts
_FULL = "zxid lower 32 bits have rolled over"
_APART_MS = 1000.0  # less is the network's, or the order of two threads


def find(reads: Sequence[Read]) -> list[LogFinding]:
    """Return what the log shows, each thing once, causes before their consequences."""
    # Most lines cannot contribute to a finding.
    some = [one for one in reads if one.verdict or one.host or one.key in _LOOKED_AT]
    parts = (_one_myid, _addresses, _causes, _stalls, _alone, _full_epochs)
    findings = [one for part in parts for one in part(some)]
    findings += [*of_clients(some), *_elections(some), *_clocks(some), *probes(some)]
    keys = {one.key for one in findings}
    if "no-space" in keys:  # otherwise it is a choice
        findings += _no_purge(reads)
    if "not-serving" in keys and keys.isdisjoint(_ROOTS):
        findings += _peers_down(some)
    if "owner-lives" in keys:  # which says more
        findings = [one for one in findings if one.key != "ephemeral-taken"]
    first: dict[object, LogFinding] = {}
    for one in findings:
        first.setdefault((one.key, repr(one.facts), one.who), one)
    roots = [one for one in first.values() if one.act and one.key in _ROOTS]
    linked = [one._replace(after=_root(one, roots)) for one in first.values()]
    return sorted(linked, key=_rank)


def _rank(one: LogFinding) -> tuple[bool, ...]:
    return not one.act, one.key not in _ROOTS, one.key in _CONSEQUENCES


def _root(one: LogFinding, roots: Sequence[LogFinding]) -> LogFinding | None:
    """Return the cause that explains a consequence; a stall is logged as it ends."""
    for root in roots if one.key in _CONSEQUENCES else ():
        later_ms = one.at_ms - root.at_ms if one.at_ms and root.at_ms else 0
        over = root.key in STALLS.values() and later_ms > _SOON_MS
        if later_ms > -_SOON_MS and not over:
            return root
    return None


def _causes(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """The causes that single lines name: once for each speaker and address."""
    seen: dict[tuple[str, str], set[str]] = {}
    clients = {read.line.source or read.file for read in reads if read.who == "cl"}
    for read in reads:
        if read.verdict is None or not read.verdict.how.key.startswith("cause."):
            continue
        kind, (key, facts) = read.verdict
        key = key.removeprefix("cause.")
        who = read.who
        if who == "cl" and len(clients) > 1:
            who = read.line.source or read.file
        caller = str(facts.get("who")).rpartition(":")[0]
        named = "{who}" in CATALOG[f"cause.{key}"][0]
        about = caller if named else str(facts.get("host"))
        others = seen.setdefault((key, who), set())
        if about not in others and len(others) < _EACH_MAX:
            others.add(about)
            yield finding_of(key, read, facts, act=kind == "act")._replace(who=who)


def _peers_down(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Members that a server could not reach, and never heard from again."""
    for read in reads:
        if read.verdict is not None and read.verdict.how.key == "read.open.never":
            yield finding_of("peer-down", read, read.facts)


def _no_purge(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Servers that keep every snapshot and log for ever, by their own account."""
    for read in reads:
        if _NO_PURGE.search(read.line.message):
            yield finding_of("no-purge", read, {})


def _one_myid(reads: Sequence[Read]) -> Iterator[LogFinding]:
    hosts: dict[int, dict[str, Read]] = {}
    for read in reads:
        if read.host:
            hosts.setdefault(read.node, {}).setdefault(read.host, read)
    for sid, sharing in hosts.items():
        first = next(iter(sharing.values()))
        facts = {"hosts": ", ".join(sorted(sharing)), "sid": sid}
        yield LogFinding("one-myid", facts, "", first.line.number)


def _addresses(reads: Sequence[Read]) -> Iterator[LogFinding]:
    seen = set()
    for read in reads:
        if read.node in seen or read.key != "open":
            continue
        facts = read.facts
        if (match := _ADDRESS.search(facts["addr"])) and int(facts["sid"]) != read.node:
            wildcard = match["ip"] in ("0.0.0.0", "::")
            key = "own-address" if wildcard else "loopback-address"
            details = {**facts, "who": read.node or "?", "addr": match["ip"]}
            seen.add(read.node)
            yield finding_of(key, read, details)


def _alone(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Servers that asked for votes to the end of their log, and heard nobody."""
    asked: dict[int, Read] = {}
    reset = Counter(read.node for read in reads if _was_reset(read))
    larger: dict[int, set[int]] = {}
    gone_on = set()
    for read in reads:
        key = read.key
        if key in _ASKS:
            asked.setdefault(read.node, read)
        if key == "yields" and (pair := _PAIR.search(read.line.message)):
            larger.setdefault(read.node, set()).add(int(pair[1]))
        elif key in _SERVES or (key == "vote" and int(read.facts["sid"]) != read.node):
            gone_on.add(read.node)
    elected = {read.node for read in reads if read.key == "asks"}
    for node, read in asked.items():
        if node in gone_on or node not in elected or read.host or not node:
            continue
        if ids := larger.get(node):
            names = ", ".join(f"n{sid}" for sid in sorted(ids))
            yield finding_of(
                "no-majority.smaller", read, {"who": node, "larger": names}
            )
        else:
            kind = ".reset" if reset[node] >= _RESETS_MIN else ""
            yield finding_of(f"no-majority{kind}", read, {"who": node})


def _was_reset(read: Read) -> bool:
    """Whether an election's connection was established and then reset."""
    broke = read.key == "broken"
    return broke and any("Connection reset" in line for line in read.line.more[:2])


def _stalls(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Each server's worst fsync and pause: preferably one followed by trouble."""
    latest: dict[tuple[str, str], Read] = {}
    worst: dict[tuple[str, str], tuple[bool, int, Read]] = {}
    for read in reads:
        if read.key in STALLS:
            latest[read.who, read.key] = read
        elif read.key not in _TROUBLE:
            continue
        for kind, stall in latest.items():
            soon = (read.line.at_ms or 0) - (stall.line.at_ms or 0) < _SOON_MS
            weight = (soon and read.key in _TROUBLE, stall_ms(stall.line))
            if kind not in worst or weight > worst[kind][:2]:
                worst[kind] = (*weight, stall)
    for harmful, ms, read in sorted(worst.values(), key=lambda one: -one[1]):
        often = read.verdict is not None and read.verdict.kind == "act"
        facts = {"seconds": f"{ms / 1000:.1f}"}
        yield finding_of(STALLS[read.key], read, facts, act=harmful or often)


def _full_epochs(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Leaders that stepped down because their epoch had no zxid left."""
    for read in reads:
        if read.key == "gave-up" and _FULL in read.line.message:
            yield finding_of("epoch-full", read, {}, act=False)


def _elections(reads: Sequence[Read]) -> Iterator[LogFinding]:
    looked: dict[int, list[Read]] = {}
    for read in reads:
        if read.key == "looking" and not read.host:
            looked.setdefault(read.node, []).append(read)
    for node, times in looked.items():
        caused = [one for one in times if one.why and not one.why.key.endswith("start")]
        if len(caused) >= _ELECTIONS_MIN:
            facts = {"who": node, "count": len(caused)}
            yield finding_of("elections", caused[0], facts, act=False)


def _clocks(reads: Sequence[Read]) -> Iterator[LogFinding]:
    """Detect clock skew: a vote logged as received before it was sent."""
    sent: dict[tuple[str, ...], float] = {}
    heard: dict[tuple[int, tuple[str, ...]], Read] = {}
    for read in reads:
        if read.key != "vote" or read.line.at_ms is None:
            continue
        facts = read.facts
        if facts["state"] != "LOOKING":  # later votes are sent without being logged
            continue
        what = tuple(facts[k] for k in ("sid", "leader", "zxid", "round", "epoch"))
        if read.node == int(facts["sid"]):
            sent.setdefault(what, read.line.at_ms)
        else:
            heard.setdefault((read.node, what), read)
    worst: dict[tuple[int, int], tuple[float, Read]] = {}
    for (node, what), read in heard.items():
        early_ms = sent.get(what, 0.0) - (read.line.at_ms or 0.0)
        pair = (node, int(what[0]))
        if early_ms > max(_APART_MS, worst.get(pair, (0.0, read))[0]):
            worst[pair] = early_ms, read
    for (node, other), (early_ms, read) in worst.items():
        details = {"who": node, "other": other, "apart": f"{early_ms / 1000:.1f}"}
        yield finding_of("clocks-apart", read, details, act=False)
