"""Findings about servers that no single log line states."""

import re
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from labctl.diagnosis.logs.causes import NEEDS_ACTION
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.finding import Log, LogFinding, finding_of
from labctl.diagnosis.logs.keys import Cause, LineKey
from labctl.diagnosis.logs.peers import SERVING_KEYS, awaited_peer_id
from labctl.diagnosis.logs.verdicts import STALLS, stall_ms

IMPACT_MS = 120_000  # the longest time between a stall and what it causes
# Each of these leads back to the caller. Debian gives 127.0.1.1 to a machine's name.
SELF_ADDRESS = re.compile(r"(?:^|/)(?P<ip>0\.0\.0\.0|::|127\.0\.1\.1)[:/]")
_WILDCARD_IPS = ("0.0.0.0", "::")
_ELECTIONS_MIN = 5
_SKEW_MIN_MS = 1000.0  # less may be the network, or the order of two threads
_ZXID_ROLLOVER = "zxid lower 32 bits have rolled over"

_VOTE_REQUEST_KEYS = (
    LineKey.VOTE_TIMED_OUT,
    LineKey.LEFT_TO_LARGER_ID,
    LineKey.PEER_UNREACHABLE,
)
_STALL_EFFECT_KEYS = (
    LineKey.SYNC_SLOW,
    LineKey.LEADER_LOST,
    LineKey.LEADER_STEPPED_DOWN,
    LineKey.LOOKING,
    LineKey.SESSION_EXPIRING,
    LineKey.LEARNER_FAILED,
)
# The lines that these checks read, besides warnings and errors.
LINE_KEYS = frozenset(
    {
        LineKey.VOTE_RECEIVED,
        LineKey.LOOKING,
        LineKey.LEADER_STEPPED_DOWN,
        LineKey.SESSION_EXPIRING,
        *SERVING_KEYS,
        *_VOTE_REQUEST_KEYS,
    }
)


class _Vote(NamedTuple):
    """The fields that identify one vote in the logs of its sender and receivers."""

    sender: int
    leader: str
    zxid: str
    round: str
    epoch: str

    @classmethod
    def of(cls, entry: LogEntry) -> "_Vote":
        params = entry.params
        return cls(
            sender=int(params["sid"]),
            leader=params["leader"],
            zxid=params["zxid"],
            round=params["round"],
            epoch=params["epoch"],
        )


class _Stall(NamedTuple):
    """A slow fsync, or a pause of the JVM."""

    entry: LogEntry
    ms: int
    did_harm: bool

    def is_worse_than(self, other: "_Stall") -> bool:
        return (self.did_harm, self.ms) > (other.did_harm, other.ms)


def shared_ids(entries: Log) -> Iterator[LogFinding]:
    """Report hosts of an ensemble that have the same myid."""
    first_lines: dict[int, dict[str, LogEntry]] = defaultdict(dict)  # by id and host
    for entry in entries:
        if entry.host and entry.node is not None:
            first_lines[entry.node].setdefault(entry.host, entry)
    # A standalone server belongs to no ensemble, so its id cannot clash.
    standalone_hosts = {e.host for e in entries if e.key == LineKey.STANDALONE}
    for sid, by_host in first_lines.items():
        if len(by_host.keys() - standalone_hosts) > 1:
            first = next(iter(by_host.values()))
            params = {"hosts": ", ".join(sorted(by_host)), "sid": sid}
            yield LogFinding(Cause.SHARED_ID, params, who="", line=first.line.number)


def self_addresses(entries: Log) -> Iterator[LogFinding]:
    """Report servers that look for a peer at an address of their own machine."""
    reported_sids = set()
    for entry in entries:
        if entry.key != LineKey.PEER_UNREACHABLE or entry.node in reported_sids:
            continue
        match = SELF_ADDRESS.search(entry.params["addr"])
        if match is None or int(entry.params["sid"]) == entry.node:
            continue
        reported_sids.add(entry.node)
        is_wildcard = match["ip"] in _WILDCARD_IPS
        cause = Cause.WILDCARD_ADDRESS if is_wildcard else Cause.LOOPBACK_ADDRESS
        params = {**entry.params, "who": _shown_id(entry.node), "addr": match["ip"]}
        yield finding_of(cause, entry, params)


def _shown_id(sid: int | None) -> str:
    return "?" if sid is None else str(sid)


def isolated_servers(entries: Log) -> Iterator[LogFinding]:
    """Report servers that asked for votes until the log ends, and got none."""
    first_requests: dict[int | None, LogEntry] = {}
    awaited_sids: dict[int | None, set[int]] = defaultdict(set)
    answered_sids = set()
    for entry in entries:
        if entry.key in _VOTE_REQUEST_KEYS:
            first_requests.setdefault(entry.node, entry)
        if (peer := awaited_peer_id(entry)) is not None:
            awaited_sids[entry.node].add(peer)
        elif entry.key in SERVING_KEYS or _is_vote_of_peer(entry):
            answered_sids.add(entry.node)
    # One failed connection is normal at a start; a timeout shows a lasting failure.
    waiting_sids = {e.node for e in entries if e.key == LineKey.VOTE_TIMED_OUT}
    isolated_sids = waiting_sids - answered_sids
    for sid, entry in first_requests.items():
        is_identified = sid is not None and not entry.host  # else maybe several hosts
        if sid not in isolated_sids or not is_identified:
            continue
        if larger_sids := awaited_sids.get(sid):
            names = ", ".join(f"n{larger}" for larger in sorted(larger_sids))
            params = {"who": sid, "larger": names}
            yield finding_of(Cause.NO_MAJORITY_AS_SMALLER_ID, entry, params)
        else:
            yield finding_of(Cause.NO_MAJORITY, entry, {"who": sid})


def _is_vote_of_peer(entry: LogEntry) -> bool:
    """A server also sends its vote to itself, which shows nothing of the network."""
    return entry.key == LineKey.VOTE_RECEIVED and _Vote.of(entry).sender != entry.node


def stalls(entries: Log) -> Iterator[LogFinding]:
    """Report each server's worst fsync and pause, preferring those that did harm."""
    latest: dict[tuple[str, str], LogEntry] = {}  # by server and kind of stall
    worst: dict[tuple[str, str], _Stall] = {}
    for entry in entries:
        is_effect = entry.key in _STALL_EFFECT_KEYS
        if entry.key in STALLS:
            latest[entry.who, entry.key] = entry
        elif not is_effect:
            continue
        # Any server's line counts as harm: a stalled leader makes the others elect.
        for source, stalled in latest.items():
            age_ms = (entry.line.at_ms or 0) - (stalled.line.at_ms or 0)
            did_harm = is_effect and age_ms < IMPACT_MS
            stall = _Stall(stalled, stall_ms(stalled.line), did_harm)
            if source not in worst or stall.is_worse_than(worst[source]):
                worst[source] = stall
    for stall in sorted(worst.values(), key=lambda stall: -stall.ms):
        verdict = stall.entry.verdict
        is_long_or_frequent = verdict is not None and verdict.kind == NEEDS_ACTION
        needs_action = stall.did_harm or is_long_or_frequent
        params = {"seconds": f"{stall.ms / 1000:.1f}"}
        yield finding_of(STALLS[stall.entry.key], stall.entry, params, act=needs_action)


def full_epochs(entries: Log) -> Iterator[LogFinding]:
    """Report leaders that stepped down because their epoch ran out of zxids."""
    for entry in entries:
        stepped_down = entry.key == LineKey.LEADER_STEPPED_DOWN
        if stepped_down and _ZXID_ROLLOVER in entry.line.message:
            yield finding_of(Cause.EPOCH_FULL, entry, {}, act=False)


def frequent_elections(entries: Log) -> Iterator[LogFinding]:
    """Report servers that went back to LOOKING many times while they were running."""
    looking_lines: dict[int | None, list[LogEntry]] = defaultdict(list)
    for entry in entries:
        if entry.key == LineKey.LOOKING and not entry.host:
            looking_lines[entry.node].append(entry)
    for sid, lines in looking_lines.items():
        # Every start begins with an election, which is no sign of trouble.
        forced = [e for e in lines if not e.follows_start]
        if len(forced) >= _ELECTIONS_MIN:
            params = {"who": _shown_id(sid), "count": len(forced)}
            yield finding_of(Cause.FREQUENT_ELECTIONS, forced[0], params, act=False)


def clock_skew(entries: Log) -> Iterator[LogFinding]:
    """Report servers that logged a vote as received before it was sent.

    A server receives its own vote too, so that line gives the time of sending.
    """
    sent_ms: dict[_Vote, float] = {}
    first_receipts: dict[tuple[str, _Vote], LogEntry] = {}  # by receiver and vote
    for entry in entries:
        if entry.key != LineKey.VOTE_RECEIVED or entry.line.at_ms is None:
            continue
        if entry.params["state"] != "LOOKING":  # later votes are not sent to itself
            continue
        vote = _Vote.of(entry)
        if entry.node == vote.sender:
            sent_ms.setdefault(vote, entry.line.at_ms)
        else:
            first_receipts.setdefault((_shown_id(entry.node), vote), entry)
    largest: dict[tuple[str, int], tuple[float, LogEntry]] = {}  # by receiver, sender
    for (receiver, vote), entry in first_receipts.items():
        skew_ms = sent_ms.get(vote, 0.0) - (entry.line.at_ms or 0.0)
        largest_ms, _ = largest.get((receiver, vote.sender), (_SKEW_MIN_MS, entry))
        if skew_ms > largest_ms:
            largest[receiver, vote.sender] = skew_ms, entry
    for (receiver, sender), (skew_ms, entry) in largest.items():
        params = {"who": receiver, "other": sender, "apart": f"{skew_ms / 1000:.1f}"}
        yield finding_of(Cause.CLOCK_SKEW, entry, params, act=False)
