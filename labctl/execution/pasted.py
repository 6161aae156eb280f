"""Repairs a command line that was pasted from a page, a slide or a chat."""

import os
import re
import unicodedata
from collections.abc import Sequence

from labctl.errors import LabError
from labctl.execution.parser import Invocation, tokenize

_CLOSING_QUOTES = {"“": "”", "‘": "’"}
_PASTED_DASHES = re.compile(r"^[—–][—–-]?")  # what word processors make of `--`


def repair(args: Sequence[str]) -> list[str]:
    """Strip a pasted shell prompt; fix curly quotes, dashes and full-width spaces."""
    pending = [piece for arg in args for piece in _split_arg(arg)]
    for prefix in ("$", "labctl"):
        if pending[:1] == [prefix]:
            del pending[0]
    repaired_args: list[str] = []
    while pending:
        closing = _CLOSING_QUOTES.get(pending[0][:1])
        ends = [n for n, arg in enumerate(pending) if closing and arg.endswith(closing)]
        if ends and not os.path.exists(pending[0]):  # noqa: PTH110  (it never raises)
            repaired_args.append(" ".join(pending[: ends[0] + 1])[1:-1])
            del pending[: ends[0] + 1]
        else:
            repaired_args.append(_repair_dashes(pending.pop(0), repaired_args))
    return repaired_args


def _repair_dashes(arg: str, before: list[str]) -> str:
    """Turn `—json` into `--json`, if the command takes that option at this position."""
    option = _PASTED_DASHES.sub("--", arg)
    if option == arg or "--" in before or os.path.exists(arg):  # noqa: PTH110
        return arg
    invocation = Invocation(before)
    try:
        tokenize(invocation)
    except LabError:  # for example, the previous option still needs its value
        return arg
    if invocation.command and invocation.command.takes_requests:
        for position, param in invocation.owners.items():
            if param.positional and " " not in invocation.words[position]:
                return arg  # data of an unquoted request: `do set /a —json`
    return option if option.partition("=")[0] in invocation.flags else arg


def _split_arg(arg: str) -> list[str]:
    """Split an argument at Unicode spaces, unless it looks like data or a file name."""
    if arg.isascii() or " " in arg or os.path.exists(arg):  # noqa: PTH110
        return [arg]
    is_text = not unicodedata.normalize("NFKC", re.sub("[“”‘’]", "", arg)).isascii()
    return [arg] if is_text else arg.split()
