"""Merges several logs: which node wrote each line, and in which order."""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache

from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.layout import LogLine

_ID_IN_THREAD = re.compile(
    r"QuorumPeer\[myid=(\d+)\]|Worker(?:Receiver|Sender)\[myid=(\d+)\]"
    r"|QuorumConnectionThread-\[myid=(\d+)\]"
)
_OWN_ID = re.compile(
    r"Starting quorum peer, myid=(\d+)|New election\. My id =\s+(\d+)"
    r"|\b(\d+) is accepting connections now"
)
_OWN_ID_WORDS = ("myid=", "My id =", " is accepting")
# These threads log before the id is known.
_STARTUP_THREADS = ("main", "QuorumPeerListener")


_ORDINAL_PATTERN = re.compile(r"-(\d+)$")  # a pod of a StatefulSet: zk-0 is server 1
_REPLICA = re.compile(r"^(.*\d)[_-]\d+$")  # compose: zoo2_1, zoo2-1
_DIGITS = re.compile(r"(\d+)\D*$")
_REPLACEMENT_GAP_MS = 60_000.0  # a container that replaced another came later


Log = list[LogEntry]


def attribute_lines(lines: Iterable[LogLine], file: str = "") -> list[LogEntry]:
    """Attribute one file's lines to nodes; a file may hold lines of several."""
    parsed = list(lines)
    sources = sorted({line.source for line in parsed if line.source})
    if not sources:
        return _attribute_source(parsed, None, file)
    claimed = {*map(_own_id, parsed)}
    guesses = {name: n for name, n in _guess_ids(sources).items() if n not in claimed}
    entries = []
    for source in ("", *sources):
        own_lines = [line for line in parsed if line.source == source]
        entries += _attribute_source(own_lines, guesses.get(source), file)
    return sorted(entries, key=lambda entry: entry.line.number)


def _attribute_source(
    parsed: list[LogLine], guess: int | None, file: str
) -> list[LogEntry]:
    """Attribute the lines of one container, pod, host or file to nodes."""
    own_ids = [_own_id(line) for line in parsed]
    known_sids = {sid for sid in own_ids if sid is not None}
    if len(known_sids) < 2:
        node = next(iter(known_sids), guess)
        return [LogEntry(node, line, file) for line in parsed]
    # For each line, the next id that the log names.
    next_ids = own_ids.copy()
    for index in reversed(range(len(parsed) - 1)):
        if own_ids[index] is None:
            next_ids[index] = next_ids[index + 1]
    current = None
    node_lines = []
    for index, line in enumerate(parsed):
        names_id = own_ids[index] is not None
        if names_id or line.thread in _STARTUP_THREADS or current is None:
            current = next_ids[index]
        node_lines.append(LogEntry(current, line, file))
    return node_lines


def _guess_ids(sources: list[str]) -> dict[str, int]:
    """Guess server ids from the numbers in source names; empty if they clash."""
    if any(name.endswith("-0") for name in sources):
        ids = {n: int(m[1]) + 1 for n in sources if (m := _ORDINAL_PATTERN.search(n))}
    else:
        base_names = {n: (m[1] if (m := _REPLICA.match(n)) else n) for n in sources}
        ids = {n: int(m[1]) for n in sources if (m := _DIGITS.search(base_names[n]))}
    ids = {name: sid for name, sid in ids.items() if 0 < sid <= 255}
    return ids if len(set(ids.values())) == len(ids) else {}


def _label_hosts(files: list[Log], names: Sequence[str]) -> None:
    """Label lines with their host where several hosts use one id at once."""
    if len(files) == 1 and not any(entry.line.source for entry in files[0]):
        return  # one host's
    spans: dict[tuple[int, str], tuple[float, float]] = {}
    for name, file in zip(names, files, strict=True):
        # An id that was guessed from a name, such as kafka_1, is no evidence.
        servers = {e.line.source for e in file if _own_id(e.line) is not None}
        for entry in file:
            at_ms = entry.line.at_ms
            if (
                entry.node is not None
                and entry.line.source in servers
                and at_ms is not None
            ):
                key = (entry.node, entry.line.source or f"#{name}")
                low, high = spans.get(key) or (at_ms, at_ms)
                if not low < at_ms <= high:
                    spans[key] = min(low, at_ms), max(high, at_ms)
    shared_sids = {
        sid
        for (sid, a), span in spans.items()
        for (other_sid, b), other in spans.items()
        if sid == other_sid and a != b and _overlap(span, other, named="#" not in a + b)
    }
    for name, file in zip(names, files, strict=True):
        for entry in file:
            if entry.node in shared_sids:
                entry.host = entry.line.source or name


def _overlap(
    first: tuple[float, float], second: tuple[float, float], *, named: bool
) -> bool:
    """Return whether two time spans overlap, unlike one node's consecutive logs."""
    gap_ms = max(first[0], second[0]) - min(first[1], second[1])
    return gap_ms < (_REPLACEMENT_GAP_MS if named else -1000)


def merge_logs(files: list[Log], names: Sequence[str]) -> list[LogEntry]:
    """Return all lines by time, or file by file if one has no timestamps."""
    _label_hosts(files, names)
    logs = [file for file in files if file]
    timed_lines: list[tuple[float, LogEntry]] = []
    for file in logs:
        last = next((e.line.at_ms for e in file if e.line.at_ms is not None), None)
        if last is None:
            return [entry for log in logs for entry in log]
        # An undated line goes with its own container: the line before, or the first.
        times: dict[str, float] = {}
        for entry in file:
            if entry.line.source and entry.line.at_ms is not None:
                times.setdefault(entry.line.source, entry.line.at_ms)
        for entry in file:
            source, at_ms = entry.line.source, entry.line.at_ms
            last = times.get(source, last) if at_ms is None else at_ms
            if source in times:
                times[source] = last
            timed_lines.append((last, entry))
    return [entry for _, entry in sorted(timed_lines, key=lambda pair: pair[0])]


def _own_id(line: LogLine) -> int | None:
    if (sid := _id_in_thread(line.thread)) is not None:
        return sid
    if line.has_layout:
        sid = _matched_id(_OWN_ID.match(line.message))
        return line.myid if sid is None else sid
    may_name_id = any(words in line.message for words in _OWN_ID_WORDS)
    return _matched_id(_OWN_ID.search(line.message)) if may_name_id else None


@lru_cache(maxsize=1024)
def _id_in_thread(name: str) -> int | None:
    return _matched_id(_ID_IN_THREAD.search(name))


def _matched_id(match: re.Match[str] | None) -> int | None:
    digits = next(filter(None, match.groups())) if match else ""
    return int(digits) if digits and len(digits) <= 3 else None
