"""Derives facts from a recording, independently of the narrator's code."""

from dataclasses import dataclass, field
from itertools import product
from typing import NamedTuple

_HOLDS_OF_VOTES = ("", "from NOTIFICATION")
_SYNC_LIMIT_MS = 10_000


class Vote(NamedTuple):
    """A vote; tuple comparison gives ZooKeeper's vote order."""

    epoch: int
    zxid: int
    leader: int


class ReceivedVote(NamedTuple):
    sender: int
    state: str
    round: int
    vote: Vote


@dataclass
class Election:
    """One node's view of one election."""

    round: int
    vote: Vote
    changed_ms: float
    received: list[ReceivedVote] = field(default_factory=list)
    changes: list = field(default_factory=list)  # its VoteChanged events
    decision: object = None
    first_vote: Vote | None = None
    voters_at_decision: set[int] = field(default_factory=set)
    up_at_decision: set[int] = field(default_factory=set)

    def heard_from(self, sender):
        return any(r.sender == sender and r.round == self.round for r in self.received)

    def supporters(self):
        """Return the servers that sent this node the same vote that it holds."""
        if self.decision is not None and self.decision.how == "join":
            return {
                r.sender for r in self.received if r.vote.leader == self.vote.leader
            }
        expected = (self.round, self.vote.leader)
        return {r.sender for r in self.received if (r.round, r.vote.leader) == expected}


@dataclass
class Node:
    sid: int
    up: bool = False
    paused: bool = False
    state: str = ""
    leader: int = 0
    epoch: int = 0
    serving: bool = False
    synced: bool = False  # since it last chose a leader
    accepted_epoch: int = 0
    epoch_at_election: int = 0  # the accepted epoch when it was elected
    election: Election | None = None
    own_votes: set[Vote] = field(default_factory=set)  # that it ever began with
    reported: dict[int, int] = field(default_factory=dict)  # learner: accepted epoch
    last_zxids: dict[int, int] = field(default_factory=dict)  # as learners reported
    connected: set[int] = field(default_factory=set)
    acks: set[int] = field(default_factory=set)  # of NEWLEADER
    quorum_port: int = 0  # where it last listened as leader
    failed_dial: object = None  # its last LeaderUnreachable event
    last_loss: object = None  # its last LeaderLost event
    elections_since_start: int = 0


class Facts:
    """A lab's state, rebuilt record by record independently of the narrator."""

    def __init__(self, voters, observers, records=()):
        self.records = records  # all of them; `take` gets them one by one
        self.taken_count = 0
        self.role_before = ""  # of the node that the last record ended or paused
        self.leaders_before_command = {}  # sid: epoch
        self.voted_since_command = False
        self.voters = set(voters)
        self.majority = len(self.voters) // 2 + 1
        self.need = self.majority  # the quorum size in use
        self.groups = {}  # each member's weight, by group; then no number is a majority
        self.slow_disks = {}  # (server, fault): the delay of an fsync, in ms
        self.nodes = {sid: Node(sid) for sid in (*voters, *observers)}
        self.faults = {}
        self.held_commits = set()  # (fault, link): all later messages wait behind one
        self.record = None
        self.was_leading = False  # the node that the last record ended
        self.logged_ranges = []  # (server, first zxid, last zxid)
        self.committed_ranges = []  # (first zxid, last zxid)
        self.session_servers = {}  # session: the server that it last connected to
        self.sessions = []  # in the order in which they appeared, which numbers them
        self.requests = {}  # zxid: the write that its leader proposed
        self.batch_sizes = set()  # of the proposals

    @property
    def event(self):
        return self.record.event

    def upcoming(self, span_ms):
        """Yield the records that follow the current one within this time."""
        for index in range(self.taken_count, len(self.records)):
            if self.records[index].at_ms > self.record.at_ms + span_ms:
                return
            yield self.records[index]

    def set_voters(self, voters):
        if voters != self.voters:
            self.voters = voters
            self.need = self.majority = len(voters) // 2 + 1

    def _set_groups(self, lines):
        settings = dict(line.split("=") for line in lines.split())
        groups = {
            int(key.removeprefix("group.")): {
                int(sid): int(settings.get(f"weight.{sid}", 1))
                for sid in members.split(":")
            }
            for key, members in settings.items()
            if key.startswith("group.")
        }
        self.groups = {n: group for n, group in groups.items() if any(group.values())}
        self.need = self.majority = None

    def groups_won(self, sids):
        return {
            number
            for number, weights in self.groups.items()
            if 2 * sum(weights.get(sid, 0) for sid in sids) > sum(weights.values())
        }

    def is_quorum(self, sids):
        """Return whether these servers are a quorum by ZooKeeper's rule."""
        if self.groups:
            return 2 * len(self.groups_won(sids)) > len(self.groups)
        return len(self.voters.intersection(sids)) >= self.majority

    def suffice(self, sids):
        """Return whether they are a quorum by the rule in use, which may be changed."""
        if self.groups:
            return self.is_quorum(sids)
        return len(self.voters.intersection(sids)) >= self.need

    def can_lead(self, sid):
        weights = (group.get(sid) for group in self.groups.values())
        return any(weights) if self.groups else sid in self.voters

    def running(self):
        return {s for s, node in self.nodes.items() if node.up and not node.paused}

    def leaders(self):
        nodes = (self.nodes[sid] for sid in self.running())
        return {node.sid for node in nodes if node.state == "LEADING" and node.serving}

    def supporters_of(self, leader):
        running = self.running() & self.voters
        return {sid for sid in running if self.nodes[sid].leader == leader}

    def is_cut(self, source, target):
        cuts = [f for f in self.faults.values() if f.kind in ("cut", "partition")]
        return any(f"{source}>{target}" in fault.links for fault in cuts)

    def can_exchange_votes(self, first, second):
        links = {f"{first}>{second}", f"{second}>{first}"}
        for fault in self.faults.values():
            holds_votes = fault.kind == "hold" and fault.detail in _HOLDS_OF_VOTES
            is_blocking = holds_votes or fault.kind in ("cut", "partition", "unplug")
            if is_blocking and links & set(fault.links):
                return False
        return True

    def acknowledgers(self, leader):
        """Return the voters that would get and acknowledge the leader's next write."""
        blocked = set()
        for fault in self.faults.values():
            for link in fault.links:
                message = "PROPOSAL" if link.startswith(f"{leader}>") else "ACK"
                details = ("", "from PING", f"from {message}")
                is_held = fault.kind == "hold" and fault.detail in details
                is_held = is_held or (fault.fault, link) in self.held_commits
                if is_held or fault.kind in ("cut", "partition", "unplug"):
                    blocked.add(link)
        return {
            sid
            for sid in self.running() & self.voters
            if self.nodes[sid].serving and self.nodes[sid].leader == leader
            if not {f"{leader}>{sid}", f"{sid}>{leader}"} & blocked
            if sid == leader or self._fsync_ms(sid) < _SYNC_LIMIT_MS
        }

    def _fsync_ms(self, sid):
        return sum(ms for (owner, _), ms in self.slow_disks.items() if owner == sid)

    def _track_disk(self, sid, name, event):
        if name == "NodeFaultSet" and event.action == "fsync-delay":
            self.slow_disks[sid, event.fault] = event.ms
        elif name == "NodeFaultCleared":
            self.slow_disks.pop((sid, event.fault), None)

    def can_commit(self):
        return any(self.suffice(self.acknowledgers(sid)) for sid in self.leaders())

    def holders(self, zxid):
        holders = {
            sid for sid, first, last in self.logged_ranges if first <= zxid <= last
        }
        return holders & self.voters

    def was_committed(self, zxid):
        return any(first <= zxid <= last for first, last in self.committed_ranges)

    def zxids_of(self, label):
        """Return the zxids of the writes that match a `name=value` caption label."""
        name, _, value = label.partition("=")
        suffix = f"/{name} {value}".rstrip()
        return [zxid for zxid, line in self.requests.items() if line.endswith(suffix)]

    def _track_writes(self, sid, name, event):
        if name == "TxnsProposed":
            self.requests.update(enumerate(event.requests, start=event.first))
            self.requests.setdefault(event.last, "")  # a large batch lists none
            self.batch_sizes.add(event.txns)
        elif name == "SessionOpened":
            self.session_servers[event.session] = sid
            if event.session not in self.sessions:
                self.sessions.append(event.session)
        elif name == "TxnsLogged":
            # Under load, a follower may report this before the leader's proposal.
            self.logged_ranges.append((sid, event.first, event.last))
        elif name == "TxnsCommitted":
            self.committed_ranges.append((event.first, event.last))

    def _track_held_commits(self, node, name, event):
        if name == "TxnsCommitted" and node.state == "LEADING":
            links = {f"{node.sid}>{sid}" for sid in node.connected}
            for fault in self.faults.values():
                if (fault.kind, fault.detail) == ("hold", "from COMMIT"):
                    self.held_commits |= {(fault.fault, link) for link in links}
        elif name == "LearnerJoined":  # on a new connection
            links = (f"{node.sid}>{event.sid}", f"{event.sid}>{node.sid}")
            self.held_commits -= set(product(self.faults, links))

    def _track_command(self, sid, name, event):
        if name == "VerbGiven":
            leaders = self.leaders()
            self.leaders_before_command = {s: self.nodes[s].epoch for s in leaders}
            self.voted_since_command = False
        elif name == "ElectionStarted" and sid in self.voters:
            self.voted_since_command = True
        elif name == "ElectionDecided":
            up = {node.sid for node in self.nodes.values() if node.up}
            self.nodes[sid].election.up_at_decision = up
            self.nodes[sid].election.voters_at_decision = self.voters
        elif name in ("NodeEnded", "NodePaused"):
            self.role_before = self.nodes[event.sid].state

    def take(self, record):
        self.record = record
        self.taken_count += 1
        event = record.event
        name = type(event).__name__
        self._track_command(record.node, name, event)
        if record.node in self.nodes:
            node = self.nodes[record.node]
            _track_election(node, name, event, record.at_ms)
            _track_role(node, name, event)
            _track_learners(node, name, event)
            self._track_writes(node.sid, name, event)
            self._track_held_commits(node, name, event)
            self._track_disk(node.sid, name, event)
            if name == "QuorumGrouped":
                self._set_groups(event.lines)
            if name == "ConfigActivated":
                self.set_voters(set(event.voters))
            if name == "LinkFaultCleared" and event.why != "asked":
                self.faults.pop(event.fault.partition(">")[0], None)
        elif name == "NodeEnded":
            self.was_leading = self.nodes[event.sid].state == "LEADING"
            _mark_node_down(self.nodes[event.sid])
        elif name in ("NodePaused", "NodeResumed"):
            self.nodes[event.sid].paused = name == "NodePaused"
        elif name == "QuorumRuleChanged" and event.voters == len(self.voters):
            self.need = event.need
        elif name == "FaultSet":
            self.faults[event.fault] = event
        elif name == "FaultHealed":
            self.faults.pop(event.fault, None)
            for sid in self.nodes:
                self.slow_disks.pop((sid, event.fault), None)


def _mark_node_down(node):
    node.up = node.paused = node.serving = False
    node.state = ""
    node.leader = 0


def _track_election(node, name, event, at_ms):
    election = node.election
    if name == "ElectionStarted":
        vote = Vote(event.peer_epoch, event.zxid, event.leader)
        node.election = Election(event.round, vote, at_ms, first_vote=vote)
        node.elections_since_start += 1
        node.own_votes.add(vote)
    elif election is None or election.decision is not None:
        return
    elif name == "NotificationReceived":
        vote = Vote(event.peer_epoch, event.zxid, event.leader)
        election.received.append(
            ReceivedVote(event.sender, event.state, event.round, vote)
        )
    elif name == "RoundJoined":
        election.round = event.new_round
    elif name == "VoteChanged":
        election.vote = Vote(event.new_epoch, event.new_zxid, event.new_leader)
        election.changed_ms = at_ms
        election.changes.append(event)
    elif name == "ElectionDecided":
        election.decision = event
        election.round = event.round
        election.vote = Vote(event.peer_epoch, event.zxid, event.leader)


def _track_role(node, name, event):
    if name == "NodeStarted":
        node.up = True
        node.election = None
        node.elections_since_start = 0
    elif name == "NodeStopped":
        _mark_node_down(node)
    elif name == "Recovered":
        node.accepted_epoch = event.accepted_epoch
    elif name == "EpochAccepted":
        node.accepted_epoch = event.epoch
    elif name == "ElectionDecided":
        node.state = event.state
        node.leader = event.leader
        node.synced = False
        node.epoch_at_election = node.accepted_epoch
    elif name == "UpToDate":  # after a handover, no election has named the leader
        node.leader = event.leader
    elif name == "LeaderEstablished":
        node.leader = node.sid
    elif name == "ServingClients":
        node.state = event.state
        node.epoch = event.epoch
        node.serving = node.synced = True
    elif name in ("ServingStopped", "LeaderLost"):
        node.serving = False
    elif (
        name == "LeadershipLost"
        or (name, getattr(event, "new", "")) == _CHANGE_TO_LOOKING
    ):
        node.state = "LOOKING"
        node.leader = 0
        node.serving = False


_CHANGE_TO_LOOKING = ("StateChanged", "LOOKING")


def _track_learners(node, name, event):
    if name == "ElectionDecided":
        node.reported = {}
        node.connected = set()
        node.acks = set()
    elif name == "ListenerOpened" and event.port_of == "quorum":
        node.quorum_port = event.port
    elif name == "LeaderUnreachable":
        node.failed_dial = event
    elif name == "LeaderLost":
        node.last_loss = event
    elif name == "LearnerJoined":
        node.reported[event.sid] = event.accepted_epoch
        node.connected.add(event.sid)
    elif name == "EpochAcked":
        node.last_zxids[event.sid] = event.last_zxid
    elif name == "NewLeaderAcked":
        node.acks.add(event.sid)
    elif name == "LearnerLost":
        node.connected.discard(event.sid)
