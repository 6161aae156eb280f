"""Encodes a run as a URL fragment: `seed=7&do=up&do=kill+leader`.

A link is untrusted input. It may hold only a limited number of commands that act on a
lab. `in=` after a command is that command's standard input.
`events=` is a digest of the run's events, which reveals a replay that differs.
"""

import re
import shlex
from typing import NamedTuple
from urllib.parse import parse_qsl, urlencode

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.quoting import join_command
from labctl.core.execution import parser

SEED = 7
COMMANDS_MAX = 200
LENGTH_MAX = 16_000  # characters
_CONTROL_CHAR_PATTERN = re.compile(r"[\0-\x1f]")


class Command(NamedTuple):
    """A command's arguments and standard input."""

    args: tuple[str, ...]
    stdin: str = ""


class Link(NamedTuple):
    """Everything needed to repeat a run."""

    seed: int = SEED
    commands: tuple[Command, ...] = ()
    origin_ms: float = 0.0  # where its clock starts, if an exercise has set that
    events_digest: str = ""

    def __str__(self) -> str:
        fields = [("seed", str(self.seed))]
        if self.origin_ms:
            fields.append(("clock", str(self.origin_ms)))
        for args, stdin in self.commands:
            fields.append(("do", join_command(args)))
            if stdin:
                fields.append(("in", stdin))
        if self.events_digest:
            fields.append(("events", self.events_digest))
        return urlencode(fields, safe="/,")


def parse(fragment: str) -> Link:
    """Parse a URL fragment; LabError if it is invalid or not allowed."""
    fields = parse_qsl(fragment[:LENGTH_MAX])
    count = sum(name == "do" for name, _ in fields)
    if len(fragment) > LENGTH_MAX or count > COMMANDS_MAX:
        raise LabError.of(
            "site.link.long", USAGE, verbs=COMMANDS_MAX, length=LENGTH_MAX
        )
    seed = SEED
    origin_ms = 0.0
    events_digest = ""
    commands: list[Command] = []
    for name, value in fields:
        if name == "seed" and re.fullmatch(r"-?[0-9]{1,20}", value):
            seed = int(value)
        elif name == "clock" and re.fullmatch(r"[0-9]{1,13}(\.[0-9]+)?", value):
            origin_ms = float(value)
        elif name == "events" and re.fullmatch(r"[0-9a-f]{8}", value):
            events_digest = value
        elif name == "do":
            commands.append(Command(_checked_args(value)))
        elif name == "in" and commands:
            commands[-1] = commands[-1]._replace(stdin=value)
        else:
            raise _invalid_link_error(f"{name}={value}")
    return Link(seed, tuple(commands), origin_ms, events_digest)


def _checked_args(line: str) -> tuple[str, ...]:
    try:
        invocation = parser.parse(shlex.split(line))
    except (ValueError, LabError):
        raise _invalid_link_error(line) from None
    command = invocation.command
    if invocation.wants_help or not command or not command.scriptable:
        raise _invalid_link_error(line)
    leaves_sandbox = invocation.shared.lab or command.needs_machine(invocation.values)
    if leaves_sandbox or _CONTROL_CHAR_PATTERN.search(" ".join(invocation.args)):
        raise _invalid_link_error(line)
    return tuple(invocation.args)


def _invalid_link_error(part: str) -> LabError:
    return LabError.of("site.link.bad", USAGE, part=repr(part[:60]))
