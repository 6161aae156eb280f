"""One line of narration: when, who, what happened, and why."""

from typing import NamedTuple

from labctl.i18n.text import Text
from node.wording import line as wording

BRIEF = "brief"
STORY = "story"
PROTOCOL = "protocol"
WIRE = "wire"
LEVELS = (BRIEF, STORY, PROTOCOL, WIRE)  # each shows all that those before it show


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

    @property
    def who(self) -> str:
        """The node's name, such as n1; empty for the lab."""
        return "" if self.node is None else f"n{self.node}"

    def is_shown_at(self, level: str) -> bool:
        """Whether the line is shown at this verbosity level."""
        if level == BRIEF:
            return self.turning
        return LEVELS.index(self.level) <= LEVELS.index(level)
