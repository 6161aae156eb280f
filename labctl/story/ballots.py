"""The ballots of one node: its vote, why it changed, whose votes it has heard."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple

from labctl.story.states import LOOKING
from node import events

NO_VOTE = -(2**63)  # the candidate in an observer's vote
_Voting = events.ElectionStarted | events.NotificationReceived | events.ElectionDecided


class Ballot(NamedTuple):
    """A ballot: a candidate and its history."""

    leader: int  # 0: nobody
    epoch: int
    zxid: int
    round: int
    state: str = LOOKING  # of the voter


class VoteChange(NamedTuple):
    """One change of a node's vote within an election."""

    at_ms: float
    vote: Ballot
    because: str  # itself | newer epoch | newer zxid | higher id | newer round | join
    heard_from: int  # 0: nobody, it was its own idea
    event: str  # the record's id


_EMPTY: Mapping[int, Ballot] = MappingProxyType({})


class Ballots(NamedTuple):
    """What one node knows of the election that it is in, or was in last."""

    vote: Ballot | None = None
    received: Mapping[int, Ballot] = _EMPTY  # the last heard of each peer
    changes: tuple[VoteChange, ...] = ()
    at_ms: float = 0  # when it last voted or decided
    decided: events.ElectionDecided | None = None


def heard(ballots: Ballots, record: events.Record) -> Ballots:
    """Return the ballots after this record of their node."""
    event = record.event
    match event:
        case events.ElectionStarted():
            return _changed(Ballots(), record, _ballot(event, LOOKING), "itself")
        case events.VoteChanged(new_leader=leader):
            vote = Ballot(leader, event.new_epoch, event.new_zxid, event.round)
            return _changed(ballots, record, vote, event.because, event.heard_from)
        case events.RoundJoined(new_round=number) if ballots.vote is not None:
            vote = ballots.vote._replace(round=number)
            return ballots._replace(vote=vote, received=_EMPTY, at_ms=record.at_ms)
        case events.NotificationReceived() if ballots.decided is None:
            received = {**ballots.received, event.sender: _ballot(event, event.state)}
            return ballots._replace(received=received)
        case events.ElectionDecided():
            vote = _ballot(event, event.state)
            if ballots.vote is None or ballots.vote.leader != event.leader:
                ballots = _changed(ballots, record, vote, event.how)
            return ballots._replace(vote=vote, at_ms=record.at_ms, decided=event)
        case _:
            return ballots


def _ballot(event: _Voting, state: str) -> Ballot:
    leader = 0 if event.leader == NO_VOTE else event.leader
    return Ballot(leader, event.peer_epoch, event.zxid, event.round, state)


def _changed(
    ballots: Ballots, record: events.Record, vote: Ballot, because: str, source: int = 0
) -> Ballots:
    change = VoteChange(record.at_ms, vote, because, source, record.id)
    changes = (*ballots.changes, change)
    return ballots._replace(vote=vote, changes=changes, at_ms=record.at_ms)
