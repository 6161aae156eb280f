"""One leader epoch, from the first FOLLOWERINFO to the last commit.

    DISCOVERY         collect a quorum's acceptedEpoch; propose a newer epoch;
                      collect a quorum's ACKEPOCH
    SYNCHRONIZATION   give each learner our history, then NEWLEADER;
                      wait for a quorum to acknowledge it
    BROADCAST         UPTODATE; from now on PROPOSAL, ACK, COMMIT

Leading ends with `Abandon`, and the same object never leads again. Based on the Zab
paper (Junqueira, Reed, Serafini: DSN 2011, section 4) and the phases of ZooKeeper's Zab
1.0; the packets are in docs/design/protocol/zab.md.
"""

from collections import deque

from node import rules
from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.agreement import Agreement
from node.broadcast.history import History
from node.broadcast.learner_handler import (
    LearnerHandler,
    Stage,
    choose_successor,
    find_same_sid_link,
    highest_acked_zxid,
    leader_info_packet,
    lost,
    read_learner_info,
    refusal_effects,
    timed_out_learners,
)
from node.broadcast.learner_packets import handle_packets
from node.broadcast.limits import Limits
from node.broadcast.phase import Phase
from node.broadcast.reconfig import assign_config_version, complete, config_to_sync
from node.broadcast.sync import (
    finish_snap,
    request_log_read,
    store_log_txns,
    sync_learner,
)
from node.effects import SetTimer, StopTimer, TimerFired, note
from node.events.events import (
    EpochAccepted,
    EpochAcked,
    EpochProposed,
    EpochSaved,
    LeaderEstablished,
    LeadershipLost,
    LearnerJoined,
    LearnerSynced,
    NewLeaderAcked,
    PhaseChanged,
)
from node.members.membership import Membership
from node.members.quorum import Majority
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.zxid import EPOCH_MAX, epoch_of, make_zxid

NO_EPOCH_LEFT = "no-epoch-left"  # step-down reason: there is no newer epoch to propose
SID_CLAIM_HALF_TICKS = 2  # a live link answers at least one PING in this time


class Leader:
    """One server's term as the leader of one epoch."""

    def __init__(
        self, membership: Membership, history: History, limits: Limits
    ) -> None:
        self.sid = membership.me
        self.membership = membership
        self.history = history
        self.limits = limits
        self.phase = Phase.DISCOVERY
        self.epoch = 0  # unknown until a majority reported its acceptedEpoch
        self.epoch_acked: set[int] = set()
        self.learners: dict[int, LearnerHandler] = {}  # by link
        self.agreement = Agreement(membership, history, self.learners)
        self.half_ticks = 0
        # The last proposed zxid at each of the recent ticks; see `timed_out_learners`.
        self.last_zxid_per_tick: deque[int] = deque(maxlen=limits.sync_limit + 1)

    @property
    def quorum(self) -> Majority:
        """The quorum rule; a joint one while a reconfig is in flight."""
        return self.membership.quorum

    @property
    def tick(self) -> int:
        """The leader's clock, in ticks since it began to lead."""
        return self.half_ticks // 2

    @property
    def next_zxid(self) -> int:
        """The zxid that the next transaction must carry."""
        return self.agreement.assigned_zxid + 1

    @property
    def tail(self) -> tuple[Proposal, ...]:
        """The proposals that are logged but not yet committed."""
        return tuple(self.agreement.outstanding)

    def start(self) -> list[do.Effect]:
        """Start leading: the quorum port is open, so wait for a quorum of learners."""
        if self.membership.standalone:
            return self._serve_standalone()
        return [
            note(PhaseChanged("LEADING", "discovery", 0)),
            SetTimer("init", self.limits.init_limit * self.limits.tick_ms),
            SetTimer("tick", self.limits.tick_ms // 2),
            *self._propose_epoch(),  # the only voter is its own majority
        ]

    def _serve_standalone(self) -> list[do.Effect]:
        """Serve standalone; start a new epoch only if this one has no zxids left.

        A member may be started without its member list by mistake. If that raised its
        epoch, it would win the next election, and the others would lose their newer
        writes.
        """
        history = self.history
        self.agreement.begin(
            max(history.last_zxid, make_zxid(history.current_epoch, 0))
        )
        saved: list[do.Effect] = []
        if self.agreement.zxids_left < 1:
            epoch = epoch_of(self.agreement.last_zxid) + 1
            self.agreement.begin(make_zxid(epoch, 0))
            history.accepted_epoch = history.current_epoch = epoch
            names = ("acceptedEpoch", "currentEpoch")
            saved = [do.SaveEpoch(name, epoch) for name in names]
        self.epoch = epoch_of(self.agreement.last_zxid)
        self.phase = Phase.BROADCAST
        return [
            *saved,
            SetTimer("tick", self.limits.tick_ms // 2),
            note(PhaseChanged("LEADING", "broadcast", self.epoch)),
            do.Serve("LEADING", self.epoch),
            do.SaveTree(),
        ]

    def handle(self, event: on.Event) -> list[do.Effect]:
        """Advance by one event and return the effects, in order."""
        match event:
            case on.Received() if learner := self.learners.get(event.link):
                effects = self._receive(learner, event.batch)
                # Afterwards, because the packet may have begun a new stage.
                learner.record_activity(self.half_ticks, self.limits)
                return effects
            case on.Propose():
                if len(event.proposals) > self.agreement.zxids_left:
                    return self.step_down("rollover")
                return self.agreement.propose(event.proposals)
            case do.OwnAck():
                return self.agreement.on_own_ack(event.zxid)
            case _:
                return self._handle_control_event(event)

    def _handle_control_event(self, event: on.Event) -> list[do.Effect]:
        """Handle the events off the write path: links, snapshots and timers."""
        match event:
            case on.SyncRequested(link):
                return self.agreement.sync(link)
            case on.LinkUp(link):
                self.learners[link] = LearnerHandler(link)
                self.learners[link].record_activity(self.half_ticks, self.limits)
            case on.LogRead(link, txns) if link in self.learners:
                return self._synchronize(store_log_txns(self.learners[link], txns))
            case on.TreeProgressed(link) if link in self.learners:
                self.learners[link].record_activity(self.half_ticks, self.limits)
            case on.TreeSent(link) if link in self.learners:
                return self._on_tree_sent(self.learners[link])
            case on.LinkDown(link, why) if link in self.learners:
                return self._remove_learner(link, why)
            case on.TreeReceived(zxid) if self.phase is Phase.BROADCAST:
                return self._restore_tree(zxid)
            case TimerFired("tick"):
                return self._on_half_tick()
            case TimerFired("init") if self.phase is not Phase.BROADCAST:
                return self._on_init_timeout()
        return []  # also for a link already gone, or a timer of an earlier phase

    def _receive(self, learner: LearnerHandler, batch: Batch) -> list[do.Effect]:
        match learner.stage, batch.type:
            case Stage.ACKED_NEWLEADER | Stage.BROADCASTING, PacketType.ACK:
                return self.agreement.acked(learner, highest_acked_zxid(batch))
            case Stage.BROADCASTING, _:
                return handle_packets(learner.link, batch)
            case Stage.CONNECTED, PacketType.FOLLOWERINFO | PacketType.OBSERVERINFO:
                return self._on_learner_info(learner, batch)
            case Stage.KNOWN, PacketType.ACKEPOCH:
                return self._on_epoch_ack(learner, batch)
            case Stage.SYNCHRONIZING, PacketType.ACK if not learner.receiving_snap:
                return self._on_newleader_ack(learner, batch)
            case _:
                raise ProtocolViolation(
                    f"packet type {batch.type} while {learner.stage.name}"
                )

    def _counts(self, learner: LearnerHandler) -> bool:
        """Return whether a learner counts toward the quorum of a new epoch."""
        return learner.votes(self.quorum) or self._is_being_promoted(learner)

    def _is_being_promoted(self, learner: LearnerHandler) -> bool:
        """Return whether an observer is a voter in a reconfig that we must finish.

        The new majority may need that observer. An observer acknowledges no proposal,
        so it counts only until we serve.
        """
        if not learner.observer or self.phase is Phase.BROADCAST:
            return False
        return learner.sid in self.membership.new_voters

    # --- discovery --------------------------------------------------------

    def _on_learner_info(
        self, learner: LearnerHandler, packet: Batch
    ) -> list[do.Effect]:
        """Handle a learner's first packet, which reports its acceptedEpoch.

        Any peer can claim any sid.  So while we serve, a synced learner that already
        has this sid is first checked for liveness: see `_resolve_sid_claims`.
        """
        read_learner_info(learner, packet, self.membership, self.history.accepted_epoch)
        serving = self.phase is Phase.BROADCAST
        if serving and find_same_sid_link(self.learners, learner, Stage.SYNCHRONIZING):
            learner.stage = Stage.CLAIMING
            learner.claim_half_tick = self.half_ticks
            return []
        return self._send_epoch(learner)

    def _send_epoch(self, learner: LearnerHandler) -> list[do.Effect]:
        """Send a learner our epoch, even if it is older than its acceptedEpoch.

        Such a learner refuses us and waits for a newer leader.  Stepping down for it
        would let a single packet from any peer end our leadership.
        """
        learner.stage = Stage.KNOWN
        join_event = LearnerJoined(
            learner.sid, learner.observer, learner.accepted_epoch
        )
        if not self.epoch:
            return [note(join_event), *self._propose_epoch()]
        return [note(join_event), leader_info_packet(learner.link, self.epoch)]

    def _resolve_sid_claims(self) -> list[do.Effect]:
        """Decide which of two links with one sid to keep: the older, if alive.

        A learner that is writing our tree to disk can be silent for a long time.  In
        that case both links stay until one of them acks NEWLEADER.
        """
        effects: list[do.Effect] = []
        claims = [
            learner
            for learner in self.learners.values()
            if learner.stage is Stage.CLAIMING
        ]
        for claim in claims:
            older_link = find_same_sid_link(self.learners, claim, Stage.SYNCHRONIZING)
            claim_expired = (
                self.half_ticks > claim.claim_half_tick + SID_CLAIM_HALF_TICKS
            )
            if older_link is None:
                effects += self._send_epoch(claim)
            elif older_link.last_packet_half_tick > claim.claim_half_tick:
                effects += self.disconnect(claim, "sid-taken")
            elif claim_expired and older_link.stage is Stage.SYNCHRONIZING:
                effects += self._send_epoch(claim)
            elif claim_expired:
                effects += self.disconnect(older_link, "replaced")
        return effects

    def _propose_epoch(self) -> list[do.Effect]:
        """Once a quorum has reported, propose an epoch above all accepted ones."""
        known_learners = [
            learner
            for learner in self.learners.values()
            if learner.stage is not Stage.CONNECTED
        ]
        reported = {
            self.sid,
            *(learner.sid for learner in known_learners if self._counts(learner)),
        }
        if not self.quorum.agrees(reported):
            return []
        epoch = rules.new_epoch(
            self.history.epochs, [learner.accepted_epoch for learner in known_learners]
        )
        if epoch > EPOCH_MAX:
            return self.step_down(NO_EPOCH_LEFT)
        self.epoch = self.history.accepted_epoch = epoch
        self.epoch_acked = {self.sid}
        return [
            do.SaveEpoch("acceptedEpoch", self.epoch),
            note(EpochProposed(self.epoch, tuple(sorted(reported)), self.quorum.need)),
            note(EpochAccepted(self.epoch, self.sid, already=False)),
            SetTimer("init", self.limits.init_limit * self.limits.tick_ms),
            *[
                leader_info_packet(learner.link, self.epoch)
                for learner in known_learners
            ],
            *self._start_synchronization(),
        ]

    def _on_epoch_ack(self, learner: LearnerHandler, packet: Batch) -> list[do.Effect]:
        """Handle ACKEPOCH: the learner accepts our epoch and reports its last zxid."""
        current_epoch = learner.epoch_acked(packet)
        # Both votes carry our id, so that only the histories are compared.
        our_vote = rules.Vote(
            self.sid, self.history.last_zxid, self.history.current_epoch
        )
        their_vote = rules.Vote(self.sid, packet.zxid, current_epoch)
        if (
            self.phase is Phase.DISCOVERY
            and rules.vote_beats(their_vote, our_vote)
            and not self._may_be_ahead(learner)
        ):
            raise ProtocolViolation(
                f"Follower is ahead of the leader, leader summary:"
                f" {our_vote.peer_epoch} (current epoch), {our_vote.zxid} (last zxid)"
            )
        effects = [note(EpochAcked(learner.sid, current_epoch, packet.zxid))]
        if self.phase is not Phase.DISCOVERY:
            return effects + self._synchronize(learner)
        if current_epoch != -1 and self._counts(learner):
            self.epoch_acked.add(learner.sid)
        return effects + self._start_synchronization()

    def _may_be_ahead(self, learner: LearnerHandler) -> bool:
        """Return whether a learner is a new voter with nothing beyond its reconfig.

        That learner cannot be elected in our place, and need not be: up to the
        reconfig, every committed write is on a majority of the old voters.
        """
        is_new_voter = learner.sid in self.membership.new_voters
        return is_new_voter and learner.last_zxid <= self.membership.last_seen.version

    def _start_synchronization(self) -> list[do.Effect]:
        """Start synchronization once a quorum has acknowledged the epoch.

        From this point no older leader can get a quorum.
        """
        if not self.quorum.agrees(self.epoch_acked):
            return []
        self.phase = Phase.SYNCHRONIZATION
        self.agreement.begin(make_zxid(self.epoch, 0))
        self.history.current_epoch = self.epoch
        effects: list[do.Effect] = [
            do.SaveEpoch("currentEpoch", self.epoch),
            note(EpochSaved(self.epoch, "LEADING")),
            note(PhaseChanged("LEADING", "synchronization", self.epoch)),
            SetTimer("init", self.limits.init_limit * self.limits.tick_ms),
            *assign_config_version(self.membership, self.epoch),
        ]
        for learner in list(self.learners.values()):
            if learner.stage is Stage.EPOCH_ACKED:
                effects += self._synchronize(learner)
        return effects + self._start_broadcast()

    # --- synchronization --------------------------------------------------

    def _synchronize(self, learner: LearnerHandler) -> list[do.Effect]:
        """Send a learner our history; after NEWLEADER it gets new proposals too."""
        learner.is_promoted = self._is_being_promoted(learner)
        if log_request := request_log_read(
            learner, self.history, self.agreement.own_acked_zxid
        ):
            return log_request
        learner.stage = Stage.SYNCHRONIZING
        effects = sync_learner(learner, self.history, self._final_sync_packets(learner))
        self.agreement.update_recipients()
        return effects

    def _on_tree_sent(self, learner: LearnerHandler) -> list[do.Effect]:
        effects = finish_snap(learner, self.history, self._final_sync_packets(learner))
        self.agreement.update_recipients()
        return effects

    def _final_sync_packets(self, learner: LearnerHandler) -> list[Batch]:
        """Return NEWLEADER, followed by the outstanding proposals.

        Java 3.8.0 aborts its synchronization if NEWLEADER comes between a PROPOSAL and
        its COMMIT (ZOOKEEPER-4394).
        """
        serving = self.phase is Phase.BROADCAST
        config = config_to_sync(self.membership, serving=serving)
        batches = [Batch.of(PacketType.NEWLEADER, make_zxid(self.epoch, 0), config)]
        if self.agreement.outstanding and not learner.observer:
            batches.append(Batch(PacketType.PROPOSAL, list(self.agreement.outstanding)))
        return batches

    def _on_newleader_ack(
        self, learner: LearnerHandler, acks: Batch
    ) -> list[do.Effect]:
        """Handle the ACK of NEWLEADER: the learner has our history on disk."""
        if not learner.acks_newleader(acks, make_zxid(self.epoch, 0)):
            return []
        commits = self.agreement.acked(learner, learner.logged)
        learner.stage = Stage.ACKED_NEWLEADER
        learner.acked = max(learner.acked, learner.synced_zxid)
        effects = [note(NewLeaderAcked(learner.sid, self.epoch)), *commits]
        while (
            older_link := find_same_sid_link(self.learners, learner, Stage.KNOWN)
        ) is not None:
            effects += self.disconnect(older_link, "replaced")  # one server, one vote
        if self.phase is Phase.BROADCAST:
            return effects + self.send_up_to_date(learner)
        return effects + self._start_broadcast()

    def _start_broadcast(self) -> list[do.Effect]:
        """Start broadcast once a quorum has our history on disk."""
        sids = self._synced_sids()
        if not self.quorum.agrees(sids):
            return []
        self.phase = Phase.BROADCAST
        quorum = self.quorum
        synced_voters = tuple(sorted(sids & quorum.voters))
        effects: list[do.Effect] = [
            StopTimer("init"),
            note(
                LeaderEstablished(
                    self.epoch, synced_voters, quorum.need, len(quorum.voters)
                )
            ),
            note(PhaseChanged("LEADING", "broadcast", self.epoch)),
            *complete(self.membership),
            do.Serve("LEADING", self.epoch),
            do.SaveTree(),
        ]
        for learner in list(self.learners.values()):
            if learner.stage is Stage.ACKED_NEWLEADER:
                effects += self.send_up_to_date(learner)
        if self.sid not in self.quorum.voters:
            leader = choose_successor(self.learners, self.quorum)
            effects.append(do.Abandon("handed over", leader))
        return effects

    def has_synced_quorum(self, quorum: Majority) -> bool:
        """Return whether we and our followers are a majority of these voters."""
        return quorum.agrees(self._synced_sids())

    def _synced_sids(self) -> set[int]:
        """Return the servers that have our history and could vote, including us."""
        return {self.sid} | {
            learner.sid
            for learner in self.learners.values()
            if learner.stage >= Stage.ACKED_NEWLEADER
            and (not learner.observer or self._is_being_promoted(learner))
        }

    def send_up_to_date(self, learner: LearnerHandler) -> list[do.Effect]:
        """Let a learner serve clients; from now on it gets pings."""
        learner.stage = Stage.BROADCASTING
        learner.up_to_date_tick = self.tick
        learner.record_activity(self.half_ticks, self.limits)
        return [
            do.Send((learner.link,), [Batch.of(PacketType.UPTODATE, -1)]),
            note(LearnerSynced(learner.sid, learner.observer)),
        ]

    def _on_init_timeout(self) -> list[do.Effect]:
        """Step down because too few learners joined within initLimit."""
        if self.phase is Phase.SYNCHRONIZATION:
            return self.step_down("no-newleader-quorum")
        return self.step_down("no-epoch-acks" if self.epoch else "no-epoch-quorum")

    # --- liveness ---------------------------------------------------------

    def _on_half_tick(self) -> list[do.Effect]:
        """Ping the learners twice a tick, and check their liveness once a tick."""
        self.half_ticks += 1
        effects: list[do.Effect] = [SetTimer("tick", self.limits.tick_ms // 2)]
        if self.phase is Phase.BROADCAST:
            serving_links = tuple(
                link
                for link, peer in self.learners.items()
                if peer.stage is Stage.BROADCASTING
            )
            ping = Batch.of(PacketType.PING, self.agreement.last_zxid)
            effects.append(do.Send(serving_links, [ping]))
            effects += self._resolve_sid_claims()
        if self.half_ticks % 2:
            return effects
        self.last_zxid_per_tick.append(self.agreement.last_zxid)
        overdue_zxid = (
            self.last_zxid_per_tick[0]
            if len(self.last_zxid_per_tick) == self.last_zxid_per_tick.maxlen
            else -1
        )
        since = self.tick - self.limits.sync_limit
        for learner in timed_out_learners(
            self.learners, self.tick, overdue_zxid, since
        ):
            effects += self.disconnect(learner, "silent")
        if self.phase is Phase.BROADCAST and not self.quorum.agrees(
            self._synced_sids()
        ):
            return effects + self.step_down("no-quorum")
        return effects + self.agreement.advance()  # one ack may be enough now

    def _restore_tree(self, zxid: int) -> list[do.Effect]:
        """Replace our history with a tree supplied by an operator.

        Proposals in flight are dropped: they were never acknowledged.  The tree's zxid
        is the highest in this epoch, so we are elected again, and in the new epoch
        every learner gets the tree by SNAP before anybody serves.
        """
        self.agreement.outstanding.clear()
        self.history.replace(zxid)
        return [do.AdoptTree(zxid), *self.step_down("restored")]

    def disconnect(self, learner: LearnerHandler, why: str) -> list[do.Effect]:
        """Close a learner's link, and forget the learner."""
        return [do.CloseLink(learner.link), *self._remove_learner(learner.link, why)]

    def _remove_learner(self, link: int, why: str) -> list[do.Effect]:
        learner = self.learners.pop(link)
        self.agreement.update_recipients()
        if learner.stage < Stage.KNOWN or find_same_sid_link(
            self.learners, learner, Stage.KNOWN
        ):
            return refusal_effects(learner, "quorum", why)
        remaining_sids = {
            self.sid,
            *(
                learner.sid
                for learner in self.learners.values()
                if not learner.observer
            ),
        }
        return [note(lost(learner, why, remaining_sids, self.quorum))]

    def step_down(self, why: str) -> list[do.Effect]:
        """End this term, and report who was still with us."""
        alive = self.quorum.voters & self._synced_sids()
        return [
            note(LeadershipLost(why, tuple(sorted(alive)), self.quorum.need)),
            do.Abandon(why),
        ]

    def __repr__(self) -> str:
        return f"<Leader n{self.sid}: {self.phase.value}, epoch {self.epoch}>"
