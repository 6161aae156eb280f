"""Zab's invariants, checked against the servers after every step.

Names are those of the Zab paper and of ZooKeeper's TLA+ specifications.  What
clients see is checked in `simulator.checkers.replies`, published events in
`simulator.checkers.spec`, and the disks in `simulator.checkers.durability`.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from itertools import takewhile
from math import inf
from typing import Protocol

from node.broadcast.leader import Leader
from node.broadcast.learner_handler import Stage
from node.clients.clock import TIMER_SLACK_MS
from node.events.events import (
    ConfigActivated,
    ElectionDecided,
    LeaderLost,
    LearnerLost,
    Record,
    ServingClients,
    SessionExpired,
    SyncPlanned,
)
from node.server import Server
from node.storage.recovery import recover
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch, PacketType, unpack_touches
from node.zxid import counter_of, epoch_of
from simulator.checkers.coverage import Coverage
from simulator.checkers.durability import DurabilityChecker, StoredServer
from simulator.checkers.exchanges import VoteExchanges
from simulator.checkers.history import AgreedHistory
from simulator.checkers.lock import Lock
from simulator.checkers.model import difference, fingerprint
from simulator.checkers.sessions import SessionChecker
from simulator.checkers.spec import SpecChecker, VoterGroups
from simulator.checkers.violation import Violation
from simulator.checkers.writes import WriteChecker
from simulator.disk import SimDisk

TREE_COMPARE_INTERVAL = 16  # deliveries between two comparisons of whole trees
# Refusals that are legitimate even when the peer obeys the protocol.
REFUSALS = ("is less than accepted epoch", "Follower is ahead of the leader")


class CheckedServer(Protocol):
    """The interface that the checkers need from a simulated server."""

    sid: int
    incarnation: int
    disk: SimDisk
    server: Server

    def now_ms(self) -> int:
        """Return the server's monotonic time in milliseconds."""


@dataclass
class ServingPeriod:
    """The checker's state for one uninterrupted period in which a server serves."""

    incarnation: int
    epoch: int
    zxid: int = 0
    index: int = -1  # of that zxid in the committed history
    deliveries: int = 0  # since its tree was last compared


class Checker:
    """Checks the invariants of one simulated ensemble."""

    def __init__(self, voters: frozenset[int], groups: VoterGroups = ()) -> None:
        self.version = 0  # of the newest configuration that is in force anywhere
        self.agreed_history = AgreedHistory()
        self.sessions = SessionChecker(self.agreed_history.model)
        self.writes = WriteChecker()
        self.lock = Lock(self.agreed_history.model)
        self.coverage = Coverage()
        self.spec = SpecChecker(voters, groups)
        self.exchanges = VoteExchanges()
        self.durability: DurabilityChecker | None = None
        self.proposed: dict[int, bytes] = {}
        self.leaders: dict[int, int] = {}  # epoch -> the sid of its leader
        self.epoch_starts: dict[int, int] = {}  # epoch -> its leader's last zxid
        self.votes: set[tuple[int, ...]] = set()  # (sid, round, leader, zxid, epoch)
        self.serving_periods: dict[int, ServingPeriod] = {}
        self.pending_truncs: dict[int, tuple[object, int]] = {}  # sid -> its role, zxid
        self.elections = 0
        self.operations = 0  # client requests that got a reply

    def watch_disks(self, hosts: Mapping[int, StoredServer]) -> None:
        """Also check each step against these servers' simulated disks."""
        self.durability = DurabilityChecker(hosts, self.spec.lacks_quorum)

    def on_disk_changed(self, sid: int) -> None:
        """Check what a server's disk would now keep in a power cut."""
        if self.durability:
            self.durability.on_disk_changed(sid)

    def on_members_changed(self, sid: int) -> None:
        """Check the members with which a server would now restart."""
        if self.durability:
            self.durability.on_members_changed(sid)

    # --- events and messages --------------------------------------------------------

    def on_event(self, host: CheckedServer, record: Record) -> None:
        """Check an event that a server has published."""
        self.spec.feed(record)
        self.exchanges.feed(record)
        if self.durability:
            self.durability.on_event(host.sid, record.event)
        match record.event:
            case ElectionDecided() as event:
                self._check_decision(host, event)
            case ConfigActivated(version, voters) if version > self.version:
                self.version = version
                self.spec.voters = frozenset(voters)
            case ServingClients(state, epoch):
                leading = state == "LEADING"
                now_ms = self._record_step(host)
                self.sessions.on_start_serving(host.sid, leading=leading, now_ms=now_ms)
                if leading:
                    self._check_new_leader(host, epoch)
            case SessionExpired(session):
                self.sessions.expired(host.sid, session, self._record_step(host))
            case SyncPlanned() as event:
                self.coverage.count_sync_plan(host.server.peer, event)
            case LeaderLost(_, why) | LearnerLost(_, _, why):
                if why.startswith("protocol") and not any(r in why for r in REFUSALS):
                    raise Violation(f"Conduct: n{host.sid} refuses a packet: {why}")
            case _:
                pass

    def _record_step(self, host: CheckedServer) -> int:
        """Record that a server is running, and return its clock's time.

        A gap of over half a tick between steps counts as a stall, except in step mode.
        """
        server = host.server
        gap_max_ms: float = server.config.tick_ms // 2 + TIMER_SLACK_MS
        if getattr(server.env, "in_step_mode", False):
            gap_max_ms = inf
        now_ms = host.now_ms()
        self.sessions.record_step(host.sid, now_ms, gap_max_ms)
        return now_ms

    def _check_new_leader(self, host: CheckedServer, epoch: int) -> None:
        leader = self.leaders.setdefault(epoch, host.sid)
        self.epoch_starts[epoch] = host.server.peer.history.committed_zxid
        voters = self.spec.voters
        saved_by = sorted(s for s in voters if (s, epoch) in self.spec.saved_epochs)
        if self.spec.lacks_quorum(saved_by, voters):
            raise Violation(f"n{host.sid} serves, epoch {epoch} is only on {saved_by}")
        if leader != host.sid:
            raise Violation(f"Leadership: n{leader} and n{host.sid} in epoch {epoch}")

    def on_vote_sent(self, host: CheckedServer, vote: Notification) -> None:
        """Record a vote that a server has sent."""
        self.votes.add((host.sid, vote.round, vote.leader, vote.zxid, vote.peer_epoch))
        if self.durability:
            self.durability.on_vote_sent(host.sid, vote)

    def received(self, host: CheckedServer, link: int, batch: Batch) -> None:
        """Check packets that a server received, and note sessions that they touch."""
        peer = host.server.peer
        self.coverage.received(peer, link, batch)
        self._check_truncated(host, batch)
        if self.durability:
            self.durability.received(host.sid, batch)
        if not isinstance(peer.role, Leader):
            return
        learner = peer.role.learners.get(link)
        if learner is None or learner.stage is not Stage.BROADCASTING:
            return
        if batch.type in (PacketType.PING, PacketType.REVALIDATE):
            for _, data in batch.pairs:
                for session in unpack_touches(data):
                    self.sessions.leader_heard(
                        host.sid, session, self._record_step(host)
                    )

    def _check_truncated(self, host: CheckedServer, batch: Batch) -> None:
        """Check that a TRUNC has lowered a learner's last zxid by the next packet."""
        peer = host.server.peer
        role, zxid = self.pending_truncs.pop(host.sid, (None, 0))
        if role is not None and role is peer.role and peer.history.last_zxid > zxid:
            raise Violation(
                f"n{host.sid} claims {peer.history.last_zxid:#x} after a TRUNC to"
                f" {zxid:#x}"
            )
        if batch.type == PacketType.TRUNC:
            self.pending_truncs[host.sid] = peer.role, batch.zxid

    def on_client_request(self, host: CheckedServer, session: int) -> None:
        """Record that a server received a request of an open session."""
        if host.server.peer.state is PeerState.LEADING:
            self.sessions.leader_heard(host.sid, session, self._record_step(host))
        else:
            self.sessions.on_touch_at_learner(host.sid, session)

    def sent(self, host: CheckedServer, batch: Batch) -> None:
        """Check packets that a server sends."""
        if self.durability:
            self.durability.sent(host.sid, batch)
        if batch.type == PacketType.PROPOSAL:
            for zxid, entry in batch.pairs:
                self._check_proposal(host, zxid, entry)
        elif batch.type == PacketType.COMMITANDACTIVATE:
            # A leader that hands over looks for another one in the same step.
            self._mark_agreed_up_to(host.sid, batch.zxid)
        elif (
            batch.type == PacketType.PING and batch.zxid >= 0 and batch.data is not None
        ):
            # A learner's answer; a notice of moved sessions has the zxid -1.
            self.sessions.check_ping(host.sid, unpack_touches(batch.data))

    def _check_proposal(self, host: CheckedServer, zxid: int, entry: bytes) -> None:
        """Check integrity: no two proposals share a zxid."""
        if zxid not in self.proposed:  # else it is sent again, in a synchronization
            self.sessions.proposed(host.sid, entry, self._record_step(host))
            self.writes.proposed(entry)
        if self.proposed.setdefault(zxid, entry) != entry:
            raise Violation(f"Integrity: two transactions called {zxid:#x}")

    def _check_decision(self, host: CheckedServer, event: ElectionDecided) -> None:
        """Check that a quorum really cast the winning vote in this round."""
        self.elections += 1
        sid = host.sid
        configs = [host.server.membership.committed]
        if event.how == "vote":
            configs.append(host.server.membership.last_seen)
        if any(self.spec.lacks_quorum(event.votes, c.quorum.voters) for c in configs):
            count = len(event.votes)
            raise Violation(f"n{sid} was elected by {count} of {event.voters} voters")
        vote = (event.round, event.leader, event.zxid, event.peer_epoch)
        if event.how == "vote":
            for voter in event.votes:
                if voter != sid and (voter, *vote) not in self.votes:
                    raise Violation(
                        f"n{sid} counted a vote n{voter} never cast: {vote}"
                    )

    # --- server state, after each step --------------------------------------------

    def check_state(self, host: CheckedServer, *, is_exiting: bool = False) -> None:
        """Check a server's history and tree after a step.

        A server that dies in mid-step may not have applied its decisions yet, so its
        history counts but its tree does not.
        """
        self._record_step(host)
        peer = host.server.peer
        if not peer.serving:
            self.serving_periods.pop(host.sid, None)
            return
        if isinstance(peer.role, Leader):  # decided, although not yet sent
            for zxid, entry in peer.role.agreement.deferred:
                self._check_proposal(host, zxid, entry)
        period = self.serving_periods.get(host.sid)
        period_key = host.incarnation, peer.history.current_epoch
        if period is None or (period.incarnation, period.epoch) != period_key:
            period = self.serving_periods[host.sid] = ServingPeriod(*period_key)
            self._check_history(host, period, is_exiting=is_exiting)
        elif period.zxid != peer.history.committed_zxid:
            self._check_deliveries(host, period, is_exiting=is_exiting)

    def _check_history(
        self, host: CheckedServer, period: ServingPeriod, *, is_exiting: bool
    ) -> None:
        """Check the whole history of a server that has begun to serve."""
        reference = self.agreed_history
        history = host.server.peer.history
        end = period.zxid = history.committed_zxid
        self._mark_agreed_up_to(host.sid, end)
        period.index = index = reference.index.get(end, -1)
        for age, proposal in enumerate(reversed(history.recent)):
            agreed_entry = reference.agreed[index - age] if age <= index else (0, b"")
            if agreed_entry != proposal:
                raise Violation(
                    f"TotalOrder: n{host.sid} remembers {proposal[0]:#x} where"
                    f" {agreed_entry[0]:#x} was agreed on"
                )
        is_leader = host.server.peer.state is PeerState.LEADING
        missing_zxid = 0
        if index + 1 < len(reference.agreed):
            missing_zxid = reference.agreed[index + 1][0]
        # A leader that was paused cannot know what its successors wrote.
        if is_leader and missing_zxid and epoch_of(missing_zxid) < period.epoch:
            raise Violation(
                f"PrimaryIntegrity: n{host.sid} leads epoch {period.epoch} without"
                f" {missing_zxid:#x}"
            )
        if not is_exiting:
            self.compare(host)

    def _check_deliveries(
        self, host: CheckedServer, period: ServingPeriod, *, is_exiting: bool
    ) -> None:
        """Check that deliveries match or extend the agreed history."""
        reference = self.agreed_history
        history = host.server.peer.history
        newest_first = reversed(history.recent)
        delivered = list(takewhile(lambda txn: txn[0] > period.zxid, newest_first))
        if len(delivered) == history.recent.maxlen:  # there may have been more
            self._check_history(host, period, is_exiting=is_exiting)
            return
        for proposal in reversed(delivered):
            period.index += 1
            if period.index == len(reference.agreed):
                self._mark_agreed(host.sid, proposal)
            elif reference.agreed[period.index] != proposal:
                raise Violation(
                    f"TotalOrder: n{host.sid} delivered {proposal[0]:#x} where"
                    f" {reference.agreed[period.index][0]:#x}"
                    " was delivered before"
                )
        period.zxid = history.committed_zxid
        period.deliveries += len(delivered)
        if not is_exiting:
            self._check_tree_position(host, period)

    def _check_tree_position(self, host: CheckedServer, period: ServingPeriod) -> None:
        tree = host.server.service.tree
        is_ahead = tree.processed_zxid > period.zxid and counter_of(tree.processed_zxid)
        if tree.processed_zxid < period.zxid or is_ahead:
            raise Violation(
                f"n{host.sid}'s tree is at {tree.processed_zxid:#x}, its history at"
                f" {period.zxid:#x}"
            )
        if period.deliveries >= TREE_COMPARE_INTERVAL:
            period.deliveries = 0
            self.compare(host)

    def _mark_agreed_up_to(self, sid: int, end: int) -> None:
        """Treat the whole history that a server starts serving with as agreed.

        Its tail may hold undelivered proposals, perhaps only in a snapshot, so they are
        traced by zxid: each follows the previous zxid or, if it is the first of its
        epoch, the last zxid of the history that the epoch began with.
        """
        new_zxids = []
        zxid = end
        while zxid and zxid not in self.agreed_history.index:
            new_zxids.append(zxid)
            first = counter_of(zxid) == 1
            zxid = self.epoch_starts.get(epoch_of(zxid), 0) if first else zxid - 1
        if new_zxids and zxid != self.agreed_history.last_zxid:
            raise Violation(
                f"TotalOrder: n{sid} serves {end:#x}, which branches off at {zxid:#x}"
            )
        for zxid in reversed(new_zxids):
            self._mark_agreed(sid, (zxid, self.proposed.get(zxid, b"")))

    def _mark_agreed(self, sid: int, txn: tuple[int, bytes]) -> None:
        if self.proposed.get(txn[0]) != txn[1]:
            raise Violation(f"Integrity: n{sid}: {txn[0]:#x} was never proposed so")
        if self.durability:
            self.durability.on_commit(txn[0])
        header = self.agreed_history.extend(txn)
        if self.agreed_history.model.changed and (write := self.writes.agreed(header)):
            self.sessions.agreed(header, write.connection)

    def compare(self, host: CheckedServer) -> None:
        """Check that a server's tree equals the model's at the same zxid."""
        period = self.serving_periods[host.sid]
        reference = self.agreed_history
        tree = host.server.service.tree
        if fingerprint(tree) == reference.fingerprints[period.index + 1]:
            return
        is_current = period.index + 1 == len(reference.agreed)
        reason = difference(tree, reference.model) if is_current else "an older state"
        raise Violation(f"Agreement: n{host.sid}'s tree at {period.zxid:#x}: {reason}")

    def finish(self, hosts: Iterable[CheckedServer]) -> None:
        """Check that every acknowledged write is on a quorum's disks, unchanged.

        Each disk is read as the next start would read it: data that is only in
        memory would not survive a power cut.
        """
        acked = self.agreed_history.acked_zxid
        holders = set()
        for host in hosts:
            self.compare(host)
            end = host.server.peer.history.committed_zxid
            if end < acked:
                raise Violation(
                    f"Durability: n{host.sid} ends at {end:#x}, {acked:#x} was acked"
                )
            if self._check_disk(host) >= acked:
                holders.add(host.sid)
        if self.spec.lacks_quorum(holders, self.spec.voters):
            raise Violation(
                f"Durability: {acked:#x} was acked, only the disks of"
                f" {sorted(holders)} hold it"
            )
        self.spec.finish(self.sessions.newest)

    def _check_disk(self, host: CheckedServer) -> int:
        """Check a disk against the agreed history, and return its last zxid."""
        reference = self.agreed_history
        disk = host.disk.after_worst_power_cut()
        recovery = recover(disk, disk)
        end = recovery.last_zxid
        index = reference.index.get(end, -1)
        if end > reference.last_zxid:
            return end  # it holds a proposal that is not committed yet
        if end and index == -1:
            raise Violation(f"Durability: n{host.sid}'s disk ends at {end:#x}: whose?")
        if fingerprint(recovery.tree) != reference.fingerprints[index + 1]:
            raise Violation(
                f"Durability: n{host.sid}'s disk has another tree: {end:#x}"
            )
        for zxid, entry in recovery.recent:
            if reference.agreed[reference.index.get(zxid, -1)] != (zxid, entry):
                raise Violation(f"Durability: n{host.sid}'s disk has another {zxid:#x}")
        return end
