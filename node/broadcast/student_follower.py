"""A follower whose discovery, synchronization and broadcast a student has written.

The built-in learner still connects, answers pings, keeps the timeouts, and handles the
packets about sessions. It never sees one of Zab's packets.
"""

from collections import deque

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.learner import Learner
from node.broadcast.limits import Limits
from node.broadcast.phase import Phase
from node.broadcast.student_term import StudentFile, StudentTerm, take_due_syncs
from node.effects import note
from node.events import events
from node.members.membership import Membership
from node.usercode.actions import Action
from node.usercode.replication_lab import FOLLOWER, Term
from node.usercode.runner import CodeFailure
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, LearnerInfo, PacketType, pack_learner_info
from node.wire.txn import Proposal
from node.zxid import counter_of, epoch_of, make_zxid

_SERVICE_PACKETS = (PacketType.PING, PacketType.REVALIDATE)


class StudentFollower(Learner):
    """Turns events into calls of a student's `Follower`, and its calls into effects."""

    def __init__(
        self,
        file: StudentFile,
        leader: int,
        membership: Membership,
        history: History,
        limits: Limits,
        **options: bool,
    ) -> None:
        super().__init__(leader, membership, history, limits, **options)
        self.term = StudentTerm(file, history, self._effects_of)
        self.has_snapshot = False  # that has arrived, and is not installed
        self.highest_zxids: dict[str, int] = {}  # sent, by message
        self.commit_zxid = 0  # of the last COMMIT
        self.syncs: deque[int] = deque()  # the zxid that each awaits

    @property
    def tail(self) -> tuple[Proposal, ...]:
        """The proposals that are logged but not applied."""
        return tuple(self.term.unapplied)

    def handle(self, event: on.Event) -> list[do.Effect]:
        """Advance by one event and return the effects, in order."""
        match event:
            case on.Received(_, batch) if batch.type not in _SERVICE_PACKETS:
                self.silent_half_ticks = 0
                effects = [] if self.term.is_over else self._pass_packets(batch)
            case do.OwnAck(zxid):
                effects = self.term.on_logged(zxid)
            case on.LinkUp():
                effects = self._pass_connection()
            case on.TreeReceived(zxid):
                self.has_snapshot = True
                effects = super().handle(event) + self.term.call("on_snap", zxid)
            case on.Truncated():
                self.term.unapplied.clear()  # the tree was rebuilt from the log
                self.term.is_paused = False
                effects = self.term.perform()
            case on.LinkDown(_, why) if self.phase is not Phase.BROADCAST:
                self._leave(why)
                effects = []
            case _:
                effects = super().handle(event)
        return effects + self.term.finish(event)

    def _leave(self, why: str) -> None:
        """End the role at the next half tick, so that failing joins cannot spin."""
        self.rejection_reason = self.rejection_reason or why
        self.term.is_over = True

    # --- calls into the student's code ------------------------------------------

    def _pass_connection(self) -> list[do.Effect]:
        self.tries = 0
        last_zxid = 0 if self.history.needs_tree else self.history.last_zxid
        state = Term(self.leader, *self.history.epochs, last_zxid)
        return self.term.call(FOLLOWER, state) + self.term.call("on_connect")

    def _pass_packets(self, batch: Batch) -> list[do.Effect]:
        term = self.term
        effects: list[do.Effect] = []
        match batch.type:
            case PacketType.PROPOSAL:
                for txn in self.skip_txns_in_snapshot(batch).proposals():
                    term.newest_zxid = max(term.newest_zxid, txn.zxid)
                    effects += term.call("on_proposal", txn)
            case PacketType.COMMIT:
                for zxid, _ in self.skip_txns_in_snapshot(batch).pairs:
                    self.commit_zxid = max(self.commit_zxid, zxid)
                    effects += term.call("on_commit", zxid)
            case PacketType.SYNC:
                self.syncs += [self.commit_zxid] * len(batch.pairs)
                effects += self._answer_syncs()
            case PacketType.LEADERINFO:
                self.epoch = epoch_of(batch.zxid)
                effects += term.call("on_leaderinfo", self.epoch)
            case PacketType.DIFF | PacketType.TRUNC | PacketType.SNAP:
                effects += self._pass_sync_mode(PacketType(batch.type).name, batch.zxid)
            case PacketType.NEWLEADER:
                effects.append(note(events.NewLeaderReceived(self.epoch)))
                effects += term.call("on_newleader")
            case PacketType.UPTODATE:
                effects += term.call("on_uptodate")
            case _:
                raise ProtocolViolation(f"packet type {batch.type} from the leader")
        return effects

    def _pass_sync_mode(self, mode: str, zxid: int) -> list[do.Effect]:
        """Report only a DIFF here: the code may ignore a TRUNC or a SNAP."""
        if mode == "TRUNC":
            return self.term.call("on_trunc", zxid)
        if mode == "SNAP":
            return []  # the tree follows
        received = note(events.SyncReceived(mode, zxid, self.history.last_zxid))
        if self.history.needs_tree:  # we reported an empty log, so make that true
            return [received, self._adopt_tree(0)]
        return [received]

    def _answer_syncs(self) -> list[do.Effect]:
        """Answer a client's `sync` once the code has applied the COMMITs before it."""
        return [do.SyncDone()] * take_due_syncs(self.syncs, self.history.committed_zxid)

    # --- the student's actions ------------------------------------------------------

    def _effects_of(self, action: Action) -> list[do.Effect]:
        match action.name:
            case "send":
                return self._send_message(action)
            case "append":
                return self.term.append(action)
            case "apply":
                return self.term.apply(action) + self._answer_syncs()
            case "save_accepted_epoch":
                return self._save_promise(action)
            case "save_current_epoch":
                return self._save_epoch(action)
            case "truncate":
                return self._truncate(action)
            case "install_snapshot":
                return self._install_snapshot(action)
            case "serve":
                return self._serve(action)
            case _:
                self._leave(events.BY_CODE)
                return [do.CloseLink(do.UPSTREAM)]

    def _send_message(self, action: Action) -> list[do.Effect]:
        match action.args:
            case "ACK", zxid if counter_of(zxid):
                self.term.record_sent(self.highest_zxids, "ACK", zxid)
                self.term.steps.add("ACK", action.line, zxid, self.leader)
                return [_packet(PacketType.ACK, zxid)]
            case "FOLLOWERINFO", epoch:
                info = pack_learner_info(LearnerInfo(self.sid))
                return [_packet(PacketType.FOLLOWERINFO, make_zxid(epoch, 0), info)]
            case "ACKEPOCH", epoch, zxid:
                data = epoch.to_bytes(4, "big", signed=True)
                effects = [_packet(PacketType.ACKEPOCH, zxid, data)]
                if self.phase is Phase.DISCOVERY:
                    effects.append(self._enter(Phase.SYNCHRONIZATION, self.epoch))
                return effects
            case ("ACKLEADER",):
                self.acked_newleader = True
                return [_packet(PacketType.ACK, make_zxid(self.epoch, 0))]
            case _:
                return []  # on the wire, an ACK of no transaction would be an ACKLEADER

    def _save_promise(self, action: Action) -> list[do.Effect]:
        (epoch,) = action.args
        is_repeated = epoch == self.history.accepted_epoch
        self.history.accepted_epoch = epoch
        accepted = events.EpochAccepted(epoch, self.leader, is_repeated)
        return [do.SaveEpoch("acceptedEpoch", epoch), self.term.note(accepted, action)]

    def _save_epoch(self, action: Action) -> list[do.Effect]:
        (epoch,) = action.args
        self.history.current_epoch = epoch
        saved = events.EpochSaved(epoch, self.state)
        return [do.SaveEpoch("currentEpoch", epoch), self.term.note(saved, action)]

    def _truncate(self, action: Action) -> list[do.Effect]:
        """Truncate; if the store cannot, the term ends without the later actions."""
        (zxid,) = action.args
        received = events.SyncReceived("TRUNC", zxid, self.history.last_zxid)
        self.truncated_tail = self.history.cut(zxid)
        self.term.steps.logged_zxid = zxid
        self.term.is_paused = True
        self.term.needs_fsync = False
        return [self.term.note(received, action), do.Truncate(zxid)]

    def _install_snapshot(self, action: Action) -> list[do.Effect]:
        if not self.has_snapshot:
            raise CodeFailure("no-snapshot", action.line)
        received = events.SyncReceived("SNAP", self.tree_zxid, self.history.last_zxid)
        return [self.term.note(received, action), self._adopt_tree(self.tree_zxid)]

    def _adopt_tree(self, zxid: int) -> do.Effect:
        self.has_snapshot = self.term.needs_fsync = False
        self.term.unapplied.clear()
        self.term.steps.logged_zxid = zxid
        self.history.replace(zxid)
        return do.AdoptTree(zxid)

    def _serve(self, action: Action) -> list[do.Effect]:
        if self.phase is Phase.BROADCAST:
            return []
        (epoch,) = action.args
        return [
            self.term.note(events.UpToDate(epoch, self.leader), action),
            self._enter(Phase.BROADCAST, epoch),
            do.Serve(self.state, epoch),
        ]

    def _enter(self, phase: Phase, epoch: int) -> do.Effect:
        self.phase = phase
        return note(events.PhaseChanged(self.state, phase.value, epoch))


def _packet(kind: PacketType, zxid: int, data: bytes | None = None) -> do.Effect:
    return do.Send((do.UPSTREAM,), [Batch.of(kind, zxid, data)])
