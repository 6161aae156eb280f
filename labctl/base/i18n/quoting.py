"""Quote commands so that bash, PowerShell and cmd all parse them alike."""

import os
import re
import shlex
from collections.abc import Iterable

_BARE_ARG_PATTERN = re.compile(r"[\w.,:/=+±…-]+")
# What double quotes keep as it is in all three; a \ unless one of these follows it.
_DOUBLE_QUOTABLE_PATTERN = re.compile(r'(?:[^"$`!\\]|\\(?!["$`\\]|$))*')


def join_command(args: Iterable[object]) -> str:
    """Join arguments into a command line, quoted where necessary."""
    return " ".join(_quote(str(arg)) for arg in args)


def requote(line: str) -> str:
    """Convert a bash command line into one that all three shells accept."""
    try:
        return join_command(shlex.split(line))
    except ValueError:  # a quote is left open: its author will see it as it is
        return line


def lab_option(name: str) -> str:
    """Return the `--lab` option that selects this lab, if a command needs one."""
    implied_name = os.environ.get("LABCTL_LAB") or "default"
    return "" if name == implied_name else f" --lab {_quote(name)}"


def _quote(arg: str) -> str:
    if _BARE_ARG_PATTERN.fullmatch(arg):
        return arg
    return f'"{arg}"' if _DOUBLE_QUOTABLE_PATTERN.fullmatch(arg) else shlex.quote(arg)
