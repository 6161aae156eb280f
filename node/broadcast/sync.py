"""DIFF, TRUNC or SNAP: the cheapest way to make a learner's log a prefix of ours.

    learner   1 2 3           learner   1 2 3 9         learner   1
    leader    1 2 3 4 5       leader    1 2 3 4         leader    . . . 400 401
              DIFF 4 5                  TRUNC 3, 4                SNAP

Transactions that have left the in-memory window may still be in our log: a learner that
is further behind gets a DIFF from there, if it is small compared with the tree. The
usual choice is `rules.sync_mode`. Based on ZooKeeper's LearnerHandler.syncFollower.
"""

from collections.abc import Sequence
from typing import NamedTuple

from node import rules
from node.broadcast import effects as do
from node.broadcast.history import History
from node.broadcast.learner_handler import LearnerHandler
from node.effects import note
from node.events.events import SyncPlanned
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.zxid import counter_of, gaps_between

# The window advances while the log is read, so also read what it may drop meanwhile.
LOG_READS_MAX = 3


class SyncPlan(NamedTuple):
    """A plan for synchronizing one learner: the mode and the missing transactions."""

    mode: str  # DIFF | TRUNC | SNAP
    because: str  # see SyncPlanned
    truncate_to: int = -1  # zxid, if TRUNC
    missing: tuple[Proposal, ...] = ()  # to send afterwards, committed

    def first_packet(self, learner_last_zxid: int, newest_zxid: int) -> Batch:
        """Return the packet that tells the learner the sync mode."""
        if self.mode == "TRUNC":
            return Batch.of(PacketType.TRUNC, self.truncate_to)
        if self.mode == "SNAP":
            return Batch.of(PacketType.SNAP, newest_zxid)
        reached_zxid = self.missing[-1].zxid if self.missing else learner_last_zxid
        return Batch.of(PacketType.DIFF, reached_zxid)

    def gaps(self, learner_last_zxid: int, newest_zxid: int) -> tuple[int, ...]:
        """Return the bounds of the zxids that the learner neither keeps nor is sent."""
        if self.mode == "SNAP":
            return ()
        kept_zxid = self.truncate_to if self.mode == "TRUNC" else learner_last_zxid
        sent_zxids = [proposal.zxid for proposal in self.missing]
        return gaps_between([kept_zxid, *sent_zxids, newest_zxid + 1])

    def replay(self) -> list[Batch]:
        """Return the transactions that the learner lacks, each with its commit."""
        packets = []
        for zxid, entry in self.missing:
            packets.append(Batch.of(PacketType.PROPOSAL, zxid, entry))
            packets.append(Batch.of(PacketType.COMMIT, zxid))
        return packets


def sync_learner(
    learner: LearnerHandler, history: History, final_packets: list[Batch]
) -> list[do.Effect]:
    """Send what the learner lacks, then `final_packets`, which begins with NEWLEADER.

    The tree changes while it is sent, so a snapshot is complete only with the commits
    made during the transfer. For a SNAP, `final_packets` is therefore deferred: see
    `finish_snap`.
    """
    if learner.is_promoted:
        # With syncEnabled=false, Java's observer logs nothing. It does save a tree.
        plan = SyncPlan("SNAP", "promoted")
    else:
        plan = plan_sync(learner.last_zxid, history, learner.txns_from_log)
    learner.txns_from_log = ()
    learner.synced_zxid = history.committed_zxid
    sync_mode_effects = _announce_sync_mode(plan, learner, history)
    if plan.mode == "SNAP":
        learner.receiving_snap = True
        return [*sync_mode_effects, do.SendTree(learner.link)]
    return [
        *sync_mode_effects,
        do.Send((learner.link,), [*plan.replay(), *final_packets]),
    ]


def finish_snap(
    learner: LearnerHandler, history: History, final_packets: list[Batch]
) -> list[do.Effect]:
    """Finish a SNAP after the snapshot and all commits since its start are sent."""
    learner.receiving_snap = False
    learner.synced_zxid = history.committed_zxid
    return [do.Send((learner.link,), final_packets)]


def _announce_sync_mode(
    plan: SyncPlan, learner: LearnerHandler, history: History
) -> list[do.Effect]:
    """Send the sync mode to the learner, and publish it as an event."""
    last = learner.last_zxid
    newest_zxid = history.committed_zxid
    planned_event = SyncPlanned(
        learner.sid,
        plan.mode,
        plan.because,
        last,
        *history.window,
        plan.truncate_to,
        len(plan.missing),
        plan.gaps(last, newest_zxid),
    )
    return [
        note(planned_event),
        do.Send((learner.link,), [plan.first_packet(last, newest_zxid)]),
    ]


def request_log_read(
    learner: LearnerHandler, history: History, durable_zxid: int
) -> list[do.Effect]:
    """Request a disk read of transactions no longer in memory; [] if it cannot help.

    The log must hold the learner's last transaction (a bare epoch does not count);
    otherwise we cannot know that its history matches ours.  `durable_zxid` is the last
    zxid on our own disk.
    """
    reached_zxid = (
        learner.txns_from_log[-1].zxid if learner.txns_from_log else learner.last_zxid
    )
    oldest_zxid, _ = history.window
    is_before_window = counter_of(reached_zxid) and reached_zxid < oldest_zxid
    if (
        history.force_snap_sync
        or not is_before_window
        or learner.log_read_count == LOG_READS_MAX
    ):
        return []
    learner.log_read_count += 1
    newest_zxid = min(history.committed_zxid, durable_zxid)
    return [do.ReadLog(learner.link, reached_zxid, newest_zxid)]


def store_log_txns(learner: LearnerHandler, txns: Sequence[Proposal]) -> LearnerHandler:
    """Store transactions read from the log for a learner; never retry the read."""
    learner.txns_from_log += tuple(txns[1:] if learner.txns_from_log else txns)
    if not txns:
        learner.log_read_count = LOG_READS_MAX
    return learner


def plan_sync(
    learner_last_zxid: int, history: History, older_proposals: Sequence[Proposal] = ()
) -> SyncPlan:
    """Plan how a learner whose log ends with `learner_last_zxid` gets our history.

    `older_proposals` are transactions from our log, the learner's last one first.
    """
    oldest_zxid, newest_zxid = history.window
    if history.force_snap_sync:
        return SyncPlan("SNAP", "forced")
    from_log = bool(older_proposals) and older_proposals[-1].zxid >= oldest_zxid
    known = (
        [*older_proposals, *history.after(older_proposals[-1].zxid)]
        if from_log
        else history.recent
    )
    zxids = [zxid for zxid, _ in known]
    if newest_zxid not in zxids:
        zxids.append(newest_zxid)  # the last zxid of a snapshot
    if counter_of(learner_last_zxid) == 0 and learner_last_zxid > oldest_zxid:
        # The start of an epoch is not a transaction, so there is nothing to truncate.
        mode = "DIFF" if learner_last_zxid <= newest_zxid else "SNAP"
    else:
        mode = rules.sync_mode(learner_last_zxid, zxids)
    if mode == "SNAP":
        too_far_behind = learner_last_zxid < oldest_zxid
        return SyncPlan("SNAP", "too-far-behind" if too_far_behind else "other-epoch")
    missing = _txns_after(learner_last_zxid, known)
    if mode == "TRUNC":
        common_zxid = max(
            (zxid for zxid in zxids if zxid < learner_last_zxid), default=0
        )
        missing = _txns_after(common_zxid, known)
        return SyncPlan(
            "TRUNC", "unknown-tail" if missing else "ahead", common_zxid, missing
        )
    if from_log:
        return SyncPlan("DIFF", "in-log", missing=missing)
    return SyncPlan("DIFF", "behind" if missing else "same", missing=missing)


def _txns_after(last_zxid: int, txns: Sequence[Proposal]) -> tuple[Proposal, ...]:
    return tuple(txn for txn in txns if txn.zxid > last_zxid)
