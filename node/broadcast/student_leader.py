"""A leader whose discovery, synchronization and broadcast a student has written.

The built-in leader still handles connections, pings and timeouts. It never sees one of
Zab's packets or a proposal, so it decides nothing.
"""

from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass, field

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.leader import Leader
from node.broadcast.learner_handler import (
    LearnerHandler,
    Stage,
    leader_info_packet,
    read_learner_info,
)
from node.broadcast.learner_packets import handle_packets
from node.broadcast.limits import Limits
from node.broadcast.phase import Phase
from node.broadcast.reconfig import config_to_sync
from node.broadcast.student_term import StudentFile, StudentTerm, take_due_syncs
from node.effects import SetTimer, StopTimer, TimerFired, note
from node.events import events
from node.members.membership import Membership
from node.usercode.actions import Action
from node.usercode.replication_lab import LEADER, Term
from node.usercode.runner import CodeFailure
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.zxid import counter_of, epoch_of, make_zxid, show


@dataclass
class _Follower:
    """A connection that the student's code knows by its sid."""

    handler: LearnerHandler
    has_acked_newleader: bool = False
    history_zxid: int = 0  # the last PROPOSAL before NEWLEADER; ACKLEADER covers it
    highest_zxids: dict[str, int] = field(default_factory=dict)  # sent, by message
    syncs: deque[int] = field(default_factory=deque)  # the COMMIT that each awaits

    def packet(self, kind: str, zxid: int, data: bytes | None = None) -> do.Effect:
        return do.Send((self.handler.link,), [Batch.of(PacketType[kind], zxid, data)])

    def answer_syncs(self) -> list[do.Effect]:
        committed = max(self.handler.synced_zxid, self.highest_zxids.get("COMMIT", 0))
        return [self.packet("SYNC", 0)] * take_due_syncs(self.syncs, committed)


class StudentLeader(Leader):
    """Turns events into calls of the student's `Leader`, and its calls into effects."""

    def __init__(
        self,
        file: StudentFile,
        membership: Membership,
        history: History,
        limits: Limits,
    ) -> None:
        super().__init__(membership, history, limits)
        self.term = StudentTerm(file, history, self._effects_of)
        self.followers: dict[int, _Follower] = {}  # by sid
        self.own_syncs: deque[int] = deque()  # the zxid that each awaits
        # Who has sent FOLLOWERINFO, and ACKLEADER, in this term; we count as both.
        self.reported = {self.sid}
        self.synced = {self.sid}

    @property
    def tail(self) -> tuple[Proposal, ...]:
        """The proposals that are logged but not applied."""
        return tuple(self.term.unapplied)

    def start(self) -> list[do.Effect]:
        """Start the timers, and create the student's `Leader`."""
        history = self.history
        recent, window = tuple(history.recent), history.recent.maxlen or 0
        state = Term(self.sid, *history.epochs, history.last_zxid, recent, window)
        return super().start() + self.term.call(LEADER, state)

    def handle(self, event: on.Event) -> list[do.Effect]:
        """Advance by one event and return the effects, in order."""
        match event:
            case on.Received() if learner := self.learners.get(event.link):
                effects = self._pass_packets(learner, event.batch)
                learner.record_activity(self.half_ticks, self.limits)
            case on.Propose(txns) if len(txns) <= self.agreement.zxids_left:
                effects = self._pass_requests(txns)
            case do.OwnAck(zxid):
                effects = self.term.on_logged(zxid)
            case on.SyncRequested(link):
                effects = self._queue_sync(link)
            case TimerFired("init") if self.phase is not Phase.BROADCAST:
                effects = self.step_down("never-served")  # only the code knows why
            case on.TreeSent():
                effects = []  # the code's later messages are queued behind the tree
            case on.TreeReceived() if self.phase is Phase.BROADCAST:
                self.term.unapplied.clear()  # an operator replaces the whole history
                effects = super().handle(event)
            case _:
                effects = super().handle(event)
                if not any(isinstance(effect, do.Abandon) for effect in effects):
                    effects += self._pass_disconnects()
        return effects + self.term.finish(event)

    # --- calls into the student's code ------------------------------------------

    def _pass_packets(self, learner: LearnerHandler, batch: Batch) -> list[do.Effect]:
        stage = learner.stage
        match batch.type:
            case PacketType.FOLLOWERINFO if stage is Stage.CONNECTED:
                return self._pass_follower_info(learner, batch)
            case PacketType.ACKEPOCH if stage is Stage.KNOWN:
                report = learner.sid, learner.epoch_acked(batch), batch.zxid
                acked = note(events.EpochAcked(*report))
                return [acked, *self.term.call("on_ackepoch", *report)]
            case PacketType.ACK if stage >= Stage.KNOWN:
                effects: list[do.Effect] = []
                for zxid, _ in batch.pairs:
                    if follower := self.followers.get(learner.sid):
                        effects += self._pass_ack(follower, zxid)
                return effects
            case _ if stage is Stage.BROADCASTING and self.phase is Phase.BROADCAST:
                return handle_packets(learner.link, batch)
            case _:
                raise ProtocolViolation(f"packet type {batch.type} while {stage.name}")

    def _pass_follower_info(
        self, learner: LearnerHandler, packet: Batch
    ) -> list[do.Effect]:
        read_learner_info(learner, packet, self.membership, self.history.accepted_epoch)
        sid, epoch = learner.sid, learner.accepted_epoch
        if sid not in self.quorum.voters:
            raise ProtocolViolation(f"sid {sid} is not in the configuration")
        learner.stage = Stage.KNOWN
        effects: list[do.Effect] = []
        if older := self.followers.get(sid):
            effects += self.disconnect(older.handler, "replaced")
            effects += self._pass_disconnects()
        self.followers[sid] = _Follower(learner)
        self.reported.add(sid)
        self.term.idle_actions = 0
        effects.append(note(events.LearnerJoined(sid, learner.observer, epoch)))
        return effects + self.term.call("on_followerinfo", sid, epoch)

    def _pass_ack(self, follower: _Follower, zxid: int) -> list[do.Effect]:
        learner = follower.handler
        learner.acked = max(learner.acked, zxid, learner.synced_zxid)
        if counter_of(zxid):
            self.term.steps.record_ack(learner.sid, zxid)
            return self.term.call("on_ack", learner.sid, zxid)
        if follower.has_acked_newleader:
            return []  # ZooKeeper repeats that ACK after UPTODATE
        follower.has_acked_newleader = True
        learner.stage = max(learner.stage, Stage.ACKED_NEWLEADER)
        self.term.steps.record_ack(learner.sid, follower.history_zxid)
        self.synced.add(learner.sid)
        acked = note(events.NewLeaderAcked(learner.sid, epoch_of(zxid)))
        return [acked, *self.term.call("on_ackleader", learner.sid)]

    def _pass_requests(self, txns: Sequence[Proposal]) -> list[do.Effect]:
        self.agreement.last_zxid = self.term.newest_zxid = txns[-1].zxid
        effects: list[do.Effect] = []
        for txn in txns:
            effects += self.term.call("on_request", txn)
        return effects

    def _pass_disconnects(self) -> list[do.Effect]:
        lost_sids = [
            sid
            for sid, follower in self.followers.items()
            if follower.handler.link not in self.learners
        ]
        for sid in lost_sids:
            del self.followers[sid]
        effects: list[do.Effect] = []
        for sid in lost_sids:
            effects += self.term.call("on_disconnect", sid)
        return effects

    # --- a client's `sync` ----------------------------------------------------------

    def _queue_sync(self, link: int) -> list[do.Effect]:
        """Answer a `sync` right behind the commit of the last request before it."""
        if link == do.UPSTREAM:
            self.own_syncs.append(self.term.newest_zxid)
            return self._answer_own_syncs()
        if link not in self.learners:
            return []
        follower = self.followers[self.learners[link].sid]
        follower.syncs.append(self.term.newest_zxid)
        return follower.answer_syncs()

    def _answer_own_syncs(self) -> list[do.Effect]:
        count = take_due_syncs(self.own_syncs, self.history.committed_zxid)
        return [do.SyncDone()] * count

    # --- the student's actions ------------------------------------------------------

    def _effects_of(self, action: Action) -> list[do.Effect]:
        match action.name, *action.args:
            case "send", sid, *_ if sid in self.followers:
                return self._send_message(self.followers[sid], action)
            case "append", _:
                return self.term.append(action)
            case "apply", txn:
                effects = self.term.apply(action)
                self.term.steps.add("apply", action.line, txn.zxid)
                return effects + self._answer_own_syncs()
            case "save_accepted_epoch", epoch:
                return self._save_promise(epoch, action)
            case "save_current_epoch", epoch:
                return self._save_epoch(epoch, action)
            case "serve", epoch if self.phase is not Phase.BROADCAST:
                return self._serve(epoch, action)
            case "disconnect", sid if sid in self.followers:
                return self.disconnect(self.followers.pop(sid).handler, events.BY_CODE)
            case _:
                return []

    def _send_message(self, follower: _Follower, action: Action) -> list[do.Effect]:
        learner = follower.handler
        match action.args[1:]:
            case "PROPOSAL", txn:
                self._record_sent(follower, action, txn.zxid)
                return [follower.packet("PROPOSAL", *txn)]
            case "COMMIT", zxid:
                self._record_sent(follower, action, zxid)
                return [follower.packet("COMMIT", zxid), *follower.answer_syncs()]
            case "LEADERINFO", epoch:
                return [leader_info_packet(learner.link, epoch)]
            case "NEWLEADER", epoch:
                learner.synced_zxid = self.history.committed_zxid
                follower.history_zxid = follower.highest_zxids.get("PROPOSAL", 0)
                config = config_to_sync(self.membership, serving=True)
                return [follower.packet("NEWLEADER", make_zxid(epoch, 0), config)]
            case ("UPTODATE",):
                return self.send_up_to_date(learner)
            case _:
                return self._send_sync_mode(follower, action)

    def _record_sent(self, follower: _Follower, action: Action, zxid: int) -> None:
        sid, kind, _ = action.args
        self.term.record_sent(follower.highest_zxids, kind, zxid)
        if follower.handler.synced_zxid >= 0:  # else SyncPlanned reports the message
            self.term.steps.add(kind, action.line, zxid, sid)

    def _send_sync_mode(self, follower: _Follower, action: Action) -> list[do.Effect]:
        sid, mode = action.args[:2]
        zxid = action.args[2] if mode == "TRUNC" else self.history.committed_zxid
        learner = follower.handler
        learner.stage = max(learner.stage, Stage.SYNCHRONIZING)
        self.agreement.update_recipients()  # for `mntr`
        messages = [later.args[:2] for later in self.term.actions]
        planned = events.SyncPlanned(
            sid,
            mode,
            events.BY_CODE,
            learner.last_zxid,
            *self.history.window,
            truncate_to=zxid if mode == "TRUNC" else -1,
            sent_txns=messages.count((sid, "PROPOSAL")),
        )
        effects = [self.term.note(planned, action), follower.packet(mode, zxid)]
        if mode == "SNAP":
            effects.append(do.SendTree(learner.link))
        return effects

    def _save_promise(self, epoch: int, action: Action) -> list[do.Effect]:
        self.history.accepted_epoch = epoch
        effects: list[do.Effect] = [do.SaveEpoch("acceptedEpoch", epoch)]
        if not self.epoch:
            effects.append(self._restart_init_limit())
        if epoch != self.epoch:
            self.epoch = epoch
            heard = tuple(sorted(self.reported))
            proposed = events.EpochProposed(epoch, heard, self.quorum.need)
            effects.append(self.term.note(proposed, action))
        accepted = events.EpochAccepted(epoch, self.sid, already=False)
        return [*effects, self.term.note(accepted, action)]

    def _save_epoch(self, epoch: int, action: Action) -> list[do.Effect]:
        self.history.current_epoch = epoch
        effects: list[do.Effect] = [
            do.SaveEpoch("currentEpoch", epoch),
            self.term.note(events.EpochSaved(epoch, "LEADING"), action),
        ]
        if self.phase is Phase.DISCOVERY:
            self.phase = Phase.SYNCHRONIZATION
            changed = events.PhaseChanged("LEADING", "synchronization", epoch)
            effects += [note(changed), self._restart_init_limit()]
        return effects

    def _restart_init_limit(self) -> do.Effect:
        return SetTimer("init", self.limits.init_limit * self.limits.tick_ms)

    def _serve(self, epoch: int, action: Action) -> list[do.Effect]:
        if make_zxid(epoch, 0) < self.history.last_zxid:
            detail = show(self.history.last_zxid)
            raise CodeFailure("stale-epoch", action.line, detail=detail)
        self.phase = Phase.BROADCAST
        self.epoch = epoch
        self.agreement.begin(make_zxid(epoch, 0))
        established = events.LeaderEstablished(
            epoch, tuple(sorted(self.synced)), self.quorum.need, len(self.quorum.voters)
        )
        return [
            StopTimer("init"),
            self.term.note(established, action),
            note(events.PhaseChanged("LEADING", "broadcast", epoch)),
            do.Serve("LEADING", epoch),
            do.SaveTree(),
        ]
