"""The typed results of commands.

A handler returns a `Result`; the console renders it as text, styled spans or JSON, and
the API hands out its `value`. This module does not import `node`: a user's program,
which may have a module of that name, unpickles these classes.
"""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from labctl.errors import DONE

if TYPE_CHECKING:
    from labctl.console.console import Console

Json = dict[str, Any]


class Result:
    """A command's result. It excludes narration, which is streamed separately."""

    @property
    def code(self) -> int:
        """The command's exit code."""
        return DONE

    @property
    def value(self) -> object:
        """The value that the Python API returns for this result, if any."""
        return None

    def check(self) -> None:
        """Raise LabError if the result is incomplete; called after rendering."""

    def show(self, console: "Console") -> None:
        """Print the result as text; by default, nothing follows the narration."""

    def document(self, console: "Console") -> Json:
        """Return the result's JSON fields; keys may be added but never changed."""
        raise NotImplementedError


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
class NodeStatus:
    """One server's status; self-reported fields are None if it does not respond."""

    id: int
    role: str
    impl: str
    state: str  # LOOKING, FOLLOWING, LEADING, OBSERVING, STARTING, PAUSED or DOWN
    phase: str | None
    epoch: int | None
    client: str  # host:port
    admin: str | None
    zxid: str | None
    up: bool
    serving: bool
    sessions: int | None
    pid: int | None
    boot: str | None
    stranger: bool  # another program holds its client port


@dataclass(frozen=True)
class Status(Result):
    """The ensemble's status. `leader` and `epoch` are None without a quorum."""

    lab: str
    runtime: str
    quorum: bool
    leader: int | None
    epoch: int | None
    connection: str
    stepping: bool
    nodes: dict[int, NodeStatus]
    faults: list[str] = field(default_factory=list)  # ids, for `heal`
    can_commit: bool = False  # unlike `quorum`, False at once after a silent fault

    def document(self, console: "Console") -> Json:
        """Return the fields that `up`, `status` and `ls` have in common."""
        fields = {name: value for name, value in vars(self).items() if name != "faults"}
        return {"v": 1, **fields, "nodes": [*map(vars, self.nodes.values())]}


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
