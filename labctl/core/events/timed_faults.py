"""Faults that end by themselves."""

from collections.abc import Iterable
from typing import NamedTuple

from labctl.core.events.lab_events import FaultSet


class TimedFault(NamedTuple):
    """A fault, and when its time is up."""

    until_ms: float
    fault: FaultSet


class Ending(NamedTuple):
    """A fault, and how many whole seconds it still lasts."""

    left_s: int
    fault: FaultSet


def endings_at(timed: Iterable[TimedFault], now_ms: float) -> list[Ending]:
    """Return what is left of these faults, in the order in which they end."""
    return [
        Ending(int(max(0, until_ms - now_ms) // 1000), fault)
        for until_ms, fault in sorted(timed)
    ]
