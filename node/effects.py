"""The effects that every state machine may return.

A state machine does no I/O.  It returns effects, and its driver (the I/O layer in
production, the simulator in tests) performs them strictly in order.
"""

import sys
from typing import Any, NamedTuple

from node.zxid import show_fields


class SetTimer(NamedTuple):
    """Schedule `TimerFired(name)`; setting a timer again replaces it."""

    name: str
    after_ms: int


class StopTimer(NamedTuple):
    """Cancel a timer; a machine must still tolerate one that fired meanwhile."""

    name: str


class TimerFired(NamedTuple):
    """An event: a timer has expired."""

    name: str


class Note(NamedTuple):
    """An effect that publishes an event, with the source line that produced it."""

    event: Any  # one of node.events
    cause: tuple[str, ...]  # ids of earlier events, where the machine knows them
    src: str  # "node/election/machine.py:120"

    def __repr__(self) -> str:
        return f"Note({show_fields(self.event)})"


EXTERNAL_CAUSE = ""  # as the cause of an event: nothing that this node knows led to it


def note(event: Any, *cause: str) -> Note:
    """Wrap an event in a `Note` effect that records the caller's source line."""
    frame = sys._getframe(1)
    module = frame.f_globals["__name__"].replace(".", "/")
    return Note(event, cause, f"{module}.py:{frame.f_lineno}")
