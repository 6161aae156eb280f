"""Describes a student's election by what it received, sent and decided.

The lab cannot know the code's reasons, and never offers ZooKeeper's in their place.
"""

from pathlib import PurePath

from labctl.base.i18n.text import Text
from labctl.base.usercode.failures import describe_failure
from labctl.core.events.ballots import Ballot, Ballots
from node.events.events import ElectionDecided
from node.events.service_events import CodeFailed
from node.zxid import show


def failure_text(event: CodeFailed) -> Text:
    """Say how the student's code failed."""
    call = PurePath(event.call).name  # a method, or the file in a temporary folder
    return describe_failure(event.kind, call, event.detail)


def stop_text(sid: int, event: CodeFailed) -> Text:
    """Say that a server has stopped, at which line and why."""
    params = {"sid": sid, "place": event.place, "why": failure_text(event)}
    return Text("election.failed", {**params, "file": event.file})


def support_text(sid: int, event: ElectionDecided) -> Text:
    """Say which peers had named the leader for which a server decided."""
    peers = tuple(voter for voter in event.votes if voter != sid)
    key = "election.support" if peers else "election.support.none"
    return Text(key, {"leader": event.leader, "peers": peers})


def vote_text(vote: Ballot) -> Text:
    """Describe a vote with all that a message says about it."""
    return Text("election.vote", {**vote._asdict(), "zxid": show(vote.zxid)})


def account_of(sid: int, ballots: Ballots) -> tuple[Text, ...]:
    """Return a server's own history, and the last vote that it had from each peer."""
    own = ballots.changes[0].vote
    params = {"sid": sid, "file": ballots.code, "epoch": own.epoch}
    key = "election.began" if ballots.code else "election.began.built-in"
    lines = [Text(key, {**params, "zxid": show(own.zxid)})]
    for sender, vote in sorted(ballots.received.items()):
        message = {"sender": sender, "vote": vote_text(vote)}
        lines.append(Text("election.last-received", params | message))
    if not ballots.received:
        lines.append(Text("election.none-received", params))
    if ballots.decided:
        decision = {"leader": ballots.decided.leader}
        support = {"support": support_text(sid, ballots.decided)}
        lines.append(Text("election.chose", params | decision | support))
    elif ballots.vote:
        lines.append(Text("election.holds", params | ballots.vote._asdict()))
    return tuple(lines)
