"""The result of checking a student's file, common to all assignments."""

import shlex
from collections.abc import Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import Any, NamedTuple

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import CodeError
from labctl.web.pictures.client_view.frame import Frame

SEED = 1  # of every lab that plays a check's run, or repeats it
# What a program answered during a check, as JSON.  It is enough to repeat that check
# without the program: see `Track.replay`.
Answers = Mapping[str, Any]


class Status(StrEnum):
    """The outcome of checking a student's file."""

    PASSED = "passed"
    FAILED = "failed"  # a run was found that harms a client
    ERROR = "error"  # the program itself failed
    EMPTY = "empty"  # nothing is written yet


class Step(NamedTuple):
    """One line of a counterexample: a command, or what a client did."""

    action: Text
    remark: Text | None = None  # what came of it
    commands: range = range(0)  # its place in `Failure.commands`


class Call(NamedTuple):
    """The call in the student's code that caused the failure."""

    text: Text  # with its arguments and result
    line: int  # in the student's file; 0 if unknown
    printed: tuple[str, ...] = ()


class Decision(NamedTuple):
    """The answer of a student's rule that caused the failure."""

    call: str  # with its arguments
    answer: str
    effect: Text  # what a server did because of it
    steps: tuple[int, ...]  # in which a server asked for it, from 1


class Messages(NamedTuple):
    """What one server sent and received in an election, or in a term."""

    heading: Text
    start: Text  # the state in which the server began
    lines: tuple[Text, ...]


class ServerCode(NamedTuple):
    """A part of the server that a student's file replaces, and where."""

    part: str  # as in `up --PART FILE`
    nodes: str  # "": all

    def up_options(self, path: str) -> list[str]:
        """Return the arguments of `up` that run the file at `path`."""
        return [f"--{self.part}", f"{self.nodes}={path}" if self.nodes else path]


class Failure(NamedTuple):
    """The reason why a student's file failed its check."""

    kind: str  # a stable word for JSON and tests, such as "lost-write"
    summary: Text  # what a client saw, or how the program failed
    steps: tuple[Step, ...] = ()
    call: Call | None = None
    hint: Text | None = None
    line: int = 0  # where the program failed
    printed: tuple[str, ...] = ()  # before the program failed
    commands: tuple[str, ...] = ()  # repeat the run on a simulated lab; `up` first
    uses_rules: bool = False  # the lab's servers must run the student's file
    replaced: tuple[str, ...] = ()  # its functions that ours stand in for in this run
    setting: Text | None = None  # how this run began, or what came of its mistake
    plan: Any = None  # of a recipe: the steps, to repeat them on real servers
    frames: tuple[Frame, ...] = ()  # of a recipe: the start, each step, and the end
    decision: Decision | None = None  # of rules
    messages: tuple[Messages, ...] = ()  # of an election or replication
    server_code: ServerCode | None = None  # likewise
    step: int = 0  # of `commands`, from 1, in which a server runs the marked line
    sid: int = 0  # that server; 0: any

    @property
    def marked_line(self) -> int:
        """The line of the student's file to show; 0 if there is none."""
        return self.line or (self.call.line if self.call else 0)

    @property
    def runs_on_servers(self) -> bool:
        """Whether the student's code is part of the servers, not of their clients."""
        return self.uses_rules or self.server_code is not None

    @property
    def note(self) -> Text | None:
        """A note on the setting, or naming the functions that ours replaced."""
        if not self.replaced:
            return self.setting
        return Text("rules.replaced", {"names": self.replaced})

    def lab_commands(self, path: str) -> list[list[str]]:
        """Return the commands that repeat this run of the file at `path`."""
        up_command, *commands = map(shlex.split, self.commands)
        up_command += ["--runtime", "sim", "--seed", str(SEED)]
        if self.uses_rules:
            up_command += ["--rules", path]
        if self.server_code is not None:
            up_command += self.server_code.up_options(path)
        return [up_command, *commands]


class Cost(NamedTuple):
    """What a recipe asks of ZooKeeper in one run without faults."""

    clients: int
    requests: int
    wakeups: int  # the most clients that one release or change wakes
    polls: bool  # a waiting client keeps sending requests
    text: Text


class Report(NamedTuple):
    """The result of checking a student's file."""

    status: Status
    written: tuple[str, ...] = ()  # the track's functions that the file fills in
    search_summary: Text | None = None  # how much was explored, for a pass
    failure: Failure | None = None
    answers: Answers = MappingProxyType({})
    stages: tuple[str, ...] = ()  # those of `Track.stages` that the file passes
    cost: Cost | None = None  # of a recipe that passes
    is_confirmed: bool | None = None  # whether real kazoo failed too, if it was asked
    stage_names: tuple[Text, ...] = ()  # of all stages, if they are taken in order
    headline: Text | None = None  # of a pass, if it is not about harm to clients
    next_step: Text | None = None  # a command to try after a pass
    search_seed: int | None = None  # of the failing run, if only a long search has it


def error_report(error: CodeError, written: tuple[str, ...] = ()) -> Report:
    """Return the report for student code that failed with an error."""
    failure = Failure(
        "error", error.message, hint=error.hint, line=error.line, printed=error.printed
    )
    return Report(Status.ERROR, written, failure=failure)
