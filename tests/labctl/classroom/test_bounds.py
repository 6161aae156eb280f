"""Grading time is linear in the number of events."""

from collections.abc import Sequence
from types import UnionType
from typing import Any, get_args, get_origin, get_type_hints

import pytest

from labctl.classroom.attempts.evidence import merged
from labctl.classroom.exercises import library
from labctl.classroom.journal import KNOWN_EVENTS, StepBegan
from labctl.classroom.scoring import bounds, states
from labctl.classroom.scoring.marking import mark
from labctl.core.events.lab_events import LabOpened
from node.events.events import EVENTS, Record
from tests.labctl.classroom.handing_in import performed_cases
from tests.support.effort import count_lines

NAME = "stale-read"  # judges histories as well
KINDS = {**EVENTS, **KNOWN_EVENTS}
ACCUMULATING_EVENTS = {
    "TxnsLogged",
    "TxnsCommitted",
    "FaultSet",
    "SessionOpened",
    "PeerConnected",
}
ACCUMULATING_EVENTS |= {"NotificationReceived", "LearnerSynced", "VoteChanged"}
OVER_LIMIT_COUNT = bounds.OPEN_ITEMS_MAX + 100


def make_events(name: str, count: int) -> list[Record]:
    """Return `count` events of one type, all with distinct field values."""
    kind = KINDS[name]
    first = library.find(NAME).steps[0].id
    begin = (StepBegan(NAME, first, ""), LabOpened((1, 2, 3), (), "sim"))
    samples = [kind(**values(kind, number)) for number in range(count)]
    if name == "FaultSet":  # none may run out before the last is set
        samples = [sample._replace(for_ms=count) for sample in samples]
    if name == "SessionOpened":  # an abandoned attempt to reconnect opens nothing
        samples = [sample._replace(is_abandoned=False) for sample in samples]
    return [
        Record(
            f"e{index}",
            "x",
            int(name in EVENTS),
            "b",
            index,
            float(index),
            (),
            "",
            event,
        )
        for index, event in enumerate((*begin, *samples))
    ]


def values(kind: Any, number: int) -> dict[str, Any]:
    return {name: value(hint, number) for name, hint in get_type_hints(kind).items()}


def value(hint: Any, number: int) -> Any:
    """Return a distinct, non-adjacent value of this type for each `number`."""
    if get_origin(hint) is tuple:
        return (value(get_args(hint)[0], number),)
    if isinstance(hint, UnionType):
        return value(get_args(hint)[0], number)
    if hint is bool:
        return number % 2 == 0
    samples = {int: 2 * number + 1, float: float(number), str: f"x{number}"}
    return samples.get(hint)


def steps(records: Sequence[Record]) -> int:
    """Count the lines executed to sort, bounds-check and score these records."""

    def grade():
        merged_records = merged(records[1:], records[:1])
        bounds.check(merged_records)
        mark(library.find(NAME), merged_records, 1)

    states._transitions.clear()  # or it may overflow halfway, and repeat some work
    return count_lines(grade)


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(KINDS.keys() - ACCUMULATING_EVENTS))
def test_grading_work_is_linear_in_events(name: str) -> None:
    steps(make_events(name, 10))  # the first call in a process also fills caches
    assert steps(make_events(name, 200)) < 2.3 * steps(make_events(name, 100))


@pytest.mark.system(in_quick=["FaultSet"])
@pytest.mark.parametrize("name", sorted(ACCUMULATING_EVENTS))
def test_oversized_state_is_refused_at_the_first_excess_event(name: str) -> None:
    records = make_events(name, OVER_LIMIT_COUNT)
    with pytest.raises(bounds.StateTooLarge) as excinfo:
        bounds.check(records)
    limits = (bounds.GAPS_MAX, bounds.OPEN_ITEMS_MAX)
    assert int(str(excinfo.value)[1:]) - 1 in [limit + 1 for limit in limits]


@pytest.mark.slow
@pytest.mark.full(in_system=["reconfig", "rolling-restart"])
@pytest.mark.parametrize(
    "path",
    [
        path
        for path in library.files()
        if "sim" in library.find(path.stem).runtimes
        and not library.find(path.stem).files
    ],
    ids=lambda path: path.stem,
)
def test_normal_recording_is_far_below_the_size_limits(
    path: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("GAPS_MAX", "OPEN_ITEMS_MAX"):
        monkeypatch.setattr(bounds, name, getattr(bounds, name) // 10)
    for _, records in performed_cases(path.stem, ""):
        bounds.check(records)
