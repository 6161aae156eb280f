"""Reads a stored command with the parser that ran it.

A command is stored as a command line: in a simulated lab's script, in an attempt's
journal, in a recording (`VerbGiven.args`) and in an exercise file. Code that asks what
one of them does reads its `Invocation`, so every spelling gives the same answer.
"""

from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from typing import Any

from labctl.base.errors import LabError
from labctl.core.execution.parser import Invocation, parse, tokenize


def invocation_of(args: Sequence[str]) -> Invocation:
    """Return the parsed command, which is shared and must not be changed.

    A stored command may be invalid: cut short, edited, or from another release. It then
    has no `values`, and no `command` either if the name is unknown.
    """
    return _invocation_of(tuple(args))


def shell_invocation(words: Sequence[str]) -> Invocation:
    """The same for a line that starts with its program; only labctl has a command."""
    if words and words[0] == "labctl":
        return invocation_of(words[1:])
    return Invocation(list(words))


def essence(invocation: Invocation) -> tuple[str, dict[str, Any]]:
    """Return what two spellings of the same command have in common."""
    return invocation.name, invocation.values


def without_private_words(args: Sequence[str]) -> tuple[str, ...]:
    """Return a command line with one `…` in place of what may hold a password."""
    invocation = invocation_of(args)
    owners = invocation.owners.items()
    private = [position for position, param in owners if param.traits.is_private]
    if not private:
        return tuple(args)
    return (*invocation.name.split(), *invocation.words[: min(private)], "…")


@lru_cache(maxsize=1024)  # every command has all earlier ones read again
def _invocation_of(args: tuple[str, ...]) -> Invocation:
    try:
        return parse(args)
    except LabError:
        incomplete = Invocation(list(args))
        with suppress(LabError):
            tokenize(incomplete)
        return incomplete
