"""Works on event lines as they are read, without turning each into a record.

Nearly all lines of a lab that has run for long are about writes, and there are too many
of them to decode, or to hold in memory.
"""

import json
import re
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from heapq import merge
from itertools import filterfalse, groupby, islice
from operator import itemgetter

from labctl.core.events.lab_events import LAB_EVENTS, OutputUnrecorded
from node.events.client_events import ClientUnrecorded
from node.events.events import TxnsCommitted, TxnsLogged, TxnsProposed, decode, encode
from node.zxid import epoch_of

_BATCH_LINES = 10_000  # held at a time
_RECENT_LINES = 30  # of a batch of writes, these stay as they are
_LONG_RUN_LINES = 1000
_LONG_RUN_RECENT_LINES = 200
_TRAFFIC_LINES_MAX = 1000  # of one client's requests, watches or output
_PROPOSED = '"event":"TxnsProposed"'
_WATCH = '"event":"Watch'
_STEP = '"event":"ReplicationCodeStep"'
_PRINTED = '"event":"ProgramPrinted"'
_UNRECORDED = '"event":"ClientUnrecorded"'
_NODE_PATTERN = re.compile(r'"node":\d+,|$')
_SOURCE_PATTERN = re.compile(r'"(?:node|session|client)":([^,]*),')
_STEP_PATTERN = re.compile(r'("action":"\w+"),"first":\d+,"last":\d+(.*)')


def batches(lines: Iterable[str]) -> Iterator[list[str]]:
    """Yield the lines in lists that are small enough to hold."""
    rest = iter(lines)
    while batch := list(islice(rest, _BATCH_LINES)):
        yield batch


def in_time_order(own: Iterable[str], *streams: Iterable[str]) -> Iterator[str]:
    """Merge the lab's own lines, which may be backdated, with its nodes' streams."""
    at_ms = itemgetter(0)
    merged = merge(sorted(_timed(own), key=at_ms), *map(_timed, streams), key=at_ms)
    return (line for _, line in merged)


def _timed(lines: Iterable[str]) -> Iterator[tuple[float, str]]:
    for line in lines:
        try:
            at_ms = float(json.loads(line)["at_ms"])
        except (ValueError, KeyError, TypeError):  # a failed write has left part of one
            continue
        yield at_ms, line


def condense(lines: Iterable[str]) -> Iterator[str]:
    """Merge each long run of writes into a few lines that lead to the same state.

    Requests, watches and the output of programs change no state, so they go.
    """
    kept = filterfalse(is_client_traffic, lines)
    for is_write, run in groupby(kept, key=_is_about_writes):
        if not is_write:
            yield from run
            continue
        for batch in batches(run):
            if len(batch) > 2 * _RECENT_LINES:
                batch[:-_RECENT_LINES] = _merge_writes(batch[:-_RECENT_LINES])
            yield from batch


def merge_long_runs(lines: Iterable[str]) -> Iterator[str]:
    """Merge the writes of only very long runs, and keep all that clients have done."""
    for is_routine, run in groupby(lines, key=_is_routine):
        for batch in batches(run):
            if is_routine and len(batch) > _LONG_RUN_LINES:
                older = batch[:-_LONG_RUN_RECENT_LINES]
                yield from filterfalse(_is_about_writes, older)
                yield from _merge_writes(list(filter(_is_about_writes, older)))
                del batch[:-_LONG_RUN_RECENT_LINES]
            yield from batch


def with_recent_output(lines: Iterable[str]) -> Iterator[str]:
    """Keep only the latest lines that each program has printed, and count the rest."""
    latest: dict[str, deque[str]] = defaultdict(
        lambda: deque(maxlen=_TRAFFIC_LINES_MAX + 1)  # the oldest dates the gap
    )
    counts: Counter[str] = Counter()
    for line in lines:
        start = line.find(_PRINTED)
        if start < 0:
            yield line
            continue
        program = line[start : line.find('"line"', start)]
        latest[program].append(line)
        counts[program] += 1
    for program, recent in latest.items():
        omitted = counts[program] - _TRAFFIC_LINES_MAX
        if omitted > 0 and (record := decode(recent.popleft(), LAB_EVENTS)):
            gap = OutputUnrecorded(record.event.client, omitted)
            yield encode(record._replace(event=gap))
        yield from recent


def with_recent_traffic(lines: Iterable[str]) -> Iterator[str]:
    """Merge long runs of writes, and keep only the latest lines of each client.

    A gap stands for its earlier ones. The latest proposals keep their changes.
    """
    latest: dict[object, deque[str]] = defaultdict(deque)
    dropped: dict[object, str] = {}

    def others() -> Iterator[str]:
        for line in with_recent_output(lines):
            is_proposal = _PROPOSED in line
            if not (is_proposal or is_client_traffic(line)):
                yield line
                continue
            key = (is_proposal, _WATCH in line, *_SOURCE_PATTERN.findall(line))
            latest[key].append(line)
            if len(latest[key]) <= _TRAFFIC_LINES_MAX:
                continue
            if is_proposal:
                yield latest[key].popleft()
            else:
                dropped[key] = latest[key].popleft()

    yield from merge_long_runs(others())
    for line in dropped.values():
        if (record := decode(line)) and hasattr(record.event, "session"):
            what = "watches" if _WATCH in line else "requests"
            gap = ClientUnrecorded(record.event.session, what, 0, is_over=True)
            yield encode(record._replace(event=gap))
    for recent in latest.values():
        yield from recent


def _is_routine(line: str) -> bool:
    return _is_about_writes(line) or is_client_traffic(line) or _UNRECORDED in line


def is_client_traffic(line: str) -> bool:
    """Return whether a line is an outside client's request, a watch, or output."""
    return '"by_server":true' in line or _WATCH in line or _PRINTED in line


def _is_about_writes(line: str) -> bool:
    return '"event":"Txns' in line or _STEP in line


def _merge_writes(lines: list[str]) -> Iterator[str]:
    while lines:  # a saved recording mixes the nodes
        node = _NODE_PATTERN.findall(lines[0])[0]
        own = [line for line in lines if node in line]
        is_last = len(own) == len(lines)
        lines = [] if is_last else [line for line in lines if node not in line]
        for kind in (TxnsProposed, TxnsLogged, TxnsCommitted):
            name = f'"event":"{kind.__name__}"'
            yield from _merge_ranges(kind, [line for line in own if name in line])
        yield from _latest_steps([line for line in own if _STEP in line])


def _merge_ranges(kind: type, lines: list[str]) -> list[str]:
    """Return one line for all, unless their zxids have a gap or change their epoch."""
    if lines and (head := decode(lines[0])) and (tail := decode(lines[-1])):
        with suppress(ValueError, TypeError, AttributeError):  # a damaged line
            first, last = head.event.first, tail.event.last
            txns = last - first + 1
            # A leader skips no zxid. The other lines end with their count, as in `:3}`.
            counts = (int(line[line.rfind(":") + 1 : -1]) for line in lines)
            is_whole = kind is TxnsProposed or sum(counts) == txns
            if is_whole and epoch_of(first) == epoch_of(last):
                return [encode(tail._replace(event=kind(first, last, txns)))]
    return lines


def _latest_steps(lines: Iterable[str]) -> Iterable[str]:
    """Return the last of those steps of a student's Zab that differ only in zxids."""
    return {tuple(_STEP_PATTERN.findall(line)): line for line in lines}.values()
