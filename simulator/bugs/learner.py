"""Bugs in how a learner accepts an epoch and adopts the leader's history."""

from typing import Any

from node.broadcast import effects as do
from node.broadcast.history import History, Proposal
from node.broadcast.learner import Learner
from node.wire.quorum import Batch
from node.zxid import epoch_of
from simulator.bugs.bug import Bugs, Swap

BUGS = Bugs()
_accept_history = Learner._accept_history


def _omit_effect(kind: type[Any], method: str) -> list[Swap]:
    """Make a learner's method leave out one kind of effect."""
    correct = getattr(Learner, method)

    def accept(self: Learner, packet: Batch) -> list[do.Effect]:
        effects = correct(self, packet)
        return [effect for effect in effects if not isinstance(effect, kind)]

    return [(Learner, method, accept)]


@BUGS.add("epoch-before-history", "ZOOKEEPER-4643")
def _epoch_before_history() -> list[Swap]:
    """Bug: currentEpoch is written before that epoch's history is durable."""

    def accept(self: Learner, packet: Batch) -> list[do.Effect]:
        effects = _accept_history(self, packet)
        return sorted(effects, key=lambda effect: not isinstance(effect, do.SaveEpoch))

    return [(Learner, "_accept_history", accept)]


@BUGS.add("ack-before-history", "ZOOKEEPER-4646, ZOOKEEPER-3911")
def _ack_before_history() -> list[Swap]:
    """Bug: NEWLEADER is acknowledged before the history is durable."""
    return _omit_effect(do.Flush, "_accept_history")


@BUGS.add("diff-never-logged", "ZOOKEEPER-4785, ZOOKEEPER-3911")
def _diff_never_logged() -> list[Swap]:
    """Bug: the transactions of a DIFF are applied in memory but never logged."""
    return _omit_effect(do.Append, "_accept_history")


@BUGS.add("commit-lost-in-sync", "ZOOKEEPER-4394")
def _commit_lost_in_sync() -> list[Swap]:
    """Bug: a COMMIT between the ACK of NEWLEADER and UPTODATE finds no proposal."""
    commit = Learner._commit_in_sync

    def commit_in_sync(self: Learner, run: Batch) -> list[do.Effect]:
        effects = commit(self, run)
        return [] if self.accepted else effects

    return [(Learner, "_commit_in_sync", commit_in_sync)]


@BUGS.add("hole-in-window", "ZOOKEEPER-4925")
def _hole_in_window() -> list[Swap]:
    """Bug: transactions committed during sync are missing from the committed log."""

    def accept(self: Learner, packet: Batch) -> list[do.Effect]:
        recent = list(self.history.recent)
        effects = _accept_history(self, packet)
        self.history.recent.clear()
        self.history.recent.extend(recent)
        return effects

    return [(Learner, "_accept_history", accept)]


@BUGS.add("memory-ahead-of-disk", "ZOOKEEPER-5094")
def _memory_ahead_of_disk() -> list[Swap]:
    """Bug: after a TRUNC, the last zxid in memory keeps its old value."""
    cut = History.cut

    def cut_disk_only(self: History, zxid: int) -> None:
        last_zxid = self.last_zxid
        cut(self, zxid)
        self.last_zxid = last_zxid

    return [(History, "cut", cut_disk_only)]


@BUGS.add("bare-epoch-hides-tail", "ZOOKEEPER-2832")
def _bare_epoch_hides_tail() -> list[Swap]:
    """Bug: a learner reports its epoch's first zxid, so its tail is not truncated."""
    accept = Learner._accept_epoch

    def accept_epoch(self: Learner, packet: Batch) -> list[do.Effect]:
        real_zxid = self.history.last_zxid
        epoch = self.history.current_epoch
        self.history.last_zxid = max(real_zxid, epoch << 32)
        effects = accept(self, packet)
        self.history.last_zxid = real_zxid
        return effects

    return [(Learner, "_accept_epoch", accept_epoch)]


@BUGS.add("ack-before-sync", "classic")
def _ack_before_sync() -> list[Swap]:
    """Bug: a follower acknowledges a proposal before it is on disk."""
    log = Learner._log

    def log_later(self: Learner, proposals: list[Proposal]) -> list[do.Effect]:
        append, sync, ack = log(self, proposals)
        return [append, ack, sync]

    return [(Learner, "_log", log_later)]


@BUGS.add("epoch-not-promised", "Zab, phase 1")
def _epoch_not_promised() -> list[Swap]:
    """Bug: a follower does not save acceptedEpoch, and forgets it on a restart."""
    return _omit_effect(do.SaveEpoch, "_accept_epoch")


@BUGS.add("accepted-epoch-ignored", "Zab, phase 1")
def _accepted_epoch_ignored() -> list[Swap]:
    """Bug: a follower joins a leader whose epoch is older than its acceptedEpoch."""
    accept = Learner._accept_epoch

    def accept_any(self: Learner, packet: Batch) -> list[do.Effect]:
        if epoch_of(packet.zxid) < self.history.accepted_epoch:
            self.history.accepted_epoch = 0
        return accept(self, packet)

    return [(Learner, "_accept_epoch", accept_any)]
