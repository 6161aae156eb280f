"""The properties of a decision that chapter 16 states, judged from a server's events.

They hold for ZooKeeper's election too, and ask nothing about how the code works.
"""

from collections.abc import Sequence

from labctl.events.states import LEADING, LOOKING
from node.events import ElectionDecided, ElectionStarted, NotificationReceived, Record
from node.service_events import ElectionCodeFailed

NO_MAJORITY = "no-majority"
MIXED_ROUNDS = "mixed-rounds"
OLDER_HISTORY = "older-history"
FLOODS = ("vote-flood", "timer-flood")
ERROR = "error"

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
            case ElectionDecided():
                if kind := _judge_decision(election[0].event, received, event):
                    return kind, record
            case _:
                pass
    return None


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
    is_older = (decision.peer_epoch, decision.zxid) < (start.peer_epoch, start.zxid)
    return OLDER_HISTORY if is_older and leader != me and not decided else ""
