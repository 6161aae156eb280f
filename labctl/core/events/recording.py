"""A recording: all events of one lab, in order of time."""

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import chain
from typing import TYPE_CHECKING, NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import LAB_EVENTS, LabOpened, NodeAdded, is_lab_event
from labctl.core.events.lines import (
    batches,
    condense,
    merge_long_runs,
    with_recent_output,
    with_recent_traffic,
)
from labctl.core.events.order import causal_order
from node.events.events import Record, decode

if TYPE_CHECKING:
    from labctl.core.events.sessions import Sessions


class Recording(NamedTuple):
    """All records of one lab from its `up` to its `down`, or to now."""

    name: str  # the lab's name, the run's id, or the file it came from
    records: tuple[Record, ...]  # causes first, else by time
    voters: tuple[int, ...]
    observers: tuple[int, ...]  # nodes that were not voters at first
    before: ClusterState | None = None  # for an excerpt: the state at its start
    left_out: int = 0  # how many records fewer it has, if it is condensed
    sessions: "Sessions | None" = None  # for an excerpt: at its start


Parse = Callable[[str, Iterable[str]], Recording]  # from a name and lines


@lru_cache(maxsize=4096)
def decode_line(line: str) -> Record | None:
    """Decode a node's or the lab's event; None if the line is neither.

    Recent lines are remembered, because one command narrates and then scores them.
    """
    return decode(line, LAB_EVENTS)


def parse(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording from lines of JSON; other lines are skipped."""
    return _build_recording(name, map(decode_line, lines))


def parse_condensed(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording for its states; long runs of writes become a few records.

    The events do not keep their numbers, and most steps of a student's Zab are missing.
    """
    line_count = 0

    def counted() -> Iterator[list[str]]:  # a long recording is never held in memory
        nonlocal line_count
        for batch in batches(lines):
            line_count += len(batch)
            yield batch

    kept = list(condense(chain.from_iterable(counted())))
    return parse(name, kept)._replace(left_out=line_count - len(kept))


def parse_with_clients(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording for what its clients have done lately, however long it is."""
    return parse(name, with_recent_traffic(lines))


def parse_merged(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording for what clients did; very long runs of writes are merged.

    Events then do not keep their numbers, and in the older part of such a run, those of
    different servers are ordered only by time.
    """
    return parse(name, merge_long_runs(lines))


def parse_for_story(name: str, lines: Iterable[str]) -> Recording:
    """Parse a recording as `parse_merged` does, without the programs' older output."""
    return parse_merged(name, with_recent_output(lines))


class Parser:
    """Parses a growing recording repeatedly, decoding only the new lines."""

    def __init__(self) -> None:
        self._lines: list[str] = []
        self._decoded: dict[str, Record | None] = {}
        self._recording = Recording("", (), (), ())

    def parse(self, name: str, lines: Iterable[str]) -> Recording:
        """Parse a recording, reusing the records of lines that were seen before."""
        lines = list(lines)
        if lines != self._lines:
            self._decoded = {
                line: self._decoded.get(line) or decode_line(line) for line in lines
            }
            self._recording = _build_recording(name, map(self._decoded.get, lines))
            self._lines = lines
        return self._recording._replace(name=name)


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
