"""Bugs in how a learner accepts an epoch and adopts the leader's history."""

from node.broadcast import effects as do
from node.broadcast.history import History
from node.broadcast.learner import Learner
from node.wire.quorum import Batch
from node.wire.txn import Proposal
from node.zxid import epoch_of
from simulator.bugs.bug import Bugs

BUGS = Bugs()
# The correct code, which the bugs call.
_original_accept_epoch = Learner._accept_epoch
_original_accept_history = Learner._accept_history
_original_commit_during_sync = Learner._commit_during_sync
_original_log = Learner._log
_original_cut = History.cut


def _without_effect(kind: type, effects: list[do.Effect]) -> list[do.Effect]:
    return [effect for effect in effects if not isinstance(effect, kind)]


@BUGS.add("epoch-before-history", "ZOOKEEPER-4643", Learner, "_accept_history")
def _bug_epoch_before_history(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: currentEpoch is written before that epoch's history is durable."""
    effects = _original_accept_history(self, packet)
    return sorted(effects, key=lambda effect: not isinstance(effect, do.SaveEpoch))


@BUGS.add(
    "ack-before-history", "ZOOKEEPER-4646, ZOOKEEPER-3911", Learner, "_accept_history"
)
def _bug_ack_before_history(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: NEWLEADER is acknowledged before the history is durable."""
    return _without_effect(do.BlockingFsync, _original_accept_history(self, packet))


@BUGS.add(
    "diff-never-logged", "ZOOKEEPER-4785, ZOOKEEPER-3911", Learner, "_accept_history"
)
def _bug_diff_never_logged(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: the transactions of a DIFF are applied in memory but never logged."""
    return _without_effect(do.Append, _original_accept_history(self, packet))


@BUGS.add("commit-lost-in-sync", "ZOOKEEPER-4394", Learner, "_commit_during_sync")
def _bug_commit_lost_in_sync(self: Learner, batch: Batch) -> list[do.Effect]:
    """Bug: a COMMIT between the ACK of NEWLEADER and UPTODATE finds no proposal."""
    effects = _original_commit_during_sync(self, batch)
    return [] if self.acked_newleader else effects


@BUGS.add("hole-in-window", "ZOOKEEPER-4925", Learner, "_accept_history")
def _bug_gap_in_committed_log(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: transactions committed during sync are missing from the committed log."""
    recent = list(self.history.recent)
    effects = _original_accept_history(self, packet)
    self.history.recent.clear()
    self.history.recent.extend(recent)
    return effects


@BUGS.add("memory-ahead-of-disk", "ZOOKEEPER-5094", History, "cut")
def _bug_memory_ahead_of_disk(self: History, zxid: int) -> None:
    """Bug: after a TRUNC, the last zxid in memory keeps its old value."""
    last_zxid = self.last_zxid
    _original_cut(self, zxid)
    self.last_zxid = last_zxid


@BUGS.add("bare-epoch-hides-tail", "ZOOKEEPER-2832", Learner, "_accept_epoch")
def _bug_reports_epoch_start_zxid(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: a learner reports its epoch's first zxid, so its tail is not truncated."""
    real_zxid = self.history.last_zxid
    epoch = self.history.current_epoch
    self.history.last_zxid = max(real_zxid, epoch << 32)
    effects = _original_accept_epoch(self, packet)
    self.history.last_zxid = real_zxid
    return effects


@BUGS.add("ack-before-sync", "classic", Learner, "_log")
def _bug_ack_before_sync(self: Learner, proposals: list[Proposal]) -> list[do.Effect]:
    """Bug: a follower acknowledges a proposal before it is on disk."""
    append, sync, ack = _original_log(self, proposals)
    return [append, ack, sync]


@BUGS.add("epoch-not-promised", "Zab, phase 1", Learner, "_accept_epoch")
def _bug_epoch_not_promised(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: a follower does not save acceptedEpoch, and forgets it on a restart."""
    return _without_effect(do.SaveEpoch, _original_accept_epoch(self, packet))


@BUGS.add("accepted-epoch-ignored", "Zab, phase 1", Learner, "_accept_epoch")
def _bug_accepted_epoch_ignored(self: Learner, packet: Batch) -> list[do.Effect]:
    """Bug: a follower joins a leader whose epoch is older than its acceptedEpoch."""
    if epoch_of(packet.zxid) < self.history.accepted_epoch:
        self.history.accepted_epoch = 0
    return _original_accept_epoch(self, packet)
