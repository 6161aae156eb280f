"""One node's view of an election: its vote, why it changed, the votes received."""

from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import NamedTuple

from labctl.core.events.node_ids import named_id
from labctl.core.events.states import LOOKING
from node.events import events

NO_VOTE = -(2**63)  # the candidate in an observer's vote
_VoteEvent = (
    events.ElectionStarted | events.NotificationReceived | events.ElectionDecided
)


class Ballot(NamedTuple):
    """A ballot: a candidate and its history."""

    leader: int  # or NO_VOTE
    epoch: int
    zxid: int
    round: int
    state: str = LOOKING  # of the voter

    @property
    def candidate(self) -> int | None:
        """The server that the vote is for; None in an observer's vote."""
        return None if self.leader == NO_VOTE else self.leader

    def advantage_over(self, other: "Ballot") -> str:
        """Return the criterion by which this vote beats `other`; "" if it does not."""
        if self.epoch != other.epoch:
            return "newer epoch" if self.epoch > other.epoch else ""
        if self.zxid != other.zxid:
            return "newer zxid" if self.zxid > other.zxid else ""
        return "higher id" if named_id(self.leader) > named_id(other.leader) else ""


class VoteChange(NamedTuple):
    """One change of a node's vote within an election."""

    at_ms: float
    vote: Ballot
    because: str  # itself | join | a result of `reason_for`
    heard_from: int | None  # the peer whose vote caused it
    event: str  # the record's id


_NO_BALLOTS: Mapping[int, Ballot] = MappingProxyType({})


class Ballots(NamedTuple):
    """One node's state in its current or most recent election."""

    vote: Ballot | None = None
    received: Mapping[int, Ballot] = _NO_BALLOTS  # the latest vote from each peer
    changes: tuple[VoteChange, ...] = ()
    at_ms: float = 0  # when it last voted or decided
    decided: events.ElectionDecided | None = None
    # Every (voter, round, candidate) that it received in this election. None if the
    # events may be incomplete: the start was not seen, or they come from Java's log.
    seen: frozenset[tuple[int, int, int]] | None = None
    code: str = ""  # the student's file that runs this election

    @property
    def only_listens(self) -> bool:
        """Whether it began without a vote, as an observer or with weight 0."""
        return bool(self.changes) and self.changes[0].vote.candidate is None

    def never_received(self, sid: int, votes: Iterable[int]) -> tuple[int, ...]:
        """Return the voters whose current vote never reached node `sid`."""
        if self.seen is None or self.vote is None:
            return ()
        vote = (self.vote.round, self.vote.leader)
        others = (voter for voter in votes if voter != sid)
        return tuple(voter for voter in others if (voter, *vote) not in self.seen)


def reason_for(event: events.VoteChanged) -> str:
    """Return why a vote changed, from the two votes rather than the server's claim.

    One of: newer epoch, newer zxid, higher id, newer round, changed rule, code.
    """
    if event.because == events.BY_CODE:
        return events.BY_CODE
    new = Ballot(event.new_leader, event.new_epoch, event.new_zxid, event.round)
    old = Ballot(event.old_leader, event.old_epoch, event.old_zxid, event.round)
    if advantage := new.advantage_over(old):
        return advantage
    return "newer round" if event.because == "newer round" else "changed rule"


def advance_ballots(ballots: Ballots, record: events.Record) -> Ballots:
    """Return a node's election state after one of its records."""
    event = record.event
    match event:
        case events.ElectionStarted():
            is_java = record.src.endswith(".java")
            fresh = Ballots(seen=None if is_java else frozenset(), code=event.code)
            return _add_vote_change(fresh, record, _ballot(event, LOOKING), "itself")
        case events.VoteChanged(new_leader=leader):
            vote = Ballot(leader, event.new_epoch, event.new_zxid, event.round)
            return _add_vote_change(
                ballots, record, vote, reason_for(event), event.heard_from
            )
        case events.RoundJoined(new_round=number) if ballots.vote is not None:
            vote = ballots.vote._replace(round=number)
            current = {  # a settled peer's vote counts in any round
                sid: ballot
                for sid, ballot in ballots.received.items()
                if ballot.round == number or ballot.state != LOOKING
            }
            return ballots._replace(vote=vote, received=current, at_ms=record.at_ms)
        case events.NotificationReceived() if ballots.decided is None:
            received = {**ballots.received, event.sender: _ballot(event, event.state)}
            seen = ballots.seen
            if seen is not None:
                seen = seen | {(event.sender, event.round, event.leader)}
            return ballots._replace(received=received, seen=seen)
        case events.ElectionDecided():
            vote = _ballot(event, event.state)
            if ballots.vote is None or ballots.vote.leader != event.leader:
                ballots = _add_vote_change(ballots, record, vote, event.how)
            return ballots._replace(vote=vote, at_ms=record.at_ms, decided=event)
        case _:
            return ballots


def _ballot(event: _VoteEvent, state: str) -> Ballot:
    return Ballot(event.leader, event.peer_epoch, event.zxid, event.round, state)


def _add_vote_change(
    ballots: Ballots,
    record: events.Record,
    vote: Ballot,
    because: str,
    source: int | None = None,
) -> Ballots:
    change = VoteChange(record.at_ms, vote, because, source, record.id)
    changes = (*ballots.changes, change)
    return ballots._replace(vote=vote, changes=changes, at_ms=record.at_ms)
