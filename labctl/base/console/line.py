"""One line of narration: when, who, what happened, and why."""

from enum import Enum, auto
from typing import NamedTuple

from labctl.base.i18n.text import Text
from node.wording import line as wording

BRIEF = "brief"
STORY = "story"
PROTOCOL = "protocol"
WIRE = "wire"
LEVELS = (BRIEF, STORY, PROTOCOL, WIRE)  # each level includes the levels before it


class Action(Enum):
    """A step that a command narrates itself, without waiting for a record."""

    KILL = auto()
    STOP = auto()
    MARK_DOWN = auto()  # without a signal: the server has exited, or is out of reach
    PAUSE = auto()
    RESUME = auto()
    ADD = auto()
    SKIP = auto()  # the server is in the requested state already
    SET_FAULT = auto()
    HEAL_FAULT = auto()
    HEAL_LINKS = auto()


class Line(NamedTuple):
    """A narration line with its time and node."""

    at_ms: float
    node: int | None  # None: the lab itself
    level: str
    what: Text
    why: Text | None
    java: tuple[wording.Line, ...] = ()  # what ZooKeeper would have logged
    bare: bool = False  # show only the Java log lines
    below: tuple[str, ...] = ()
    turning: bool = False
    routine: bool = False  # the summary gives this step no row
    event: object = None  # the recorded event or the `Action` that is narrated
    client: str = ""  # the short name of the session that the event is about

    @property
    def who(self) -> str:
        """The node's name, such as n1; empty for the lab."""
        return "" if self.node is None else f"n{self.node}"

    @property
    def selector(self) -> str:
        """The client as commands take it, such as client:A; empty if there is none."""
        return self.client and f"client:{self.client}"

    def is_shown_at(self, level: str) -> bool:
        """Whether the line is shown at this verbosity level."""
        if level == BRIEF:
            return self.turning
        return LEVELS.index(self.level) <= LEVELS.index(level)
