"""Lets a stored run repeat the server of the release that recorded it.

Each function returns the patch for one rule that an earlier release lacked. Where the
rule makes a difference, the patch asks `applies` whether the running command has it.
"""

from collections.abc import Callable, Iterable

from node.broadcast import effects as do
from node.broadcast.agreement import Agreement
from node.broadcast.leader import Leader
from node.broadcast.learner_config import LearnerConfig
from node.election import machine
from node.election.machine import Effect, Election
from node.membership import Membership
from node.quorum import Majority
from node.wire.txn import Proposal
from simulator.bugs.bug import Patch

Applies = Callable[[], bool]

_has_new_quorum = Election.has_new_quorum
_correct = Election._correct
_answer_while_looking = Election._answer_while_looking
_is_being_promoted = Leader._is_being_promoted
_may_be_ahead = Leader._may_be_ahead
_is_adding_voters = Agreement._is_adding_voters
_deposes_leader = LearnerConfig._deposes_leader
_on_proposals = LearnerConfig.on_proposals
_has_synced_quorum = Leader.has_synced_quorum
_is_proposed = Membership.is_proposed


def _only_if(applies: Applies, owner: type, predicate: Callable[..., bool]) -> Patch:
    """Return a patch that makes a method say no where its rule does not apply."""

    def guarded(*args: object) -> bool:
        return predicate(*args) and applies()

    return owner, predicate.__name__, guarded


def counts_own_vote(applies: Applies) -> Patch:
    """0.5.0 did not add its own vote to its peers' decisions."""
    return _only_if(applies, Election, _has_new_quorum)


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
    return _only_if(applies, Leader, _is_being_promoted)


def admits_new_voters(applies: Applies) -> Patch:
    """In 0.6.0, a new leader refused every learner that was ahead of it."""
    return _only_if(applies, Leader, _may_be_ahead)


def leaves_deposed_leader(applies: Applies) -> Patch:
    """In 0.6.0, a learner stayed until a deposed leader closed the connection."""
    return _only_if(applies, LearnerConfig, _deposes_leader)


def hears_non_members(applies: Applies) -> Patch:
    """In 0.6.0, only a member could report that a reconfig had committed."""
    return _only_if(applies, Membership, _is_proposed)


def defers_writes(applies: Applies) -> Patch:
    """0.6.0 went on proposing behind a reconfig that adds voters."""
    return _only_if(applies, Agreement, _is_adding_voters)


def activates_before_logging(applies: Applies) -> Patch:
    """In 0.6.0, only UPTODATE activated the configuration of NEWLEADER."""

    def on_proposals(
        config: LearnerConfig, pending: Iterable[Proposal]
    ) -> list[do.Effect]:
        is_new = config.received and config.received.version > config.version
        return _on_proposals(config, pending) if is_new and applies() else []

    return LearnerConfig, "on_proposals", on_proposals


def counts_demoted_followers(applies: Applies) -> Patch:
    """0.6.0 refused a reconfig that needed a server which had just been demoted."""

    def has_synced_quorum(leader: Leader, quorum: Majority) -> bool:
        observers = leader.membership.committed.observers
        if quorum.agrees(leader._synced_sids() - observers):
            return True
        has_demoted = not observers.isdisjoint(leader._synced_sids())
        return has_demoted and _has_synced_quorum(leader, quorum) and applies()

    return Leader, "has_synced_quorum", has_synced_quorum
