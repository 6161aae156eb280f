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
from node.events import EpochAcked
from node.wire.notification import PeerState
from node.wire.quorum import Batch
from simulator.bugs.bug import Bugs, Swap

BUGS = Bugs()


@BUGS.add("stale-timer-elects", "our own draft")
def _stale_timer_elects() -> list[Swap]:
    """Bug: a stale timer ends an election without a recount of the votes."""
    handle = Election.handle
    count = Election._count

    def decide_on_timer(self: Election, event: Any) -> list[Any]:
        if event == TimerFired("finalize") and self.state is PeerState.LOOKING:
            votes = self._supporters()
            return self._decide(self.vote, self.round, votes, "vote", 0)
        return handle(self, event)

    def keep_timer_running(self: Election) -> list[Any]:
        agreed = self.agreed
        effects = count(self)
        return effects if self.agreed and not agreed else []

    return [
        (Election, "handle", decide_on_timer),
        (Election, "_count", keep_timer_running),
    ]


@BUGS.add("half-is-enough", "classic")
def _half_is_enough() -> list[Swap]:
    """Bug: a quorum is half of the voters, not more than half."""

    def is_quorum(servers: Collection[int], voters: Collection[int]) -> bool:
        return len(servers) >= max(1, len(voters) // 2)

    return [(rules, "is_quorum", is_quorum)]


@BUGS.add("tie-is-a-majority", "classic")
def _tie_is_a_majority() -> list[Swap]:
    """Bug: exactly half of an even number of voters counts as a majority."""

    def is_quorum(servers: Collection[int], voters: Collection[int]) -> bool:
        return 2 * len(servers) >= len(voters)

    return [(rules, "is_quorum", is_quorum)]


@BUGS.add("all-must-agree", "classic")
def _all_must_agree() -> list[Swap]:
    """Bug: a quorum is all of the voters, so one failure stops the service."""

    def is_quorum(servers: Collection[int], voters: Collection[int]) -> bool:
        return len(servers) == len(voters)

    return [(rules, "is_quorum", is_quorum)]


@BUGS.add("leads-too-early", "Zab, phase 2")
def _leads_too_early() -> list[Swap]:
    """Bug: the leader serves before a quorum has acknowledged NEWLEADER."""
    in_step = Leader._synced_sids

    def count_unsynchronized(self: Leader) -> set[int]:
        voters = [learner for learner in self.learners.values() if not learner.observer]
        return in_step(self) | {v.sid for v in voters if v.stage is Stage.SYNCHRONIZING}

    return [(Leader, "_synced_sids", count_unsynchronized)]


@BUGS.add("old-ballots-count", "FastLeaderElection")
def _old_ballots_count() -> list[Swap]:
    """Bug: ballots of an older round are counted in a newer one."""
    compare = Election._compare

    def count_all(self: Election, heard: VoteReceived) -> list[Any]:
        notification = heard.notification
        if notification.round < self.round:
            heard = heard._replace(notification=notification._replace(round=self.round))
        return compare(self, heard)

    return [(Election, "_compare", count_all)]


@BUGS.add("leader-behind-follower", "Zab, phase 1")
def _leader_behind_follower() -> list[Swap]:
    """Bug: a leader continues although a follower has a newer history."""

    def accept_newer_follower(
        self: Leader, learner: LearnerHandler, packet: Batch
    ) -> list[do.Effect]:
        current = int.from_bytes(packet.data or b"", "big", signed=True)
        learner.last_zxid = packet.zxid
        learner.stage = Stage.EPOCH_ACKED
        effects: list[do.Effect] = [note(EpochAcked(learner.sid, current, packet.zxid))]
        if self.phase is not Phase.DISCOVERY:
            return effects + self._synchronize(learner)
        if current != -1 and learner.votes(self.quorum):
            self.epoch_acked.add(learner.sid)
        return effects + self._start_synchronization()

    return [(Leader, "_epoch_acked", accept_newer_follower)]


@BUGS.add("outstanding-left-out", "Zab, phase 2")
def _outstanding_left_out() -> list[Swap]:
    """Bug: a joining learner is not sent the outstanding proposals."""
    synchronize = Leader._synchronize

    def omit_outstanding(self: Leader, learner: LearnerHandler) -> list[do.Effect]:
        outstanding = self.agreement.outstanding
        self.agreement.outstanding = deque()
        effects = synchronize(self, learner)
        self.agreement.outstanding = outstanding
        return effects

    return [(Leader, "_synchronize", omit_outstanding)]
