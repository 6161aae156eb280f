"""The state of a cluster, computed from its events.

`advance` is a pure function from a state and a record to the next state. The narrator
uses the state to give reasons, and commands to see that the lab has settled.
"""

import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from labctl.core.events import lab_events
from labctl.core.events.ballots import Ballots, advance_ballots
from labctl.core.events.fault_kinds import FullDisk
from labctl.core.events.log_comparison import (
    NodeLog,
    Spans,
    advance_log,
    batch_spans,
    spans_up_to,
    subtract_spans,
    union_spans,
)
from labctl.core.events.node_ids import IdHolder, NodeIds
from labctl.core.events.quorum import Proposal, Quorum, most_common
from labctl.core.events.routine import CLIENT_TRAFFIC, WRITE_STEPS
from labctl.core.events.states import LEADING, LOOKING, STANDALONE
from labctl.core.events.timed_faults import Ending, TimedFault, endings_at
from labctl.core.events.verdict.beliefs import (
    Loss,
    Server,
    binding_proposals,
    count_uncommitted,
)
from labctl.core.events.verdict.decision import Verdict, decide
from labctl.core.events.verdict.ensemble import links_of
from node.events import events, fault_events, service_events
from node.events.events import advance_progress
from node.members.groups import Groups, parse_groups
from node.members.members import JoinProgress

_SERVING_EVENTS = (events.UpToDate, events.ServingClients)
_HEALED_LINK_PATTERN = re.compile(r"(\d+)(->?)(\d+)")
_NO_SIDS: frozenset[int] = frozenset()
_FAULT_CLEARED_EVENTS = (
    fault_events.LinkFaultCleared,
    fault_events.NodeFaultCleared,
    fault_events.ClientFaultCleared,
)


class NodeState(NamedTuple):
    """One node's state, as reconstructed from its events."""

    sid: int
    voter: bool
    up: bool = False
    paused: bool = False
    state: str = ""  # "" while unknown
    phase: str = ""
    leader: int | None = None  # whom it follows, itself if it leads
    epoch: int = 0
    serving: bool = False
    learners: frozenset[int] = frozenset()  # the sids of its synchronized learners
    # Who acknowledged its NEWLEADER; None unless the epoch's proposal was seen.
    newleader_acks: frozenset[int] | None = None
    connected_peers: frozenset[int] = frozenset()  # since it started
    reported_unreachable: bool = False  # it has reported an unreachable peer
    ballots: Ballots = Ballots()  # of its last election
    accepted_epoch: int = 0  # on disk: it follows no older epoch
    current_epoch: int = 0  # on disk: the epoch of its history
    log: NodeLog = NodeLog()  # on disk: its transactions
    quorum_port: int = 0  # where it listens as leader; 0: it does not, or unknown
    failed_dial: events.LeaderUnreachable | None = None  # since its last election
    handed_over: bool = False  # it is between two roles, and skips the election
    held_commits: frozenset[tuple[str, int]] = frozenset()  # by which fault, to whom
    unlogged: Spans = ()  # applied while it caught up, and not on its disk
    sync_gaps: Spans = ()  # the zxids that its last DIFF or TRUNC jumped over
    lost: frozenset[Loss] = frozenset()
    syncs: int = 0  # since a full-disk fault was set; a transaction counts as one
    reported_failure: bool = False  # its last event said why it had to exit
    # As it last started. A server that can reconfigure has no quorum of its own.
    quorum: Quorum | None = None
    is_standalone: bool = False
    sync_limit_s: float = 0.0  # 0: unknown
    progress: JoinProgress = JoinProgress()
    proposal: Proposal = Proposal()  # on disk: the other voters of a reconfig in flight
    replication_file: str = ""  # a student's, which is its leader and follower
    active_voters: tuple[int, ...] = ()  # its own, if a reconfig may change them

    @property
    def status(self) -> str:
        """The node's status label: DOWN, PAUSED, STARTING, or its server state."""
        if not self.up:
            return "DOWN"
        return "PAUSED" if self.paused else self.state or "STARTING"


class ClusterState(NamedTuple):
    """The state of all nodes of a lab, and the active faults."""

    peers: Mapping[int, NodeState]
    faults: Mapping[str, lab_events.FaultSet] = {}  # the active ones, by id
    agreed: Spans = ()  # transactions that some node has committed
    epoch: int = 0  # the newest that a leader was established in
    groups: Groups | None = None  # of the servers that have no quorum of their own
    config: int = 0  # version of the newest configuration in force; 0: the files'
    reconfiguring: bool = False  # two sets of voters may both have to agree
    bug_hidden: bool = False  # an exercise asks the student to find the bug
    rule: lab_events.QuorumRuleChanged | None = None  # as recorded at the start
    server_ids: Mapping[int, int] = {}  # of the nodes whose myid has another number
    odd: tuple[int, ...] = ()  # the nodes whose files disagree with the others'
    counter: int | None = None  # the node by whose rule to count; see `seen_by`
    replication_file: str = ""  # a student's, if any node has run one
    retimed: tuple[int, ...] = ()  # the odd nodes that differ only in timing
    config_voters: tuple[int, ...] = ()  # of `config`; they may be outside the lab
    timed: Mapping[str, TimedFault] = {}  # the active faults that end by themselves
    now_ms: float = 0.0  # kept only while there are such faults

    @property
    def voters(self) -> tuple[int, ...]:
        """The nodes that take themselves for voters, ascending."""
        return tuple(sid for sid, peer in sorted(self.peers.items()) if peer.voter)

    @property
    def quorum(self) -> Quorum:
        """The rule of the chosen node, else of the leader, else of most servers."""
        own_rules = [peer for peer in self.peers.values() if peer.quorum]
        counters = (
            [peer for peer in own_rules if peer.sid == self.counter]
            or [peer for peer in own_rules if peer.state == LEADING]
            or [peer for peer in own_rules if peer.up]
            or own_rules
        )
        rules = [peer.quorum for peer in counters if peer.quorum]
        if rules:
            return most_common(rules)[0]
        voters = self.config_voters or self.voters
        if self.counter is not None and self.counter in self.peers:
            voters = self.peers[self.counter].active_voters or voters
        return Quorum(voters, self.groups).during(self._proposals())

    @property
    def has_proposals(self) -> bool:
        """Whether any node knows of a reconfig in flight that changes the voters."""
        return any(peer.proposal.voters for peer in self.peers.values())

    def _proposals(self) -> list[Proposal]:
        if not self.has_proposals:
            return []
        if self.counter is not None and self.counter in self.peers:
            return [self.peers[self.counter].proposal]
        return binding_proposals([_as_server(p, self) for p in self.peers.values()])

    @property
    def voter_count(self) -> int:
        """The number of voters that a majority is counted from."""
        return len(self.quorum.voters)

    @property
    def need(self) -> int:
        """The size of the smallest quorum."""
        return self.quorum.need

    @property
    def changed_rule(self) -> lab_events.QuorumRuleChanged | None:
        """The quorum rule changed by a planted bug, if it applies to these voters."""
        return self.rule and self.quorum.active_rule(self.rule)

    @property
    def effective_quorum_size(self) -> int:
        """The quorum size that the servers use, which a planted bug may change."""
        return self.changed_rule.need if self.changed_rule else self.need

    def seen_by(self, sid: int) -> "ClusterState":
        """Return the state in which majorities are counted by this node's rule."""
        return self._replace(counter=sid)

    def server_id(self, sid: int) -> int:
        """Return the id by which the other servers know a node."""
        return self.server_ids.get(sid, sid)

    def agree(self, sids: Iterable[int]) -> bool:
        """Return whether these nodes form a quorum."""
        return self.quorum.agree(map(self.server_id, sids))

    def alive(self) -> list[NodeState]:
        """Return the nodes that are running and not paused, sorted by id."""
        running = [p for p in self.peers.values() if p.up and not p.paused]
        return sorted(running, key=lambda peer: peer.sid)

    def silent_host(self, sid: int) -> str:
        """Return the name of a node's host if that is silent, or else nothing."""
        fault = self.faults.get(lab_events.network_fault(sid, ()).fault)
        return lab_events.silent_host_of(fault)

    def leader(self) -> NodeState | None:
        """Return the serving leader; if there are several, the newest epoch's."""
        return max(self.leaders(), key=lambda peer: peer.epoch, default=None)

    def leaders(self) -> list[NodeState]:
        """Return all nodes that serve as leader, sorted by id."""
        return [p for p in self.alive() if p.state == LEADING and p.serving]

    def verdict(self) -> Verdict:
        """Return whether the ensemble can commit, and why not."""
        return decide(*self.verdict_inputs())

    def verdict_inputs(
        self,
    ) -> tuple[
        list[Server],
        Quorum,
        list[lab_events.FaultSet],
        lab_events.QuorumRuleChanged | None,
        list[Ending],
    ]:
        """Return all that the verdict depends on; most events leave it unchanged."""
        servers = [_as_server(peer, self) for peer in self.peers.values()]
        endings = endings_at(self.timed.values(), self.now_ms)
        return servers, self.quorum, list(self.faults.values()), self.rule, endings

    def quorum_leader(self) -> NodeState | None:
        """Return the leader that a majority serves under, if any."""
        sid = self.verdict().leader
        return None if sid is None else self.peers[sid]


def _as_server(peer: NodeState, cluster: ClusterState) -> Server:
    faults = cluster.faults
    vote = peer.ballots.vote
    own_vote = next((change.vote for change in peer.ballots.changes), None)
    syncs_allowed = lab_events.syncs_allowed(faults.values(), peer.sid)
    return Server(
        sid=peer.sid,
        up=peer.up,
        paused=peer.paused,
        state=peer.state,
        serving=peer.serving,
        leader=peer.leader,
        epoch=peer.epoch,
        history_epoch=max(peer.current_epoch, own_vote.epoch if own_vote else 0),
        vote=vote.candidate if vote else None,
        withholding=tuple(sid for fault, sid in peer.held_commits if fault in faults),
        syncs_left=syncs_allowed - peer.syncs,
        lost=tuple(sorted(peer.lost)),
        uncommitted=count_uncommitted(peer.log.last, peer.log.last_committed),
        my_id=cluster.server_ids.get(peer.sid),
        quorum=peer.quorum,
        abstains=peer.is_standalone or bool(peer.quorum and not peer.voter),
        is_odd=peer.sid in cluster.odd,
        is_retimed=peer.sid in cluster.retimed,
        progress=peer.progress,
        proposal=peer.proposal,
        election_file=peer.ballots.code,
        replication_file=peer.replication_file,
        sync_limit_s=peer.sync_limit_s,
        active_voters=peer.active_voters,
    )


def initial_state(voters: Iterable[int], observers: Iterable[int]) -> ClusterState:
    """Return the state in which no node runs yet."""
    peers = [NodeState(sid, voter=True) for sid in voters]
    peers += [NodeState(sid, voter=False) for sid in observers]
    return ClusterState({peer.sid: peer for peer in peers})


def with_peer(cluster: ClusterState, peer: NodeState) -> ClusterState:
    """Return the state with this node replaced."""
    return cluster._replace(peers={**cluster.peers, peer.sid: peer})


def with_node_down(cluster: ClusterState, sid: int) -> ClusterState:
    """Return the state after a node's process exited; its disk is kept."""
    return with_peer(cluster, _stopped(cluster.peers[sid]))


def _stopped(peer: NodeState) -> NodeState:
    return NodeState(
        peer.sid,
        voter=peer.voter,
        ballots=peer.ballots,
        accepted_epoch=peer.accepted_epoch,
        current_epoch=peer.current_epoch,
        log=peer.log,
        proposal=peer.proposal,
        quorum=peer.quorum,
        is_standalone=peer.is_standalone,
        sync_limit_s=peer.sync_limit_s,
    )


def with_pause(cluster: ClusterState, sid: int, *, paused: bool) -> ClusterState:
    """Return the state after this node was paused or resumed."""
    return with_peer(cluster, cluster.peers[sid]._replace(paused=paused))


def advance(cluster: ClusterState, record: events.Record) -> ClusterState:
    """Return the state after one event of a node or of the lab."""
    cluster = _track_time(cluster, record)
    peer = cluster.peers.get(record.node)
    if peer is None or lab_events.is_lab_event(record.event):
        return _apply_lab_event(cluster, record.event)
    if type(record.event) in CLIENT_TRAFFIC:
        return cluster
    record = with_voter_count(cluster, with_nodes(cluster, record))
    event = record.event
    if isinstance(event, events.NodeStopped):
        has_failed = event.exit_code != 0
        return with_peer(cluster, _stopped(peer)._replace(reported_failure=has_failed))
    if isinstance(event, events.NodeStarted):
        return with_peer(cluster, _started(cluster, peer, event))
    if peer.is_standalone:
        return with_peer(cluster, _advance_standalone(peer, event))
    if isinstance(event, _FAULT_CLEARED_EVENTS) and event.why != "asked":
        cluster = _without_ended_fault(cluster, record)
    if isinstance(event, service_events.ReplicationCodeLoaded):
        cluster = cluster._replace(replication_file=event.file)
        return with_peer(cluster, peer._replace(replication_file=event.file))
    if isinstance(event, events.QuorumGrouped):
        return _with_groups(cluster, peer, parse_groups(event.lines))
    after = _advance_node(peer, with_epoch(cluster, record))
    if cluster.faults:
        after = _track_held_commits(after, event, cluster.faults.values())
    after = _track_syncs(_track_losses(after, event), event, cluster.faults.values())
    return _track_commits(
        cluster if after is peer else with_peer(cluster, after), record
    )


def _track_time(cluster: ClusterState, record: events.Record) -> ClusterState:
    event = record.event
    if isinstance(event, lab_events.FaultSet) and event.for_ms:
        timed = TimedFault(record.at_ms + event.for_ms, event)
        cluster = cluster._replace(timed={**cluster.timed, event.fault: timed})
    return with_time(cluster, record.at_ms)


def with_time(cluster: ClusterState, now_ms: float) -> ClusterState:
    """Return the state at a later time, if no event has come in between.

    Only a server that runs reports the end of a fault.
    """
    if not cluster.timed:
        return cluster
    down = {sid for sid, peer in cluster.peers.items() if not peer.up}
    for until_ms, fault in cluster.timed.values():
        if until_ms <= now_ms and down.intersection(fault.nodes):
            cluster = without_fault(cluster, fault.fault)
    return cluster._replace(now_ms=now_ms)


def _started(
    cluster: ClusterState, peer: NodeState, event: events.NodeStarted
) -> NodeState:
    """Return a node that has just read its configuration."""
    peer = _stopped(peer)._replace(
        up=True,
        ballots=Ballots(),
        quorum=None,
        is_standalone=event.role == "standalone",
        sync_limit_s=event.sync_limit * event.tick_ms / 1000,
    )
    # Older recordings lack `reconfig_enabled`, but show a reconfig's effects.
    if event.reconfig_enabled or cluster.config:
        return peer._replace(active_voters=event.voters)
    quorum = None if peer.is_standalone else Quorum(event.voters)
    return peer._replace(voter=event.role == "participant", quorum=quorum)


def _advance_standalone(peer: NodeState, event: object) -> NodeState:
    """Track a server that is alone: its votes and its log concern no ensemble."""
    if isinstance(event, events.ServingClients):
        return peer._replace(state=STANDALONE, serving=True)
    return _track_connections(peer, event)


def _with_groups(
    cluster: ClusterState, peer: NodeState, groups: Groups | None
) -> ClusterState:
    if peer.quorum is None:
        return cluster._replace(groups=groups)
    return with_peer(cluster, peer._replace(quorum=peer.quorum._replace(groups=groups)))


def with_nodes(cluster: ClusterState, record: events.Record) -> events.Record:
    """Return a record that names nodes where its server has named ids."""
    if not cluster.server_ids or lab_events.is_lab_event(record.event):
        return record
    holders = (
        IdHolder(sid, cluster.server_id(sid), peer.up, peer.state == LEADING)
        for sid, peer in cluster.peers.items()
    )
    return record._replace(event=NodeIds(holders, record.node).translate(record.event))


def with_epoch(cluster: ClusterState, record: events.Record) -> events.Record:
    """Fill in a Java learner's epoch, which it does not log, from its leader's."""
    event = record.event
    if not isinstance(event, _SERVING_EVENTS) or event.epoch:
        return record
    sid = getattr(event, "leader", cluster.peers[record.node].leader)
    leader = None if sid is None else cluster.peers.get(sid)
    if leader is None or (leader.state, leader.phase) != (LEADING, "broadcast"):
        return record
    return record._replace(event=event._replace(epoch=leader.epoch))


def with_voter_count(cluster: ClusterState, record: events.Record) -> events.Record:
    """Recount for a Java server that can reconfigure: its log names no voters."""
    peer = cluster.peers.get(record.node)
    if not record.src.endswith(".java") or peer is None or peer.quorum:
        return record
    event = record.event
    voters = cluster.quorum.voters
    known: dict[str, object] = {"need": cluster.need, "voters": len(voters)}
    if isinstance(event, events.LearnerSynced | events.LearnerLost):
        rest = {peer.sid, *peer.learners} - {event.sid}
        known["have"] = sum(cluster.server_id(sid) in voters for sid in rest)
        if cluster.server_id(event.sid) in voters:
            known["observer"] = False
    elif "need" not in event._fields:
        return record
    fields = {name: known[name] for name in event._fields if name in known}
    return record._replace(event=event._replace(**fields))


def _advance_node(peer: NodeState, record: events.Record) -> NodeState:
    event = record.event
    if type(event) in WRITE_STEPS:  # most events are these, and they change no role
        peer = _track_unlogged(peer, event)
        log = advance_log(peer.log, event, peer.sync_gaps)
        return peer if log is peer.log else peer._replace(log=log)
    peer = _track_role(_track_connections(_track_learners(peer, event), event), event)
    peer = _track_unlogged(peer, event)
    ballots = advance_ballots(peer.ballots, record)
    log = advance_log(peer.log, event, peer.sync_gaps)
    progress = advance_progress(peer.progress, record)
    if progress.voted_ms and record.src.endswith(".java"):  # no event shows its resends
        progress = progress._replace(voted_ms=0.0)
    if ballots is peer.ballots and log is peer.log and progress is peer.progress:
        return peer
    return peer._replace(ballots=ballots, log=log, progress=progress)


def _track_held_commits(
    peer: NodeState, event: object, faults: Iterable[lab_events.FaultSet]
) -> NodeState:
    """Track the connections on which a `hold --from COMMIT` has begun to hold."""
    held = {(fault, sid) for fault, sid in peer.held_commits if sid in peer.learners}
    if isinstance(event, events.TxnsCommitted):
        for fault in faults:
            if fault.what.effect.holds_from == "COMMIT":
                links = links_of(fault) & {(peer.sid, sid) for sid in peer.learners}
                held |= {(fault.fault, sid) for _, sid in links}
    if held == peer.held_commits:
        return peer
    return peer._replace(held_commits=frozenset(held))


def _track_losses(peer: NodeState, event: object) -> NodeState:
    """Track the messages that are missing from a node's open quorum connections."""
    if isinstance(event, fault_events.MessageLost):
        if event.type in fault_events.REPEATED_MESSAGES:
            return peer
        loss = Loss(fault_events.fault_id_of(event.fault), event.to, event.type)
        return peer._replace(lost=peer.lost | {loss})
    if peer.lost and peer.state == LOOKING:
        return peer._replace(lost=frozenset())
    if peer.lost and isinstance(event, events.LearnerLost | events.LearnerJoined):
        return peer._replace(lost=frozenset(x for x in peer.lost if x.to != event.sid))
    return peer


def _track_syncs(
    peer: NodeState, event: object, faults: Iterable[lab_events.FaultSet]
) -> NodeState:
    """Estimate how often a disk that is filling up has synced."""
    match event:
        case fault_events.NodeFaultSet(action=FullDisk.action):
            return peer._replace(syncs=0)
        case events.TxnsLogged() | events.EpochAccepted() | events.EpochSaved() if any(
            fault.what.effect.fails_writes for fault in faults
        ):
            return peer._replace(syncs=peer.syncs + getattr(event, "txns", 1))
        case _:
            return peer


def _track_unlogged(peer: NodeState, event: object) -> NodeState:
    """Track the transactions that a learner has caught up on in memory only."""
    unlogged = peer.unlogged
    if isinstance(event, events.TxnsCommitted) and not peer.serving:
        applied = batch_spans(event.first, event.last, event.txns, peer.sync_gaps)
        on_disk = ((0, peer.log.base), *peer.log.logged)
        unlogged = union_spans(unlogged, subtract_spans(applied, on_disk))
    if not unlogged:
        return peer
    match event:
        case events.TxnsLogged(first=first, last=last, txns=txns):
            batch = batch_spans(first, last, txns, peer.sync_gaps)
            unlogged = subtract_spans(unlogged, batch)
        case events.SyncReceived(mode="TRUNC", zxid=zxid):
            unlogged = spans_up_to(unlogged, zxid)
        case events.SyncReceived(mode="SNAP"):
            unlogged = ()
        case events.SnapshotTaken(zxid=zxid):  # it is written from memory
            saved = spans_up_to(unlogged, zxid)
            unlogged = subtract_spans(unlogged, saved)
            logged = union_spans(peer.log.logged, saved)
            peer = peer._replace(log=peer.log._replace(logged=logged))
        case _:
            pass
    return peer._replace(unlogged=unlogged)


def _track_commits(cluster: ClusterState, record: events.Record) -> ClusterState:
    """Track committed transactions, syncs, the newest epoch and reconfigurations."""
    match record.event:
        case events.LeaderEstablished(epoch=epoch):
            cluster = cluster._replace(epoch=max(cluster.epoch, epoch))
        case events.ConfigProposed():
            return _apply_proposal(cluster, cluster.peers[record.node], record.event)
        case events.ConfigActivated(voters=voters):
            peer = cluster.peers[record.node]._replace(active_voters=voters)
            cluster = with_peer(cluster, peer)
            return _apply_reconfig(cluster, record.event)
        case events.SyncPlanned(sid=sid, gaps=bounds) if sid in cluster.peers:
            gaps = tuple(zip(bounds[::2], bounds[1::2], strict=False))
            return with_peer(cluster, cluster.peers[sid]._replace(sync_gaps=gaps))
        case events.TxnsCommitted() | events.UpToDate():
            pass
        case _:
            return cluster
    agreed = union_spans(cluster.agreed, cluster.peers[record.node].log.committed)
    return cluster if agreed == cluster.agreed else cluster._replace(agreed=agreed)


def _apply_proposal(
    cluster: ClusterState, peer: NodeState, config: events.ConfigProposed
) -> ClusterState:
    """Replace a node's proposal; NEWLEADER may carry the voters that are in force."""
    proposal = Proposal()
    if config.voters != config.old_voters:
        cluster = cluster._replace(reconfiguring=True)
        voters = cluster.config_voters or cluster.voters
        if config.version > cluster.config and config.voters != voters:
            proposal = Proposal(config.version, config.voters)
    return with_peer(cluster, peer._replace(proposal=proposal))


def _apply_reconfig(
    cluster: ClusterState, config: events.ConfigActivated | lab_events.MembersFound
) -> ClusterState:
    if config.version <= cluster.config:
        return cluster
    peers = {
        sid: peer._replace(voter=sid in config.voters, quorum=None)
        for sid, peer in cluster.peers.items()
    }
    for sid, peer in peers.items():
        if peer.proposal.version <= config.version:
            peers[sid] = peer._replace(proposal=Proposal())
    cluster = cluster._replace(config=config.version, config_voters=config.voters)
    return cluster._replace(peers=peers, reconfiguring=False)


def _apply_lab_event(cluster: ClusterState, event: object) -> ClusterState:
    match event:
        case lab_events.NodeAdded(sid=sid) if sid not in cluster.peers:
            return with_peer(cluster, NodeState(sid, voter=False))
        case lab_events.NodeEnded(sid=sid) if sid in cluster.peers:
            return with_node_down(cluster, sid)
        case lab_events.NodePaused(sid=sid) if sid in cluster.peers:
            return with_pause(cluster, sid, paused=True)
        case lab_events.NodeResumed(sid=sid) if sid in cluster.peers:
            return with_pause(cluster, sid, paused=False)
        case lab_events.NodeWiped(sid=sid, what=what) if sid in cluster.peers:
            return with_peer(cluster, _wipe_log(cluster.peers[sid], what))
        case lab_events.FaultSet(fault=fault):
            cluster = cluster._replace(faults={**cluster.faults, fault: event})
            return _with_silent_node(cluster, event, up=False)
        case lab_events.FaultHealed(fault=fault):
            cluster = _with_silent_node(cluster, cluster.faults.get(fault), up=True)
            return without_fault(cluster, fault)
        case lab_events.VerbGiven(verb="heal", words=words):
            return _without_links(cluster, " ".join(words))
        case _:
            return _apply_config_event(cluster, event)


def _apply_config_event(cluster: ClusterState, event: object) -> ClusterState:
    """Apply what the lab has recorded of the servers' files, members and rules."""
    match event:
        case lab_events.ConfigsCompared():
            return cluster._replace(odd=event.odd, retimed=event.retimed)
        case lab_events.ConfigEdited():
            ids = {**cluster.server_ids, event.sid: event.server_id}
            return cluster._replace(server_ids={s: n for s, n in ids.items() if s != n})
        case lab_events.JavaStarted(sid=sid) if sid in cluster.peers:
            # No event will say when its own voters change.
            return with_peer(cluster, cluster.peers[sid]._replace(active_voters=()))
        case lab_events.MembersFound():
            return _apply_reconfig(cluster, event)
        case lab_events.QuorumRuleChanged():
            return cluster._replace(rule=event)
        case lab_events.BugHidden():
            return cluster._replace(bug_hidden=True)
        case _:
            return cluster


def _with_silent_node(
    cluster: ClusterState, fault: lab_events.FaultSet | None, *, up: bool
) -> ClusterState:
    """Count a node as down while its host is silent, but keep its role for later."""
    if fault is None or not lab_events.silent_host_of(fault):
        return cluster
    peer = cluster.peers.get(fault.nodes[0])
    return with_peer(cluster, peer._replace(up=up)) if peer and peer.state else cluster


def _without_links(cluster: ClusterState, argument: str) -> ClusterState:
    """Apply `heal 1-2`. A fault that loses all its links ends with its own event."""
    healed = set()
    for a, arrow, b in _HEALED_LINK_PATTERN.findall(argument):
        healed |= {f"{a}>{b}", f"{b}>{a}"} if arrow == "-" else {f"{a}>{b}"}
    faults = dict(cluster.faults)
    for name, fault in faults.items():
        if links := tuple(link for link in fault.links if link not in healed):
            faults[name] = fault._replace(links=links)
    return cluster._replace(faults=faults)


def _without_ended_fault(cluster: ClusterState, record: events.Record) -> ClusterState:
    """End a fault that a node reports as over; each link has a count of its own."""
    name, _, receiver = record.event.fault.partition(">")
    fault = cluster.faults.get(name)
    if fault and record.event.why == "used-up":
        spent = f"{record.node}>{receiver}"
        if links := tuple(link for link in fault.links if link != spent):
            faults = {**cluster.faults, name: fault._replace(links=links)}
            return cluster._replace(faults=faults)
    return without_fault(cluster, name)


def without_fault(cluster: ClusterState, fault: str) -> ClusterState:
    """Return the state after this fault has ended."""
    remaining = {name: f for name, f in cluster.faults.items() if name != fault}
    timed = {name: t for name, t in cluster.timed.items() if name != fault}
    return cluster._replace(faults=remaining, timed=timed)


def _wipe_log(peer: NodeState, what: str) -> NodeState:
    if what == "all":
        return peer._replace(log=NodeLog(), accepted_epoch=0, current_epoch=0)
    if what == "epochs":
        return peer._replace(accepted_epoch=0, current_epoch=0)
    return peer._replace(log=NodeLog())  # what is left, the next Recovered says


def _track_role(peer: NodeState, event: object) -> NodeState:
    match event:
        case (
            events.StateChanged(new="LOOKING")
            | events.ElectionStarted()
            | events.LeadershipLost()
        ):
            return peer._replace(
                state=LOOKING,
                phase="election",
                leader=None,
                serving=False,
                learners=_NO_SIDS,
                quorum_port=0,
                failed_dial=None,
                handed_over=getattr(event, "why", "") == "handed over",
            )
        case events.StateChanged(new=new):
            return peer._replace(state=new, handed_over=False)
        case events.ElectionDecided(state=state, leader=leader):
            return peer._replace(state=state, leader=leader)
        case events.PhaseChanged(state=state, phase=phase, epoch=epoch):
            return peer._replace(state=state, phase=phase, epoch=epoch or peer.epoch)
        case events.LeaderEstablished(epoch=epoch):
            return peer._replace(epoch=epoch, leader=peer.sid)
        case events.UpToDate(epoch=epoch, leader=leader):
            return peer._replace(epoch=epoch, leader=leader)
        case events.ServingClients(state=state, epoch=epoch):
            return peer._replace(
                state=state, phase="broadcast", epoch=epoch, serving=True
            )
        case events.ServingStopped():
            return peer._replace(serving=False)
        case service_events.ReadOnlyStarted():
            return peer._replace(phase="read-only")
        case service_events.ReadOnlyStopped():
            return peer._replace(phase="election")
        case _:
            return peer


def _track_learners(peer: NodeState, event: object) -> NodeState:
    match event:
        case events.EpochProposed():
            return peer._replace(newleader_acks=_NO_SIDS)
        case events.NewLeaderAcked(sid=sid) if peer.newleader_acks is not None:
            return peer._replace(newleader_acks=peer.newleader_acks | {sid})
        case events.LearnerSynced(sid=sid):
            return peer._replace(learners=peer.learners | {sid})
        case events.LearnerLost(sid=sid):
            return peer._replace(learners=peer.learners - {sid})
        case events.LeadershipLost() | events.LeaderLost():
            return peer._replace(learners=_NO_SIDS, serving=False, newleader_acks=None)
        case _:
            return peer


def _track_connections(peer: NodeState, event: object) -> NodeState:
    """Track a node's connections and saved epochs."""
    match event:
        case events.PeerConnected(sid=sid):
            return peer._replace(connected_peers=peer.connected_peers | {sid})
        case events.PeerUnreachable():
            return peer._replace(reported_unreachable=True)
        case events.ListenerOpened(port_of="quorum", port=port):
            return peer._replace(quorum_port=port)
        case events.LeaderUnreachable():
            return peer._replace(failed_dial=event)
        case events.Recovered(accepted_epoch=accepted, current_epoch=current):
            return peer._replace(accepted_epoch=accepted, current_epoch=current)
        case events.EpochAccepted(epoch=epoch):
            return peer._replace(accepted_epoch=epoch)
        case events.EpochSaved(epoch=epoch):
            return peer._replace(current_epoch=epoch)
        case _:
            return peer
