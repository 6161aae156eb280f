"""Routes client writes: a learner forwards them, a leader proposes them.

A learner forwards writes to the leader and waits for their commit.  The leader assigns
each write a zxid, has the `Preparer` turn it into a transaction, and proposes that.  It
also tracks sessions: only the leader expires them.  After ZooKeeper's
PrepRequestProcessor, LearnerHandler and SessionTrackerImpl.
"""

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.effects import UPSTREAM
from node.broadcast.leader import Leader
from node.clients.cleaner import Cleaner
from node.clients.prepare import Preparer
from node.clients.quota_reports import QuotaReporter
from node.clients.reconfig import Reconfig
from node.clients.request import Request
from node.clients.service import Service
from node.clients.session import SessionTracker, server_of
from node.effects import note
from node.environment import Environment
from node.events.events import SessionExpired
from node.measures import Summary
from node.members.quorum import Majority
from node.peer import Effect, Peer
from node.relay import ObserverRelay
from node.tree.apply import TxnResult
from node.tree.forecast import digest_after
from node.tree.znodes import Tree
from node.txn_ranges import ProposedRange
from node.wire.client import Op
from node.wire.jute import ustring_bytes
from node.wire.quorum import (
    Batch,
    PacketType,
    pack_request,
    pack_revalidation,
    pack_touches,
    sessions_moved_packet,
)
from node.wire.txn import Proposal, summary_of, with_digest
from node.wire.txn_changes import encode_changes

EXPIRY_BATCH_MAX = 128  # expired sessions closed per batch
EPHEMERALS_PER_SESSION_COST = 100  # as much work as closing one session
# How many batches of writes may be in flight; further requests wait.  With only one the
# disks would sit idle; with more, batches would be small and inefficient.
BATCHES_IN_FLIGHT_MAX = 2
BATCH_BYTES = 16 << 20  # a batch ends with the write that exceeds this size
# A digest examines everything in flight, so limit it to 1% of the time.
DIGEST_EVERY_MS = 100
DIGEST_NODES_MAX = 10_000  # in flight; with more the digest comes a little later


@dataclass(eq=False)
class LearnerOwner:
    """Stands for a learner as the owner of the sessions that are connected to it."""

    link: int


class Requests:
    """Routes write requests from our clients and learners to the broadcast."""

    def __init__(
        self,
        env: Environment,
        peer: Peer,
        service: Service,
        perform: Callable[[list[Effect]], None],
        proposed: ProposedRange,
    ) -> None:
        """Start as a non-leader; the session tracker is used only while we lead.

        `perform` runs the peer's effects; `proposed` gathers the zxids of
        our own proposals for the event stream.
        """
        self.env = env
        self.peer = peer
        self.service = service
        self.perform = perform
        self.proposed = proposed
        self.tracker = self._new_tracker()
        self.preparer = self._new_preparer()
        self.cleaner = self._new_cleaner()
        self.excesses = QuotaReporter()
        self.owners: dict[int, LearnerOwner] = {}  # by link
        self.moved: dict[int, set[int]] = {}  # by link: sessions that have left it
        # There may be expired sessions still to close.
        self.has_expired_sessions = False
        self.pending_close_zxid = 0  # the last close proposed; 0: it has been applied
        self.waiting: list[Request] = []  # writes, and learners' syncs among them
        self.batches: deque[list[Proposal]] = deque()  # in flight
        self.digest_due_ms = 0  # when a transaction carries the tree's digest again
        self.proposal_bytes = Summary()
        self.relay = ObserverRelay(env, service)  # for observers, while we follow

    # --- start and end of leadership --------------------------------------------

    def start_leading(self) -> None:
        """Start leading: track every known session, each with its full timeout."""
        tree = self.service.tree
        now_ms = self.env.now_ms()
        self.tracker = self._new_tracker()
        self.preparer = self._new_preparer()
        self.cleaner = self._new_cleaner()
        for session, timeout_ms in tree.sessions.items():
            self.tracker.add(session, timeout_ms, now_ms)

    def _new_tracker(self) -> SessionTracker:
        tick_ms = self.peer.member.limits.tick_ms
        clock = self.service.state.clock
        if not self.service.settings.local_sessions:
            return SessionTracker(tick_ms, clock=clock)
        return SessionTracker(tick_ms, may_be_local=self._may_be_local, clock=clock)

    def _may_be_local(self, session: int, owner: object) -> bool:
        """Return whether a session that we do not know may be local somewhere.

        We know our own local sessions; another server's are recognized by their id, as
        in ZooKeeper's LeaderSessionTracker.
        """
        if server_of(session) == self.service.settings.sid & 0xFF:
            state = self.service.state
            is_ours = session in state.local or session in state.upgrading_sessions
            return is_ours and owner is self.service
        return True

    def _new_preparer(self) -> Preparer:
        tree = self.service.tree
        settings = self.service.settings
        membership = self.peer.member.membership
        return Preparer(
            tree,
            self.tracker,
            ttl_nodes=settings.cleaner.ttl_nodes,
            enforce_quota=settings.enforce_quota,
            reconfig=Reconfig(
                membership,
                self._has_synced_quorum,
                settings.standalone,
                settings.multi_address,
                settings.reconfig_enabled,
            ),
        )

    def _has_synced_quorum(self, quorum: Majority) -> bool:
        return self._leader().has_synced_quorum(quorum)

    def _new_cleaner(self) -> Cleaner:
        limits = self.service.settings.cleaner
        return Cleaner(self.service.tree, limits, self.env.now_ms())

    def stop(self) -> None:
        """Drop the changes in flight: we are no longer the leader."""
        self.preparer.forget()
        self.has_expired_sessions = False
        self.pending_close_zxid = 0
        self.waiting.clear()
        self.batches.clear()
        self.moved.clear()
        self.relay.forget()

    def use_tree(self, tree: Tree) -> None:
        """Switch to the tree that a SNAP or TRUNC has put in place."""
        self.preparer.use_tree(tree)

    def on_learner_up(self, link: int) -> None:
        """Create the owner token for the sessions connected through a learner."""
        self.owners[link] = LearnerOwner(link)

    def on_learner_down(self, link: int) -> None:
        """Forget a learner whose connection has ended."""
        self.owners.pop(link, None)
        self.moved.pop(link, None)

    def on_delivered(self, zxid: int, applied: Iterable[TxnResult]) -> None:
        """Drop the in-flight state of transactions up to `zxid`, which are applied."""
        while self.batches and (last := self.batches[0][-1].zxid) <= zxid:
            self.batches.popleft()
            self.preparer.committed(last)
        for txn in applied:
            if txn.type == Op.CLOSE_SESSION:
                self.tracker.remove(txn.session)
        if 0 < self.pending_close_zxid <= zxid:
            self.pending_close_zxid = 0
            if self.has_expired_sessions:
                self.env.settle_soon()

    # --- requests ---------------------------------------------------------------

    def take(self, *, leading: bool) -> None:
        """Pass on the client requests that have arrived since the last call."""
        service = self.service
        self._propose_deferred()
        while service.requests and service.serving:
            requests = service.requests[:]
            service.requests.clear()
            if leading:
                self._queue(requests)
            else:
                self._forward(requests)
        if self.waiting and len(self.batches) < BATCHES_IN_FLIGHT_MAX:
            role = self.peer.role
            self._process(self._next_batch())
            if self.peer.role is not role:
                return  # leading ended with it (zxid rollover)
        if service.revalidations:
            self._resume_sessions(leading=leading)
        if service.requests:  # from the sessions that have just resumed
            self.env.settle_soon()

    def _queue(self, requests: list[Request]) -> None:
        """Queue our own clients' writes for the next batch, and submit their syncs.

        These syncs need not queue: each connection puts its own replies in order.
        """
        writes = [request for request in requests if request.op != Op.SYNC]
        self.waiting += writes
        for _ in range(len(requests) - len(writes)):
            self.env.because(())
            self._submit(on.SyncRequested())

    def _forward(self, requests: list[Request]) -> None:
        """Send our own clients' requests to the leader."""
        pairs = []
        authinfos = []
        for request in requests:
            session, op = request.session, request.op
            if self.relay.may_forward(UPSTREAM, session, op):
                pairs.append(
                    (-1, pack_request(session, request.cxid, op, request.body))
                )
                authinfos.append(request.ids)
        if pairs:
            self.env.send((UPSTREAM,), [Batch(PacketType.REQUEST, pairs, authinfos)])

    def _resume_sessions(self, *, leading: bool) -> None:
        """Revalidate the sessions that moved here, locally or through the leader."""
        service = self.service
        revalidations = service.revalidations[:]
        service.revalidations.clear()
        for session, timeout_ms in revalidations:
            if leading:
                alive = self._resume_session(session, timeout_ms, service)
                service.revalidated(session, alive)
            else:
                self.relay.claim(session, UPSTREAM)
                data = pack_touches({session: timeout_ms})
                self._send_upstream(PacketType.REVALIDATE, -1, data)

    def on_forwarded(self, effect: do.Prepare) -> None:
        """Queue the requests that a learner forwarded for the next batch.

        A `sync` has to queue only behind requests of the same learner.
        """
        owner = self.owners[effect.link]
        waiting = self.waiting
        for session, cxid, op, body, ids in effect.requests:
            if op == Op.SYNC and all(r.owner is not owner for r in reversed(waiting)):
                self._submit(on.SyncRequested(effect.link))
            else:
                waiting.append(Request(session, cxid, op, body, ids, owner))

    def on_relayed(self, effect: do.Relay) -> None:
        """Pass an observer's packets on; disconnect it if a write had to be dropped.

        A Java observer would wait for that write forever, and so would all later ones.
        """
        if not self.relay.forward(effect):
            self.env.disconnect(effect.link)
            self.on_learner_down(effect.link)
            self._submit(on.LinkDown(effect.link, "late-write"))

    def _next_batch(self) -> list[Request]:
        """Take the oldest waiting requests, as many as fit in one batch."""
        count = size = 0
        for request in self.waiting:
            count += 1
            size += len(request.body)
            if size >= BATCH_BYTES:
                break
        batch, self.waiting = self.waiting[:count], self.waiting[count:]
        return batch

    def _propose_waiting(self) -> None:
        batch, self.waiting = self.waiting, []
        self._process(batch)

    def _process(self, requests: list[Request]) -> None:
        """Propose writes, and submit each learner's `sync` at its place among them.

        A Java learner matches COMMIT and SYNC packets against one queue of all its
        clients' requests.  After one answer out of order, it completes no more writes.
        """
        role = self.peer.role
        start = 0
        for index, request in enumerate(requests):
            if request.op != Op.SYNC:
                continue
            if start < index:
                self._propose(requests[start:index])
                if self.peer.role is not role:
                    return  # leading ended with it (zxid rollover)
            assert isinstance(request.owner, LearnerOwner)
            self._submit(on.SyncRequested(request.owner.link))
            start = index + 1
        if start < len(requests):
            self._propose(requests[start:])

    def _propose(self, requests: Sequence[Request]) -> None:
        """Assign zxids to writes, prepare them, and propose them."""
        role = self._leader()
        now_ms = self.env.now_ms()
        self.tracker.advance(now_ms)  # a new session's time begins now
        if self.moved:
            self._announce_moved_sessions()
        self._propose_deferred()
        while requests and self.peer.role is role:
            zxids_left = role.agreement.zxids_left
            proposals = self._prepare(requests[: max(1, zxids_left)], role.next_zxid)
            requests = requests[len(proposals) :]
            self.perform(self.peer.handle(on.Propose(proposals), now_ms))
            if self.peer.role is not role:
                return  # the zxids of its epoch were used up
            self.batches.append(proposals)
            if not role.agreement.deferred:
                self._report_proposed(proposals)

    def _propose_deferred(self) -> None:
        """Propose the writes that had to wait for a reconfig, if that is over."""
        role = self.peer.role
        if isinstance(role, Leader) and (proposals := role.agreement.take_deferred()):
            self._submit(on.Propose(proposals))
            self._report_proposed(proposals)

    def _report_proposed(self, proposals: Sequence[Proposal]) -> None:
        self.proposed.add(proposals[0].zxid, proposals[-1].zxid, len(proposals))

    def _prepare(self, requests: Sequence[Request], first: int) -> list[Proposal]:
        """Turn writes into transactions from zxid `first`; stop after a reconfig."""
        wall_ms = self.env.wall_ms()
        prepare = self.preparer.prepare
        proposals: list[Proposal] = []
        describe = self.proposed.in_lab and self.proposed.reserve_changes(len(requests))
        for zxid, request in enumerate(requests, first):
            entry = prepare(request, zxid, wall_ms)
            proposals.append(Proposal(zxid, entry))
            if describe:  # here, because the next request may change an ACL
                self._summarize(zxid, entry, request, len(requests))
            if request.op == Op.RECONFIG:
                break
        if self.tracker.now_ms >= self.digest_due_ms:
            self._add_digest(proposals)
        self.proposal_bytes.extend([len(proposal.entry) for proposal in proposals])
        while self.preparer.excesses:
            excess = self.excesses.add(self.preparer.excesses.pop(0))
            if excess is not None:
                self.env.publish(note(excess))
        return proposals

    def _summarize(self, zxid: int, entry: bytes, request: Request, count: int) -> None:
        """Keep a write's changes and its summary, such as `create /a 1`, for a lab."""
        is_public = self.preparer.is_public
        self.proposed.changes[zxid] = encode_changes(entry, is_public)
        if self.proposed.has_room(count):
            summary = summary_of(entry, is_public)
            options = request.options() if summary else ""
            self.proposed.summaries[zxid] = summary, request.session, options

    def _add_digest(self, batch: list[Proposal]) -> None:
        """Attach the expected tree digest to a batch's last transaction."""
        tree = self.service.tree
        pending_paths = self.preparer.pending_paths()
        if not tree.digest.enabled or len(pending_paths) > DIGEST_NODES_MAX:
            return
        pending_entries = [
            entry
            for pending_batch in (*self.batches, batch)
            for zxid, entry in pending_batch
            if zxid > tree.processed_zxid
        ]
        digest = digest_after(tree, pending_paths, pending_entries)
        zxid, entry = batch[-1]
        batch[-1] = Proposal(zxid, with_digest(entry, digest))
        self.digest_due_ms = (
            self.tracker.now_ms + DIGEST_EVERY_MS + len(pending_entries)
        )

    def publish_quota_excesses(self) -> None:
        """Publish the collected reports of exceeded quotas."""
        for excess in self.excesses.take():
            self.env.publish(note(excess))

    def _leader(self) -> Leader:
        role = self.peer.role
        assert isinstance(role, Leader), "only a leader proposes"
        return role

    def _submit(self, event: on.Event) -> None:
        """Pass an event to the peer and perform the effects it returns."""
        self.perform(self.peer.handle(event, self.env.now_ms()))

    def _send_upstream(self, kind: PacketType, zxid: int, data: bytes) -> None:
        self.env.send((UPSTREAM,), [Batch.of(kind, zxid, data)])

    # --- sessions -----------------------------------------------------------------

    def pong(self, effect: do.Pong) -> None:
        """Answer the leader's PING with the sessions that were active here."""
        touches = pack_touches(self.relay.take_touched() | self.service.touched())
        self._send_upstream(PacketType.PING, effect.zxid, touches)

    def touch(self, sessions: dict[int, int]) -> None:
        """Refresh the timeouts of sessions that showed activity."""
        now_ms = self.env.now_ms()
        for session, timeout_ms in sessions.items():
            self.tracker.touch(session, timeout_ms, now_ms)

    def revalidate(self, effect: do.Revalidate) -> None:
        """Answer a learner that asks whether a session that moved to it is alive."""
        self.service.state.measures.counters["revalidate_count"] += 1
        owner = self.owners.get(effect.link)
        alive = self._resume_session(effect.session, effect.timeout_ms, owner)
        if alive:
            self.service.close_moved_sessions([effect.session])
        answer = pack_revalidation(effect.session, alive=alive)
        packet = Batch.of(PacketType.REVALIDATE, -1, answer)
        self.env.send((effect.link,), [packet])

    def expire(self) -> None:
        """Refresh the active sessions, and have `close_expired` look for the others."""
        self.touch(self.service.touched())
        self.has_expired_sessions = True

    def close_expired(self) -> None:
        """Propose closing expired sessions, one batch at a time.

        Closing ten thousand at once would stall everybody else for seconds.  A session
        that is waiting for its batch has not ended yet and can still be refreshed.
        """
        if self.pending_close_zxid:
            return
        now_ms = self.env.now_ms()
        expired = self.tracker.expired(now_ms, EXPIRY_BATCH_MAX, self._close_cost)
        self.has_expired_sessions = bool(expired)  # there may be more
        if not expired:
            return
        for session in expired:
            timeout_ms = self.tracker.timeout_of(session)
            self.env.publish(note(SessionExpired(session, timeout_ms)))
        self.pending_close_zxid = self._leader().next_zxid + len(expired) - 1
        service = self.service
        self._propose(
            [
                Request(session, 0, Op.CLOSE_SESSION, b"", (), service)
                for session in expired
            ]
        )

    def may_end(self, session: int) -> bool:
        """Return whether this server has the authority to expire this session."""
        if session in self.service.state.local:
            return True
        leading = isinstance(self.peer.role, Leader) and self.service.serving
        return leading and session in self.tracker

    def end_session(self, session: int) -> None:
        """Expire a session now, whatever its timeout; `may_end` must allow it."""
        if session in self.service.state.local:
            self.service.state.forget_local_session(session)
            return
        close = Request(session, 0, Op.CLOSE_SESSION, b"", (), self.service)
        self.waiting.append(close)

    def _close_cost(self, session: int) -> int:
        ephemerals = self.service.tree.ephemerals.get(session, ())
        return 1 + len(ephemerals) // EPHEMERALS_PER_SESSION_COST

    def _resume_session(self, session: int, timeout_ms: int, owner: object) -> bool:
        """Resume a session on a new connection, after its earlier requests."""
        if self.waiting:
            self._propose_waiting()
        alive = self.tracker.touch(session, timeout_ms, self.env.now_ms())
        if alive:
            self._change_owner(session, owner)
        return alive

    def _change_owner(self, session: int, owner: object) -> None:
        """Move a session to a new owner, and remember the learner that it left."""
        previous = self.tracker.owner_of(session)
        self.tracker.set_owner(session, owner)
        for link, learner in self.owners.items():
            if learner is owner:
                self.moved.get(link, set()).discard(session)
            elif learner is previous:
                self.moved.setdefault(link, set()).add(session)

    def _announce_moved_sessions(self) -> None:
        """Tell learners which sessions moved away, before the next proposal.

        A transaction names only a session and an xid.  A learner that still had the
        session's old connection could mistake a write from the new connection for the
        result of a request on the old one.
        """
        for link, sessions in self.moved.items():
            if sessions:
                self.env.send((link,), [sessions_moved_packet(sorted(sessions))])
        self.moved.clear()

    # --- containers and TTL nodes -----------------------------------------------------

    def delete_expired_znodes(self) -> None:
        """Propose deleting the containers and TTL nodes that are due.

        A znode with a write in flight is skipped; the next scan will find it.
        """
        role = self.peer.role
        for path in self.cleaner.due_paths(self.env.now_ms(), self.env.wall_ms()):
            if self.peer.role is not role:
                return  # leading ended with the last one (zxid rollover)
            if path not in self.preparer.pending_paths():
                body = ustring_bytes(path)
                self.env.because(())
                self._propose(
                    [Request(0, 0, Op.DELETE_CONTAINER, body, (), self.service)]
                )
