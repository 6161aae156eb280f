"""Node states as a symbol plus a word, never colour alone; with ASCII fallbacks."""

import re
from collections.abc import Mapping

GLYPHS: Mapping[str, str] = {
    "LOOKING": "?",
    "FOLLOWING": "●",
    "LEADING": "▲",
    "OBSERVING": "◇",
    "STANDALONE": "!",
    "DOWN": "✕",
    "PAUSED": "❚",
    "STARTING": "?",
}

_TO_ASCII = str.maketrans(
    {
        "●": "F",
        "▲": "L",
        "◇": "O",
        "✕": "x",
        "❚": "=",
        "→": "->",
        "←": "<-",
        "·": "-",
        "…": "...",
        "✓": "ok",
        "✗": "x",
        "│": "|",
        "⊘": "#",
        "↔": "<->",
        "─": ".",
        "┊": "|",
        "█": "#",
        "━": "#",
        "›": ">",
        "±": "+-",
        "×": "x",
    }
)


# Control characters, except tabs and line ends.
CONTROL_CHARS = re.compile(r"(?!\r\n)[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def escape_controls(text: str) -> str:
    """Return the text with control characters written as in a Python string."""
    return CONTROL_CHARS.sub(lambda match: one_line(match[0]), text)


def one_line(text: str) -> str:
    """Return the text with all unprintable characters escaped, even line ends."""
    return "".join(char if char.isprintable() else repr(char)[1:-1] for char in text)


def ascii_only(text: str) -> str:
    """Return the text with its glyphs in ASCII."""
    return text.translate(_TO_ASCII)


def state_label(state: str) -> str:
    """Return the symbol and the label for a node state."""
    return f"{GLYPHS.get(state, '?')} {state}"
