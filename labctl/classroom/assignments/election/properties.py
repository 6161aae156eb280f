"""The properties that chapter 16 states, judged from one server's events.

They hold for ZooKeeper's election too, and ask nothing about how the code works.
"""

from collections.abc import Sequence

from labctl.classroom.assignments.staged.lab import ERROR
from labctl.core.events.states import LEADING, LOOKING
from node.events.events import (
    ElectionDecided,
    ElectionStarted,
    NotificationReceived,
    Record,
    VoteChanged,
)
from node.events.service_events import ElectionCodeFailed
from node.rules import Vote

NO_MAJORITY = "no-majority"
MIXED_ROUNDS = "mixed-rounds"
OLDER_HISTORY = "older-history"
OLDER_VOTE = "older-vote"
FLOODS = ("vote-flood", "timer-flood")

Election = Sequence[Record]  # one server's events from an ElectionStarted to the next


def decision_in(election: Election) -> Record | None:
    """Return the server's decision in this election, if it has made one."""
    return next((r for r in election if isinstance(r.event, ElectionDecided)), None)


def violation_in(election: Election) -> tuple[str, Record] | None:
    """Return the kind of a server's first mistake in this election, and its event."""
    received: list[NotificationReceived] = []
    for record in election:
        match event := record.event:
            case NotificationReceived():
                received.append(event)
            case ElectionCodeFailed(kind=kind):
                return (kind if kind in FLOODS else ERROR), record
            case VoteChanged():
                vote = _vote_as_received(event, received)
                if _breaks_history(election[0].event, received, vote):
                    return OLDER_VOTE, record
            case ElectionDecided():
                if kind := _judge_decision(election[0].event, received, event):
                    return kind, record
            case _:
                pass
    return None


def _vote_as_received(
    change: VoteChanged, received: Sequence[NotificationReceived]
) -> Vote:
    """Return the new vote, with no newer history than its candidate was said to have.

    Otherwise a server could put its own history into a vote for any candidate.
    """
    sent = (change.new_epoch, change.new_zxid)
    heard = [(r.peer_epoch, r.zxid) for r in received if r.leader == change.new_leader]
    epoch, zxid = min(sent, max(heard, default=sent))
    return Vote(change.new_leader, zxid, epoch)


def _judge_decision(
    start: ElectionStarted,
    received: Sequence[NotificationReceived],
    decision: ElectionDecided,
) -> str:
    """Return the property that a decision breaks; "" if none."""
    me, leader = start.leader, decision.leader
    votes = [vote for vote in received if vote.leader == leader]
    if any(vote.sender == leader and vote.state == LEADING for vote in votes):
        return ""
    decided = {vote.sender for vote in votes if vote.state != LOOKING}

    def is_majority(senders: set[int]) -> bool:
        return 2 * len({me} | decided | senders) > decision.voters

    if not is_majority({vote.sender for vote in votes}):
        return NO_MAJORITY
    rounds = {vote.round for vote in votes}
    if not any(is_majority({v.sender for v in votes if v.round == r}) for r in rounds):
        return MIXED_ROUNDS
    chosen = Vote(leader, decision.zxid, decision.peer_epoch)
    return OLDER_HISTORY if _breaks_history(start, received, chosen) else ""


def _breaks_history(
    start: ElectionStarted, received: Sequence[NotificationReceived], vote: Vote
) -> bool:
    """Return whether a server backs a peer whose history is older than its own.

    A server may join a peer's decision, whose zxid is as old as that election.
    """
    is_joining = any(r.leader == vote.leader and r.state != LOOKING for r in received)
    is_older = (vote.peer_epoch, vote.zxid) < (start.peer_epoch, start.zxid)
    return is_older and vote.leader != start.leader and not is_joining
