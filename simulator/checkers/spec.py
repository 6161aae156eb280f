"""An executable specification of Zab: does this event log describe a legal run?

It tracks each server's acceptedEpoch, currentEpoch, log end and commit point, as well
as who led each epoch and what was proposed, logged and committed. `feed` takes each
node's records (`node.events`) in order, but nodes may interleave freely, since real
clocks differ slightly; properties that span nodes are therefore checked by `finish`.
The input comes from the simulator, or from any real cluster's `events.jsonl`. Based on
section 4 of the Zab paper.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from node.events import events
from node.zxid import counter_of, epoch_of
from simulator.checkers.violation import Violation


@dataclass
class Server:
    """The abstract state of one server."""

    sid: int
    accepted: int = 0
    current: int = 0
    durable_zxid: int = 0  # the end of its log, as far as it is on disk
    committed: int = 0
    state: str = "LOOKING"
    phase: str = "election"
    epoch: int = 0  # of its role; 0 while unknown
    proposed: int = 0  # the last that this server proposed in its epoch
    zxid_before_trunc: int = 0  # the end of its log before a TRUNC
    tree_zxid: int = -1  # of a SNAP that is not yet on disk
    sync_target: tuple[int, int] = 0, 0  # epoch, and where its leader's history ends

    def __str__(self) -> str:
        return f"n{self.sid}"


VoterGroups = tuple[frozenset[int], ...]  # groups of voters; empty: a simple majority


class SpecChecker:
    """Checks the events of one ensemble against the specification."""

    def __init__(self, voters: Iterable[int], groups: VoterGroups = ()) -> None:
        self.voters = frozenset(voters)
        self.groups = groups
        self.servers: dict[int, Server] = {}
        self.leaders: dict[int, int] = {}  # epoch -> the sid of its leader
        self.voters_by_epoch: dict[int, frozenset[int]] = {}  # epoch -> its voters
        self.initial_zxids: dict[int, int] = {}  # epoch -> the last zxid before it
        self.proposed: dict[int, tuple[int, int]] = {}  # epoch -> (leader, last)
        self.committed: dict[int, tuple[int, int]] = {}  # epoch -> (sid, last)
        self.saved_epochs: set[tuple[int, int]] = set()  # (sid, epoch)
        self.ended: set[int] = set()  # epochs whose leader ended in an orderly way
        self.added_at: dict[int, int] = {}  # sid -> the reconfig that gave it a vote
        self.event_count = 0

    def lacks_quorum(self, sids: Iterable[int], voters: frozenset[int]) -> bool:
        """Return whether these servers fall short of a quorum."""
        present_voters = voters.intersection(sids)
        if groups := self.groups:
            majorities = [g for g in groups if 2 * len(g & present_voters) > len(g)]
            return 2 * len(majorities) <= len(groups)
        return 2 * len(present_voters) <= len(voters)

    def feed(self, record: events.Record) -> None:
        """Check a server's next event; raise Violation if it is illegal."""
        self.event_count += 1
        rule = _RULES.get(type(record.event))
        if rule is not None:
            server = self.servers.setdefault(record.node, Server(record.node))
            rule(self, server, record.event)

    def finish(self, sent: Mapping[int, int] | None = None) -> None:
        """Check the invariants that span several servers.

        `sent` says how far PROPOSALs of each epoch really went, if somebody saw the
        packets: a leader that was killed has not published its last ranges.
        """
        for epoch, (sid, last) in self.committed.items():
            leader, proposed = self.proposed.get(epoch, (0, 0))
            all_proposals_known = epoch in self.ended
            if sent is not None:
                proposed = max(proposed, sent.get(epoch, 0))
                all_proposals_known = True
            if all_proposals_known and last > proposed:
                raise Violation(f"n{sid} committed {last:#x}, never proposed")
            if leader and self.leaders.get(epoch) != leader:
                raise Violation(f"n{leader} proposed in epoch {epoch}, not its own")
            for next_epoch, initial_zxid in self.initial_zxids.items():
                if next_epoch > epoch and initial_zxid < last:
                    raise Violation(
                        f"PrimaryIntegrity: n{self.leaders[next_epoch]} led epoch"
                        f" {next_epoch} without {last:#x}"
                    )
        for epoch, voters in self.voters_by_epoch.items():
            savers = {sid for sid, saved in self.saved_epochs if saved == epoch}
            if self.lacks_quorum(savers, voters):
                raise Violation(f"epoch {epoch} is on the disks of {sorted(savers)}")

    # --- one server's transitions ---------------------------------------------------

    def _on_recovered(self, server: Server, event: events.Recovered) -> None:
        if event.accepted_epoch < max(server.accepted, event.current_epoch):
            raise Violation(f"{server} forgot acceptedEpoch {server.accepted}: {event}")
        if event.current_epoch < server.current:
            raise Violation(f"{server} forgot currentEpoch {server.current}: {event}")
        if event.last_zxid < server.durable_zxid:
            raise Violation(
                f"{server} lost its log from {event.last_zxid:#x}"
                f" to {server.durable_zxid:#x}"
            )
        epoch, zxid = server.sync_target
        # An epoch vouches for the history before it.  A log that has reached the epoch
        # itself is like that of any follower that lags.
        zxid = min(zxid, epoch << 32)
        if server.current < epoch == event.current_epoch and event.last_zxid < zxid:
            raise Violation(
                f"{server} dated {event.last_zxid:#x} {epoch}: {zxid:#x} is due"
            )
        server.accepted = event.accepted_epoch
        server.current = event.current_epoch
        server.durable_zxid = server.committed = event.last_zxid
        server.state = "LOOKING"
        server.phase = "election"
        server.epoch = 0
        server.tree_zxid = -1

    def _on_state_changed(self, server: Server, event: events.StateChanged) -> None:
        if "LOOKING" not in (event.new, server.state):
            raise Violation(f"{server} went from {server.state} to {event.new}")
        if server.state == "LEADING":
            self.ended.add(server.epoch)
        server.state = event.new
        server.epoch = 0
        server.proposed = 0
        server.phase = "election"
        server.tree_zxid = -1
        server.committed = server.durable_zxid  # the log's tail is taken for committed

    def _check_vote(self, server: Server, event: events.ElectionStarted) -> None:
        if event.leader == server.sid and event.zxid > server.durable_zxid:
            raise Violation(
                f"{server} votes by {event.zxid:#x},"
                f" its disk ends at {server.durable_zxid:#x}"
            )

    def _on_phase_changed(self, server: Server, event: events.PhaseChanged) -> None:
        order = ["election", "discovery", "synchronization", "broadcast"]
        if order.index(event.phase) != order.index(server.phase) + 1:
            raise Violation(f"{server} went from {server.phase} to {event.phase}")
        server.phase = event.phase
        server.epoch = event.epoch or server.epoch

    def _on_epoch_accepted(self, server: Server, event: events.EpochAccepted) -> None:
        is_repeated = event.epoch == server.accepted
        if event.epoch < server.accepted or is_repeated != event.already:
            raise Violation(f"{server} accepted {event.epoch} after {server.accepted}")
        server.accepted = event.epoch

    def _on_config_proposed(self, _: Server, event: events.ConfigProposed) -> None:
        for sid in set(event.voters) - set(event.old_voters):
            self.added_at[sid] = max(event.version, self.added_at.get(sid, 0))

    def _on_epoch_acked(self, server: Server, event: events.EpochAcked) -> None:
        """Check that no learner that acks a new epoch is ahead of the leader.

        A log that ends before its server had a vote has no say.
        """
        if event.last_zxid <= self.added_at.get(event.sid, -1):
            return
        own = server.current, server.durable_zxid
        if server.phase == "discovery" and (event.current_epoch, event.last_zxid) > own:
            raise Violation(
                f"PrimaryIntegrity: {server} ends at {own[1]:#x} of epoch {own[0]} and"
                f" would lead n{event.sid}, which ends at {event.last_zxid:#x}"
                f" of {event.current_epoch}"
            )

    def _check_saved_epoch(self, server: Server, event: events.EpochSaved) -> None:
        if event.epoch != server.accepted or event.epoch < server.current:
            raise Violation(f"{server} dated its history {event.epoch}", vars(server))
        server.current = event.epoch
        server.durable_zxid = max(server.durable_zxid, server.tree_zxid)
        server.tree_zxid = -1
        target_epoch, target_zxid = server.sync_target
        if event.epoch == target_epoch and server.durable_zxid < target_zxid:
            raise Violation(f"{server} dated its history too early", vars(server))
        self.saved_epochs.add((server.sid, event.epoch))

    def _on_sync_received(self, server: Server, event: events.SyncReceived) -> None:
        if event.mode == "TRUNC" and event.zxid > server.durable_zxid:
            raise Violation(f"{server} got a TRUNC behind its end: {event}")
        server.sync_target = server.epoch, event.zxid
        if event.mode == "TRUNC":
            server.zxid_before_trunc = server.durable_zxid
            server.durable_zxid = server.committed = event.zxid
        elif event.mode == "SNAP" or event.zxid == 0:  # 0: the leader has no history
            server.tree_zxid = event.zxid

    def _on_leader_lost(self, server: Server, event: events.LeaderLost) -> None:
        if event.why == "cannot-truncate":  # so its log is unchanged
            server.durable_zxid = server.zxid_before_trunc

    def _on_new_leader(self, server: Server, _event: events.NewLeaderReceived) -> None:
        if server.tree_zxid != -1:  # from here on the tree replaces what was there
            server.durable_zxid = min(server.durable_zxid, server.tree_zxid)
            server.committed = server.tree_zxid

    def _on_established(self, server: Server, event: events.LeaderEstablished) -> None:
        epoch = event.epoch
        if self.leaders.setdefault(epoch, server.sid) != server.sid:
            raise Violation(f"Leadership: n{self.leaders[epoch]} and {server}: {epoch}")
        voters = self.voters
        if later_epochs := [e for e in self.voters_by_epoch if e > epoch]:
            # An ACK has arrived late; reconfigs of later epochs do not concern it.
            voters = self.voters_by_epoch[min(later_epochs)]
        if self.lacks_quorum(event.sids, voters):
            names = ", ".join(f"n{sid}" for sid in sorted(event.sids))
            raise Violation(f"epoch {epoch} was established by {names}: no majority")
        self.voters_by_epoch[epoch] = voters
        if server.current != epoch:
            raise Violation(f"{server} leads epoch {epoch}, its disk says otherwise")
        self.initial_zxids[epoch] = server.durable_zxid

    def _on_serving(self, server: Server, event: events.ServingClients) -> None:
        if server.phase != "broadcast" or server.current != event.epoch:
            raise Violation(f"{server} serves in epoch {event.epoch}", vars(server))
        self._mark_visible(server.sid, server.committed)

    def _check_proposal(self, server: Server, event: events.TxnsProposed) -> None:
        if server.state != "LEADING" or epoch_of(event.first) != server.epoch:
            raise Violation(f"{server} proposed {event.first:#x}", vars(server))
        if event.first != (server.proposed or server.epoch << 32) + 1:
            raise Violation(f"{server} left out a zxid before {event.first:#x}")
        if event.last - event.first + 1 != event.txns:
            raise Violation(
                f"{server} proposed {event.txns}: {event.first:#x} to {event.last:#x}"
            )
        server.proposed = event.last
        self.proposed[server.epoch] = server.sid, event.last

    def _check_logged(self, server: Server, event: events.TxnsLogged) -> None:
        if event.first <= server.durable_zxid:
            raise Violation(
                f"{server} logged {event.first:#x} after {server.durable_zxid:#x}"
            )
        server.durable_zxid = event.last

    def _check_committed(self, server: Server, event: events.TxnsCommitted) -> None:
        if event.first <= server.committed:
            raise Violation(
                f"{server} committed {event.first:#x} after {server.committed:#x}"
            )
        if epoch_of(event.first) == epoch_of(server.committed) != 0:
            if event.first != server.committed + 1:
                raise Violation(f"{server} skipped to {event.first:#x}")
        elif counter_of(event.first) != 1:
            raise Violation(f"{server} began an epoch with {event.first:#x}")
        server.committed = event.last
        if server.phase == "broadcast":
            self._mark_visible(server.sid, event.last)

    def _mark_visible(self, sid: int, last: int) -> None:
        """Record that clients may have seen this zxid, so it must never be lost."""
        epoch = epoch_of(last)
        if last > self.committed.get(epoch, (0, 0))[1]:
            self.committed[epoch] = sid, last


_RULES: dict[type[Any], Any] = {
    events.Recovered: SpecChecker._on_recovered,
    events.StateChanged: SpecChecker._on_state_changed,
    events.ElectionStarted: SpecChecker._check_vote,
    events.PhaseChanged: SpecChecker._on_phase_changed,
    events.EpochAccepted: SpecChecker._on_epoch_accepted,
    events.ConfigProposed: SpecChecker._on_config_proposed,
    events.EpochAcked: SpecChecker._on_epoch_acked,
    events.EpochSaved: SpecChecker._check_saved_epoch,
    events.SyncReceived: SpecChecker._on_sync_received,
    events.LeaderLost: SpecChecker._on_leader_lost,
    events.NewLeaderReceived: SpecChecker._on_new_leader,
    events.LeaderEstablished: SpecChecker._on_established,
    events.ServingClients: SpecChecker._on_serving,
    events.TxnsProposed: SpecChecker._check_proposal,
    events.TxnsLogged: SpecChecker._check_logged,
    events.TxnsCommitted: SpecChecker._check_committed,
}
