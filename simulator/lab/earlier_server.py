"""Lets a stored run repeat the server of the release that recorded it.

Each function returns the patch for one rule that an earlier release lacked. Where the
rule makes a difference, the patch asks `applies` whether the running command has it.
"""

from collections.abc import Callable

from node.broadcast.leader import Leader
from node.broadcast.learner_handler import LearnerHandler
from node.election import machine
from node.election.machine import Effect, Election
from node.quorum import Majority
from simulator.bugs.bug import Patch

Applies = Callable[[], bool]

_has_new_quorum = Election.has_new_quorum
_correct = Election._correct
_answer_while_looking = Election._answer_while_looking
_is_being_promoted = Leader._is_being_promoted
_has_synced_quorum = Leader.has_synced_quorum


def counts_own_vote(applies: Applies) -> Patch:
    """0.5.0 did not add its own vote to its peers' decisions."""

    def has_new_quorum(election: Election) -> bool:
        return _has_new_quorum(election) and applies()

    return Election, "has_new_quorum", has_new_quorum


def only_candidates_correct(applies: Applies) -> Patch:
    """In 0.6.0, an observer answered a worse vote too."""

    def correct(election: Election, sid: int) -> list[Effect]:
        if election.sid in election.candidates or applies():
            return _correct(election, sid)
        return [election._send_vote(sid)]

    return Election, "_correct", correct


def ends_exchanges(applies: Applies, *, limits_answers: Applies) -> Patch:
    """0.5.0 answered without end; 0.6.0 ignored a non-voter until the next resend."""

    def answer_while_looking(election: Election, sid: int) -> list[Effect]:
        if election.answers[sid] < machine.ANSWERS_MAX or applies():
            return _answer_while_looking(election, sid)
        if sid not in election.quorum.voters and limits_answers():
            return []
        return [election._send_vote(sid)]

    return Election, "_answer_while_looking", answer_while_looking


def finishes_promotions(applies: Applies) -> Patch:
    """In 0.6.0, a new leader counted no observer."""

    def is_being_promoted(leader: Leader, learner: LearnerHandler) -> bool:
        return _is_being_promoted(leader, learner) and applies()

    return Leader, "_is_being_promoted", is_being_promoted


def counts_demoted_followers(applies: Applies) -> Patch:
    """0.6.0 refused a reconfig that needed a server which had just been demoted."""

    def has_synced_quorum(leader: Leader, quorum: Majority) -> bool:
        observers = leader.membership.committed.observers
        if quorum.agrees(leader._synced_sids() - observers):
            return True
        has_demoted = not observers.isdisjoint(leader._synced_sids())
        return has_demoted and _has_synced_quorum(leader, quorum) and applies()

    return Leader, "has_synced_quorum", has_synced_quorum
