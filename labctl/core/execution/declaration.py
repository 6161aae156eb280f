"""`@command` declares a command: its handler, its parameters and its traits.

The outer layers pass their commands to `register`; everything that needs to know which
commands exist calls `all_commands`.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property
from typing import Annotated, Any, Literal

import typer

from labctl.base.console.results import Result
from labctl.core.execution.params import Param
from labctl.core.execution.typer_adapter import param_of, params_of

# Takes a Context. One that only narrates returns its exit code, or None for 0.
Handler = Callable[..., Result | int | None]

# The sections of the help, in order.
TOPICS = ("lifecycle", "faults", "inspect", "stepping", "clients", "learn", "admin")
TOPIC_ALIASES = {
    "life": "lifecycle",
    "break": "faults",
    "see": "inspect",
    "time": "stepping",
    "data": "clients",
}
_COMMANDS: dict[str, "Command"] = {}  # by name, such as "kill" and "ex start"


class Access(Enum):
    """The lab access that a command needs, which decides how a simulation runs it."""

    NONE = auto()  # no lab at all
    RECORDING = auto()  # only what was recorded
    STATUS = auto()  # the servers' status, which a simulated lab has cached
    QUERY = auto()  # running servers, which it leaves unchanged
    CHANGE = auto()  # running servers, which it changes
    REWIND = auto()  # the script of a simulated lab


@dataclass(frozen=True, kw_only=True)
class Command:
    """A declared command. Its summary is the text `help.NAME` in i18n/help.txt."""

    example: str  # a whole command line
    topic: str = ""  # one of TOPICS; a subcommand has none
    access: Access = Access.NONE
    common: int = 0  # its place among the commands that `--help` shows first
    learning: int = 0  # the same, among the ways into learning
    json: bool = True  # False: it is interactive, and refuses --json
    real_only: bool = False  # it cannot run in the simulator
    # Given its values: whether it needs a real machine, which a browser is not.
    needs_machine: Callable[[Mapping[str, Any]], object] = lambda _values: False
    # One pattern for each argument with which the live page may run it.
    page_args: tuple[str, ...] | None = None
    unattended: bool = True  # False: it may write files or never end
    reveals_outcome: bool = True  # a prediction that follows it is too late
    takes_nodes: bool = False  # it acts on the nodes that its arguments select
    takes_links: bool = False  # its arguments select links, or groups of nodes
    takes_requests: bool = False  # its arguments are a client's requests
    creates_lab: bool = False
    removes_lab: bool = False
    locks_attempt: bool = False  # it reads the student's attempt, and may add to it
    needs_one_of: tuple[str, ...] = ()  # flags, for the usage line; the handler checks
    suggested_for: tuple[str, ...] = ()  # what other tools call it
    # How `grade --rerun` repeats it: as it was given, from its events, or not at all.
    rerun: Literal["given", "events", "never"] = "given"
    name: str = ""
    handler: Handler | None = None  # a group of subcommands has none
    guide: Handler | None = None  # of a group that a person types alone at a terminal

    @cached_property
    def params(self) -> list[Param]:
        """The command's own arguments and options."""
        params = params_of(self.handler) if self.handler else []
        own_flags = {flag for param in params for flag in param.flags}
        if self.json and "--format" not in own_flags:
            aliases = () if "-o" in own_flags else ("--output", "-o")
            option = typer.Option("--format", *aliases, metavar="text|json")
            params.append(param_of("format", Annotated[str, option], "text"))
        if "--json" not in own_flags:
            option = typer.Option("--json", hidden=not self.json)
            params.append(param_of("json", Annotated[bool, option], default=False))
        return params

    @property
    def help_key(self) -> str:
        """The catalog key of the command's help summary."""
        return f"help.{self.name.replace(' ', '.')}"

    @property
    def changes_lab(self) -> bool:
        """Whether the command can change the lab and add to its recording."""
        return self.access in (Access.CHANGE, Access.REWIND)

    @property
    def scriptable(self) -> bool:
        """Whether the command may appear in a simulation script or a shared link."""
        return self.access in (Access.QUERY, Access.CHANGE) and not self.real_only


def command(example: str, **traits: Any) -> Callable[[Handler], Command]:
    """Turn the decorated function into a command; `traits` are fields of `Command`.

    The command is named after the function, unless `name` is given.
    """

    def declare(handler: Handler) -> Command:
        all_traits = {"name": handler.__name__, **traits}
        return Command(example=example, handler=handler, **all_traits)

    return declare


def register(objects: Iterable[object]) -> None:
    """Make the commands among these objects available; repeating it is harmless."""
    for candidate in objects:
        if isinstance(candidate, Command):
            first = _COMMANDS.setdefault(candidate.name, candidate)
            assert first is candidate, f"{candidate.name} is declared twice"


def all_commands() -> dict[str, Command]:
    """Return every registered command by its name."""
    assert _COMMANDS, "an entry point must call labctl.cli.commands.load() first"
    return _COMMANDS


def names_of(has_trait: Callable[[Command], bool]) -> set[str]:
    """Return the names of the commands for which the predicate is true."""
    return {name for name, candidate in all_commands().items() if has_trait(candidate)}


def subcommands(group: str = "") -> dict[str, Command]:
    """Return the commands of a group, or the top-level ones, by their last word."""
    return {
        name.rpartition(" ")[2]: candidate
        for name, candidate in all_commands().items()
        if name.rpartition(" ")[0] == group
    }
