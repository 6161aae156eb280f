"""One server's role cycle: look for a leader, lead or follow, look again.

    LOOKING  --Elected-->  LEADING | FOLLOWING | OBSERVING  --Abandon-->  LOOKING

This state machine owns the election and at most one role at a time, routes events to
them, and handles the transitions between them.  ZooKeeper calls it QuorumPeer.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.effects import UPSTREAM
from node.broadcast.history import History
from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.broadcast.limits import Limits
from node.broadcast.observer_master import ObserverMaster
from node.broadcast.reconfig import record_config
from node.effects import SetTimer, StopTimer, TimerFired, note
from node.election import machine as election
from node.events.events import (
    ObserverMasterChosen,
    OracleHeard,
    PortUnavailable,
    ServingClients,
    ServingStopped,
    StateChanged,
)
from node.events.service_events import ReadOnlyStarted, ReadOnlyStopped
from node.members.membership import Membership
from node.members.quorum import read_ensemble
from node.rules import Vote
from node.wire.errors import ProtocolViolation
from node.wire.notification import PeerState, config_version

_TRANSITION_EFFECTS = frozenset((do.Serve, do.Abandon))
ROLE_TIMERS = ("tick", "init", "redial", "call")
GOLDEN_RATIO = 0.618  # the fractional parts of its multiples are spread evenly
READ_ONLY = "read-only"  # a timer, and a phase
NO_QUORUM_PORT = "no-quorum-port"  # step-down reason: the leader could not listen


class Boot(NamedTuple):
    """The event that starts a peer, after recovery."""


Event = on.Event | election.VoteReceived | Boot
Effect = do.Effect | election.Effect


class Member(NamedTuple):
    """This server's membership view, limits and timeouts."""

    membership: Membership
    limits: Limits
    election_timeouts: election.ElectionTimeouts = election.ElectionTimeouts()
    read_only_after_ms: int = 0  # of looking for a leader; 0: never
    # The period over which observers spread their reconnects.
    reconnect_spread_ms: int = 0

    @property
    def sid(self) -> int:
        """Return our own id."""
        return self.membership.me


class Peer:
    """One server of the ensemble, in whatever role it currently has."""

    def __init__(self, member: Member, history: History) -> None:
        """Begin LOOKING, with the history that the disk holds."""
        self.member = member
        self.history = history
        self.state = PeerState.LOOKING
        self.role: Leader | Learner | None = None
        self.serving = False
        self.read_only = False  # serving reads while LOOKING
        # How many times we, as an observer, have tried a voter.
        self.observer_master_attempts = 0
        # Of our last two roles: the epoch, if we lost its leader within half a tick.
        self.early_losses = (0, 0)
        # Whom each voter backs; kept only after a term in which too few reported to us.
        self.later_votes: dict[int, int] | None = None
        self.election = election.Election(member.membership, member.election_timeouts)
        self.new_leader: Callable[..., Leader] = Leader
        self.new_learner: Callable[..., Learner] = Learner

    @property
    def phase(self) -> str:
        """Return election, read-only, discovery, synchronization or broadcast."""
        if self.role:
            return str(self.role.phase.value)
        return READ_ONLY if self.read_only else "election"

    @property
    def leader(self) -> int | None:
        """Return the sid this server follows or is; None while LOOKING."""
        if isinstance(self.role, Learner):
            return self.role.leader
        return self.member.sid if self.role else None

    @property
    def upstream_sid(self) -> int | None:
        """Return the sid that this learner connects to; None if not a learner."""
        return self.role.upstream_sid if isinstance(self.role, Learner) else None

    def handle(self, event: Event, now_ms: int) -> list[Effect]:
        """Advance by one event and return the effects, in order.

        `now_ms` is any monotonic clock; it is only used to time elections.
        """
        match event:
            case on.Received() | on.Propose() | do.OwnAck() if self.role:  # every write
                return self._pass_to_role(self.role, event, now_ms)
            case election.VoteReceived() if self._reports_newer_config(event):
                return self._adopt_newer_config(event, now_ms)
            case election.VoteReceived():
                effects = self._pass_to_election(event)
                return effects + self._step_down_if_outvoted(event, now_ms)
            case TimerFired(name) if self.election.has_timer(name):
                return self._pass_to_election(event)
            case TimerFired("read-only"):
                return self._serve_read_only()
            case TimerFired("call") if isinstance(self.role, Learner):
                return self._apply_transitions(self.role.start(), now_ms)
            case Boot():
                changed = note(StateChanged("", "LOOKING", "start"))
                return [changed, *self._start_election(now_ms)]
            case on.Listening() if isinstance(self.role, Leader):
                return self._apply_transitions(self.role.start(), now_ms)
            case on.ListenFailed():
                return self._on_listen_failed(event, now_ms)
            case on.OracleAnswered():
                return self._on_oracle_answer(event, now_ms)
            case _ if self.role:
                return self._pass_to_role(self.role, event, now_ms)
            case _:  # meant for a role that has ended; nobody leads here
                return (
                    [do.CloseLink(event.link)] if isinstance(event, on.LinkUp) else []
                )

    def _on_oracle_answer(
        self, verdict: on.OracleAnswered, now_ms: int
    ) -> list[Effect]:
        """Apply the quorum oracle's answer; a LOOKING server restarts its election.

        A leader finds out at its next tick whether it may continue.
        """
        self.member.membership.set_oracle_answer(may_lead_alone=verdict.alone)
        oracle_notes: list[Effect] = [note(OracleHeard(verdict.alone))]
        return (
            oracle_notes if self.role else oracle_notes + self._start_election(now_ms)
        )

    def _on_listen_failed(self, event: on.ListenFailed, now_ms: int) -> list[Effect]:
        """Handle a bind failure: a leader gives up, a follower serves no observers."""
        if isinstance(self.role, Leader):
            failed = note(PortUnavailable("quorum", *event))
            return [failed, *self._end_role(NO_QUORUM_PORT, now_ms)]
        return [note(PortUnavailable("observer master", *event))]

    def _pass_to_election(self, event: election.Event) -> list[Effect]:
        """Pass an event to the election; begin a role if the election is over."""
        effects: list[Effect] = []
        for effect in self.election.handle(event):
            if isinstance(effect, election.Elected):
                effects += self._begin_role(effect.state, effect.vote)
            else:
                effects.append(effect)
        return effects

    def _step_down_if_outvoted(
        self, received: election.VoteReceived, now_ms: int
    ) -> list[Effect]:
        """End a second futile term in a row early, once a quorum backs another server.

        Otherwise two leaders could wait for followers in turn forever, each of them
        absent from the election that the other wins.
        """
        role, votes = self.role, self.later_votes
        if votes is None or not isinstance(role, Leader) or role.epoch:
            return []
        rival = votes[received.sender] = received.notification.leader
        backers = [sid for sid, candidate in votes.items() if candidate == rival]
        if rival == self.member.sid or not role.quorum.agrees(backers):
            return []
        return self._apply_transitions(role.step_down("outvoted"), now_ms)

    def _pass_to_role(
        self, role: Leader | Learner, event: on.Event, now_ms: int
    ) -> list[Effect]:
        """Pass an event to the role; a protocol violation closes only that link.

        On a follower, events from the link to the leader go to the learner; events from
        other links go to its observer master.
        """
        machine: Leader | Learner | ObserverMaster = role
        if isinstance(role, Learner) and getattr(event, "link", UPSTREAM) != UPSTREAM:
            machine = role.observers
        try:
            effects = machine.handle(event)
        except ProtocolViolation as violation:
            if not isinstance(event, on.Received):
                raise
            link_down_event = on.LinkDown(event.link, f"protocol: {violation}")
            effects = [do.CloseLink(event.link), *machine.handle(link_down_event)]
        if _TRANSITION_EFFECTS.isdisjoint(map(type, effects)):
            return [*effects]  # as for every write: the role goes on unchanged
        return self._apply_transitions(effects, now_ms)

    def _apply_transitions(
        self, effects: Sequence[do.Effect], now_ms: int
    ) -> list[Effect]:
        """Act on a role's `Serve` and `Abandon`; pass its other effects through."""
        result: list[Effect] = []
        for effect in effects:
            match effect:
                case do.Serve(state, epoch):
                    self.serving = True
                    self.election.set_established_epoch(epoch)
                    result += [effect, note(ServingClients(state, epoch))]
                case do.Abandon(why, designated_sid):
                    last_effects = _with_blocking_fsync(result)
                    return last_effects + self._end_role(why, now_ms, designated_sid)
                case _:
                    result.append(effect)
        return result

    def _start_election(self, now_ms: int) -> list[Effect]:
        """Start an election, even as the only voter: observers may ask who leads.

        A standalone server has no peers, so it skips the election and leads at once.
        """
        member = self.member
        history = self.history
        zxid = -1 if history.lost else history.last_zxid
        ballot = Vote(member.sid, zxid, history.current_epoch)
        if member.membership.standalone:
            return self._begin_role(PeerState.LEADING, ballot)
        effects = self._pass_to_election(election.Start(ballot, now_ms))
        if member.read_only_after_ms:
            effects.append(SetTimer(READ_ONLY, member.read_only_after_ms))
        return effects

    def _serve_read_only(self) -> list[Effect]:
        """Answer reads while there is no leader, as ReadOnlyZooKeeperServer does."""
        if self.role or self.read_only:
            return []
        self.read_only = True
        zxid = self.history.last_zxid
        after_ms = self.member.read_only_after_ms
        return [do.ServeReadOnly(), note(ReadOnlyStarted(zxid, after_ms))]

    def _stop_read_only(self) -> list[Effect]:
        """Disconnect the read-only clients: the election is over."""
        if not self.member.read_only_after_ms:
            return []
        effects: list[Effect] = [StopTimer(READ_ONLY)]
        if self.read_only:
            effects += [do.StopServing(READ_ONLY), note(ReadOnlyStopped())]
        self.read_only = False
        return effects

    def _begin_role(self, state: PeerState, vote: Vote) -> list[Effect]:
        """Start following, or open the quorum port that a leader needs.

        A leader does nothing until the port is open.  ZooKeeper also binds it first,
        and returns to LOOKING if that fails.
        """
        changed = note(StateChanged(self.state.name, state.name, "elected"))
        effects = [*self._stop_read_only(), changed]
        self.state = state
        member = self.member
        if state is PeerState.LEADING:
            self.role = self.new_leader(member.membership, self.history, member.limits)
            return [*effects, do.Listen()]
        self.role = self.new_learner(
            vote.leader,
            member.membership,
            self.history,
            member.limits,
            observer=state is PeerState.OBSERVING,
        )
        upstream_sid = vote.leader
        if self.role.observer and member.membership.observer_masters:
            upstream_sid = self._next_observer_master(vote.leader)
        if upstream_sid != vote.leader:
            effects.append(note(ObserverMasterChosen(upstream_sid, vote.leader)))
        elif pause_ms := self._pause_before_dialing_ms(self.role):
            return [*effects, SetTimer("call", pause_ms)]
        return [*effects, *self.role.start(upstream_sid)]

    def _pause_before_dialing_ms(self, learner: Learner) -> int:
        """Return how long a learner waits before it connects to the leader.

        Joining an established leader takes milliseconds. If the same error ended every
        join, a learner that never paused would fill the disks with log lines.
        """
        member = self.member
        earlier_epoch, last_epoch = self.early_losses
        if last_epoch and last_epoch == earlier_epoch:
            return member.limits.tick_ms // 2
        if learner.observer:
            return int(member.reconnect_spread_ms * (member.sid * GOLDEN_RATIO % 1))
        return 0

    def _next_observer_master(self, leader: int) -> int:
        """Return the next observer master to try, in round-robin order.

        Each observer starts with a different follower.  If that one cannot serve us, we
        return to LOOKING and then try the next follower; the leader comes last.
        """
        voters = self.member.membership.committed.quorum.voters
        followers = sorted(voters - {leader})
        position = self.observer_master_attempts % (len(followers) + 1)
        self.observer_master_attempts += 1
        if position == len(followers):
            return leader
        return followers[(self.member.sid + position) % len(followers)]

    def _reports_newer_config(self, received: election.VoteReceived) -> bool:
        """Whether a member reports a newer configuration while we are LOOKING."""
        membership = self.member.membership
        if not membership.dynamic or self.state is not PeerState.LOOKING:
            return False
        notification = received.notification
        return config_version(notification.config) > membership.committed.version

    def _adopt_newer_config(
        self, received: election.VoteReceived, now_ms: int
    ) -> list[Effect]:
        """Adopt a configuration that we missed, and restart the election.

        The sender must be a member of the old or the new configuration (a removed
        server still knows the new members).  Any other sender can only confirm that
        the configuration which was proposed to us is committed.
        """
        try:
            newer_ensemble = read_ensemble(received.notification.config)
        except ValueError:
            return self._pass_to_election(received)
        own_membership = self.member.membership
        is_member = received.sender in own_membership.members | newer_ensemble.members
        if not (is_member or own_membership.is_proposed(newer_ensemble)):
            return self._pass_to_election(received)
        changed = record_config(own_membership, newer_ensemble, committed=True)
        return [*changed, *self._start_election(now_ms)]

    def _begin_designated_role(self, leader: int) -> list[Effect]:
        """Follow or become the leader that a reconfig designated, without a vote."""
        history = self.history
        vote = Vote(leader, history.last_zxid, history.current_epoch)
        state = self.election.accept_designated_leader(vote)
        return self._begin_role(state, vote)

    def _end_role(
        self, why: str, now_ms: int, designated_sid: int = -1
    ) -> list[Effect]:
        """Drop clients and links, apply the log's tail, and start a new election.

        The tail is on disk but perhaps not committed.  It is applied anyway, because
        our next vote advertises the whole log, and if we win, all of it becomes the
        leader's history.  If another server wins, it truncates our log as needed.
        """
        role, self.role = self.role, None
        self.later_votes = {} if why == "no-epoch-quorum" else None
        epoch = role.epoch if isinstance(role, Learner) and not role.half_ticks else 0
        self.early_losses = (self.early_losses[1], epoch)
        effects: list[Effect] = [do.CloseLinks()]
        if self.serving:
            effects += [do.StopServing(why), note(ServingStopped(why))]
        self.serving = False
        effects += [StopTimer(name) for name in ROLE_TIMERS]
        effects.append(do.BlockingFsync())
        if role and role.tail:
            self.history.committed(role.tail)
            effects.append(do.ApplyTail(role.tail))
        effects.append(note(StateChanged(self.state.name, "LOOKING", why)))
        self.state = PeerState.LOOKING
        if designated_sid in self.member.membership.quorum.voters:
            return effects + self._begin_designated_role(designated_sid)
        return effects + self._start_election(now_ms)

    def __repr__(self) -> str:
        return f"<Peer n{self.member.sid}: {self.state.name}, {self.phase}>"


def _with_blocking_fsync(effects: list[Effect]) -> list[Effect]:
    """Return the last effects of a role, with each `Fsync` made a `BlockingFsync`.

    An `Fsync` postpones all effects after it. Here those would include closing the
    role's links and starting the election, which must precede the next event.
    """
    return [
        do.BlockingFsync() if isinstance(effect, do.Fsync) else effect
        for effect in effects
    ]
