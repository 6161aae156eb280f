"""`labctl votes`: the last election as a matrix, one row for each changed vote."""

from dataclasses import dataclass
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import NOTE, Mark
from labctl.base.i18n.text import CATALOG, Text
from labctl.core.events.ballots import VoteChange
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.participants import last_election
from labctl.core.events.quorum import need_text
from labctl.core.narration.counting import count_text
from labctl.core.narration.deviations import deviation, with_deviation
from labctl.core.narration.student_election import support_text
from node.events.events import BY_CODE
from node.zxid import show


class VoteRow(NamedTuple):
    """One vote change, with every voter's candidate at that time."""

    at_ms: float
    round: int
    voter: int
    votes: dict[int, int | None]  # voter -> candidate
    change: VoteChange


def vote_rows(cluster: ClusterState) -> list[VoteRow]:
    """Return the last election's changes in order of time; empty if there was none."""
    steps = [
        (change.at_ms, sid, change)
        for sid, peer in last_election(cluster).items()
        for change in peer.ballots.changes
    ]
    rows: list[VoteRow] = []
    votes: dict[int, int | None] = {}
    for at_ms, sid, change in sorted(steps, key=lambda step: step[:2]):
        votes = {**votes, sid: change.vote.candidate}
        rows.append(VoteRow(at_ms, change.vote.round, sid, votes, change))
    return rows


@dataclass
class VoteMatrix(Result):
    """The last election's votes, as a matrix of vote changes by voter."""

    cluster: ClusterState

    def show(self, console: Console) -> None:
        """Print the matrix and what each voter decided."""
        cluster = self.cluster
        rows = vote_rows(cluster)
        if not rows:
            console.result(Mark.WARNING, Text("votes.none"))
            return
        voters = [sid for sid in cluster.voters if sid in rows[-1].votes]
        console.heading(Text("votes.head"))
        console.gap()
        console.table(
            [
                {
                    "time": Styled(f"t+{(row.at_ms - rows[0].at_ms) / 1000:.2f}", NOTE),
                    "round": str(row.round),
                    **{f"n{sid}": _format_cell(row, sid) for sid in voters},
                    "why": change_reason(row, cluster),
                }
                for row in rows
            ]
        )
        console.note(Text("votes.legend"))
        console.gap()
        for sid in voters:
            for sentence in decision_texts(cluster, sid):
                console.print(sentence)
        deciders = (cluster.peers[sid].ballots.decided for sid in voters)
        winners = tuple({decision.leader for decision in deciders if decision})
        if winners:
            console.result(
                Mark.of(len(winners) == 1), Text("votes.won", {"nodes": winners})
            )
        else:
            console.result(Mark.BAD, Text("votes.open"))

    def document(self, console: Console) -> Json:
        """Return each changed vote."""
        return {"votes": [_row_to_json(row) for row in vote_rows(self.cluster)]}


def decision_texts(cluster: ClusterState, sid: int) -> list[Text]:
    """Say what a voter has decided, if anything, and by which count."""
    decision = cluster.peers[sid].ballots.decided
    if decision is None:
        return []
    params = {**decision._asdict(), "sid": sid, "took": decision.took_ms}
    params |= {"have": len(decision.votes)}
    if cluster.quorum.groups:
        params["need"] = need_text(cluster.quorum)
    key = (
        "votes.decided" if decision.leader in decision.votes else "votes.decided-others"
    )
    if decision.how == BY_CODE:
        key = "votes.decided-code"
        params["support"] = support_text(sid, decision)
    tally = Text(key, params)
    problem = deviation(cluster, sid, decision)
    texts = [with_deviation(cluster, tally, problem) if problem else tally]
    if not cluster.quorum.is_plain:
        texts.append(count_text(cluster, tally, decision.votes))
    return texts


def _format_cell(row: VoteRow, sid: int) -> Content:
    if sid not in row.votes:
        return ""
    vote = "-" if row.votes[sid] is None else f"n{row.votes[sid]}"
    return f"{vote}*" if sid == row.voter else Styled(vote, NOTE)


def change_reason(row: VoteRow, cluster: ClusterState) -> Text:
    """Say why a voter has changed its vote."""
    vote = row.change.vote
    params = {**vote._asdict(), "voter": row.voter, "from": row.change.heard_from}
    params["zxid"] = show(vote.zxid)
    if vote.candidate is None:
        return Text("rule.no-candidate", params)
    if cluster.peers[row.voter].ballots.code:
        return Text(f"rule.code.{_occasion(row)}", params)
    key = f"rule.{row.change.because.replace(' ', '-')}"
    return Text(key if key in CATALOG else "rule.better", params)


def _occasion(row: VoteRow) -> str:
    """Return when a student's code took up a vote; its reason is unknown."""
    if row.change.because != BY_CODE:
        return "start"
    if row.change.heard_from is None:
        return "decision"
    return "alone" if row.change.heard_from == row.voter else "heard"


def _row_to_json(row: VoteRow) -> dict[str, Any]:
    vote = row.change.vote
    return {
        "at_ms": row.at_ms,
        "round": row.round,
        "voter": row.voter,
        "votes": {str(sid): leader for sid, leader in row.votes.items()},
        "because": row.change.because,
        "heard_from": row.change.heard_from,
        "epoch": vote.epoch,
        "zxid": show(vote.zxid),
        "event": row.change.event,
    }
