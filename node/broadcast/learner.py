"""The follower and observer state machine, from connecting to the last commit.

    DISCOVERY         FOLLOWERINFO; LEADERINFO; promise, on disk, to ignore older
                      leaders (acceptedEpoch); ACKEPOCH
    SYNCHRONIZATION   DIFF, TRUNC or SNAP; make the leader's history ours, on
                      disk, and save its epoch (currentEpoch); ACK of NEWLEADER
    BROADCAST         UPTODATE; from now on log each PROPOSAL, ACK it, COMMIT

An observer does the same without a vote: it gets INFORM instead of PROPOSAL and COMMIT,
and acknowledges nothing.  The packets: docs/design/protocol/zab.md.
"""

from collections import deque
from collections.abc import Sequence
from itertools import chain

from node import rules
from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.batches import check_order, packet_per_zxid, take_committed
from node.broadcast.effects import UPSTREAM
from node.broadcast.history import History, TruncatedTail
from node.broadcast.learner_config import LearnerConfig, read_designated_leader
from node.broadcast.limits import Limits
from node.broadcast.observer_master import ObserverMaster
from node.broadcast.phase import Phase
from node.broadcast.reconfig import record_reconfigs
from node.effects import SetTimer, TimerFired, note
from node.events.events import (
    EpochAccepted,
    EpochSaved,
    LeaderLost,
    LeaderUnreachable,
    NewLeaderReceived,
    PhaseChanged,
    SyncReceived,
    UpToDate,
)
from node.members.membership import Membership
from node.wire.errors import ProtocolViolation
from node.wire.quorum import (
    Batch,
    LearnerInfo,
    PacketType,
    pack_learner_info,
    sessions_moved_packet,
    unpack_revalidation,
    unpack_touches,
)
from node.wire.txn import Proposal
from node.zxid import epoch_of, make_zxid

CONNECT_ATTEMPTS = 5
# The leader listens just after we decide; retries at 20, 80, 320 follow.
RECONNECT_DELAY_MS = 5
SYNC_BYTES_MAX = 512 << 20  # of the proposals buffered before NEWLEADER
_WRITE_PACKETS = (
    PacketType.PROPOSAL,
    PacketType.COMMIT,
    PacketType.COMMITANDACTIVATE,
    PacketType.INFORM,
    PacketType.INFORMANDACTIVATE,
)


class Learner:
    """One server's term as a follower or observer of one leader."""

    def __init__(
        self,
        leader: int,
        membership: Membership,
        history: History,
        limits: Limits,
        *,
        observer: bool = False,
    ) -> None:
        """Create a learner; `history` is shared with the server's later roles."""
        self.sid = membership.me
        self.leader = leader
        self.upstream_sid = leader  # or a follower that relays for the leader
        self.history = history
        self.limits = limits
        self.observer = observer
        self.phase = Phase.DISCOVERY
        self.state = "OBSERVING" if observer else "FOLLOWING"
        self.tries = 0
        self.rejection_reason = ""  # why the leader or we closed the link
        self.epoch = 0
        # What TRUNC removed, until it completes.
        self.truncated_tail: TruncatedTail | None = None
        self.tree_zxid = -1  # zxid of the snapshot waiting to be installed
        self.config = LearnerConfig(membership, leader, observer=observer)
        self.acked_newleader = False  # from then on, proposals are logged at once
        self.pending: deque[Proposal] = deque()  # proposed, not yet committed
        self.unlogged_proposals: list[Proposal] = []  # received before NEWLEADER
        self.unapplied_commits: list[Proposal] = []  # committed before NEWLEADER
        self.unlogged_bytes = 0
        self.last_received_zxid = 0  # the zxid of the last proposal received
        self.half_ticks = 0
        self.silent_half_ticks = 0  # half ticks since the leader's last packet
        self.observers = ObserverMaster(membership, history, limits)

    @property
    def tail(self) -> tuple[Proposal, ...]:
        """The proposals that are logged but not known to be committed."""
        return tuple(self.pending) if self.acked_newleader else ()

    def start(self, upstream_sid: int | None = None) -> list[do.Effect]:
        """Start following: connect to the leader or to an observer master."""
        self.upstream_sid = self.leader if upstream_sid is None else upstream_sid
        return [
            note(PhaseChanged(self.state, "discovery", 0)),
            SetTimer("tick", self.limits.tick_ms // 2),
            self._dial(),
        ]

    def handle(self, event: on.Event) -> list[do.Effect]:
        """Advance by one event and return the effects, in order."""
        match event:
            case on.Received():
                self.silent_half_ticks = 0
                return self._receive(event.batch)
            case TimerFired("tick"):
                return self._on_half_tick()
            case on.LinkUp():
                return self._send_learner_info()
            case on.DialFailed(host, port, why):
                return self._on_dial_failed(host, port, why)
            case on.TreeReceived(zxid):
                return self._on_tree_received(zxid)
            case on.TreeProgressed():
                self.silent_half_ticks = 0
                return []
            case on.LinkDown(_, why) if self.phase is Phase.DISCOVERY:
                # Retrying immediately would change nothing: see `_on_half_tick`.
                self.rejection_reason = self.rejection_reason or why
                return []
            case on.LinkDown(_, why):
                return self._on_leader_lost(why)
            case on.CannotTruncate():
                if self.truncated_tail is not None:
                    # Our next vote claims the whole log.
                    self.history.undo_cut(self.truncated_tail)
                self.history.needs_tree = True
                return self._on_leader_lost("cannot-truncate")
            case TimerFired("redial") if self.tries:
                return [self._dial()]
            case _:
                return []

    def _dial(self) -> do.Effect:
        return do.Dial(self.upstream_sid, follower=self.upstream_sid != self.leader)

    def _on_dial_failed(self, host: str, port: int, why: str) -> list[do.Effect]:
        """Handle a failed connection; the leader may not be listening yet."""
        self.tries += 1
        unreachable_event = LeaderUnreachable(
            self.upstream_sid, host, port, self.tries, why
        )
        if self.tries >= CONNECT_ATTEMPTS:
            is_refused = why in ("refused", "Connection refused")
            lost = "refused" if is_refused else f"unreachable: {why}"
            return [note(unreachable_event), *self._on_leader_lost(lost)]
        delay_ms = RECONNECT_DELAY_MS * 4 ** (self.tries - 1)
        return [note(unreachable_event), SetTimer("redial", delay_ms)]

    def _receive(self, batch: Batch) -> list[do.Effect]:
        """Handle a batch of packets; a protocol violation logs and applies nothing."""
        match self.phase, batch.type:
            case Phase.BROADCAST, PacketType.PROPOSAL if not self.observer:
                return self._log(batch.proposals())
            case Phase.BROADCAST, PacketType.COMMIT if not self.observer:
                return self._commit(batch)
            case Phase.BROADCAST, PacketType.COMMITANDACTIVATE if not self.observer:
                return self._activate_config(batch)
            case Phase.BROADCAST, _:
                return self._receive_control_packet(batch)
            case Phase.SYNCHRONIZATION, kind if kind in _WRITE_PACKETS:
                batch = self.skip_txns_in_snapshot(batch)
                return self._synchronize(batch) if batch.pairs else []
            case Phase.SYNCHRONIZATION, _:
                return self._synchronize(batch)
            case Phase.DISCOVERY, PacketType.LEADERINFO:
                return self._accept_epoch(batch)
            case _:
                raise ProtocolViolation(f"packet type {batch.type} in discovery")

    # --- discovery ----------------------------------------------------------

    def _send_learner_info(self) -> list[do.Effect]:
        self.tries = 0
        kind = PacketType.OBSERVERINFO if self.observer else PacketType.FOLLOWERINFO
        accepted = make_zxid(self.history.accepted_epoch, 0)
        version = self.config.version
        info = pack_learner_info(LearnerInfo(self.sid, config_version=version))
        return [self._send(Batch.of(kind, accepted, info))]

    def _accept_epoch(self, packet: Batch) -> list[do.Effect]:
        """Durably promise never to follow an older leader, then report our state.

        If we had already accepted this epoch, ACKEPOCH carries the epoch -1, so that
        the leader does not count us twice.
        """
        epoch = epoch_of(packet.zxid)
        accepted = self.history.accepted_epoch
        if not rules.may_follow(epoch, self.history.epochs):
            raise ProtocolViolation(
                f"Leaders epoch, {epoch} is less than accepted epoch, {accepted}"
            )
        already_accepted = epoch == accepted
        self.epoch = self.history.accepted_epoch = epoch
        self.phase = Phase.SYNCHRONIZATION
        current = -1 if already_accepted else self.history.current_epoch
        last_zxid = 0 if self.history.needs_tree else self.history.last_zxid
        answer = Batch.of(
            PacketType.ACKEPOCH, last_zxid, current.to_bytes(4, "big", signed=True)
        )
        return [
            *([] if already_accepted else [do.SaveEpoch("acceptedEpoch", epoch)]),
            note(EpochAccepted(epoch, self.leader, already_accepted)),
            self._send(answer),
            note(PhaseChanged(self.state, "synchronization", epoch)),
        ]

    # --- synchronization ------------------------------------------------------

    def _synchronize(self, batch: Batch) -> list[do.Effect]:
        match batch.type:
            case PacketType.PROPOSAL:
                return self._collect(batch.proposals())
            case PacketType.COMMIT | PacketType.COMMITANDACTIVATE:
                return self._commit_during_sync(batch)
            case PacketType.INFORMANDACTIVATE:
                return self._inform_and_activate(batch)
            case PacketType.INFORM:
                return self._on_inform(batch.proposals())
            case PacketType.DIFF:
                if self.history.needs_tree:
                    self.tree_zxid = 0  # we reported 0, and the leader is at 0 too
                return [self._on_sync_received("DIFF", batch.zxid)]
            case PacketType.TRUNC:
                sync_note = self._on_sync_received("TRUNC", batch.zxid)
                self.truncated_tail = self.history.cut(batch.zxid)
                return [sync_note, do.Truncate(batch.zxid)]
            case PacketType.SNAP:
                return [self._on_sync_received("SNAP", batch.zxid)]
            case PacketType.NEWLEADER:
                return self._accept_history(batch)
            case PacketType.UPTODATE if self.acked_newleader:
                return self._on_up_to_date()
            case PacketType.PING | PacketType.SYNC | PacketType.REVALIDATE:
                return []  # meant for a learner that is already serving
            case _:
                raise ProtocolViolation(f"packet type {batch.type} while syncing")

    def skip_txns_in_snapshot(self, batch: Batch) -> Batch:
        """Skip transactions already in the snapshot, which a Java leader resends."""
        if batch.zxid > self.tree_zxid:
            return batch
        return batch._replace(
            pairs=[(zxid, data) for zxid, data in batch.pairs if zxid > self.tree_zxid]
        )

    def _on_sync_received(self, mode: str, zxid: int) -> do.Effect:
        self.last_received_zxid = 0
        return note(SyncReceived(mode, zxid, self.history.last_zxid))

    def _on_tree_received(self, zxid: int) -> list[do.Effect]:
        """Hold a received snapshot until NEWLEADER: see `_accept_history`."""
        self.silent_half_ticks = 0
        self.tree_zxid = zxid
        return []

    def _collect(self, proposals: Sequence[Proposal]) -> list[do.Effect]:
        """Buffer proposals before NEWLEADER; after it, log them as in broadcast."""
        if self.acked_newleader:
            check_order(proposals, self._last_zxid())  # before anything changes
            effects = self.config.on_proposals(chain(self.pending, proposals))
            return effects + self._log(proposals)
        self._check_order(proposals)
        self.unlogged_bytes += sum(len(entry) for _, entry in proposals)
        if self.unlogged_bytes > SYNC_BYTES_MAX:
            self.history.needs_tree = True  # the same DIFF would fail again
            raise ProtocolViolation("too many writes before NEWLEADER")
        self.pending += proposals
        self.unlogged_proposals += proposals
        return []

    def _commit_during_sync(self, batch: Batch) -> list[do.Effect]:
        if not self.acked_newleader:
            self.unapplied_commits += take_committed(self.pending, batch.pairs)
            return []
        if batch.type == PacketType.COMMITANDACTIVATE:
            return self._activate_config(batch)
        return self._commit(batch)

    def _accept_history(self, packet: Batch) -> list[do.Effect]:
        """Adopt the leader's history: log it, save the epoch, then acknowledge.

        Safety depends on this order. Saving the epoch before the log is durable, or
        acking before either, lets a crash here erase transactions that clients know to
        be committed (ZOOKEEPER-4643, -4646, -4785). Memory is changed only after the
        disk (ZOOKEEPER-5094).
        """
        if epoch_of(packet.zxid) != self.epoch or self.acked_newleader:
            raise ProtocolViolation(f"NEWLEADER 0x{packet.zxid:x} in {self.epoch}")
        self.acked_newleader = True
        members_before, members_after = self._accept_members(packet.data)
        return [
            note(NewLeaderReceived(self.epoch)),
            *members_before,
            *_in_order(
                rules.newleader_steps(),
                write=self._write_history(),
                fsync=[do.BlockingFsync(), *members_after],
                save_epoch=self._save_current_epoch(),
                ack=self._ack_history(packet.zxid),
            ),
            *self._apply_commits(),
        ]

    def _accept_members(
        self, config: bytes | None
    ) -> tuple[list[do.Effect], list[do.Effect]]:
        """Save NEWLEADER's members: newer ones before the history, older ones after.

        So no crash leaves a reconfig in our log without its members.
        """
        known_version = self.config.membership.last_seen.version
        effects = self.config.accept(config)
        if self.config.membership.last_seen.version < known_version:
            return [], effects
        return effects, []

    def _write_history(self) -> list[do.Effect]:
        """Persist the snapshot and the proposals that arrived before NEWLEADER."""
        effects: list[do.Effect] = []
        if self.tree_zxid != -1:
            self.history.replace(self.tree_zxid)
            effects.append(do.AdoptTree(self.tree_zxid))
        if self.unlogged_proposals:
            effects.append(do.Append(self.unlogged_proposals))
            self.history.last_zxid = self.unlogged_proposals[-1].zxid
            self.unlogged_proposals = []
        return effects

    def _save_current_epoch(self) -> list[do.Effect]:
        """Record on disk whose history we hold; our later votes carry this epoch."""
        self.history.current_epoch = self.epoch
        return [
            do.SaveEpoch("currentEpoch", self.epoch),
            note(EpochSaved(self.epoch, self.state)),
        ]

    def _ack_history(self, newleader_zxid: int) -> list[do.Effect]:
        """Acknowledge NEWLEADER, and the proposals that still await their commit."""
        acks = [Batch.of(PacketType.ACK, newleader_zxid)]
        if self.pending and not self.observer:
            acks.append(packet_per_zxid(PacketType.ACK, self.pending))
        return [self._send(*acks)]

    def _apply_commits(self) -> list[do.Effect]:
        """Apply the transactions that were committed before NEWLEADER to the tree."""
        commits, self.unapplied_commits = self.unapplied_commits, []
        if not commits:
            return []
        self.history.committed(commits)
        return [do.Deliver(commits)]

    def _on_up_to_date(self) -> list[do.Effect]:
        self.phase = Phase.BROADCAST
        effects = [
            note(UpToDate(self.epoch, self.leader)),
            self._send(Batch.of(PacketType.ACK, make_zxid(self.epoch, 0))),
            note(PhaseChanged(self.state, "broadcast", self.epoch)),
            *self.config.on_up_to_date(self.pending, do.Serve(self.state, self.epoch)),
        ]
        return effects if self.observer else effects + self.observers.serve(self.epoch)

    # --- broadcast --------------------------------------------------------------

    def _log(self, proposals: Sequence[Proposal]) -> list[do.Effect]:
        """Log the proposals, wait for the disk, and only then acknowledge them."""
        self.history.last_zxid = self._check_order(proposals)
        self.pending += proposals
        acks = packet_per_zxid(PacketType.ACK, proposals)
        effects = _in_order(
            rules.proposal_steps(),
            write=[do.Append(proposals)],
            fsync=[do.FSYNC],
            ack=[do.Send((UPSTREAM,), [acks])],
        )
        return record_reconfigs(self.config.membership, proposals) + effects

    def _on_inform(self, proposals: Sequence[Proposal]) -> list[do.Effect]:
        """Handle INFORM: log and apply at once, since an observer sends no ACK."""
        if not self.acked_newleader:
            commits = packet_per_zxid(PacketType.COMMIT, proposals)
            return self._collect(proposals) + self._commit_during_sync(commits)
        self.history.last_zxid = self._check_order(proposals)
        self.history.committed(proposals)
        return [do.Append(proposals), do.Deliver(proposals), do.FSYNC]

    def _commit(self, batch: Batch) -> list[do.Effect]:
        proposals = take_committed(self.pending, batch.pairs)
        self.history.committed(proposals)
        return [do.Deliver(proposals), *self.observers.inform(proposals)]

    def _activate_config(self, packet: Batch) -> list[do.Effect]:
        """Handle a committed reconfig, which may designate another leader."""
        leader, _ = read_designated_leader(packet)
        proposals = take_committed(self.pending, packet.pairs)
        self.history.committed(proposals)
        inform_effects = self.observers.activate(proposals[0], leader)
        effects = [do.Deliver(proposals), *inform_effects]
        return self.config.activate(proposals[0].entry, leader, effects)

    def _inform_and_activate(self, packet: Batch) -> list[do.Effect]:
        """Handle INFORMANDACTIVATE: a reconfig's proposal and commit in one packet."""
        leader, entry = read_designated_leader(packet)
        inform_effects = self._on_inform([Proposal(packet.zxid, entry)])
        if not self.acked_newleader:
            return inform_effects  # NEWLEADER will bring the configuration
        return self.config.activate(entry, leader, inform_effects)

    def _check_order(self, proposals: Sequence[Proposal]) -> int:
        """Check that proposals continue our log; return the last one's zxid."""
        self.last_received_zxid = check_order(proposals, self._last_zxid())
        return self.last_received_zxid

    def _last_zxid(self) -> int:
        """Return the zxid that the next proposal must follow."""
        base_zxid = self.history.last_zxid if self.tree_zxid == -1 else self.tree_zxid
        return self.last_received_zxid or base_zxid

    def _receive_control_packet(self, batch: Batch) -> list[do.Effect]:
        """Handle broadcast-phase packets other than proposals and commits."""
        match batch.type:
            case PacketType.PING:
                return self._on_ping(batch)
            case PacketType.INFORM if self.observer:
                return self._on_inform(batch.proposals())
            case PacketType.INFORMANDACTIVATE if self.observer:
                return self._inform_and_activate(batch)
            case PacketType.REVALIDATE:
                return self._on_revalidated(batch)
            case PacketType.SYNC:
                return [do.SyncDone() for _ in batch.pairs]
            case PacketType.PROPOSAL | PacketType.COMMIT | PacketType.COMMITANDACTIVATE:
                return []  # an observer may overhear these; it relies on INFORM
            case _:
                raise ProtocolViolation(f"packet type {batch.type} in broadcast")

    def _on_ping(self, batch: Batch) -> list[do.Effect]:
        """Answer the last PING; a PING with data lists sessions that have moved."""
        effects: list[do.Effect] = []
        for _, data in batch.pairs:
            if data:
                effects += self._on_sessions_moved(list(unpack_touches(data)))
        pings = [zxid for zxid, data in batch.pairs if not data]
        if pings:
            effects.append(do.Pong(pings[-1]))
        return effects

    def _on_revalidated(self, batch: Batch) -> list[do.Effect]:
        """Pass on the leader's answers about sessions that want to resume.

        The leader cannot see a session move between this follower and its observers, so
        we close the old connections. The new one is safe: it is not open yet.
        """
        effects: list[do.Effect] = []
        for _, data in batch.pairs:
            session, alive = unpack_revalidation(data)
            if alive and self.observers.recipients:
                effects += self._on_sessions_moved([session])
            effects.append(do.Revalidated(session, alive))
        return effects

    def _on_sessions_moved(self, sessions: list[int]) -> list[do.Effect]:
        """Close the old connections of sessions, here and at our observers."""
        effects: list[do.Effect] = [do.SessionsMoved(sessions)]
        if self.observers.recipients:
            effects.append(
                do.Send(self.observers.recipients, [sessions_moved_packet(sessions)])
            )
        return effects

    # --- liveness -----------------------------------------------------------------

    def _on_half_tick(self) -> list[do.Effect]:
        """Count silent half ticks; a live leader pings twice a tick."""
        self.half_ticks += 1
        self.silent_half_ticks += 1
        if self.rejection_reason:
            return self._on_leader_lost(self.rejection_reason)
        limit_ticks = self.limits.init_limit
        if self.acked_newleader:
            limit_ticks = self.limits.sync_limit
        if self.silent_half_ticks > 2 * limit_ticks:
            return self._on_leader_lost("silent")
        return [SetTimer("tick", self.limits.tick_ms // 2), *self.observers.half_tick()]

    def _on_leader_lost(self, why: str) -> list[do.Effect]:
        after_ms = self.half_ticks * self.limits.tick_ms // 2
        return [
            note(LeaderLost(self.upstream_sid, why, after_ms)),
            do.Abandon("leader-lost"),
        ]

    def _send(self, *batches: Batch) -> do.Effect:
        return do.Send((UPSTREAM,), list(batches))

    def __repr__(self) -> str:
        return f"<Learner n{self.sid} of leader n{self.leader}: {self.phase.value}>"


def _in_order(order: Sequence[str], **steps: list[do.Effect]) -> list[do.Effect]:
    """Join the steps' effects in the order that a rule names.

    Our rules name the order in which the caller lists the steps. A student's may not.
    """
    effects: list[do.Effect] = []
    for name in order:
        effects += steps[name]
    return effects
