"""A row of the default narration, which several servers may share."""

from typing import NamedTuple

from labctl.base.console.line import STORY, Line
from labctl.base.i18n.text import Text


class Row(NamedTuple):
    """One line of the summary: what some servers did, and why."""

    at_ms: float
    nodes: tuple[int, ...]  # empty: the lab
    what: Text
    why: Text | None
    event: object = None  # as in `Line`; of the first server, if there are several

    @property
    def line(self) -> Line:
        """The row as a narration line, in the plural if it has several servers."""
        what, why = self.what, self.why
        if len(self.nodes) > 1:
            what = what.variant("{}.many") or what
            why = why and (why.variant("{}.many") or why)
        return Line(self.at_ms, None, STORY, what, why)
