"""The order in which a search tries its faults."""

from collections.abc import Iterable, Iterator

from labctl.testing.search.attempt import Outcome
from labctl.testing.turns.faults import KINDS, Plan


def singles(first: Outcome) -> list[Plan]:
    """Return each fault that a run without any has left room for."""
    faults = sorted(first.choices, key=lambda fault: KINDS.index(fault.kind))
    return [(fault,) for fault in faults]


def pairs(outcomes: Iterable[Outcome]) -> list[Plan]:
    """Return the faults that could follow each single one.

    Those come first that strike a program while it recovers: that code runs least.
    """
    ranked = [pair for outcome in outcomes for pair in _ranked_pairs(outcome)]
    return [plan for _, plan in sorted(ranked)]


def _ranked_pairs(outcome: Outcome) -> Iterator[tuple[tuple[int, ...], Plan]]:
    (first,) = outcome.setup.plan
    moments: dict[object, int] = {}
    for fault in outcome.choices:
        distance = moments.setdefault(fault._replace(kind=""), len(moments))
        is_elsewhere = fault.program != first.program
        kinds = KINDS.index(first.kind), KINDS.index(fault.kind)
        yield (is_elsewhere, distance, *kinds), (first, fault)
