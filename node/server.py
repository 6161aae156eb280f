"""One server without I/O: combines all the state machines, and runs their effects.

    input event -> machine.handle(event) -> effects -> disk, peers, tree, clients

Effects are performed strictly in order.  Whatever follows an `Fsync` is deferred until
the disk has synced; everything else happens at once.  The environment is a parameter
(`node.environment`): sockets and threads in `node.shell`, a heap of future events in
the simulator.
"""

from collections import deque
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.effects import UPSTREAM
from node.broadcast.history import History
from node.clients.service import Service
from node.clients.write_times import WriteTimes
from node.config.config import Config
from node.effects import Note, SetTimer, StopTimer, TimerFired, note
from node.election.machine import SendVote, VoteReceived
from node.environment import Environment
from node.events.events import QuorumGrouped, Recovered, TreeDiffers
from node.events.login_events import Audited
from node.peer import Boot, Peer
from node.requests import Requests
from node.settings import (
    client_settings,
    commit_log_count,
    member,
    snapshot_size_factor,
)
from node.storage.log_reader import LogReader
from node.storage.snapshot import stream_chunks
from node.tree.znodes import Tree
from node.txn_ranges import TxnRanges
from node.wire.errors import ProtocolViolation
from node.wire.jute import MalformedRecord
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch
from node.wire.txn import Proposal
from node.zxid import COUNTER_MAX, make_zxid

DEFERRED_BYTES_MAX = 256 << 20  # bytes received while a SNAP's tree is being written
FOLLOWING, LEADING = PeerState.FOLLOWING, PeerState.LEADING


class Server:
    """One ensemble member, independent of its real or simulated environment."""

    def __init__(self, config: Config, env: Environment) -> None:
        """Recover from the disk; nothing else happens before `boot`.

        Raises StorageError if what is on the disk cannot be trusted.
        """
        self.config = config
        self.env = env
        self.incoming_tree: Tree | None = None
        self.writing_tree = False  # not announced until it is on disk
        self.deferred_packets: deque[tuple[Batch, str]] = deque()  # received meanwhile
        self.deferred_bytes = 0
        self.restoring: tuple[Tree, int, Callable[[int], None]] | None = None
        self.log_grew = False  # since we last asked whether a snapshot is due
        self.txn_ranges = TxnRanges(in_lab=bool(config.extra.get("quorumlab.lab")))
        disks = env.store.snap_disk, env.store.log_disk
        self.log_reader = LogReader(*disks, snapshot_size_factor(config))
        self.log_reads: list[do.ReadLog] = []  # not started yet
        recovery = env.store.recover()
        accepted_epoch, current_epoch = env.store.epochs(recovery.last_zxid)
        recovered = Recovered(
            recovery.snapshot_zxid,
            -1 if recovery.lost else recovery.last_zxid,
            recovery.replayed,
            current_epoch,
            accepted_epoch,
            recovery.torn,
        )
        env.publish(note(recovered))
        if config.groups:
            env.publish(note(QuorumGrouped(config.groups.text)))
        self.log_reader.since = recovery.snapshot_zxid
        own_member = member(config)
        self.membership = own_member.membership
        self._update_config_node(recovery.tree)
        history = History(
            recovery.last_zxid,
            accepted_epoch,
            current_epoch,
            recovery.recent,
            commit_log_count(config),
        )
        history.lost = history.needs_tree = recovery.lost
        history.force_snap_sync = config.flag("forceSnapshotSync")
        self.service = Service(recovery.tree, client_settings(config), env.nonce)
        self.peer = Peer(own_member, history)
        self.requests = Requests(
            env, self.peer, self.service, self.perform, self.txn_ranges.proposed
        )
        update_latency = self.service.state.update_latency
        self.write_times = WriteTimes(env.wall_ms, update_latency)
        self._effect_handlers = self._build_effect_handlers()

    def boot(self) -> None:
        """Start the server: begin the first election."""
        self.audit("serverStart", "success")
        self.service.state.clock.tick(self.env.now_ms())  # a stall may begin at once
        self.handle(Boot())
        self.settle()

    def audit(self, operation: str, result: str) -> None:
        """Log an action of the server itself, if there is an audit log."""
        if user := self.service.settings.audit_user:
            event = Audited(users=user, operation=operation, result=result)
            self.env.publish(note(event))

    # --- events in ------------------------------------------------------------

    def handle(self, event: Any, cause: tuple[str, ...] = ()) -> None:
        """Let the peer handle an event and perform what it asks for."""
        self.env.because(cause)
        self.perform(self.peer.handle(event, self.env.now_ms()))

    def vote_received(self, sid: int, notification: Notification, message: str) -> None:
        """Handle a received vote; `message` is the id of the sender's event."""
        now_ms = self.env.now_ms()
        self.handle(VoteReceived(sid, notification, message, now_ms), (message,))
        self.settle()

    def received(self, link: int, batch: Batch, event_id: str = "") -> None:
        """Handle a batch of packets; defer it while a snapshot is being written."""
        if self.writing_tree and link == UPSTREAM:
            self.deferred_bytes += sum(len(data or b"") for _, data in batch.pairs)
            if self.deferred_bytes > DEFERRED_BYTES_MAX:
                raise ProtocolViolation("too many writes while the tree is saved")
            self.deferred_packets.append((batch, event_id))
            return
        self.handle(on.Received(link, batch), (event_id,) if event_id else ())

    def tree_received(self, link: int, zxid: int, tree: Tree) -> None:
        """Write a snapshot received with SNAP, then resume reading its link."""
        self.incoming_tree = tree
        self.writing_tree = True
        self.deferred_bytes = 0
        self.env.store.prewrite_tree(
            tree,
            zxid,
            on_progress=lambda: self.tree_progressed(link),
            done=lambda: self._on_tree_written(link, zxid),
        )

    def _on_tree_written(self, link: int, zxid: int) -> None:
        self.writing_tree = False
        try:
            self.handle(on.TreeReceived(zxid))
            while self.deferred_packets:
                self.received(link, *self.deferred_packets.popleft())
        except (ProtocolViolation, MalformedRecord) as violation:
            self.env.disconnect(link)
            self.link_down(link, f"protocol: {violation}")
        self.settle()

    def restore(self, tree: Tree, on_restored: Callable[[int], None]) -> None:
        """Replace the leader's tree; the other servers then get it by synchronizing.

        When this server serves again, `on_restored` is called with the restored tree's
        zxid, or with -1 if the restore did not take effect.
        """
        zxid = make_zxid(self.peer.history.current_epoch, COUNTER_MAX)
        self.restoring = tree, zxid, on_restored
        self.tree_received(UPSTREAM, zxid, tree)

    def tree_progressed(self, link: int) -> None:
        """Note a sent or received snapshot chunk as activity on its link."""
        self.handle(on.TreeProgressed(link))

    def listening(self) -> None:
        """Handle the quorum port having been opened."""
        self.handle(on.Listening())

    def listen_failed(self, address: str, port: int, why: str) -> None:
        """Handle a failure to open the quorum port."""
        self.handle(on.ListenFailed(address, port, why))

    def oracle_answered(self, may_lead_alone: bool) -> None:  # noqa: FBT001
        """Handle the oracle granting or revoking permission to continue alone."""
        self.handle(on.OracleAnswered(may_lead_alone))
        self.settle()

    def link_up(self, link: int) -> None:
        """Handle a newly opened quorum connection."""
        self.requests.on_learner_up(link)
        self.handle(on.LinkUp(link))
        self.settle()

    def link_down(self, link: int, why: str) -> None:
        """Handle the end of a quorum connection."""
        self.requests.on_learner_down(link)
        self.handle(on.LinkDown(link, why))
        self.settle()

    def dial_failed(self, host: str, port: int, why: str) -> None:
        """Handle a failed connection to the leader's quorum port."""
        self.handle(on.DialFailed(host, port, why))
        self.settle()

    def fire(self, name: str) -> None:
        """Handle an expired timer."""
        self.handle(TimerFired(name))
        self.settle()

    # --- effects out ----------------------------------------------------------

    def perform(self, effects: list[Any]) -> None:
        """Perform effects strictly in order; those after an Fsync wait for it."""
        for index, effect in enumerate(effects):
            if type(effect) is do.Fsync:
                after_fsync = effects[index + 1 :]
                self.env.store.when_durable(partial(self.perform, after_fsync))
                return
            self._effect_handlers[type(effect)](effect)

    def _build_effect_handlers(self) -> dict[type[Any], Callable[[Any], Any]]:
        """Map each effect type to its handler; hot ones are plain methods."""
        env = self.env
        store = self.env.store
        return {
            do.Send: self._send,
            do.ReadLog: self._read_log,
            do.Append: self._append,
            do.Deliver: self._deliver,
            do.ApplyTail: self._apply_tail,
            do.OwnAck: self._on_own_ack,
            do.Prepare: self.requests.on_forwarded,
            do.Pong: self.requests.pong,
            do.Touch: lambda e: self.requests.touch(e.sessions),
            do.Revalidate: self.requests.revalidate,
            do.Relay: self.requests.on_relayed,
            do.Revalidated: self.requests.relay.revalidated,
            do.SessionsMoved: lambda e: self.service.close_moved_sessions(e.sessions),
            do.SyncDone: self.requests.relay.sync_done,
            do.Serve: self._serve,
            do.ServeReadOnly: lambda _: self.service.start(read_only=True),
            do.StopServing: self._stop_serving,
            do.BlockingFsync: lambda _: store.flush(),
            do.SaveEpoch: lambda e: store.save_epoch(e.name, e.epoch),
            do.Configure: self._configure,
            do.SaveTree: lambda _: self._save_tree(),
            do.Truncate: self._truncate,
            do.AdoptTree: self._adopt_tree,
            do.SendTree: lambda e: env.send_tree(e.link, self._snap_chunks(e.link)),
            do.Dial: lambda e: env.dial(e.sid, follower=e.follower),
            do.Listen: lambda e: env.listen(observers=e.observers),
            do.CloseLinks: self._close_links,
            do.CloseLink: lambda e: env.disconnect(e.link),
            SendVote: lambda e: env.send_vote(e.to, e.notification),
            SetTimer: lambda e: env.set_timer(e.name, e.after_ms),
            StopTimer: lambda e: env.stop_timer(e.name),
            Note: self._publish,
            do.NoteWithWrites: lambda e: self.txn_ranges.notes.append(e.note),
        }

    def publish_txn_ranges(self) -> None:
        """Publish the batched events about proposed, logged and committed zxids."""
        if self.txn_ranges.waiting:
            for txn_range in self.txn_ranges.take():
                self.env.publish(txn_range)

    def _publish(self, event_note: Note) -> None:
        """Publish an event after any pending events about earlier writes."""
        self.publish_txn_ranges()
        self.env.publish(event_note)

    def _send(self, effect: do.Send) -> None:
        """Queue packets for other servers; `settle` writes them to the sockets."""
        self.env.send(effect.links, effect.batches)

    def _on_own_ack(self, ack: do.OwnAck) -> None:
        """Hand the leader its own ACK, now that the fsync before it has ended."""
        if ack.zxid < self.env.store.synced_zxid:
            return  # that fsync covered a later batch too, whose ACK stands for both
        self.perform(self.peer.handle(ack, self.env.now_ms()))

    def _append(self, effect: do.Append) -> None:
        """Append transactions to the log; a follower has just received them."""
        self.env.store.append(effect.proposals)
        self.log_grew = True
        if self.peer.state is FOLLOWING and self.service.serving:
            self.write_times.proposed(effect.proposals)

    def _deliver(self, effect: do.Deliver) -> None:
        """Apply committed transactions to the tree, and reply to their clients."""
        service = self.service
        entries = [proposal.entry for proposal in effect.proposals]
        now_ms = self.env.now_ms()
        is_leader = self.peer.state is LEADING
        applied = service.deliver(entries, now_ms)
        if service.serving:  # not while we catch up
            took_ms = self.env.now_ms() - now_ms
            self.write_times.applied(entries, took_ms, is_leader=is_leader)
        first, last = effect.proposals[0].zxid, effect.proposals[-1].zxid
        self.txn_ranges.committed.add(first, last, len(applied))
        if service.state.tree.digest.mismatches:
            self._report_mismatches()
        if is_leader:
            self.requests.on_delivered(last, applied)

    def _report_mismatches(self) -> None:
        """Count each tree digest mismatch with the leader, and report the first."""
        mismatches = self.service.tree.digest.mismatches
        counters = self.service.state.measures.counters
        counters["digest_mismatches_count"] += len(mismatches)
        for mismatch in mismatches:
            if mismatch.first:
                self._publish(note(TreeDiffers(*mismatch[:3])))
        mismatches.clear()

    def _apply_tail(self, effect: do.ApplyTail) -> None:
        """Apply uncommitted logged transactions, keeping them out of snapshots."""
        self.env.store.drop_snapshot()
        entries = [proposal.entry for proposal in effect.proposals]
        self.service.deliver(entries, self.env.now_ms())

    def _read_log(self, effect: do.ReadLog) -> None:
        """Queue a log read of the transactions a learner lacks; `settle` starts it."""
        self.log_reads.append(effect)
        self.env.settle_soon()

    def _start_log_reads(self) -> None:
        reads, self.log_reads = self.log_reads, []
        for link, first, last in reads:
            read = partial(self.log_reader.read, first, last)
            self.env.run_in_background(read, partial(self._on_log_read, link))

    def _on_log_read(self, link: int, txns: list[Proposal]) -> None:
        """Pass on a log read's result; a late one is safe, as link ids are unique."""
        self.handle(on.LogRead(link, txns))
        self.env.settle_soon()

    def _close_links(self, _effect: do.CloseLinks) -> None:
        """Close all links when a role ends, after publishing its pending events."""
        self.publish_txn_ranges()
        self.incoming_tree = None
        if self.writing_tree:
            self.writing_tree = False
            self.env.store.drop_snapshot()
        self.deferred_packets.clear()
        self.log_reads.clear()
        self.env.close_links()

    # --- the tree and the disk --------------------------------------------------

    def _save_tree(self) -> None:
        """Write a snapshot of committed history in the background."""
        zxid = self.peer.history.committed_zxid
        self.env.store.save_tree(self.service.tree, zxid)

    def _snap_chunks(self, link: int) -> Iterator[bytes]:
        """Yield a SNAP's chunks, then queue the packets that must follow them."""
        yield from stream_chunks(self.service.tree)
        self.handle(on.TreeSent(link))

    def _truncate(self, effect: do.Truncate) -> None:
        recovery = self.env.store.truncate(effect.zxid)
        if recovery is None:
            self.handle(on.CannotTruncate(effect.zxid))
        else:
            self._use_tree(recovery.tree, recovery.snapshot_zxid)
            self.perform(self.peer.handle(on.Truncated(), self.env.now_ms()))

    def _use_tree(self, tree: Tree, snapshot_zxid: int) -> None:
        self.log_reader.since = snapshot_zxid
        self._update_config_node(tree)
        self.service.use_tree(tree)
        self.requests.use_tree(tree)

    def _adopt_tree(self, effect: do.AdoptTree) -> None:
        tree = self.incoming_tree or (None if effect.zxid else Tree())
        if tree is None:
            raise AssertionError("AdoptTree without a tree")
        self.incoming_tree = None
        tree.processed_zxid = effect.zxid
        self.env.store.adopt(tree, effect.zxid)
        self._use_tree(tree, effect.zxid)

    def _configure(self, effect: do.Configure) -> None:
        """Persist the membership and show clients the active configuration."""
        self.env.configure(effect.committed, effect.last_seen)
        self._update_config_node(self.service.tree)

    def _update_config_node(self, tree: Tree) -> None:
        ensemble = self.membership.committed
        mtime_ms = self.env.wall_ms() if ensemble.version else 0
        tree.set_config(ensemble.config, ensemble.version, mtime_ms)

    # --- clients ----------------------------------------------------------------

    def _serve(self, effect: do.Serve) -> None:
        tree = self.service.tree
        if self.peer.state is LEADING:
            tree.processed_zxid = max(tree.processed_zxid, effect.epoch << 32)
            self.requests.start_leading()
        leading = self.peer.state is LEADING and bool(self.config.servers)
        self.service.start(leading=leading)
        if self.restoring is not None:
            (restored_tree, zxid, on_restored), self.restoring = self.restoring, None
            on_restored(zxid if tree is restored_tree else -1)

    def _stop_serving(self, _effect: do.StopServing) -> None:
        self.requests.stop()
        self.service.stop()

    # --- turns of the loop --------------------------------------------------------

    def settle(self) -> None:
        """End a turn of the loop: pass on requests, send output, start an fsync.

        Handlers only queue this work, so that all input of one turn shares one batch
        of proposals, one write to each socket and one fsync.
        """
        service = self.service
        leading = self.peer.state is LEADING and service.serving
        if self.log_reads:
            self._start_log_reads()
        if leading and self.requests.has_expired_sessions:
            self.requests.close_expired()
        self.requests.take(leading=leading)
        self.env.flush()  # our peers' disks work while ours does
        self.env.store.sync()
        if self.env.streams_events and self.txn_ranges.waiting:
            if self.txn_ranges.may_publish(self.env.now_ms()):
                self.publish_txn_ranges()
            else:
                self.env.publish_soon()
        if service.notes:
            for service_event in service.notes:
                self._publish(note(service_event))
            service.notes.clear()
        if self.log_grew and service.serving:
            self.log_grew = False
            if self.env.store.snapshot_due():
                self._save_tree()

    def on_clock_moved(self) -> None:
        """Count a manual advance of the paused clock as real time, not a stall."""
        self.service.state.clock.skip_to(self.env.now_ms())
        self.half_tick()

    def half_tick(self) -> None:
        """Twice a tick, clean up expired sessions, containers and old files."""
        now_ms = self.env.now_ms()
        self.service.state.clock.tick(now_ms)
        self.service.tick(now_ms)
        if self.peer.state is LEADING and self.service.serving:
            self.requests.expire()
            self.requests.delete_expired_znodes()
        self.requests.publish_quota_excesses()
        self.env.store.purge()
        self.settle()

    def __repr__(self) -> str:
        return f"<Server n{self.config.my_id}>"
