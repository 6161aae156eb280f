"""A Java server's log, turned into the events that our node would publish.

Only what it logs at INFO is known: votes that arrive, decisions, synchronization and
lost peers, but no single transaction.  The same lines always give the same records.
Lines that our node wrote before a swap have another layout, and are skipped.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any

from labctl.core.config.capabilities import HostProcesses, has
from labctl.core.config.server_config import ServerConfig
from labctl.core.config.topology import INIT_LIMIT, SYNC_LIMIT, TICK_MS, Topology
from labctl.core.events.ballots import NO_VOTE, Ballot
from labctl.core.events.lab_events import JavaStarted
from labctl.core.events.states import LEADING, LOOKING
from node.events import events
from node.members.members import ServerSpec
from node.zxid import counter_of, epoch_of

_LINE = re.compile(r"(\d{4}-\d\d-\d\dT[\d:.]+[+-]\d{4}) \[(.*?)\] [A-Z]+ (\S+) - (.*)")
_BOOT_MESSAGE = "Reading configuration from: "
_ROUND_UP_MS = 0.9  # the log rounds down, and an effect must not precede its cause
_DISCONNECT_REASONS = {  # what an exception says -> how the connection ended
    "timed out": "silent",
    "Connection reset": "reset",
    "Failed connect": "refused",
}
_MISMATCH = re.compile(r", expected digest is \d+,(-?\d+)\n, actual digest is (-?\d+)")
_STEP_DOWNS = {
    "Not sufficient followers": "no-quorum",
    "Waiting for a quorum": "no-newleader-quorum",
    "rolled over": "rollover",
}


class Transcript:
    """Converts one Java node's log into events, across all of its restarts."""

    def __init__(
        self,
        topology: Topology,
        sid: int,
        config_at: Callable[[float], ServerConfig | None] = lambda _at_ms: None,
    ) -> None:
        """`config_at` gives the settings of the run that began at a time."""
        self.topology = topology
        self.sid = sid
        self.config_at = config_at
        self.boot: _Boot | None = None

    def read(self, lines: Iterable[str]) -> list[events.Record]:
        """Parse the next log lines into event records."""
        records: list[events.Record] = []
        for line in lines:
            parts = _LINE.match(line)
            if parts and parts[4].startswith(_BOOT_MESSAGE) and parts[2] == "main":
                self._begin_boot(parts)
            if self.boot is not None:
                records += self.boot.read_line(line, parts)
        return records

    def _begin_boot(self, line: re.Match[str]) -> None:
        if self.boot and self.boot.reads_file_again:
            self.boot.reads_file_again = False
            return
        config = self.config_at(_timestamp_ms(line))
        if config is None or self.topology.dynamic:
            config = _planned_config(self.topology, self.sid)
        self.boot = _Boot(self.topology, self.sid, config, line)


def _planned_config(topology: Topology, sid: int) -> ServerConfig:
    """Return the lab's present settings, for a run whose own are not known."""
    node = topology.node(sid) if sid in topology.sids else None  # or removed since
    members = {
        n.sid: ServerSpec(n.sid, f"n{n.sid}", n.quorum, n.election, n.role)
        for n in topology.nodes
    }
    return ServerConfig(
        server_id=sid,
        members=members,
        groups=None,
        is_standalone=False,
        is_dynamic=topology.dynamic,
        client_port=node.client if node else 0,
        admin_port=node.admin if node else 0,
        tick_ms=int(topology.settings.get("tickTime", TICK_MS)),
        init_limit=int(topology.settings.get("initLimit", INIT_LIMIT)),
        sync_limit=int(topology.settings.get("syncLimit", SYNC_LIMIT)),
    )


class _Boot:
    """The parser's state for one run of the server."""

    def __init__(
        self, topology: Topology, sid: int, config: ServerConfig, line: re.Match[str]
    ) -> None:
        self.topology = topology
        self.node = sid
        self.sid = sid if config.server_id is None else config.server_id  # in votes
        self.config = config
        self.reads_file_again = False  # a standalone server does, in the same run
        self.line = line
        self.nonce = f"{int(_timestamp_ms(line)) & 0xFFFFFFFF:08x}"
        self.voters = config.quorum.voters
        self.need = config.quorum.need
        self.new_records: list[events.Record] = []
        self.seq = 0
        self.cause: tuple[str, ...] = ()
        self.state = ""
        self.state_since_ms = 0.0  # of the state
        self.leader = _NO_LEADER
        self.epoch = 0  # only a leader logs it
        self.disk: dict[str, int] = {}  # what it recovered, until that is published
        self.zxid = 0
        self.vote: events.NotificationReceived | None = None
        self.votes: dict[int, events.NotificationReceived] = {}  # the last of each
        self.vote_ids: dict[int, str] = {}
        self.handlers: dict[str, int] = {}  # a leader's threads, and whom each serves
        self.forces_snap = False
        self.plans: dict[str, events.SyncPlanned] = {}
        self.disconnect_reasons: dict[str, str] = {}  # by thread
        self.mismatch_zxid: int | None = None  # its digests are in the lines to come
        self.previous_text = ""

    @property
    def thread(self) -> str:
        return self.line[2]

    def read_line(self, text: str, line: re.Match[str] | None) -> list[events.Record]:
        self.new_records = []
        if line is not None:
            self.line = line
            self.mismatch_zxid = None
            for pattern, handler in _RULES:
                if params := pattern.match(line[4]):
                    handler(self, *params.groups())
                    break
        elif self.mismatch_zxid is not None:
            self._read_digests(self.mismatch_zxid, text)
        elif text.startswith("java."):  # the exception below the last line
            for fragment, reason in _DISCONNECT_REASONS.items():
                if fragment in text:
                    self.disconnect_reasons.setdefault(self.thread, reason)
        return self.new_records

    def note(self, event: Any, *cause: str) -> str:
        """Publish an event; return its id."""
        self.seq += 1
        source = self.line[3].rpartition(".")[2].partition("$")[0]
        record = events.Record(
            id=f"{self.node}.{self.nonce}.{self.seq}",
            lab=self.topology.lab,
            node=self.node,
            boot=self.nonce,
            seq=self.seq,
            at_ms=_timestamp_ms(self.line),
            cause=cause,
            src=f"{source}.java",
            event=event,
        )
        self.new_records.append(record)
        return record.id

    def step(self, event: Any, *cause: str) -> None:
        """Publish an event whose cause is the previous event that `step` published."""
        self.cause = (self.note(event, *self.cause, *cause),)

    # --- start ----------------------------------------------------------------

    def on_start(self) -> None:
        if self.seq:
            return
        config = self.config
        event = events.NodeStarted(
            role=config.role,
            voters=self.voters,
            observers=config.observers,
            client_port=config.client_port,
            admin_port=config.admin_port,
            tick_ms=config.tick_ms,
            init_limit=config.init_limit,
            sync_limit=config.sync_limit,
            pid=0,
            reconfig_enabled=config.is_dynamic,
        )
        self.step(event)
        self.note(JavaStarted(self.node), *self.cause)
        if config.groups:
            self.step(events.QuorumGrouped(config.groups.text))
        self.disk = {"snapshot_zxid": -1, "last_zxid": 0, "replayed": 0}

    def on_standalone(self) -> None:
        self.reads_file_again = True

    def on_accepting_clients(self) -> None:
        if self.config.is_standalone:  # a member says when it has caught up
            self.step(events.ServingClients(LEADING, 0))

    def loaded(self, **params: int) -> None:
        if self.disk:
            self.disk |= params

    # --- election -------------------------------------------------------------

    def on_looking(self) -> None:
        if self.state == LEADING and self.leader != _NO_LEADER:
            self.on_step_down("")
        reason = {"": "start", LEADING: "quorum-lost"}.get(self.state, "leader-lost")
        self.step(events.StateChanged(self.state, LOOKING, reason))
        self.state = LOOKING
        self.state_since_ms = _timestamp_ms(self.line)
        self.leader = _NO_LEADER
        self.epoch = 0
        self.vote = None
        self.disconnect_reasons.clear()

    def on_new_election(self, zxid: str) -> None:
        """Handle an election's start; its round and epoch come in a later line."""
        if _signed(zxid) == NO_VOTE:
            self._begin_election(events.ElectionStarted(0, NO_VOTE, NO_VOTE, NO_VOTE))

    def _begin_election(self, event: events.ElectionStarted) -> None:
        self.zxid = max(event.zxid, self.disk.get("last_zxid", 0))
        if self.disk:
            epoch = max(event.peer_epoch, epoch_of(self.zxid))
            self.disk |= {"current_epoch": epoch, "accepted_epoch": epoch}
            self.step(events.Recovered(**self.disk, torn=False))
            self.disk = {}
        self.step(event)

    def notified(
        self, ours: str, sender: str, state: str, leader: str, *numbers: str
    ) -> None:
        number, epoch, zxid, version, config = map(_signed, numbers)
        vote = events.NotificationReceived(
            int(sender), state, number, int(leader), zxid, epoch, version, config, ours
        )
        if vote.sender != self.sid:
            self.vote_ids[vote.sender] = self.note(vote)
        if ours != LOOKING or vote.leader == NO_VOTE:
            return
        self.votes[vote.sender] = vote
        if vote.sender == self.sid and state == self.state == LOOKING:
            self._record_own_vote(vote)

    def _record_own_vote(self, new: events.NotificationReceived) -> None:
        old = self.vote
        self.vote = new
        if old is None:
            self._begin_election(
                events.ElectionStarted(new.round, new.leader, new.zxid, new.peer_epoch)
            )
            return
        others = [v for v in self.votes.values() if v.sender != self.sid]
        source = max(
            others, key=lambda v: (v.round, v.leader == new.leader), default=new
        ).sender
        cause = self._vote_ids_of([source])
        if new.round > old.round:
            self.step(events.RoundJoined(old.round, new.round, source), *cause)
        if new.leader != old.leader:
            change = events.VoteChanged(
                round=new.round,
                old_leader=old.leader,
                new_leader=new.leader,
                because=_ballot(new).advantage_over(_ballot(old)) or "newer round",
                heard_from=source,
                old_zxid=old.zxid,
                new_zxid=new.zxid,
                old_epoch=old.peer_epoch,
                new_epoch=new.peer_epoch,
            )
            self.step(change, *cause)

    def _vote_ids_of(self, senders: Iterable[int]) -> list[str]:
        return [self.vote_ids[sid] for sid in senders if sid in self.vote_ids]

    def on_decided(self, state: str) -> None:
        """Handle an election's end; infer the winner from the latest votes."""
        tally = Counter(
            vote.leader
            for vote in self.votes.values()
            if (vote.leader == self.sid) == (state == LEADING)
        )
        self.leader = self.sid if state == LEADING else _NO_LEADER
        if tally:  # a reconfig hands over without an election
            self.leader = tally.most_common(1)[0][0]
            votes = {s: v for s, v in self.votes.items() if v.leader == self.leader}
            winning_vote = votes.get(self.leader) or next(iter(votes.values()))
            decided_count = sum(vote.state != LOOKING for vote in votes.values())
            decision = events.ElectionDecided(
                state=state,
                round=winning_vote.round,
                leader=self.leader,
                zxid=winning_vote.zxid,
                peer_epoch=winning_vote.peer_epoch,
                votes=tuple(sorted(votes)),
                need=self.need,
                voters=len(self.voters),
                how="join" if decided_count >= self.need else "vote",
                took_ms=round(_timestamp_ms(self.line) - self.state_since_ms),
            )
            self.step(decision, *self._vote_ids_of(votes))
        self.step(events.StateChanged(self.state, state, "elected"))
        self.step(events.PhaseChanged(state, "discovery", 0))
        self.state = state
        self.state_since_ms = _timestamp_ms(self.line)
        self.epoch = 0
        self.votes = {}

    # --- a learner ------------------------------------------------------------

    def dialed(self, host: str, address: str, port: str) -> None:
        is_local = has(self.topology.runtime, HostProcesses)
        for sid, member in self.config.members.items():
            if member.quorum_port == int(port) if is_local else host == member.host:
                self.leader = sid
        self.step(events.LeaderDialed(self.leader, host or address, int(port)))

    def synced(self, sync_word: str, zxid: str) -> None:
        mode = {"diff": "DIFF", "snapshot": "SNAP", "Truncating": "TRUNC"}[sync_word]
        self.step(events.PhaseChanged(self.state, "synchronization", 0))
        self.step(events.SyncReceived(mode, _signed(zxid), self.zxid))

    def on_serving(self) -> None:
        if self.state != LEADING:
            self.step(events.UpToDate(0, self.leader))
        self.step(events.ServingClients(self.state, self.epoch))

    def on_leader_lost(self) -> None:
        after_ms = round(_timestamp_ms(self.line) - self.state_since_ms)
        reason = self.disconnect_reasons.pop(self.thread, "closed")
        self.cause = (self.note(events.LeaderLost(self.leader, reason, after_ms)),)

    def on_digest_mismatch(self, zxid: str) -> None:
        self.mismatch_zxid = int(zxid)

    def _read_digests(self, zxid: int, text: str) -> None:
        """Read a further line of a mismatch, which ends with a line for each digest."""
        if digests := _MISMATCH.match(f"{self.previous_text}\n{text}"):
            self.note(events.TreeDiffers(zxid, *map(int, digests.groups())))
        self.previous_text = text

    # --- a leader -------------------------------------------------------------

    def on_snap_forced(self) -> None:
        self.forces_snap = True

    def on_sync_start(self, sid: str, *zxids: str) -> None:
        newest, oldest, processed, last = map(_signed, zxids)
        self.handlers[self.thread] = int(sid)
        self.plans[self.thread] = events.SyncPlanned(
            int(sid), "", "", last, oldest, newest, truncate_to=-1, sent_txns=0
        )
        is_ahead = last > newest and last != processed and counter_of(last) > 0
        if is_ahead and not self.forces_snap:
            self.on_sync_sent("TRUNC", zxids[0])  # Java logs this one only at DEBUG

    def on_sync_sent(self, mode: str, zxid: str) -> None:
        plan = self.plans.pop(self.thread, None)
        if plan is None:
            return
        if mode == "DIFF":
            reason = "same" if plan.learner_last == _signed(zxid) else "behind"
            if reason == "behind" and plan.learner_last < plan.min_committed:
                reason = "in-log"
        elif mode == "TRUNC":
            is_ahead = plan.learner_last > plan.max_committed
            reason = "ahead" if is_ahead else "unknown-tail"
            plan = plan._replace(truncate_to=_signed(zxid))
        else:
            mode = "SNAP"
            is_behind = plan.learner_last < plan.min_committed
            reason = "too-far-behind" if is_behind else "no-diff"
        plan_id = self.note(plan._replace(mode=mode, because=reason), *self.cause)
        observer = plan.sid in self.config.observers
        self.note(events.LearnerSynced(plan.sid, observer), plan_id)

    def on_established(self, sids: str, zxid: str) -> None:
        self.epoch = epoch_of(_signed(zxid))
        voters = len(self.voters)
        self.step(events.LeaderEstablished(self.epoch, _sids(sids), self.need, voters))
        self.step(events.PhaseChanged(LEADING, "broadcast", self.epoch))

    def on_learner_lost(self) -> None:
        sid = self.handlers.pop(self.thread, None)
        reason = self.disconnect_reasons.pop(self.thread, "closed")
        if sid is not None and sid not in self.handlers.values():  # or it is back
            voters = self.voters
            have = len({self.sid, *self.handlers.values()} & set(voters))
            observer = sid in self.config.observers
            self.note(
                events.LearnerLost(sid, observer, reason, have, self.need, len(voters))
            )

    def on_step_down(self, reason: str) -> None:
        matches = (cause for words, cause in _STEP_DOWNS.items() if words in reason)
        why = next(matches, reason if self.epoch else "no-epoch-quorum")
        synced = _sids(reason.partition("sids:")[2]) or (self.sid,)
        self.cause = (self.note(events.LeadershipLost(why, synced, self.need)),)
        self.leader = _NO_LEADER
        self.handlers.clear()


_NO_LEADER = -1  # as in the events of a node
_HEX = "0x([0-9a-f]+)"
_HANDLERS: dict[str, Callable[..., object]] = {
    _BOOT_MESSAGE: _Boot.on_start,
    "Either no config or no quorum defined": _Boot.on_standalone,
    "Using checkIntervalMs=": _Boot.on_accepting_clients,
    r"Reading snapshot .*snapshot\.([0-9a-f]+)": lambda boot, zxid: boot.loaded(
        snapshot_zxid=_signed(zxid)
    ),
    r"(\d+) txns loaded in": lambda boot, count: boot.loaded(replayed=int(count)),
    rf"Snapshot loaded in .* highest zxid is {_HEX}": lambda boot, zxid: boot.loaded(
        last_zxid=_signed(zxid)
    ),
    "LOOKING$": _Boot.on_looking,
    rf"New election\. .* proposed zxid={_HEX}": _Boot.on_new_election,
    r"Notification: my state:(\w+); n.sid:(\d+), n.state:(\w+), n.leader:(-?\d+),"
    rf" n.round:{_HEX}, n.peerEpoch:{_HEX}, n.zxid:{_HEX},"
    rf" message format version:{_HEX},"
    rf" n.config version:{_HEX}": _Boot.notified,
    "(LEADING|FOLLOWING|OBSERVING)$": _Boot.on_decided,
    r"Successfully connected to leader,"
    r" using address: (.*)/(.*):(\d+)": _Boot.dialed,
    rf"(?:Getting a )?(diff|snapshot|Truncating)"
    rf" .* leader {_HEX}": _Boot.synced,
    r"Peer state changed: \w+ - broadcast": _Boot.on_serving,
    "shutdown (?:Follower|Observer)$": _Boot.on_leader_lost,
    "Forcing snapshot sync is enabled": _Boot.on_snap_forced,
    rf"Synchronizing with Learner sid: (\d+) maxCommittedLog={_HEX}"
    rf" minCommittedLog={_HEX} lastProcessedZxid={_HEX}"
    rf" peerLastZxid={_HEX}": _Boot.on_sync_start,
    rf"Sending (DIFF|TRUNC|snapshot) .*?{_HEX}": _Boot.on_sync_sent,
    rf"Have quorum of supporters, sids: (.*);.* zxid: {_HEX}": _Boot.on_established,
    r"\*+ GOODBYE": _Boot.on_learner_lost,
    r"Shutdown called\. For the reason (.*)": _Boot.on_step_down,
    r"First digest mismatch on txn: -?\d+,-?\d+,(\d+),": _Boot.on_digest_mismatch,
    rf"Expiring session {_HEX}, timeout of (\d+)ms": lambda boot, session, ms: (
        boot.note(events.SessionExpired(_signed(session), int(ms)))
    ),
}
_RULES = [(re.compile(pattern), handler) for pattern, handler in _HANDLERS.items()]


def _ballot(vote: events.NotificationReceived) -> Ballot:
    return Ballot(vote.leader, vote.peer_epoch, vote.zxid, vote.round)


def _timestamp_ms(line: re.Match[str]) -> float:
    return round(datetime.fromisoformat(line[1]).timestamp() * 1000) + _ROUND_UP_MS


def _signed(digits: str) -> int:
    """Parse Java's hexadecimal form of a long into a signed integer."""
    return (int(digits, 16) + 2**63) % 2**64 - 2**63


def _sids(text: str) -> tuple[int, ...]:
    return tuple(sorted({int(sid) for sid in re.findall(r"\d+", text)}))
