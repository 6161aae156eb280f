"""Fault commands, which a lab sends to a node's AdminServer.

Each kind of command has a path of its own below `/commands/quorumlab/`: POST a
JSON body to inject, GET to list what is active, DELETE to clear all of it.  A node
takes fault commands only if `quorumlab.lab` names its lab.

Each listed fault has at least `id` (`f1`, or `f1>3` for its part on one link),
`kind`, `detail` and `left_ms` (None: until cleared); a link fault has `to` as well.
A restarted node receives the faults that are still active in the environment variable
QUORUMLAB_FAULTS: `{kind: body}`.
"""

import json
import sys
from collections.abc import Collection, Mapping
from typing import Any, Protocol

TEXT_MAX_CHARS = 100  # characters


class CommandRefused(Exception):
    """An invalid fault command; the message explains why."""


def document(body: bytes) -> Any:
    """Parse a command's JSON body; an empty body counts as `{}`."""
    try:
        return json.loads(body or b"{}")
    except ValueError as error:
        raise CommandRefused(f"this is no JSON: {error}") from None


def fault_name_to_clear(command: Any) -> str | None:
    """Return the name in `{"clear": name}`, or None for any other command."""
    if isinstance(command, dict) and set(command) == {"clear"}:
        return str(command["clear"])
    return None


def checked(command: Any, what: str, fields: Collection[str]) -> dict[str, Any]:
    """Check that the command is a JSON object with only these fields; return it."""
    if not isinstance(command, dict):
        raise CommandRefused(f"{what} is a JSON object")
    unknown_keys = set(command) - set(fields)
    if unknown_keys:
        raise CommandRefused(f"{what} has no {', '.join(sorted(unknown_keys))}")
    return command


def number(command: dict[str, Any], key: str, maximum: int, minimum: int = 0) -> int:
    """Return a numeric field of the command, or 0 if it is missing."""
    value = command.get(key) or 0
    if type(value) is not int or not minimum <= value <= maximum:
        raise CommandRefused(
            f"{key} {value!r} is no number from {minimum} to {maximum}"
        )
    return value


def text(command: dict[str, Any], key: str, default: str = "") -> str:
    """Return a string field of the command, checking its length."""
    value = str(command.get(key) or default)
    if len(value) > TEXT_MAX_CHARS:
        raise CommandRefused(f"{key} has at most {TEXT_MAX_CHARS} characters")
    return value


class CommandHandler(Protocol):
    """Handles one kind of fault command."""

    def handle(self, body: bytes) -> Any:
        """Apply a JSON command, or raise CommandRefused and change nothing."""

    def clear(self) -> None:
        """Clear all faults of this kind."""

    def list_active(self) -> Any:
        """Return the active faults as JSON values."""


class AllCommands:
    """Sets, lists or clears faults of all kinds at once."""

    def __init__(self, handlers: Mapping[str, CommandHandler]) -> None:
        self.handlers = handlers

    def handle(self, body: bytes) -> Any:
        """Apply `{kind: body}` in order, stopping at the first invalid command."""
        try:
            request = dict(document(body))
        except (ValueError, TypeError) as error:
            raise CommandRefused(f"this is no JSON object: {error}") from None
        unknown_keys = set(request) - set(self.handlers)
        if unknown_keys:
            raise CommandRefused(
                f"no such fault commands: {', '.join(sorted(unknown_keys))}"
            )
        for kind, command in request.items():
            self.handlers[kind].handle(json.dumps(command).encode())
        return self.list_active()

    def clear(self) -> None:
        """Clear all faults."""
        for handler in self.handlers.values():
            handler.clear()

    def list_active(self) -> dict[str, Any]:
        """Return the active faults by kind."""
        return {kind: handler.list_active() for kind, handler in self.handlers.items()}


def restore(handlers: Mapping[str, CommandHandler], commands: str) -> None:
    """Set the faults that were active before a restart; print errors to stderr."""
    if not commands or not handlers:
        return
    try:
        AllCommands(handlers).handle(commands.encode())
    except CommandRefused as refused:
        sys.stderr.write(f"QUORUMLAB_FAULTS: {refused}\n")
