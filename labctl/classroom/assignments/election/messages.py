"""Lists what one server sent, received and decided in an election, for a report."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.election.properties import Election
from labctl.classroom.assignments.report import Messages
from labctl.core.events.ballots import Ballot
from labctl.core.narration.student_election import vote_text
from node.events.events import (
    ElectionDecided,
    ElectionStarted,
    NotificationReceived,
    NotificationSent,
)
from node.zxid import show

_LINES_MAX = 10  # up to the decision
_LATER_LINES_MAX = 4


class _Repeats(NamedTuple):
    """Equal votes that one server has sent in a row."""

    key: str
    vote: Ballot
    peers: Counter[int]

    @property
    def text(self) -> Text:
        params = {"nodes": tuple(self.peers), "vote": vote_text(self.vote)}
        line, count = Text(self.key, params), max(self.peers.values())
        if count == 1:
            return line
        return Text("election.repeated", {"line": line, "count": count})


def messages_of(election: Election) -> Iterator[Messages]:
    """Yield a server's list, unless its code failed before the election began."""
    start = election[0].event
    if not isinstance(start, ElectionStarted):
        return
    decisions = (
        number
        for number, record in enumerate(election, 1)
        if isinstance(record.event, ElectionDecided)
    )
    split = next(decisions, len(election))
    lines = _last(_lines(election[:split]), _LINES_MAX) or [Text("election.silence")]
    lines += _last(_lines(election[split:]), _LATER_LINES_MAX)
    params = {"sid": start.leader, "epoch": start.peer_epoch, "zxid": show(start.zxid)}
    heading = Text("election.yours" if start.code else "election.ours", params)
    yield Messages(heading, Text("election.start-state", params), tuple(lines))


def _last(lines: list[Text], count: int) -> list[Text]:
    if len(lines) <= count:
        return lines
    return [Text("as-is", {"text": "…"}), *lines[-count:]]


def _lines(election: Election) -> list[Text]:
    lines: list[_Repeats | Text] = []
    latest: dict[int, _Repeats] = {}  # by sender
    for record in election:
        match event := record.event:
            case NotificationSent():
                key, sender, peer = "election.sent", record.node, event.to
            case NotificationReceived():
                key, sender, peer = "election.received", event.sender, event.sender
            case ElectionDecided():
                lines.append(Text("election.decided", event._asdict()))
                latest.clear()
                continue
            case _:
                continue
        vote = Ballot(
            event.leader, event.peer_epoch, event.zxid, event.round, event.state
        )
        if sender not in latest or latest[sender].vote != vote:
            latest[sender] = _Repeats(key, vote, Counter())
            lines.append(latest[sender])
        latest[sender].peers[peer] += 1
    return [line.text if isinstance(line, _Repeats) else line for line in lines]
