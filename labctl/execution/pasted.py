"""Repairs a command line that was pasted from a page, a slide or a chat."""

import os
import re
import unicodedata
from collections.abc import Sequence

_CLOSING_QUOTES = {"“": "”", "‘": "’"}


def repair(args: Sequence[str]) -> list[str]:
    """Strip a pasted shell prompt, and fix curly quotes and full-width spaces."""
    pending = [piece for arg in args for piece in _split_arg(arg)]
    for prefix in ("$", "labctl"):
        if pending[:1] == [prefix]:
            del pending[0]
    repaired_args = []
    while pending:
        closing = _CLOSING_QUOTES.get(pending[0][:1])
        ends = [n for n, arg in enumerate(pending) if closing and arg.endswith(closing)]
        if ends and not os.path.exists(pending[0]):  # noqa: PTH110  (it never raises)
            repaired_args.append(" ".join(pending[: ends[0] + 1])[1:-1])
            del pending[: ends[0] + 1]
        else:
            repaired_args.append(pending.pop(0))
    return repaired_args


def _split_arg(arg: str) -> list[str]:
    """Split an argument at Unicode spaces, unless it looks like data or a file name."""
    if arg.isascii() or " " in arg or os.path.exists(arg):  # noqa: PTH110
        return [arg]
    is_text = not unicodedata.normalize("NFKC", re.sub("[“”‘’]", "", arg)).isascii()
    return [arg] if is_text else arg.split()
