"""A recording: all events of one lab, in order of time."""

from collections.abc import Iterable
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple

from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import LAB_EVENTS, LabOpened, NodeAdded, is_lab_event
from labctl.events.order import causal_order
from node.events import Record, decode, encode
from node.zxid import epoch_of

_WRITE_KINDS = ('"TxnsProposed"', '"TxnsLogged"', '"TxnsCommitted"')
_RECENT_WRITE_LINES = 30  # of a condensed run of writes, these stay as they are


class Recording(NamedTuple):
    """All records of one lab from its `up` to its `down`, or to now."""

    name: str  # the lab's name, the run's id, or the file it came from
    records: tuple[Record, ...]  # causes first, else by time
    voters: tuple[int, ...]
    observers: tuple[int, ...]  # nodes that were not voters at first
    before: ClusterState | None = None  # for an excerpt: the state at its start


@lru_cache(maxsize=4096)
def decode_line(line: str) -> Record | None:
    """Decode a node's or the lab's event; None if the line is neither.

    Recent lines are remembered, because one command narrates and then scores them.
    """
    return decode(line, LAB_EVENTS)


def parse(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording from lines of JSON; other lines are skipped."""
    return _build_recording(name, map(decode_line, lines))


class Parser:
    """Parses a growing recording repeatedly, decoding only the new lines."""

    def __init__(self) -> None:
        self._lines: list[str] = []
        self._decoded: dict[str, Record | None] = {}
        self._recording = Recording("", (), (), ())

    def parse(self, name: str, lines: list[str]) -> Recording:
        """Parse a recording, reusing the records of lines that were seen before."""
        if lines != self._lines:
            self._decoded = {
                line: self._decoded.get(line) or decode_line(line) for line in lines
            }
            self._recording = _build_recording(name, map(self._decoded.get, lines))
            self._lines = lines
        return self._recording._replace(name=name)


class CondensingParser(Parser):
    """Merges each long run of a node's writes, so that most need no decoding.

    The final state is the same, but events do not keep their numbers, and the earlier
    steps of a student's Zab are left out.
    """

    def parse(self, name: str, lines: list[str]) -> Recording:
        """Parse a recording whose lines are grouped by node."""
        condensed = []
        for is_write, group in groupby(lines, key=_is_about_writes):
            run = list(group)
            if is_write and len(run) > 2 * _RECENT_WRITE_LINES:
                run[:-_RECENT_WRITE_LINES] = _merge_writes(run[:-_RECENT_WRITE_LINES])
            condensed += run
        return parse(name, condensed)


def _is_about_writes(line: str) -> bool:
    return '"event":"Txns' in line or '"event":"ReplicationCodeStep"' in line


def _merge_writes(lines: list[str]) -> list[str]:
    """Return one line for each kind, unless the writes are of several epochs."""
    merged = []
    for kind in _WRITE_KINDS:
        marker = f'"event":{kind}'
        of_kind = [line for line in lines if marker in line]
        if not of_kind:
            continue
        head, tail = decode_line(of_kind[0]), decode_line(of_kind[-1])
        if head is None or tail is None:
            return lines
        first, last = head.event.first, tail.event.last
        if epoch_of(first) != epoch_of(last):
            return lines
        event = type(tail.event)(first, last, last - first + 1)
        merged.append(encode(tail._replace(event=event)))
    return merged


def _build_recording(name: str, decoded_records: Iterable[Record | None]) -> Recording:
    records = causal_order(record for record in decoded_records if record is not None)
    starts = [r.event for r in records if isinstance(r.event, LabOpened)]
    reporters = (r.node for r in records if not is_lab_event(r.event))
    voters = starts[0].voters if starts else tuple(set(reporters))
    added_sids = {r.event.sid for r in records if isinstance(r.event, NodeAdded)}
    observers = {*(starts[0].observers if starts else ()), *added_sids} - {*voters}
    return Recording(
        name, tuple(records), tuple(sorted(voters)), tuple(sorted(observers))
    )
