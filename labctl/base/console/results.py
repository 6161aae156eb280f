"""The typed results of commands.

A handler returns a `Result`; the console renders it as text, styled spans or JSON, and
the API hands out its `value`. This module does not import `node`: a user's program,
which may have a module of that name, unpickles these classes.
"""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from labctl.base.errors import DONE

if TYPE_CHECKING:
    from labctl.base.console.console import Console
    from labctl.base.i18n.text import Text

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

    @property
    def repair(self) -> "Text | None":
        """A repair that the command has found, and the servers' status cannot show."""
        return None

    def check(self) -> None:
        """Raise LabError if the result is incomplete; called after rendering."""

    def show(self, console: "Console") -> None:
        """Print the result as text; by default, nothing follows the narration."""

    def document(self, console: "Console") -> Json:
        """Return the result's JSON fields."""
        raise NotImplementedError


@dataclass(frozen=True)
class NodeStatus:
    """One server's status; self-reported fields are None if it does not respond."""

    id: int
    role: str
    impl: str
    # LOOKING, FOLLOWING, LEADING, OBSERVING, STANDALONE, STARTING, PAUSED or DOWN
    state: str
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
class ProgramStatus:
    """The status of one program of `labctl run`."""

    name: str
    state: str  # running, paused, killed, exited, or failed: it could not be started
    has_connected: bool  # since it last started
    exit_code: int | None  # -N: it was ended by signal N
    last_line: str | None  # of its standard output
    command: list[str]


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
    # By node, the zxid at which it found that its data differs from the leader's.
    diverged: dict[int, str] = field(default_factory=dict)
    programs: dict[str, ProgramStatus] = field(default_factory=dict)  # by name

    def document(self, console: "Console") -> Json:
        """Return the fields that `up`, `status` and `ls` have in common."""
        fields = dict(vars(self))
        del fields["faults"], fields["diverged"], fields["programs"]
        return {"v": 1, **fields, "nodes": [*map(vars, self.nodes.values())]}
