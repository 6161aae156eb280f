"""Bounding boxes, so that no two labels overlap."""

import math
from typing import NamedTuple
from unicodedata import east_asian_width

_BUCKET_PX = 64  # pixels
_PADDING_PX = 6  # left and right of the text, together


class Box(NamedTuple):
    """A rectangle in pixels; y grows downwards."""

    left: float
    top: float
    right: float
    bottom: float

    def overlaps(self, other: "Box") -> bool:
        """Return whether the two overlap."""
        return (
            self.left < other.right
            and other.left < self.right
            and self.top < other.bottom
            and other.top < self.bottom
        )


class Boxes:
    """The boxes placed so far, indexed by row."""

    def __init__(self) -> None:
        self.rows: dict[int, list[Box]] = {}

    def is_free(self, box: Box) -> bool:
        """Return whether this box overlaps none of the placed ones."""
        nearby = (other for row in _rows(box) for other in self.rows.get(row, ()))
        return not any(box.overlaps(other) for other in nearby)

    def add(self, box: Box) -> None:
        """Record a box as occupied."""
        for row in _rows(box):
            self.rows.setdefault(row, []).append(box)


def _rows(box: Box) -> range:
    return range(int(box.top // _BUCKET_PX), int(box.bottom // _BUCKET_PX) + 1)


def width_of(text: str) -> float:
    """Return the maximum width of 12 px text, including padding."""
    return _PADDING_PX + math.fsum(map(_character_width, text))  # same on every Python


def _character_width(char: str) -> float:
    if east_asian_width(char) in "WF":
        return 12.5
    if char in " ,.·()|Iil":
        return 4.4
    return 8.3 if char.isupper() else 7.6
