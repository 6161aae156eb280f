"""Fast Leader Election as a state machine: events in, effects out, no I/O.

It maps events (`Start`, `VoteReceived`) to effects (`SendVote`, `Elected`),
and runs unchanged in production, in the simulator and in the scenario tests.

Theory of operation. Every LOOKING server sends its vote to all; a server that receives
a better vote adopts it and sends it to all again. When a quorum holds the same vote,
wait a moment for a better one (`FINALIZE_WAIT_MS`), count again, and the election is
over. Rounds number the elections of one process, so that ballots from an old one are
not counted in a new one. A server that has already decided answers with its decision:
that is how a late starter finds the leader (`_join_leader`). Based on ZooKeeper's
FastLeaderElection; the rules are in docs/design/protocol/election.md.
"""

from collections import Counter
from typing import NamedTuple

from node import rules
from node.effects import Note, SetTimer, StopTimer, TimerFired, note
from node.election.vote import NO_VOTE, are_equivalent, reason_for_win
from node.events.events import (
    ElectionDecided,
    ElectionStarted,
    NotificationReceived,
    NotificationTimedOut,
    QuorumAgreed,
    RoundJoined,
    VoteChanged,
)
from node.members.membership import Membership
from node.members.quorum import Majority
from node.rules import Vote
from node.wire.notification import Notification, PeerState, config_version

FINALIZE_WAIT_MS = 200  # how long a winning vote must stay unbeaten
RESEND_MIN_MS = 200  # zookeeper.fastleader.minNotificationInterval
RESEND_MAX_MS = 60_000  # zookeeper.fastleader.maxNotificationInterval
ROUNDS_AHEAD_MAX = 1 << 32  # more rounds than an ensemble could run while we are down
ANSWERS_MAX = 50  # in a row to one server; an election needs far fewer

LOOKING, FOLLOWING = PeerState.LOOKING, PeerState.FOLLOWING
LEADING, OBSERVING = PeerState.LEADING, PeerState.OBSERVING


class Start(NamedTuple):
    """Begin an election with this ballot: our own id, last zxid and epoch."""

    ballot: Vote
    now_ms: int


class VoteReceived(NamedTuple):
    """A notification arrived; `id` is the sender's event id, `now_ms` the time."""

    sender: int
    notification: Notification
    id: str
    now_ms: int


class SendVote(NamedTuple):
    """Send a notification to one server."""

    to: int
    notification: Notification


class Elected(NamedTuple):
    """The election is over: become `state` under `vote.leader`."""

    state: PeerState
    vote: Vote

    def __repr__(self) -> str:
        return f"Elected(state={self.state.name}, vote={self.vote})"


class ElectionTimeouts(NamedTuple):
    """The election timeouts, in milliseconds."""

    finalize_ms: int = FINALIZE_WAIT_MS
    resend_min_ms: int = RESEND_MIN_MS
    resend_max_ms: int = RESEND_MAX_MS


Event = Start | VoteReceived | TimerFired
Effect = SendVote | SetTimer | StopTimer | Note | Elected


class Election:
    """One server's election state machine, reused for all its elections."""

    def __init__(self, membership: Membership, timeouts: ElectionTimeouts) -> None:
        self.sid = membership.me
        self.membership = membership
        self.timeouts = timeouts
        self.state = LOOKING
        self.round = 0
        self.ballot = Vote(NO_VOTE, NO_VOTE, NO_VOTE)  # our initial vote
        self.vote = self.ballot  # our current vote
        self.decided_round = 0  # the round that our decision belongs to
        self.started_ms = 0
        self.resend_ms = timeouts.resend_min_ms
        self.agreed = False  # a quorum holds our vote; the finalize timer runs
        self.joined_older_round = False  # since we last repeated our vote
        # LOOKING servers and same-round deciders.
        self.ballots: dict[int, VoteReceived] = {}
        # Servers that already have a leader.
        self.decisions: dict[int, VoteReceived] = {}
        self.answers: Counter[int] = Counter()  # by sid, since the last resend

    @property
    def quorum(self) -> Majority:
        """The quorum rule; a joint one while a reconfig is in flight."""
        return self.membership.quorum

    @property
    def candidates(self) -> frozenset[int]:
        """The servers that may be elected: current voters with a nonzero weight.

        Servers added by an uncommitted reconfig are excluded: not all peers know of
        them, so some peers would count a vote for them and others would always ignore
        it.
        """
        return self.membership.committed.quorum.candidates

    def has_timer(self, name: str) -> bool:
        """Return whether a timer is the election's; roles have timers too."""
        return name in ("resend", "finalize")

    def handle(self, event: Event) -> list[Effect]:
        """Advance by one event and return the effects, in order."""
        match event:
            case VoteReceived():
                return self._on_vote(event)
            case Start():
                return self._start(event)
            case TimerFired("finalize") if self.state is LOOKING and self.agreed:
                return self._finalize()
            case TimerFired("resend") if self.state is LOOKING:
                return self._resend()
            case TimerFired():
                return []  # left over from an election that has ended

    def set_established_epoch(self, epoch: int) -> None:
        """Update our vote with the established epoch, for servers that ask later."""
        self.vote = self.vote._replace(peer_epoch=epoch)

    def accept_designated_leader(self, vote: Vote) -> PeerState:
        """Accept the leader that a reconfig designates; return our own role."""
        self.vote = vote
        self.decided_round = self.round
        self.state = self._state_for_leader(vote.leader)
        return self.state

    def _state_for_leader(self, leader: int) -> PeerState:
        if self.membership.is_observer:
            return OBSERVING
        return LEADING if leader == self.sid else FOLLOWING

    # --- one election, from start to end ---------------------------------

    def _start(self, start: Start) -> list[Effect]:
        self.state = LOOKING
        self.round += 1
        is_voter = self.sid in self.candidates
        self.ballot = start.ballot if is_voter else Vote(NO_VOTE, NO_VOTE, NO_VOTE)
        self.vote = self.ballot
        self.started_ms = start.now_ms
        self.resend_ms = self.timeouts.resend_min_ms
        self.agreed = self.joined_older_round = False
        self.ballots, self.decisions = {}, {}
        self.answers.clear()
        return [
            note(ElectionStarted(self.round, *self.vote)),
            *self._broadcast_vote(),
            SetTimer("resend", self.resend_ms),
            *self._count(),
        ]

    def _resend(self) -> list[Effect]:
        """Resend our vote, with backoff, when no notification has arrived."""
        self.joined_older_round = False
        self.answers.clear()
        self.resend_ms = min(2 * self.resend_ms, self.timeouts.resend_max_ms)
        return [
            note(NotificationTimedOut(self.resend_ms)),
            *self._broadcast_vote(),
            SetTimer("resend", self.resend_ms),
        ]

    def _finalize(self) -> list[Effect]:
        """Recount and decide, once the final wait has passed with no better vote.

        The recount is necessary: ballots may have changed since the timer was set, and
        a majority that no longer exists must not elect a leader.
        """
        votes = self._supporters()
        if not self.quorum.agrees(votes):
            self.agreed = False
            return []
        arrivals_ms = (self.ballots[sid].now_ms for sid in votes if sid in self.ballots)
        now_ms = max((self.started_ms, *arrivals_ms))  # an estimate: we have no clock
        took_ms = now_ms - self.started_ms + self.timeouts.finalize_ms  # for the log
        return self._decide(self.vote, self.round, votes, "vote", took_ms)

    def _decide(
        self,
        vote: Vote,
        round_: int,
        votes: tuple[int, ...],
        how: str,
        took_ms: int,
    ) -> list[Effect]:
        self.state = self._state_for_leader(vote.leader)
        self.vote = vote
        self.decided_round = self.round = round_
        received = self.ballots
        quorum = self.quorum
        if how == "join":
            received = {**self.ballots, **self.decisions}
            quorum = self.membership.committed.quorum
        cause = [received[sid].id for sid in votes if sid in received]
        decided_event = ElectionDecided(
            self.state.name,
            round_,
            *vote,
            votes=votes,
            need=quorum.need,
            voters=len(quorum.voters),
            how=how,
            took_ms=took_ms,
        )
        return [
            StopTimer("resend"),
            StopTimer("finalize"),
            note(decided_event, *cause),
            Elected(self.state, vote),
        ]

    # --- receiving votes --------------------------------------------------

    def _on_vote(self, received: VoteReceived) -> list[Effect]:
        notification = received.notification
        effects: list[Effect] = [note(self._received_event(received), received.id)]
        if notification.round - self.round > ROUNDS_AHEAD_MAX:
            return effects  # joining it would bring our round close to overflow
        if self.state is not LOOKING or received.sender not in self.quorum.voters:
            if notification.state == LOOKING:
                effects += self._answer(received.sender)
            return effects
        if notification.leader not in self.candidates:
            return effects  # a vote for a non-voter does not count
        if notification.state == LOOKING:
            effects += self._compare_vote(received)
        elif notification.state in (FOLLOWING, LEADING):
            effects += self._join_leader(received)
        if self.state is LOOKING:
            effects.append(SetTimer("resend", self.resend_ms))
        return effects

    def _answer(self, sid: int) -> list[Effect]:
        """Answer a LOOKING server whose vote we do not count."""
        if self.state is not LOOKING:
            return [self._send_decision(sid)]
        if self.sid not in self.quorum.voters:
            return []  # two observers have nothing to tell each other
        return self._answer_while_looking(sid)

    def _correct(self, sid: int) -> list[Effect]:
        """Show our vote to a voter whose vote is worse, or from an older round."""
        if self.sid not in self.candidates:
            return []  # the voter would not adopt our vote, and only answer again
        return self._answer_while_looking(sid)

    def _answer_while_looking(self, sid: int) -> list[Effect]:
        """Answer with our vote, unless the exchange has gone on for too long.

        Two servers whose member lists differ can answer each other's answers forever.
        One missing answer ends that.
        """
        self.answers[sid] += 1
        if self.answers[sid] > ANSWERS_MAX:
            del self.answers[sid]
            return []
        return [self._send_vote(sid)]

    def _compare_vote(self, received: VoteReceived) -> list[Effect]:
        """Handle another candidate's vote: adopt it if it is better, then count."""
        notification = received.notification
        if notification.zxid == -1 or self.ballot.zxid == -1:
            return []  # one of us lost its history (ZOOKEEPER-261): it may not vote
        if notification.round < self.round:
            if self.sid in self.candidates:
                # The sender lags: its vote does not count, and we show it our round.
                return self._correct(received.sender)
            # A server that cannot win has no round of its own, and joins an older one
            # too. But only once: with two live rounds it would alternate forever.
            if self.joined_older_round:
                return []
            self.joined_older_round = True
        their_vote = Vote(
            notification.leader, notification.zxid, notification.peer_epoch
        )
        effects: list[Effect] = []
        if notification.round != self.round:
            effects += self._join_round(their_vote, received)
        elif rules.vote_beats(their_vote, self.vote):
            effects += self._adopt_vote(their_vote, received)
            effects += self._broadcast_vote()
        elif rules.vote_beats(self.vote, their_vote):
            # It may have been following when we broadcast our vote.  ZooKeeper
            # lets it wait for the next repetition; one message saves 200 ms.
            effects += self._correct(received.sender)
        self.ballots[received.sender] = received
        return effects + self._count()

    def _join_round(self, their_vote: Vote, received: VoteReceived) -> list[Effect]:
        """Move to the sender's round, normally a newer one, and vote afresh.

        Votes count only in their own round. So we drop the ballots that we have
        collected, and compare the sender's vote with our initial one, not with a vote
        that we adopted in the old round.
        """
        new_round = received.notification.round
        joined = note(RoundJoined(self.round, new_round, received.sender))
        self.round = new_round
        self.ballots = {}
        vote = their_vote if rules.vote_beats(their_vote, self.ballot) else self.ballot
        return [joined, *self._adopt_vote(vote, received), *self._broadcast_vote()]

    def _adopt_vote(self, vote: Vote, received: VoteReceived) -> list[Effect]:
        """Make this vote ours."""
        if vote == self.vote:
            return []
        old, self.vote = self.vote, vote
        self.agreed = False  # any quorum was for the old vote
        return [note(self._changed_event(old, received), received.id)]

    def _count(self) -> list[Effect]:
        """Start the final wait when a quorum agrees; stop it if the quorum is lost."""
        votes = self._supporters()
        if not self.quorum.agrees(votes):
            self.agreed = False
            return [StopTimer("finalize")]
        if self.agreed:
            return []
        self.agreed = True
        agreed = QuorumAgreed(
            self.round,
            self.vote.leader,
            votes,
            self.quorum.need,
            len(self.quorum.voters),
        )
        cause = [self.ballots[sid].id for sid in votes if sid in self.ballots]
        return [note(agreed, *cause), SetTimer("finalize", self.timeouts.finalize_ms)]

    def _supporters(self) -> tuple[int, ...]:
        """Return the servers that hold our vote in this round, including us."""
        our_notification = self._notification()
        sids = {
            sid
            for sid, ballot in self.ballots.items()
            if are_equivalent(ballot.notification, our_notification)
        }
        if self.sid in self.quorum.voters and self.ballot.zxid != -1:
            sids.add(self.sid)
        return tuple(sorted(sids))

    def _join_leader(self, received: VoteReceived) -> list[Effect]:
        """Follow a peer's leader if a quorum and the leader itself confirm it.

        A quorum alone is not enough. Unless the leader itself says LEADING, its
        followers may be naming a server that has just died. An uncommitted reconfig is
        ignored here: an established leader knows more about it than we do.
        """
        notification = received.notification
        quorum = self.membership.committed.quorum
        if notification.round == self.round:
            self.ballots[received.sender] = received
            votes = self._agreeing_voters(self.ballots, notification)
            if quorum.confirms_leader(votes) and self._leader_confirms(
                self.ballots, notification
            ):
                return self._follow(received, votes)
        self.decisions[received.sender] = received
        votes = self._agreeing_voters(self.decisions, notification)
        if quorum.confirms_leader(votes) and self._leader_confirms(
            self.decisions, notification
        ):
            return self._follow(received, votes)
        # A decision is a ballot too: we may have missed the vote that came before it.
        if self._leader_confirms(self.ballots, notification) and self.has_new_quorum():
            return self._count()
        return []

    def has_new_quorum(self) -> bool:
        """Return whether a quorum holds our vote, and the final wait has not begun."""
        return not self.agreed and self.quorum.agrees(self._supporters())

    def _follow(self, received: VoteReceived, votes: tuple[int, ...]) -> list[Effect]:
        notification = received.notification
        vote = Vote(notification.leader, notification.zxid, notification.peer_epoch)
        took_ms = received.now_ms - self.started_ms
        return self._decide(vote, notification.round, votes, "join", took_ms)

    def _agreeing_voters(
        self, received: dict[int, VoteReceived], leader_claim: Notification
    ) -> tuple[int, ...]:
        sids = (
            sid
            for sid, ballot in received.items()
            if are_equivalent(ballot.notification, leader_claim)
        )
        return tuple(sorted(sids))

    def _leader_confirms(
        self, received: dict[int, VoteReceived], leader_claim: Notification
    ) -> bool:
        """Return whether the named leader confirms that it is leading."""
        if leader_claim.leader == self.sid:
            return leader_claim.round == self.round and self.ballot.zxid != -1
        leader = received.get(leader_claim.leader)
        return leader is not None and leader.notification.state == LEADING

    # --- sending ----------------------------------------------------------

    def _broadcast_vote(self) -> list[Effect]:
        return [self._send_vote(sid) for sid in sorted(self.quorum.voters - {self.sid})]

    def _send_vote(self, to: int) -> SendVote:
        return SendVote(to, self._notification())

    def _send_decision(self, to: int) -> SendVote:
        return SendVote(to, self._notification()._replace(round=self.decided_round))

    def _notification(self) -> Notification:
        return Notification(
            self.state,
            self.vote.leader,
            self.vote.zxid,
            self.round,
            self.vote.peer_epoch,
            config=self.membership.committed.config,
        )

    # --- events for the narration -----------------------------------------

    def _changed_event(self, old: Vote, received: VoteReceived) -> VoteChanged:
        reason = "newer round"
        if rules.vote_beats(self.vote, old):
            reason = reason_for_win(self.vote, old)
        return VoteChanged(
            self.round,
            old.leader,
            self.vote.leader,
            reason,
            received.sender,
            old.zxid,
            self.vote.zxid,
            old.peer_epoch,
            self.vote.peer_epoch,
        )

    def _received_event(self, received: VoteReceived) -> NotificationReceived:
        notification = received.notification
        return NotificationReceived(
            received.sender,
            PeerState(notification.state).name,
            notification.round,
            notification.leader,
            notification.zxid,
            notification.peer_epoch,
            notification.version,
            config_version(notification.config),
            self.state.name,
        )

    def __repr__(self) -> str:
        return f"<Election of n{self.sid}: {self.state.name}, {self.vote}>"
