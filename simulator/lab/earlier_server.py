"""Lets a stored run repeat the election of the release that recorded it."""

from collections.abc import Callable
from contextlib import AbstractContextManager

from node.election.machine import Election
from simulator.bugs.bug import patched

_has_new_quorum = Election.has_new_quorum
_has_answered_enough = Election.has_answered_enough


def newer_election_rules(
    *, counts_own_vote: Callable[[], bool], limits_answers: Callable[[], bool]
) -> AbstractContextManager[None]:
    """Apply each rule that 0.5.0 lacked only if its callback allows that."""

    def has_new_quorum(election: Election) -> bool:
        return _has_new_quorum(election) and counts_own_vote()

    def has_answered_enough(election: Election, sid: int) -> bool:
        return _has_answered_enough(election, sid) and limits_answers()

    return patched(
        [
            (Election, "has_new_quorum", has_new_quorum),
            (Election, "has_answered_enough", has_answered_enough),
        ]
    )
