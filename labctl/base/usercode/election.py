"""Checks the form of a student's election file, without running it."""

from functools import lru_cache

from labctl.base.usercode.classes import checked_methods, has_method
from labctl.base.usercode.source import Source
from node.usercode.election import CLASS_NAME
from node.usercode.parts import ELECTION

METHODS = {
    "__init__": ("self", "lab"),
    "on_start": ("self", "mine"),
    "on_vote": ("self", "sender", "state", "round", "vote"),
    "on_timer": ("self", "name"),
}


def is_election(source: Source) -> bool:
    """Return whether a file has a class that handles votes, however it is named."""
    return has_method(source, "on_vote")


@lru_cache(maxsize=1)  # a check starts hundreds of servers
def method_lines(source: Source) -> dict[str, int]:
    """Return the line of each method; CodeError if the lab could not call one."""
    optional = ["on_timer"]  # the first stages need no timer
    return checked_methods(source, ELECTION, CLASS_NAME, METHODS, optional)
