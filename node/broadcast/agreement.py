"""The leader's broadcast logic: proposals, acks, and the resulting commits.

A transaction is committed when a quorum has it on disk and everything
before it is committed.  The leader's own disk is one voter among the others.
Zab paper (Junqueira, Reed, Serafini: DSN 2011), section 4, phase 3.
"""

from collections import deque
from collections.abc import Sequence

from node.broadcast import effects as do
from node.broadcast.batches import inform_and_activate, packet_per_zxid, take
from node.broadcast.history import History
from node.broadcast.learner_handler import LearnerHandler, Stage, choose_successor
from node.broadcast.reconfig import (
    keeps_vote_and_address,
    record_config,
    record_reconfigs,
)
from node.effects import note
from node.events.events import LeaderDesignated
from node.members.membership import Membership, new_config
from node.members.quorum import Ensemble
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.zxid import COUNTER_MAX, counter_of


class Agreement:
    """The leader's record of the outstanding proposals of one epoch."""

    def __init__(
        self,
        membership: Membership,
        history: History,
        learners: dict[int, LearnerHandler],
    ) -> None:
        """Track proposals for `learners`, the leader's handlers keyed by link."""
        self.sid = membership.me
        self.membership = membership
        self.history = history
        self.learners = learners
        self.last_zxid = 0  # the last zxid proposed in this epoch
        self.own_acked_zxid = -1  # the last zxid that is durable on our disk
        self.outstanding: deque[Proposal] = deque()  # proposed, not yet committed
        self.deferred: list[Proposal] = []  # to propose after the reconfig in flight
        self.pending_syncs: deque[tuple[int, int]] = deque()  # (zxid, link)
        self.followers: tuple[int, ...] = ()  # links that get proposals and commits
        self.observers: tuple[int, ...] = ()  # links that get informs
        self.receiving_snap: tuple[int, ...] = ()  # they get only what is committed

    def update_recipients(self) -> None:
        """Recompute which learners get broadcasts, after one joins or leaves."""
        self.followers = self.observers = self.receiving_snap = ()
        for link, learner in self.learners.items():
            if learner.stage not in FORWARDING_STAGES:
                continue
            if learner.observer:
                self.observers += (link,)
            elif learner.receiving_snap:
                self.receiving_snap += (link,)
            else:
                self.followers += (link,)

    def begin(self, zxid: int) -> None:
        """Start numbering transactions from the beginning of a new epoch."""
        self.last_zxid = self.own_acked_zxid = zxid

    @property
    def assigned_zxid(self) -> int:
        """The last zxid that a transaction carries, whether proposed or deferred."""
        return self.last_zxid + len(self.deferred)

    @property
    def zxids_left(self) -> int:
        """How many more transactions this epoch can have (ZOOKEEPER-1277)."""
        return COUNTER_MAX - 1 - counter_of(self.assigned_zxid)

    def propose(self, proposals: Sequence[Proposal]) -> list[do.Effect]:
        """Send transactions to every follower and append them to our own log.

        The PROPOSAL is sent before the `Fsync`, so that the followers' disks work in
        parallel with ours. Only our own ACK waits for the `Fsync`.
        """
        if self._is_adding_voters():
            self.deferred += proposals
            return []
        first, last = proposals[0].zxid, proposals[-1].zxid
        if (first, last) != (self.last_zxid + 1, self.last_zxid + len(proposals)):
            raise AssertionError(f"{first:#x} to {last:#x} after {self.last_zxid:#x}")
        self.last_zxid = self.history.last_zxid = last
        self.outstanding.extend(proposals)
        return [
            *record_reconfigs(self.membership, proposals),
            do.Send(self.followers, [Batch(PacketType.PROPOSAL, proposals)]),
            do.Append(proposals),
            do.FSYNC,
            do.OwnAck(last),
        ]

    def take_deferred(self) -> list[Proposal]:
        """Return the transactions that waited for a reconfig, once that is active."""
        if not self.deferred or self._is_adding_voters():
            return []
        deferred, self.deferred = self.deferred, []
        return deferred

    def _is_adding_voters(self) -> bool:
        """Return whether the last proposal adds voters, so that others must wait.

        A new voter cannot be elected before it activates the reconfig. So until then,
        it must not log a write that could be committed without the old voters.
        """
        membership = self.membership
        is_reconfig = self.last_zxid == membership.last_seen.version
        return is_reconfig and bool(membership.new_voters)

    def on_own_ack(self, zxid: int) -> list[do.Effect]:
        """Record that our own log is durable up to this zxid."""
        self.own_acked_zxid = max(self.own_acked_zxid, zxid)
        return self.advance()

    def acked(self, learner: LearnerHandler, zxid: int) -> list[do.Effect]:
        """Record that a follower's log is durable up to this zxid.

        Links keep order and followers log in order, so one ACK covers all before it: a
        single number per follower is enough.
        """
        if zxid > self.last_zxid:
            raise ProtocolViolation(f"ACK of 0x{zxid:x}, which was never proposed")
        if zxid <= learner.acked:
            return []  # the answer to UPTODATE repeats the ACK of NEWLEADER
        learner.acked = zxid
        return self.advance()

    def sync(self, link: int) -> list[do.Effect]:
        """Answer a client's `sync` once everything proposed before it is committed."""
        if not self.outstanding and not self.deferred:
            return [_sync_reply(link)]
        self.pending_syncs.append((self.assigned_zxid, link))
        return []

    def advance(self) -> list[do.Effect]:
        """Commit, in order, everything that a majority of disks now holds."""
        if not self.outstanding:
            return []
        quorum_zxid = self.membership.quorum.quorum_zxid(self._acked_zxids())
        effects: list[do.Effect] = []
        while self.outstanding:
            oldest = self.outstanding[0]
            if oldest.zxid > quorum_zxid:
                break
            if (config := new_config(oldest.entry)) is not None:
                return effects + self._activate_config(
                    self.outstanding.popleft(), config
                )
            last = self._batch_end_zxid(quorum_zxid)
            batch = take(self.outstanding, last - oldest.zxid + 1)
            self.history.committed(batch)
            commits = packet_per_zxid(PacketType.COMMIT, batch)
            effects.append(do.Send(self.followers, [commits]))
            if self.observers:
                inform_batch = Batch(PacketType.INFORM, batch)
                effects.append(do.Send(self.observers, [inform_batch]))
            if self.receiving_snap:
                effects.append(self._send_to_snap_receivers(batch))
            effects.append(do.Deliver(batch))
            if self.pending_syncs:
                effects += self._answer_syncs(last)
        return effects

    def _send_to_snap_receivers(self, batch: list[Proposal]) -> do.Effect:
        """Send committed transactions to learners that are receiving a snapshot."""
        commits = packet_per_zxid(PacketType.COMMIT, batch)
        return do.Send(
            self.receiving_snap, [Batch(PacketType.PROPOSAL, batch), commits]
        )

    def _batch_end_zxid(self, quorum_zxid: int) -> int:
        """Return the last zxid to commit at once; a reconfig or a sync ends a batch."""
        if self.pending_syncs:
            sync_zxid, _link = self.pending_syncs[0]
            quorum_zxid = min(quorum_zxid, sync_zxid)
        if self.membership.reconfig_pending:
            configs = (zxid for zxid, entry in self.outstanding if new_config(entry))
            quorum_zxid = min(quorum_zxid, next(configs, quorum_zxid + 1) - 1)
        return quorum_zxid

    def _answer_syncs(self, zxid: int) -> list[do.Effect]:
        """Answer the syncs that were waiting for this commit."""
        effects = []
        while self.pending_syncs and self.pending_syncs[0][0] <= zxid:
            effects.append(_sync_reply(self.pending_syncs.popleft()[1]))
        return effects

    def _activate_config(self, proposal: Proposal, config: Ensemble) -> list[do.Effect]:
        """Commit a reconfig; afterwards only the new configuration applies.

        If the leader loses its vote or changes its address, it designates a successor
        and commits nothing more.
        """
        zxid, _ = proposal
        self.history.committed([proposal])
        leader = self.sid
        if not keeps_vote_and_address(self.sid, self.membership.committed, config):
            leader = choose_successor(self.learners, config.quorum)
        leader_bytes = leader.to_bytes(8, "big", signed=True)
        effects = [
            *record_config(self.membership, config, committed=True),
            note(LeaderDesignated(config.version, leader)),
            do.Send(
                self.followers,
                [Batch.of(PacketType.COMMITANDACTIVATE, zxid, leader_bytes)],
            ),
        ]
        if self.observers:
            inform_packet = inform_and_activate(proposal, leader)
            effects.append(do.Send(self.observers, [inform_packet]))
        if self.receiving_snap:
            effects.append(self._send_to_snap_receivers([proposal]))
        effects.append(do.Deliver([proposal]))
        effects += self._answer_syncs(zxid)
        if leader != self.sid:
            return [*effects, do.Abandon("handed over", leader)]
        return effects + self.advance()

    def _acked_zxids(self) -> dict[int, int]:
        """Return the last zxid known to be on our disk and each follower's, by sid."""
        acked_zxids = {self.sid: self.own_acked_zxid}
        for learner in self.learners.values():
            if learner.acked >= 0 and not learner.observer:
                acked_zxids[learner.sid] = learner.acked
        return acked_zxids


FORWARDING_STAGES = (Stage.SYNCHRONIZING, Stage.ACKED_NEWLEADER, Stage.BROADCASTING)


def _sync_reply(link: int) -> do.Effect:
    if link == do.UPSTREAM:
        return do.SyncDone()
    return do.Send((link,), [Batch.of(PacketType.SYNC, 0)])
