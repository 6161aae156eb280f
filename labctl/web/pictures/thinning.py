"""Thins out the routine writes and requests of a recording that is too long to draw.

Each fault, election and change of a session stays, with the events around it. A long
routine stretch between them becomes a gap: a few records that are not drawn, but lead
to the same logs, tree and watches.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import ProgramPrinted
from labctl.core.events.routine import ROUTINE, WRITE_STEPS
from labctl.core.events.session import Watch, spent_by
from node.events.client_events import (
    WRITE_OPS,
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRemoved,
    WatchRequested,
    WatchRestored,
)
from node.events.events import Record, TxnsProposed

EVENTS_MAX = 10_000  # up to this many are all drawn
NEWEST_KEPT = 1000  # records
_CONTEXT = 100  # records on each side of one that is not routine
_GAP_MIN = 200  # records
_SUMMED_MAX = 5000  # records at a time: the trees remember only so many proposals


class Gap(NamedTuple):
    """The records that stand for a routine stretch, by their positions from 1."""

    first: int
    last: int
    left_out: int  # the number of events in the stretch


class Thinned(NamedTuple):
    """The records that remain of a recording."""

    records: Sequence[Record]
    numbers: Sequence[int]  # of each record in the whole recording, ascending
    gaps: Sequence[Gap] = ()

    def steps(self) -> Iterator[tuple[Sequence[Record], int]]:
        """Yield each drawn record with 0, and each gap's records with `left_out`."""
        done = 0
        for gap in self.gaps:
            yield from (([record], 0) for record in self.records[done : gap.first - 1])
            yield self.records[gap.first - 1 : gap.last], gap.left_out
            done = gap.last
        yield from (([record], 0) for record in self.records[done:])

    def positions(self, first: int, last: int) -> tuple[int, int]:
        """Return the first and last position, from 1, of a range of numbers."""
        return bisect_left(self.numbers, first) + 1, bisect_right(self.numbers, last)

    def left_out(self, first: int, last: int) -> int:
        """Return the number of events that are not drawn in a range of numbers."""
        start, end = self.positions(first, last)
        return sum(gap.left_out for gap in self.gaps if start <= gap.last <= end)


def notice(left_out: int) -> Text:
    """Return what a picture says of the events that it leaves out."""
    return Text("picture.left-out", {"count": left_out})


def whole(records: Sequence[Record]) -> Thinned:
    """Return the records with none left out."""
    return Thinned(records, range(1, len(records) + 1))


def thin_for(records: Sequence[Record], first: int, last: int, at: int = 0) -> Thinned:
    """Return the records to draw from number `first` to `last`, and around `at`."""
    if len(records) <= EVENTS_MAX:
        return whole(records)
    start = first if last - first < EVENTS_MAX else last - NEWEST_KEPT
    return thin(records, [first, at, *range(start, last + 1)])


def thin(records: Sequence[Record], wanted: Sequence[int]) -> Thinned:
    """Thin out the records; the `wanted` numbers stay, with their context."""
    stretches = list(_routine_stretches(records, wanted))
    lasting = _lasting_traffic(records, stretches)
    kept: list[Record] = []
    numbers: list[int] = []
    gaps = []
    done = 0
    for stretch in stretches:
        kept += records[done : stretch.start]
        numbers += range(done + 1, stretch.start + 1)
        summary: list[Record] = []
        for part in _parts(stretch):
            summary += _merged_writes(records[part.start : part.stop])
            summary += [records[index] for index in part if index in lasting]
        summary = summary or [records[stretch[-1]]]  # the notice needs an entry
        gaps.append(Gap(len(kept) + 1, len(kept) + len(summary), len(stretch)))
        kept += summary
        done = stretch.stop
        numbers += range(done - len(summary) + 1, done + 1)
    kept += records[done:]
    numbers += range(done + 1, len(records) + 1)
    return Thinned(kept, numbers, gaps)


def _routine_stretches(
    records: Sequence[Record], wanted: Sequence[int]
) -> Iterator[range]:
    """Yield the indexes of each stretch that can be left out."""
    notable = {n for n, record in enumerate(records, 1) if not is_routine(record.event)}
    for before, after in pairwise(sorted({0, *notable, *wanted, len(records)})):
        stretch = range(before + _CONTEXT, after - 1 - _CONTEXT)
        if len(stretch) >= _GAP_MIN:
            yield stretch


def is_routine(event: object) -> bool:
    """Return whether a gap may hide an event; it hides no request of labctl's."""
    return type(event) in ROUTINE and getattr(event, "by_server", True)


def _parts(stretch: range) -> Iterator[range]:
    for start in range(0, len(stretch), _SUMMED_MAX):
        yield stretch[start : start + _SUMMED_MAX]


def _merged_writes(records: Sequence[Record]) -> Iterator[Record]:
    """Yield one record for each unbroken range that a node has proposed, and so on."""
    runs: dict[tuple[int, int], list[list[Record]]] = {}  # by step and node
    for record in records:
        if type(record.event) in WRITE_STEPS:
            step = WRITE_STEPS.index(type(record.event))
            own = runs.setdefault((step, record.node), [])
            if own and _continues(own[-1][-1], record):
                own[-1].append(record)
            else:
                own.append([record])
    leaders = {sid for step, sid in runs if WRITE_STEPS[step] is TxnsProposed}
    for key in sorted(runs, key=lambda key: (key[0], key[1] not in leaders)):
        for run in runs[key]:
            yield _merged(run)._replace(at_ms=records[-1].at_ms)


def _continues(earlier: Record, later: Record) -> bool:
    one, other = earlier.event, later.event
    if isinstance(one, TxnsProposed) and bool(one.changes) != bool(other.changes):
        return False
    return bool(other.last - one.first + 1 == one.txns + other.txns)


def _merged(run: Sequence[Record]) -> Record:
    steps = [record.event for record in run]
    txns = sum(step.txns for step in steps)
    event = type(steps[0])(steps[0].first, steps[-1].last, txns)
    if isinstance(event, TxnsProposed):
        changes = tuple(change for step in steps for change in step.changes)
        event = event._replace(changes=changes)
    return run[-1]._replace(event=event)


def _lasting_traffic(records: Sequence[Record], stretches: Sequence[range]) -> set[int]:
    """Return the indexes of the requests and watches that a gap must not forget.

    These begin or end a watch or an ephemeral znode that is not confined to one
    stretch, or are a client's last write, output or notice of unrecorded traffic there.
    """
    starts = [stretch.start for stretch in stretches]
    ends = [stretch.stop for stretch in stretches]

    def place(index: int) -> tuple[int, int]:
        return bisect_right(starts, index), bisect_right(ends, index)

    lasting: set[int] = set()
    begun: dict[tuple[int, str, str], int] = {}  # by session, path and operation
    latest: dict[object, int] = {}
    for index, record in enumerate(records):
        event = record.event
        ended: Sequence[str] = ()
        if isinstance(event, WatchRequested):
            begun[event.session, event.path, Watch.set_by(event).kind] = index
        elif isinstance(event, WatchRestored):
            begun[event.session, event.path, event.kind] = index
        elif isinstance(event, WatchRemoved):
            ended = [event.kind]
        elif isinstance(event, WatchFired):
            ended = [watch.kind for watch in spent_by(event)]
        elif isinstance(event, ProgramPrinted):
            latest[place(index), event.client] = index
        elif isinstance(event, ClientUnrecorded):
            latest[place(index), event.session, event.what] = index
        elif isinstance(event, ClientDid) and event.op in WRITE_OPS:
            latest[place(index), event.session] = index
            if event.ephemeral and event.created:
                begun[event.session, event.created, "create"] = index
            elif event.op == "delete" and event.outcome.is_ok:
                ended = ["create"]
        for op in ended:
            start = begun.pop((event.session, event.path, op), None)
            if start is not None and place(start) != place(index):
                lasting |= {start, index}
    return lasting | {*begun.values(), *latest.values()}
