"""A warning with its evidence, its consequences and its repair."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.base.console.printer import Printer
from labctl.base.i18n.text import Text


class Remark(NamedTuple):
    """Something that is wrong, such as a line of a server's file."""

    problem: Text
    evidence: Sequence[Text] = ()
    why: Sequence[Text] = ()  # it matters
    repair: Text | None = None

    def show(self, console: Printer) -> None:
        """Print the warning, and the rest under its text."""
        console.warning(self.problem)
        for line in self.evidence:
            console.print(line)
        for reason in self.why:
            console.field("why", reason)
        if self.repair:
            console.field("repair", self.repair)

    def texts(self) -> Iterator[Text]:
        """Yield its sentences in the order in which they are shown."""
        return filter(None, (self.problem, *self.evidence, *self.why, self.repair))
