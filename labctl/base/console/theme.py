"""The look of each role: the only place that names a colour.

Green is good, red is bad, yellow needs attention, cyan is something to type, and grey
can be skipped. A symbol or a word always says the same as the colour.
"""

from collections.abc import Mapping
from enum import Enum

from labctl.base.i18n.markup import COMMAND, STRONG

NOTE = "note"
GOOD = "good"
BAD = "bad"
ATTENTION = "attention"
NAME = "name"  # of a setting

THEME: Mapping[str, str] = {
    "": "",
    STRONG: "bold",
    COMMAND: "cyan",
    NOTE: "dim",
    GOOD: "bold green",
    BAD: "bold red",
    ATTENTION: "yellow",
    NAME: "blue",
    # The states have Okabe and Ito's palette, for every kind of colour vision.
    "LOOKING": "bold #E69F00",
    "STARTING": "bold #E69F00",
    "FOLLOWING": "bold #56B4E9",
    "LEADING": "bold #009E73",
    "OBSERVING": "bold #0072B2",
    "STANDALONE": "bold #D55E00",
    "DOWN": "bold #D55E00",
    "PAUSED": "bold #CC79A7",
}
# A page or a notebook has only a terminal's eight colours.
PAGE_THEME: Mapping[str, str] = {
    **THEME,
    "LOOKING": "bold yellow",
    "STARTING": "bold yellow",
    "FOLLOWING": "bold blue",
    "LEADING": "bold green",
    "OBSERVING": "bold blue",
    "STANDALONE": "bold red",
    "DOWN": "bold red",
    "PAUSED": "bold magenta",
}


class Mark(Enum):
    """The symbol before a result or an item: its glyph, its role, and its text's."""

    GOOD = "✓", GOOD, ""
    BAD = "✗", BAD, STRONG
    WARNING = "!", ATTENTION, ""
    CURRENT = "→", STRONG, STRONG
    PENDING = "·", NOTE, NOTE
    NONE = " ", STRONG, ""

    def __init__(self, glyph: str, role: str, text_role: str) -> None:
        self.glyph = glyph
        self.role = role
        self.text_role = text_role

    @classmethod
    def of(cls, is_good: bool) -> "Mark":  # noqa: FBT001  (the value, not a mode)
        """Return the tick or the cross."""
        return cls.GOOD if is_good else cls.BAD
