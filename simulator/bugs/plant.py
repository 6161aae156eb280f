"""The list of planted bugs, and how one is planted.

The simulator must find every one; `labctl sim --bug NAME` shows what it breaks.
"""

from contextlib import AbstractContextManager

from simulator.bugs import agreement, clients, disk, learner, sessions
from simulator.bugs.bug import patched

BUGS = {
    bug.name: bug
    for module in (learner, agreement, disk, clients, sessions)
    for bug in module.BUGS
}


def planted(name: str) -> AbstractContextManager[None]:
    """Plant this bug temporarily; KeyError if there is no such bug."""
    return patched(BUGS[name].patches)
