"""An election whose decisions a student's class makes: `labctl up --election`.

The class gets the votes and timers, and its actions become effects. It publishes
nothing itself. The events here say what it received, sent and decided, never why.

A server that has lost its history must not vote (ZOOKEEPER-261). The built-in election
handles that case, so the student's class never sees it.
"""

from collections import Counter, defaultdict

from node.effects import Note, SetTimer, StopTimer, TimerFired, note
from node.election.machine import (
    LOOKING,
    OBSERVING,
    Effect,
    Elected,
    Election,
    ElectionTimeouts,
    Event,
    SendVote,
    Start,
    VoteReceived,
)
from node.events.events import BY_CODE, ElectionDecided, ElectionStarted, VoteChanged
from node.events.service_events import ElectionCodePrinted
from node.members.membership import Membership
from node.rules import Vote
from node.usercode.actions import Action, StudentCode
from node.usercode.runner import CodeFailure
from node.wire.notification import PeerState

# In one second: votes to each server, and timers that fire. Also timers that are set.
FLOOD_LIMIT = 100
# Zab can reject a decision at once. Without a pause, the server would then spin.
_ROLE_INTERVAL_MS = 200
_ROLE_TIMER = "code-role"
_CODE_TIMER = "code:"  # followed by the student's name for it


class StudentElection(Election):
    """Turns events into calls of the student's class, and its calls into effects."""

    def __init__(
        self,
        membership: Membership,
        timeouts: ElectionTimeouts,
        code: StudentCode,
        filename: str,
    ) -> None:
        super().__init__(membership, timeouts)
        self.round = 1  # until the code names one
        self.code = code
        self.filename = filename
        self.now_ms = 0  # an estimate from the events: we have no clock
        self.established_epoch: int | None = None
        self.next_role_ms = 0
        self.timers: dict[str, tuple[int, int]] = {}  # when due, and the line
        # Who has named a leader in a round of this election, and in which event. A
        # server that has decided counts in every round, and is kept under None.
        self.named: defaultdict[tuple[int, int | None], dict[int, str]]
        self.named = defaultdict(dict)
        self.counts: Counter[int] = Counter()  # votes by receiver; timers by our id
        self.counted_since_ms = 0
        self.heard_ms: dict[int, int] = {}  # when each sender's latest vote arrived

    def has_timer(self, name: str) -> bool:
        """Return whether a timer is the election's, or the student's."""
        return name.startswith((_ROLE_TIMER, _CODE_TIMER)) or super().has_timer(name)

    def handle(self, event: Event) -> list[Effect]:
        """Advance by one event; CodeFailure if the student's code fails or floods."""
        ballot = event.ballot if isinstance(event, Start) else self.ballot
        if ballot.zxid == -1:
            return super().handle(event)
        match event:
            case Start():
                return self._call_on_start(event)
            case VoteReceived():
                received = note(self._received_event(event), event.id)
                return [received, *self._call_on_vote(event)]
            case TimerFired(name) if name == _ROLE_TIMER:
                return [Elected(self.state, self.vote)]
            case TimerFired(name):
                return self._call_on_timer(name) if name in self.timers else []

    def set_established_epoch(self, epoch: int) -> None:
        """From now on our answers name this epoch, as ZooKeeper's do."""
        super().set_established_epoch(epoch)
        self.established_epoch = epoch

    def _call_on_start(self, start: Start) -> list[Effect]:
        self.state = LOOKING
        self.ballot = self.vote = start.ballot
        self.started_ms = self.now_ms = start.now_ms
        self.established_epoch = None
        self.named.clear()
        actions = self.code.call("on_start", start.ballot)
        rounds = (action.args[1] for action in actions if action.name == "send")
        self.round = next(rounds, self.round)
        started = ElectionStarted(self.round, *self.ballot, code=self.filename)
        return [*self._stop_timers(), note(started), *self._perform(actions, self.sid)]

    def _call_on_vote(self, received: VoteReceived) -> list[Effect]:
        sender, theirs = received.sender, received.notification
        is_voter = sender in self.quorum.voters and theirs.state != OBSERVING
        if not is_voter or theirs.leader not in self.quorum.voters or theirs.zxid < 0:
            is_asking = theirs.state == LOOKING and self.state is not LOOKING
            return [self._send_vote(sender)] if is_asking else []
        # Votes that have waited behind a partition or a pause arrive all at once.
        is_backlog = self.heard_ms.get(sender) == received.now_ms
        self.now_ms = self.heard_ms[sender] = received.now_ms
        if self.state is LOOKING:
            round_ = theirs.round if theirs.state == LOOKING else None
            self.named[theirs.leader, round_][sender] = received.id
        if theirs.state == LOOKING and (is_backlog or self.state is not LOOKING):
            self.counts[sender] -= 1  # the asker is to blame for how often it asks
        vote = Vote(theirs.leader, theirs.zxid, theirs.peer_epoch)
        state = PeerState(theirs.state).name
        actions = self.code.call("on_vote", sender, state, theirs.round, vote)
        return self._perform(actions, sender)

    def _call_on_timer(self, name: str) -> list[Effect]:
        due_ms, line = self.timers.pop(name)
        self.now_ms = max(self.now_ms, due_ms)
        if self._is_flood(self.sid):
            raise CodeFailure("timer-flood", line, detail=str(FLOOD_LIMIT))
        actions = self.code.call("on_timer", name.removeprefix(_CODE_TIMER))
        return self._perform(actions, self.sid)

    def _perform(self, actions: list[Action], source: int) -> list[Effect]:
        """Return the effects of a call; `source` sent its vote, or else is our id."""
        effects: list[Effect] = []
        try:
            for action in actions:
                effects += self._effects_of(action, source)
        except CodeFailure as failure:
            failure.printed = tuple(a.args[0] for a in actions if a.name == "print")
            raise
        return effects

    def _effects_of(self, action: Action, source: int) -> list[Effect]:
        match action.name:
            case "send":
                return self._send(action, source)
            case "set_timer":
                return [self._set_timer(action)]
            case "decide":
                return self._accept_decision(action)
            case _:
                return [note(ElectionCodePrinted(*action.args))]

    def _send(self, action: Action, source: int) -> list[Effect]:
        to, round_, vote = action.args
        if to == self.sid:
            return []
        if self._is_flood(to):
            raise CodeFailure("vote-flood", action.line, detail=str(FLOOD_LIMIT))
        effects: list[Effect] = []
        if self.state is LOOKING and (round_, vote) != (self.round, self.vote):
            effects.append(self._note(self._change_to(round_, vote, source), action))
            self.round, self.vote = round_, vote
        if self.established_epoch is not None:
            vote = vote._replace(peer_epoch=self.established_epoch)
        notification = self._notification()._replace(round=round_, **vote._asdict())
        return [*effects, SendVote(to, notification)]

    def _set_timer(self, action: Action) -> Effect:
        name, after_ms = action.args
        self.timers[_CODE_TIMER + name] = self.now_ms + after_ms, action.line
        if len(self.timers) > FLOOD_LIMIT:
            raise CodeFailure("timer-flood", action.line, detail=str(FLOOD_LIMIT))
        return SetTimer(_CODE_TIMER + name, after_ms)

    def _stop_timers(self) -> list[Effect]:
        names, self.timers = self.timers, {}
        return [StopTimer(name) for name in names]

    def _accept_decision(self, action: Action) -> list[Effect]:
        if self.state is not LOOKING:
            raise CodeFailure("decided-twice", action.line)
        (self.vote,) = action.args
        self.state = self._state_for_leader(self.vote.leader)
        backers = self._backers_of(self.vote.leader)
        decided = ElectionDecided(
            self.state.name,
            self.round,
            *self.vote,
            votes=tuple(sorted({self.sid, *backers})),
            need=self.quorum.need,
            voters=len(self.quorum.voters),
            how=BY_CODE,
            took_ms=self.now_ms - self.started_ms,
        )
        effects = [*self._stop_timers(), self._note(decided, action, *backers.values())]
        pause_ms = max(0, self.next_role_ms - self.now_ms)
        self.next_role_ms = self.now_ms + pause_ms + _ROLE_INTERVAL_MS
        if pause_ms:
            return [*effects, SetTimer(_ROLE_TIMER, pause_ms)]
        return [*effects, Elected(self.state, self.vote)]

    def _backers_of(self, leader: int) -> dict[int, str]:
        """Return the most servers that have named this leader in any one round."""
        decided = self.named[leader, None]
        rounds = (sids for (sid, _), sids in self.named.items() if sid == leader)
        return max((sids | decided for sids in rounds), key=len)

    def _is_flood(self, sid: int) -> bool:
        """Count one action; return whether this second has had too many."""
        if self.now_ms - self.counted_since_ms >= 1000:
            self.counted_since_ms = self.now_ms
            self.counts.clear()
        self.counts[sid] += 1
        return self.counts[sid] > FLOOD_LIMIT

    def _change_to(self, round_: int, new: Vote, source: int) -> VoteChanged:
        return VoteChanged(
            round=round_,
            old_leader=self.vote.leader,
            new_leader=new.leader,
            because=BY_CODE,
            heard_from=source,
            old_zxid=self.vote.zxid,
            new_zxid=new.zxid,
            old_epoch=self.vote.peer_epoch,
            new_epoch=new.peer_epoch,
        )

    def _note(self, event: object, action: Action, *cause: str) -> Note:
        return Note(event, cause, f"{self.filename}:{action.line}")
