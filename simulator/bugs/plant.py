"""The list of planted bugs, and how one is planted.

The simulator must find every one; `labctl sim --bug NAME` shows what it breaks.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from simulator.bugs import agreement, clients, disk, learner, sessions
from simulator.bugs.bug import Bug, patched

BUGS = {
    bug.name: bug
    for module in (learner, agreement, disk, clients, sessions)
    for bug in module.BUGS
}


@contextmanager
def planted(name: str) -> Iterator[Bug]:
    """Plant this bug temporarily; KeyError if there is no such bug."""
    bug = BUGS[name]
    with patched(bug.patches):
        yield bug
