"""Lets a stored run repeat the election of the release that recorded it."""

from collections.abc import Callable
from contextlib import AbstractContextManager

from node.election.machine import Election
from simulator.bugs.bug import patched

_has_new_quorum = Election.has_new_quorum


def counting_decisions(is_allowed: Callable[[], bool]) -> AbstractContextManager[None]:
    """Let a peer's decision complete a quorum only if `is_allowed` says so then."""

    def has_new_quorum(election: Election) -> bool:
        return _has_new_quorum(election) and is_allowed()

    return patched([(Election, "has_new_quorum", has_new_quorum)])
