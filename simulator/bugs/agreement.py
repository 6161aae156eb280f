"""Bugs in the election, the quorum and the leader."""

from collections import deque
from collections.abc import Collection
from typing import Any

from node import rules
from node.broadcast import effects as do
from node.broadcast.leader import Leader
from node.broadcast.learner_handler import LearnerHandler, Stage
from node.broadcast.phase import Phase
from node.effects import TimerFired, note
from node.election.machine import Election, VoteReceived
from node.events.events import EpochAcked
from node.wire.notification import PeerState
from node.wire.quorum import Batch
from simulator.bugs.bug import Bugs

BUGS = Bugs()
# The correct code, which the bugs call.
_original_handle = Election.handle
_original_count = Election._count
_original_compare_vote = Election._compare_vote
_original_synced_sids = Leader._synced_sids
_original_synchronize = Leader._synchronize


@BUGS.add("stale-timer-elects", "our own draft", Election, "handle")
def _bug_stale_timer_elects(self: Election, event: Any) -> list[Any]:
    """Bug: a stale timer ends an election without a recount of the votes."""
    if event == TimerFired("finalize") and self.state is PeerState.LOOKING:
        votes = self._supporters()
        return self._decide(self.vote, self.round, votes, "vote", 0)
    return _original_handle(self, event)


@BUGS.also(Election, "_count")
def _keep_timer_running(self: Election) -> list[Any]:
    agreed = self.agreed
    effects = _original_count(self)
    return effects if self.agreed and not agreed else []


@BUGS.add("half-is-enough", "classic", rules, "is_quorum")
def _bug_half_is_enough(servers: Collection[int], voters: Collection[int]) -> bool:
    """Bug: a quorum is half of the voters, not more than half."""
    return len(servers) >= max(1, len(voters) // 2)


@BUGS.add("tie-is-a-majority", "classic", rules, "is_quorum")
def _bug_tie_is_a_majority(servers: Collection[int], voters: Collection[int]) -> bool:
    """Bug: exactly half of an even number of voters counts as a majority."""
    return 2 * len(servers) >= len(voters)


@BUGS.add("all-must-agree", "classic", rules, "is_quorum")
def _bug_all_must_agree(servers: Collection[int], voters: Collection[int]) -> bool:
    """Bug: a quorum is all of the voters, so one failure stops the service."""
    return len(servers) == len(voters)


@BUGS.add("vote-ignores-epoch", "classic", rules, "vote_beats")
def _bug_vote_ignores_epoch(a: rules.Vote, b: rules.Vote) -> bool:
    """Bug: a vote compares only the last zxids, and not the current epochs."""
    return (a.zxid, a.leader) > (b.zxid, b.leader)


@BUGS.add("leads-too-early", "Zab, phase 2", Leader, "_synced_sids")
def _bug_leads_too_early(self: Leader) -> set[int]:
    """Bug: the leader serves before a quorum has acknowledged NEWLEADER."""
    voters = [learner for learner in self.learners.values() if not learner.observer]
    syncing_sids = {v.sid for v in voters if v.stage is Stage.SYNCHRONIZING}
    return _original_synced_sids(self) | syncing_sids


@BUGS.add("old-ballots-count", "FastLeaderElection", Election, "_compare_vote")
def _bug_old_ballots_count(self: Election, heard: VoteReceived) -> list[Any]:
    """Bug: ballots of an older round are counted in a newer one."""
    notification = heard.notification
    if notification.round < self.round:
        heard = heard._replace(notification=notification._replace(round=self.round))
    return _original_compare_vote(self, heard)


@BUGS.add("leader-behind-follower", "Zab, phase 1", Leader, "_on_epoch_ack")
def _bug_leader_behind_follower(
    self: Leader, learner: LearnerHandler, packet: Batch
) -> list[do.Effect]:
    """Bug: a leader continues although a follower has a newer history."""
    peer_epoch = int.from_bytes(packet.data or b"", "big", signed=True)
    learner.last_zxid = packet.zxid
    learner.stage = Stage.EPOCH_ACKED
    effects: list[do.Effect] = [note(EpochAcked(learner.sid, peer_epoch, packet.zxid))]
    if self.phase is not Phase.DISCOVERY:
        return effects + self._synchronize(learner)
    if peer_epoch != -1 and self._counts(learner):
        self.epoch_acked.add(learner.sid)
    return effects + self._start_synchronization()


@BUGS.add("outstanding-left-out", "Zab, phase 2", Leader, "_synchronize")
def _bug_outstanding_left_out(self: Leader, learner: LearnerHandler) -> list[do.Effect]:
    """Bug: a joining learner is not sent the outstanding proposals."""
    outstanding = self.agreement.outstanding
    self.agreement.outstanding = deque()
    effects = _original_synchronize(self, learner)
    self.agreement.outstanding = outstanding
    return effects
