"""The little markup that a text of the catalog may have.

    `labctl why`   something to type; it is never wrapped
    **n3**         the words that matter most
    ``             a backtick
    ▲ LEADING      a state's symbol, with the word after it

Only templates are parsed. A parameter, which may be a user's text, never is.
"""

import re
from functools import cache
from typing import NamedTuple

COMMAND = "command"
STRONG = "strong"
STATE_OF_SYMBOL = {
    "?": "LOOKING",
    "●": "FOLLOWING",
    "▲": "LEADING",
    "◇": "OBSERVING",
    "!": "STANDALONE",
    "✕": "DOWN",
    "❚": "PAUSED",
}

_MARKUP = r"(``|`|\*\*|[●▲◇✕❚](?: \w+)?|\? LOOKING|\?(?= →)|! STANDALONE)"
_DELIMITERS = {"`": COMMAND, "**": STRONG}


class Piece(NamedTuple):
    """A part of a text, and what it is; the console's theme has a look for each."""

    text: str
    role: str = ""


def without_markup(template: str) -> str:
    """Return a template's words."""
    if "`" not in template and "**" not in template:
        return template
    return "".join(piece.text for piece in parse_markup(template))


@cache
def parse_markup(template: str) -> tuple[Piece, ...]:
    """Split a template where its role changes; ValueError if markup is left open."""
    pieces = []
    role = ""
    for position, part in enumerate(re.split(_MARKUP, template)):
        if position % 2 == 0:
            pieces.append(Piece(part, role))
        elif part == "``":
            pieces.append(Piece("`", role))
        elif part in _DELIMITERS:
            role = "" if role == _DELIMITERS[part] else _DELIMITERS[part]
        else:
            pieces.append(Piece(part, role or STATE_OF_SYMBOL[part[0]]))
    if role:
        raise ValueError(f"markup is left open in {template!r}")
    return tuple(piece for piece in pieces if piece.text)
