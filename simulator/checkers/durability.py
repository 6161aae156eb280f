"""Checks each of Zab's steps against the disks, at the moment when it is taken.

A wrong step loses a write only if the right servers then crash at the right time, which
a search seldom arranges. So these checks do not wait for a crash: they read what the
disks would keep if the power failed now.

    a vote            is for a history at least as new as that on the voter's disk
    ACKEPOCH          the promise is on disk, and is reported as new only once
    a new epoch       has the first promises of a quorum; it serves once a quorum has
                      acknowledged NEWLEADER
    an ACK            the log, the epoch and the members that it covers are on disk
    a commit          is on the disks of a quorum, and stays there
    any disk write    leaves an unbroken history, and epochs that are true of it

A quorum is a majority of every configuration in force.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Protocol

from node.config.config import Config
from node.events import events
from node.members.membership import new_config
from node.members.quorum import Ensemble, read_ensemble
from node.server import Server
from node.wire.notification import Notification, PeerState
from node.wire.quorum import Batch, PacketType
from node.zxid import COUNTER_MAX, counter_of, epoch_of
from simulator.checkers.synced import Synced, SyncedReader
from simulator.checkers.violation import Violation
from simulator.disk import SimDisk

LacksQuorum = Callable[[Iterable[int], frozenset[int]], bool]  # servers, voters


class StoredServer(Protocol):
    """A simulated server with its disk."""

    disk: SimDisk
    config: Config  # with the members that are on disk
    server: Server


@dataclass
class _Term:
    """What a learner's leader has asked of it."""

    epoch: int
    accepted_before: int
    members: Ensemble | None = None  # of NEWLEADER


@dataclass
class _Discovery:
    """What a leader has heard from its learners."""

    accepted: dict[int, int] = field(default_factory=dict)  # their epochs, by sid
    promised: set[int] = field(default_factory=set)  # for the first time


@dataclass
class _Epoch:
    """An epoch that has passed discovery."""

    start_zxid: int  # the end of its leader's history
    configs: list[Ensemble]  # those that must agree to it, the newest last
    reconfigs: list[Ensemble]  # proposed in it
    synchronized: set[int]  # its leader, and the servers that acknowledged NEWLEADER
    is_established: bool = False

    def config_before(self, zxid: int) -> Ensemble:
        """Return the newest configuration in its history before this zxid."""
        earlier = (c for c in reversed(self.reconfigs) if c.version < zxid)
        return next(earlier, self.configs[-1])


class DurabilityChecker:
    """Checks what the servers of one ensemble promise against their disks."""

    def __init__(
        self, hosts: Mapping[int, StoredServer], lacks_quorum: LacksQuorum
    ) -> None:
        self.hosts = hosts
        self.lacks_quorum = lacks_quorum
        self.proposed: dict[int, bytes] = {}
        self.readers = {
            sid: SyncedReader(sid, self.proposed, self._previous) for sid in hosts
        }
        self.synced = dict.fromkeys(hosts, Synced())
        self.configs = {sid: host.config for sid, host in hosts.items()}
        self.terms: dict[int, _Term] = {}  # by the learner's sid
        self.discoveries: defaultdict[int, _Discovery] = defaultdict(_Discovery)
        self.epochs: dict[int, _Epoch] = {}
        self.active: dict[int, Ensemble] = {}  # each established epoch's latest config
        self.last_commit: tuple[int, list[Ensemble]] = 0, []  # and who must keep it

    def _previous(self, zxid: int) -> int:
        if counter_of(zxid) > 1:
            return zxid - 1
        return self.epochs[epoch_of(zxid)].start_zxid

    def _check_quorum(
        self, sids: Collection[int], configs: Iterable[Ensemble], claim: str
    ) -> None:
        for config in configs:
            if self.lacks_quorum(sids, config.quorum.voters):
                raise Violation(
                    f"{claim} {_names(sids)}: no majority of"
                    f" {_names(config.quorum.voters)}"
                )

    # --- disks ----------------------------------------------------------------------

    def on_disk_changed(self, sid: int) -> None:
        """Check a disk after a sync, a rename, a removal or a truncation."""
        old = self.synced[sid]
        files = self.hosts[sid].disk.journaled_files
        new = self.synced[sid] = self.readers[sid].read(files)
        if new.accepted < max(old.accepted, new.current) or new.current < old.current:
            raise Violation(f"Durability: n{sid}'s disk goes from {old} to {new}")
        if new.fuzzy_zxid != old.fuzzy_zxid:
            self.on_commit(new.fuzzy_zxid)  # no TRUNC could take it out of the snapshot
        if new.last_zxid < old.last_zxid:
            self._check_last_commit()
        if new.current > old.current:
            self._check_current_epoch(sid, new)

    def on_members_changed(self, sid: int) -> None:
        """Check that a server forgets members only if NEWLEADER replaces them.

        Their reconfig must have left its log first. A removed server restarts one
        version below: see `members_for_restart`.
        """
        old, new = self.configs[sid], self.hosts[sid].config
        self.configs[sid] = new
        due = _newest_version(old)
        told = self.terms[sid].members if sid in self.terms else None
        if told and not self._is_on_disk(sid, due):
            due = min(due, told.version)
        proposed = old.next_ensemble
        has_same_voters = proposed and proposed.quorum.voters == set(new.voters)
        is_rewritten = new.version != old.version or bool(has_same_voters)
        slack = sid in new.observers and is_rewritten
        if new.version + slack < old.version or _newest_version(new) + slack < due:
            raise Violation(f"Durability: n{sid}'s disk loses the members {due:#x}")

    def _is_on_disk(self, sid: int, zxid: int) -> bool:
        last_zxid = self.synced[sid].last_zxid
        while epoch_of(last_zxid) > epoch_of(zxid):
            last_zxid = self.epochs[epoch_of(last_zxid)].start_zxid
        return zxid in self.proposed and last_zxid >= zxid

    def _check_current_epoch(self, sid: int, disk: Synced) -> None:
        """A currentEpoch vouches for the history that the epoch began with."""
        if disk.current not in self.epochs:
            self._begin_epoch(sid, disk)
        start_zxid = self.epochs[disk.current].start_zxid
        if disk.last_zxid != start_zxid and epoch_of(disk.last_zxid) != disk.current:
            raise Violation(
                f"Durability: n{sid} saved currentEpoch {disk.current} while its disk"
                f" ends at {disk.last_zxid:#x}; the epoch begins at {start_zxid:#x}"
            )

    # --- a new epoch ----------------------------------------------------------------

    def _begin_epoch(self, leader: int, disk: Synced) -> None:
        """Check the end of discovery; the leader is the first to save its epoch."""
        epoch = disk.current
        config = self.hosts[leader].config
        configs = [config.ensemble(), *filter(None, [config.next_ensemble])]
        # The leader's files may be stale, so the last epoch's members must agree too.
        if earlier_epochs := [number for number in self.active if number < epoch]:
            configs.append(self.active[max(earlier_epochs)])
        configs.sort(key=lambda config: config.version)
        promised = {leader, *self.discoveries[leader].promised}
        claim = f"Leadership: n{leader} begins epoch {epoch} with the promises of"
        self._check_quorum(promised, configs, claim)
        self.epochs[epoch] = _Epoch(disk.last_zxid, configs, [], {leader})

    def on_event(self, sid: int, event: object) -> None:
        """Check a server's decision."""
        match event:
            case events.ElectionStarted(leader=leader) if leader == sid:
                self._check_report(sid, "its vote", event.peer_epoch, event.zxid)
            case events.StateChanged():
                self.terms.pop(sid, None)
                self.discoveries.pop(sid, None)
            case events.LearnerJoined(learner, _, accepted_epoch):
                self.discoveries[sid].accepted[learner] = accepted_epoch
            case events.EpochAcked(learner, current_epoch) if current_epoch != -1:
                self.discoveries[sid].promised.add(learner)
            case events.EpochProposed(number, sids):
                self._check_epoch_is_new(sid, number, sids)
            case events.LeaderEstablished(number):
                self._check_established(sid, number)
            case events.ConfigProposed(version):
                if version < self.hosts[sid].server.membership.committed.version:
                    raise Violation(f"n{sid} takes old members for new: {version:#x}")
            case events.ConfigActivated(version) if (
                0 < counter_of(version) < COUNTER_MAX
            ):
                if all(version > config.version for config in self.active.values()):
                    self.on_commit(version)
            case _:
                pass

    def _check_epoch_is_new(self, leader: int, epoch: int, sids: Iterable[int]) -> None:
        accepted = self.discoveries[leader].accepted
        if any(accepted.get(sid, 0) >= epoch for sid in sids):
            raise Violation(f"Leadership: n{leader} offers epoch {epoch}, an old one")

    def _check_established(self, leader: int, number: int) -> None:
        claim = f"Leadership: n{leader} establishes epoch {number} with"
        epoch = self.epochs.get(number)
        if epoch is None:
            raise Violation(f"{claim}out saving it")
        self._check_quorum(epoch.synchronized, epoch.configs, claim)
        epoch.is_established = True
        self.active[number] = epoch.configs[-1]
        self._keep(epoch.start_zxid, [epoch.configs[-1]])

    # --- commits --------------------------------------------------------------------

    def on_commit(self, zxid: int) -> None:
        """Check a transaction that a server takes for committed."""
        if zxid <= self.last_commit[0]:
            return
        epoch = self.epochs.get(epoch_of(zxid))
        if epoch is None or not epoch.is_established:
            raise Violation(f"Durability: {zxid:#x} is committed without a leader")
        before, after = epoch.config_before(zxid), epoch.config_before(zxid + 1)
        self.active[epoch_of(zxid)] = after
        self._keep(zxid, [before, after])

    def _keep(self, zxid: int, configs: list[Ensemble]) -> None:
        if zxid >= self.last_commit[0]:
            self.last_commit = zxid, configs
            self._check_last_commit()

    def _check_last_commit(self) -> None:
        zxid, configs = self.last_commit
        holders = [sid for sid, disk in self.synced.items() if disk.last_zxid >= zxid]
        claim = f"Durability: {zxid:#x} is committed, and on the disks of"
        self._check_quorum(holders, configs, claim)

    # --- messages -------------------------------------------------------------------

    def on_vote_sent(self, sid: int, vote: Notification) -> None:
        """A voter must not support a history that is older than its own."""
        disk = self.synced[sid]
        is_voter = sid in self.hosts[sid].server.membership.committed.quorum.voters
        is_older = (vote.peer_epoch, vote.zxid) < (disk.current, disk.last_zxid)
        if vote.state == PeerState.LOOKING and is_voter and is_older:
            raise Violation(
                f"PrimaryIntegrity: n{sid} votes for {vote.zxid:#x} of epoch"
                f" {vote.peer_epoch}, but has {disk.last_zxid:#x} of {disk.current}"
            )

    def received(self, sid: int, batch: Batch) -> None:
        """Record what a learner is asked to accept, unless it has left its leader."""
        if batch.type == PacketType.LEADERINFO:
            self.terms[sid] = _Term(epoch_of(batch.zxid), self.synced[sid].accepted)
        elif batch.type == PacketType.NEWLEADER and batch.data and sid in self.terms:
            self.terms[sid].members = read_ensemble(batch.data.decode())

    def sent(self, sid: int, batch: Batch) -> None:
        """Check that what a packet says is on its sender's disk."""
        match batch.type:
            case PacketType.ACK:
                self._check_ack(sid, max(zxid for zxid, _ in batch.pairs))
            case PacketType.PROPOSAL:
                self._record_proposals(sid, batch)
            case PacketType.ACKEPOCH:
                self._check_promise(sid, batch)
            case (
                PacketType.FOLLOWERINFO
                | PacketType.OBSERVERINFO
                | PacketType.LEADERINFO
            ):
                self._check_accepted(sid, batch, epoch_of(batch.zxid))
            case _:
                pass

    def _record_proposals(self, sid: int, batch: Batch) -> None:
        for zxid, entry in batch.proposals():
            if zxid in self.proposed:
                continue
            if epoch_of(zxid) not in self.active:
                raise Violation(f"Leadership: n{sid} proposes {zxid:#x} too early")
            self.proposed[zxid] = entry
            if (config := new_config(entry)) is not None:
                reconfigs = self.epochs[epoch_of(zxid)].reconfigs
                if reconfigs and reconfigs[-1].version > self.last_commit[0]:
                    raise Violation(f"n{sid} has two reconfigs in flight: {zxid:#x}")
                reconfigs.append(config)

    def _check_accepted(self, sid: int, batch: Batch, epoch: int) -> None:
        if (accepted := self.synced[sid].accepted) != epoch:
            raise Violation(
                f"Durability: n{sid} sends {PacketType(batch.type).name} for epoch"
                f" {epoch}, and has acceptedEpoch {accepted} on disk"
            )

    def _check_report(self, sid: int, where: str, epoch: int, zxid: int) -> None:
        disk = self.synced[sid]
        if (epoch, zxid) != (disk.current, disk.last_zxid):
            raise Violation(
                f"Durability: n{sid} claims {zxid:#x} of epoch {epoch} in {where}, and"
                f" has {disk.last_zxid:#x} of {disk.current} on disk"
            )

    def _check_promise(self, sid: int, packet: Batch) -> None:
        """Check an ACKEPOCH; its epoch is -1 if the promise was given before."""
        term, disk = self.terms[sid], self.synced[sid]
        self._check_accepted(sid, packet, term.epoch)
        history = self.hosts[sid].server.peer.history
        zxid = packet.zxid
        if zxid == 0 and history.needs_tree:  # that is how it asks for a SNAP
            zxid = disk.last_zxid
        current = int.from_bytes(packet.data or b"", "big", signed=True)
        is_first = current != -1
        self._check_report(sid, "ACKEPOCH", current if is_first else disk.current, zxid)
        if is_first and term.accepted_before >= term.epoch:
            raise Violation(f"Leadership: n{sid} promises epoch {term.epoch} twice")

    def _check_ack(self, sid: int, zxid: int) -> None:
        """Check the ACK of a proposal, or of NEWLEADER: its epoch's zxid 0."""
        term, disk = self.terms[sid], self.synced[sid]
        epoch = self.epochs.get(term.epoch)
        has_epoch = disk.accepted == disk.current == term.epoch
        is_logged = disk.last_zxid >= zxid or not counter_of(zxid)
        if epoch is None or not has_epoch or not is_logged:
            raise Violation(
                f"Durability: n{sid} acknowledges {zxid:#x} with {disk} on disk"
            )
        self._check_members(sid, zxid, epoch)
        epoch.synchronized.add(sid)

    def _check_members(self, sid: int, zxid: int, epoch: _Epoch) -> None:
        """A restart must find the members that an ACK covers, and no stray ones.

        Members that no reconfig has made are those of zoo.cfg, and need not be saved.
        """
        config = self.hosts[sid].config
        saved = _newest_version(config)
        told = self.terms[sid].members
        told_version = told.version if told else 0
        due = max(epoch.config_before(zxid + 1).version, told_version)
        if epoch_of(saved) == epoch_of(zxid) and saved > told_version:
            # It has seen a reconfig proposed, which needs the members before it, too.
            before = epoch.config_before(saved)
            if before.reconfigured and config.version < before.version:
                due, saved = before.version, config.version
        is_missing = saved < due and counter_of(due)
        is_stray = (
            saved > due and epoch_of(saved) < epoch_of(zxid) and counter_of(saved)
        )
        if is_missing or is_stray:
            raise Violation(
                f"Durability: n{sid} acknowledges {zxid:#x} under the members"
                f" {due:#x}, and has {saved:#x} on disk"
            )


def _newest_version(config: Config) -> int:
    return config.next_ensemble.version if config.next_ensemble else config.version


def _names(sids: Iterable[int]) -> str:
    return ", ".join(f"n{sid}" for sid in sorted(sids)) or "nobody"
