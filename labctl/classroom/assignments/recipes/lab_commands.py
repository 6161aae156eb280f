"""Turns a run into the labctl commands that repeat it on three simulated servers."""

import shlex
from collections.abc import Sequence

from labctl.classroom.assignments.recipes.actions import REQUEST
from labctl.classroom.assignments.recipes.constants import SETUP_COMMAND
from labctl.classroom.assignments.recipes.scenarios import Scenario
from labctl.classroom.assignments.recipes.story import FAIL_REQUEST, LOSE_REQUEST
from labctl.classroom.assignments.recipes.world import (
    CATCH_UP,
    CRASH,
    DISCONNECT,
    EXPIRE,
    LAG,
    LOSE_REPLY,
    RunStep,
)
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL, Command

_COMMAND_BY_OP = {"children": "ls"}
_LOSS_KINDS = {LOSE_REQUEST: "request", LOSE_REPLY: "reply"}
_LAGGING_NODE = "follower:1"


def lab_commands(
    scenario: Scenario, story: Sequence[RunStep]
) -> tuple[tuple[str, ...], list[range]]:
    """Return the commands that replay a story, `up` first, and each step's range.

    Some of the commands may exit non-zero.
    """
    requests = [_quoted(_format_request(command)) for command in scenario.setup]
    lagging = {step.name for step in story if step.move == LAG}
    script = _Script(lagging)
    if lagging:  # the held follower must stay in the ensemble, and the admin off it
        requests.insert(0, "--node leader")
    up = "up --patient" if lagging else "up"
    script.commands += [up, " ".join([*SETUP_COMMAND, *requests])]
    script.connect_lagging_clients()
    ranges = []
    for step in story:
        start = len(script.commands)
        script.add(step)
        ranges.append(range(start, len(script.commands)))
    return tuple(script.commands), ranges


class _Script:
    def __init__(self, lagging: set[str]) -> None:
        self.commands: list[str] = []
        self._lagging = lagging
        self._connected: set[str] = set()  # a session begins with its first request
        self._is_holding = False

    def connect_lagging_clients(self) -> None:
        """Open their sessions now: that is a write, which a held follower cannot do."""
        for name in sorted(self._lagging):
            self._send(name, Command("exists", "/"))

    def add(self, step: RunStep) -> None:
        name, command = step.name, step.action.command
        if self._is_holding and name in self._lagging and _ends_lag(step):
            self.commands.append("heal --all")
            self._is_holding = False
        if step.move == LAG:
            self.commands.append(f'hold "leader->{_LAGGING_NODE}"')
            self._is_holding = True
        elif step.move == DISCONNECT and name in self._connected:
            self.commands.append(f"disconnect client:{name}")
        elif step.move in (EXPIRE, CRASH) and name in self._connected:
            self.commands.append(f"expire client:{name}")
            self._connected.discard(name)
        elif command and step.action.kind == REQUEST and step.move != FAIL_REQUEST:
            if loss := _LOSS_KINDS.get(step.move):
                self.commands.append(f"cut clients --lose {loss} --op {command.kind}")
            self._send(name, command)

    def _send(self, name: str, command: Command) -> None:
        node = ""
        if self._lagging:
            node = f" --node {_LAGGING_NODE if name in self._lagging else 'leader'}"
        self.commands.append(
            f"do --client {name}{node} {_quoted(_format_request(command))}"
        )
        self._connected.add(name)


def _ends_lag(step: RunStep) -> bool:
    if step.move == FAIL_REQUEST:  # it never reaches a server
        return False
    command = step.action.command
    if command is not None and (command.writes or command.kind == "sync"):
        return True
    return step.move in (CATCH_UP, DISCONNECT, LOSE_REQUEST, EXPIRE, CRASH)


def _format_request(command: Command) -> str:
    """Return a request in the syntax of `labctl do`."""
    if command.kind == "multi":
        return shlex.join(["multi", *map(_format_request, command.parts)])
    words = [_COMMAND_BY_OP.get(command.kind, command.kind)]
    flags = {
        "-e": command.flags & EPHEMERAL,
        "-s": command.flags & SEQUENTIAL,
        "-w": command.watch,
    }
    words += [flag for flag, is_set in flags.items() if is_set]
    words.append(command.path)
    if command.data or command.kind == "set":
        words.append(command.data)
    if command.version != -1:
        words += ["-v", str(command.version)]
    return shlex.join(words)


def _quoted(line: str) -> str:
    """Quote a request for a shell, in double quotes where that is enough."""
    return shlex.quote(line) if set(line) & set('"\\$`!') else f'"{line}"'
