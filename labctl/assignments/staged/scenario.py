"""One run that a student's part of the server must survive.

A scenario needs only what its stage and the earlier ones have introduced. Submissions
store the code's actions under its name, so a released scenario must not change, and a
new one needs a departure.
"""

from typing import NamedTuple


class Scenario(NamedTuple):
    """A list of commands that tests the student's code in one situation."""

    stage: str
    name: str
    commands: tuple[str, ...]  # `up` first
    nodes: str = ""  # those that run the file, as in `--election`; "": all

    def runs_code(self, sid: int) -> bool:
        """Return whether this server runs the student's file."""
        return not self.nodes or str(sid) in self.nodes.split(",")


def scenario(stage: str, name: str, *lines: str, nodes: str = "") -> Scenario:
    """Return a scenario; `;` separates commands."""
    commands = [command.strip() for line in lines for command in line.split(";")]
    return Scenario(stage, name, tuple(commands), nodes)
