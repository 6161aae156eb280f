"""One run that a student's part of the server must survive.

A scenario needs only what its stage and the earlier ones have introduced. Submissions
store the code's actions under its name, so a released scenario must not change, or
its submissions are no longer confirmed.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from labctl.classroom.assignments.staged.lab import CodeLab

MEET_ZOOKEEPER = "meet-zookeeper"  # the last stage: only some servers run the file


class Scenario(NamedTuple):
    """A list of commands that tests the student's code in one situation."""

    stage: str
    name: str
    commands: tuple[str, ...]  # `up` first
    nodes: str = ""  # those that run the file, as in `--election`; "": all
    seed: int | None = None  # of a random run
    generator: "Callable[[CodeLab, Scenario], Iterable[str]] | None" = None  # of more

    def commands_on(self, lab: CodeLab) -> Iterator[str]:
        """Yield the commands; the lab must play each before it takes the next."""
        yield from self.commands
        if self.generator:
            yield from self.generator(lab, self)

    def with_commands(self, commands: Iterable[str]) -> "Scenario":
        """Return a scenario that has just these commands."""
        return self._replace(commands=tuple(commands), generator=None)

    def runs_code(self, sid: int) -> bool:
        """Return whether this server runs the student's file."""
        return not self.nodes or str(sid) in self.nodes.split(",")


def scenario(stage: str, name: str, *lines: str, nodes: str = "") -> Scenario:
    """Return a scenario; `;` separates commands."""
    commands = [command.strip() for line in lines for command in line.split(";")]
    return Scenario(stage, name, tuple(commands), nodes)
