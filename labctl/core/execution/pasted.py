"""Repairs a command line that was pasted from a page, a slide or a chat."""

import os
import re
import unicodedata
from collections.abc import Sequence

from labctl.core.execution.parser import try_tokenize

_CLOSING_QUOTES = {"“": "”", "‘": "’"}
_PASTED_DASHES = re.compile(r"^[—–][—–-]?")  # what word processors make of `--`


def repair(args: Sequence[str]) -> list[str]:
    """Strip a pasted shell prompt; fix curly quotes, dashes and full-width spaces.

    A znode's data, a student's name and other free values stay as they were given.
    """
    pending = list(args)
    repaired: list[str] = []
    while pending:
        arg = pending.pop(0)
        if not repaired and arg in ("$", "labctl"):
            continue
        if arg.isascii() or _is_file(arg) or _is_request_data(repaired):
            repaired.append(arg)
        elif length := _quoted_length(arg, pending):
            repaired.append(" ".join([arg, *pending[:length]])[1:-1])
            del pending[:length]
        elif _is_free_value(repaired) or _has_free_value(arg, repaired):
            repaired.append(arg)
        elif (pieces := _split_arg(arg)) != [arg]:
            pending[:0] = pieces
        elif arg.endswith(_CLOSING_QUOTES.get(arg[0], " ")):
            repaired.append(arg[1:-1])
        else:
            repaired.append(_repair_dashes(arg, repaired))
    return repaired


def _is_file(arg: str) -> bool:
    return os.path.exists(arg)  # noqa: PTH110  (it never raises)


def _quoted_length(arg: str, rest: list[str]) -> int:
    """Return how many more words belong to a curly quote that the shell has split."""
    closing = _CLOSING_QUOTES.get(arg[0])
    if closing is None or arg.endswith(closing):
        return 0
    return next((n for n, word in enumerate(rest, 1) if word.endswith(closing)), 0)


def _is_request_data(before: list[str]) -> bool:
    """Return whether the next word continues an unquoted request: `do set /a …`."""
    invocation = try_tokenize(before)
    if not (invocation and invocation.command and invocation.command.takes_requests):
        return False
    return any(
        param.positional and " " not in invocation.words[position]
        for position, param in invocation.owners.items()
    )


def _is_free_value(before: list[str]) -> bool:
    """Return whether the next word is the value of an option that takes any text."""
    invocation = try_tokenize([*before, "value"])
    param = invocation and invocation.owners.get(len(invocation.words) - 1)
    if not param or param.positional:
        return False
    return param.type is str and not param.known_values


def _has_free_value(arg: str, before: list[str]) -> bool:
    """Return whether the word is such an option with its value: `--student=…`."""
    flag, equals, _ = arg.partition("=")
    return bool(equals) and flag.startswith("--") and _is_free_value([*before, flag])


def _repair_dashes(arg: str, before: list[str]) -> str:
    """Turn `—json` into `--json`, if the command takes that option at this position."""
    option = _PASTED_DASHES.sub("--", arg)
    invocation = None if "--" in before else try_tokenize(before)
    is_option = invocation and option.partition("=")[0] in invocation.flags
    return option if is_option else arg


def _split_arg(arg: str) -> list[str]:
    """Split an argument at Unicode spaces, unless it is quoted or Chinese text."""
    is_text = not unicodedata.normalize("NFKC", re.sub("[“”‘’]", "", arg)).isascii()
    return [arg] if is_text or " " in arg else arg.split()
