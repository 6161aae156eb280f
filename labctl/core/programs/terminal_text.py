"""Turns a line of a program's output into the text that a terminal would show."""

import re

# The forms of ECMA-48; the last one may be cut off by the end of the text.
_ESCAPE_SEQUENCE = re.compile(
    r"""
    (?:\x1b\[|\x9b) [0-?]* [ -/]* (?:[@-~]|$)       # colours, the cursor
    | \x1b[]PX^_] [^\x07\x1b]* (?:\x07|\x1b\\)?     # titles, links
    | \x1b [ -/]* [0-~]?                            # character sets
    """,
    re.VERBOSE,
)
_INVISIBLE = re.compile(r"[\x00-\x07\x0a-\x0c\x0e-\x1f\x7f-\x9f]")


def plain(line: bytes) -> str:
    """Return a line without its escape sequences and control characters, except tabs.

    Of a line that is drawn again after a carriage return, the last version counts.
    """
    text = _ESCAPE_SEQUENCE.sub("", line.decode("utf-8", "replace"))
    text = _INVISIBLE.sub("", text).rstrip("\r").rpartition("\r")[2]
    kept, *after_backspaces = text.split("\b")
    for piece in after_backspaces:
        kept = kept[:-1] + piece
    return kept
