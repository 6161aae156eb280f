"""The values that only the Python API returns, which the command line need not load.

Like `results`, this module does not import `node`: a user's program unpickles them.
"""

from dataclasses import dataclass, field
from typing import Any

from labctl.base.console.results import Json, Status
from labctl.base.errors import DONE


@dataclass(frozen=True)
class Output:
    """What a command printed, its exit code, and its typed result if it has one."""

    text: str
    code: int = DONE
    value: Any = None

    def __str__(self) -> str:
        return self.text

    def _repr_pretty_(self, printer: Any, _is_cycle: object) -> None:
        """Show the text in IPython and in a notebook, as a terminal would."""
        printer.text(self.text.rstrip("\n"))


@dataclass(frozen=True)
class Event:
    """One step of the narration."""

    kind: str  # the event's name, as in "LeaderEstablished"; else "Note"
    node: int | None  # None: the lab as a whole
    at_ms: float  # since 1970; virtual on a simulated lab
    what: str
    why: str | None
    # The fields that a recording has for this kind; empty for the lab's own actions.
    data: Json = field(default_factory=dict, repr=False, hash=False)

    def __str__(self) -> str:
        node = f"n{self.node} " if self.node is not None else ""
        reason = f" ({self.why})" if self.why else ""
        return f"{node}{self.what}{reason}"


# IPython prefers a subclass's own `__repr__` to an inherited `_repr_pretty_`.
@dataclass(frozen=True, kw_only=True, repr=False)
class Change(Output):
    """The output of a command that changes the ensemble, and what came of it."""

    leader: int | None = None  # None without a quorum, or without a `status`
    epoch: int | None = None
    events: tuple[Event, ...] = ()
    reasons: tuple[str, ...] = ()  # the `why` of the events, each once
    # Afterwards. None if the lab is gone, if the command did not wait for its outcome,
    # or if only a route has changed.
    status: Status | None = field(default=None, hash=False)


@dataclass(frozen=True, kw_only=True, repr=False)
class Explanation(Output):
    """The output of `why`, and its parts."""

    leader: int | None  # None without a quorum
    epoch: int | None
    events: tuple[Event, ...]  # those that led here, oldest first
    reasons: tuple[str, ...]  # the state, then the count, rules and faults behind it
    repair: str | None  # what would restore a lost quorum


@dataclass(frozen=True)
class Reply:
    """A server's response to one request."""

    node: int
    op: str
    path: str
    result: str
    zxid: str
    value: str | None
    children: list[str] | None
    version: int | None
    ephemeral_owner: str | None
    took_ms: float
