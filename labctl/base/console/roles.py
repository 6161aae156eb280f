"""The kinds of line that a caller can mute, where its users have no use for them."""

from enum import Enum, auto


class Role(Enum):
    """What a line is for."""

    NEXT_STEP = auto()  # what to type next
    CONNECTION = auto()  # where a lab runs, and how a client connects to it
    LEGEND = auto()  # what the words of a table mean
    BACKGROUND = auto()  # what a command sets up or keeps, and other ways to use it
