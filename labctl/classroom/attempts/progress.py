"""Compares a step's suggested commands with the recorded actions."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from labctl.classroom.scoring.verdicts import is_action
from labctl.events.lab_events import ClientDid, RecipeDone, VerbGiven
from labctl.execution.declaration import Access, names_of
from labctl.pictures.requests import client_of
from node.events import Record

Command = Sequence[str]  # the arguments, starting with `labctl`

_CLIENT_OPERATIONS = ("create", "set", "get", "sync")


class Action(NamedTuple):
    """A command's effect, reduced to what a recording can show."""

    verb: str  # a lab command or a client operation
    values: str = ""  # arguments that may differ between students
    nodes: tuple[int, ...] = ()

    def __str__(self) -> str:
        """Return the action roughly as it was typed."""
        return f"{self.verb} {self.values or ','.join(map(str, self.nodes))}".strip()

    def fulfils(self, expected: "Action") -> bool:
        """Return whether this matches `expected`; a role selector matches any node."""
        same_command = self.verb == expected.verb and self.values == expected.values
        return same_command and expected.nodes in ((), self.nodes)


class Progress(NamedTuple):
    """How far a student has come through a step's commands."""

    remaining: Sequence[Command]  # the commands still to be run
    unexpected: list[Action]  # actions that were not expected at that point


def progress(commands: Sequence[Command], records: Sequence[Record]) -> Progress:
    """Match the commands against the recorded actions, in order."""
    expected = [
        (index, action)
        for index, words in enumerate(commands)
        for action in actions_of(words)
    ]
    unexpected: list[Action] = []
    last = None
    done_count = 0
    for recorded in _recorded_actions(records):
        if expected and recorded.fulfils(expected[0][1]):
            done_count = expected.pop(0)[0] + 1
        elif recorded != last or recorded.verb != "get":  # `call` asks every server
            unexpected.append(recorded)
        last = recorded
    remaining = commands[min(done_count, expected[0][0]) :] if expected else ()
    return Progress(remaining, unexpected)


def actions_of(command: Command) -> list[Action]:
    """Return the actions that a command records; none if it is read-only."""
    _, name, *words = command
    if name in names_of(lambda c: c.takes_requests):
        return [action for line in words for action in _client_actions(line)]
    if name == "recipe":
        lock_variant = "bad" if "--bad" in words else "good"
        return [
            Action(name, f"lock --{lock_variant} --clients {number}")
            for number in _numbers(words)[:1]
        ]
    if name in names_of(lambda c: c.takes_nodes):
        targets = takewhile(lambda word: not word.startswith("--"), words)
        return [Action(name, nodes=tuple(sorted(_numbers(targets))))]
    recorded = names_of(lambda c: c.access is Access.CHANGE and c.reveals_outcome)
    return [Action(name)] if name in recorded else []


def _numbers(words: Iterable[str]) -> list[int]:
    return [int(n) for n in re.findall(r"(?:^|,)n?(\d+)(?=,|$)", ",".join(words))]


def _recorded_actions(records: Sequence[Record]) -> Iterator[Action]:
    node_commands = names_of(lambda command: command.takes_nodes)
    for record in records:
        match record.event:
            case VerbGiven(verb="do", words=words):
                if "--async" in words:
                    yield from _client_actions(words[-1])
            case VerbGiven(verb=verb, nodes=nodes) if is_action(record):
                yield Action(verb, nodes=nodes if verb in node_commands else ())
            case ClientDid(client="async"):
                pass  # its command has been counted
            case ClientDid() as event if not client_of(event):
                yield from _client_actions(f"{event.op} {event.path} {event.value}")
            case RecipeDone(how=how, clients=clients):
                yield Action("recipe", f"lock --{how} --clients {clients}")
            case _:
                pass


def _client_actions(line: str) -> Iterator[Action]:
    name, *words = [word for word in line.split() if not word.startswith("-")] or [""]
    if name in _CLIENT_OPERATIONS:
        yield Action(name, " ".join(words[: 2 if name in ("create", "set") else 1]))
