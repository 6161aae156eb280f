"""The default narration: changes of state and their reasons, in a beginner's words.

The summary is made from the lines of the story. Routine steps are left out, a text is
replaced by the catalog's `short.KEY` if there is one, and servers that do the same
thing at the same moment share a row. Any other line is shown as it is, so that an
unusual event is never lost.
"""

from collections.abc import Callable, Sequence
from math import inf

from labctl.base.console.line import STORY, Action, Line
from labctl.base.i18n.text import CATALOG, ENGLISH, Text, text
from labctl.core.events.ballots import Ballot, reason_for
from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.lab_events import NodeEnded, NodePaused
from labctl.core.events.node_ids import named_id
from labctl.core.events.states import FOLLOWING, LEADING
from labctl.core.narration.counting import FollowerCount
from labctl.core.narration.loops import LoopFilter
from labctl.core.narration.row import Row
from node.events import events
from node.zxid import counter_of, show

# Shorter than an election's final wait of 200 ms, so votes and their result stay apart.
MOMENT_MS = 120.0

_COMPARISONS = ("newer epoch", "newer zxid", "higher id")  # as `reason_for` names them


class Summary:
    """Collects the story's lines of one moment, and hands them on as merged rows."""

    def __init__(self, show_row: Callable[[Row], None]) -> None:
        self.loops = LoopFilter(show_row)
        self.rows: list[Row] = []  # of the current moment
        self.began_ms = 0.0  # of the current moment
        self.causes: dict[int | None, Text] = {}  # why a server is about to vote

    def add(self, line: Line, cluster: ClusterState) -> None:
        """Add a line of the story; `cluster` is the state just after the line."""
        if not line.is_shown_at(STORY):
            return
        row = self._row_for(line, cluster)
        if row is None:
            return
        self.advance(row.at_ms)
        if not self.rows:
            self.began_ms = row.at_ms
        self.rows.append(row)

    def advance(self, now_ms: float) -> None:
        """Show the current moment if it is over; no line before `now_ms` is to come."""
        if now_ms == inf:
            self.flush()
        elif now_ms - self.began_ms > MOMENT_MS:
            self.end_moment()

    def flush(self) -> None:
        """Show all rows that are waiting."""
        self.end_moment()
        self.loops.flush()

    def end_moment(self) -> None:
        """Show the rows of the current moment, unless they go round in a loop."""
        rows, self.rows = self.rows, []
        shown_ms = 0.0
        for row in _leader_first(_merge(_drop_superseded(rows))):
            shown_ms = max(shown_ms, row.at_ms)  # a row may have been moved down
            self.loops.add(row._replace(at_ms=shown_ms))

    def _row_for(self, line: Line, cluster: ClusterState) -> Row | None:
        """Return a line's row; None if it is routine, or part of a later row."""
        event = line.event
        if isinstance(event, events.NodeStarted):
            self.causes[line.node] = Text("short.cause.started")
        if isinstance(event, events.LeaderLost) and line.routine:
            self.causes[line.node] = Text("short.cause.silent", line.what.params)
        if line.routine or _is_outdated_vote(event, cluster):
            return None
        what, why = shorten(line.what), _short_reason(line, cluster)
        is_election = isinstance(event, events.ElectionStarted)
        if why and is_election and line.node in self.causes:
            why = why.with_params(cause=self.causes.pop(line.node), why=why)
            why = why.variant("{}.after") or Text("short.after", why.params)
        nodes = () if line.node is None else (line.node,)
        return Row(line.at_ms, nodes, what, why, event)


def shorten(message: Text) -> Text:
    """Return a text in the summary's words, if it has any."""
    return message.variant("short.{}") or message


def comparison(winner: Ballot, loser: Ballot) -> Text:
    """Say why one vote beats another."""
    params = {
        "new_leader": winner.leader,
        "id": named_id(winner.leader),
        "new_epoch": winner.epoch,
        "old_epoch": loser.epoch,
        "new_zxid": show(winner.zxid),
        "old_zxid": show(loser.zxid),
    }
    rule = winner.advantage_over(loser).replace(" ", "-")
    if rule == "higher-id" and params["id"] != winner.leader:
        rule = "higher-id.edited"
    return Text(f"VoteChanged.{rule}", params)


def _is_outdated_vote(event: object, cluster: ClusterState) -> bool:
    """Return whether a server adopts a vote left over from a finished election.

    Such a vote arrives when a link heals. It describes its candidate as it was then.
    """
    if not isinstance(event, events.VoteChanged):
        return False
    candidate = cluster.peers.get(event.new_leader)
    return bool(candidate and candidate.serving and candidate.epoch > event.new_epoch)


def _action_reason(line: Line, peer: NodeState) -> Text | None:
    """Return the state in which a signal, or a command without effect, met a server."""
    match line.event:
        case Action.SKIP:
            return Text(f"is.{peer.status}", {"sid": peer.sid})
        case NodeEnded() if line.why:  # no signal of the lab's has ended the server
            return None
        case Action.KILL | NodeEnded(how="killed"):
            key = "short.killed.why"
        case Action.STOP | NodeEnded(how="terminated"):
            key = "short.stopped.why"
        case Action.PAUSE | NodePaused(outside=""):
            key = "short.paused.why"
        case _:
            return None
    is_known = f"short.was.{peer.status}" in CATALOG
    role = Text(f"short.was.{peer.status}" if is_known else "nothing")
    return Text(key, {"role": role})


def _short_reason(line: Line, cluster: ClusterState) -> Text | None:
    event = line.event
    peer = None if line.node is None else cluster.peers.get(line.node)
    if peer and (reason := _action_reason(line, peer)):
        return reason
    if line.why is None:
        return None
    if (
        peer
        and isinstance(event, events.VoteChanged)
        and reason_for(event) in _COMPARISONS
    ):
        # A server's earlier votes may be left out, so compare with its own data.
        ballots = peer.ballots
        own_vote = ballots.changes[0].vote
        is_own = own_vote.leader == peer.sid
        if is_own and ballots.vote and ballots.vote.advantage_over(own_vote):
            return shorten(comparison(ballots.vote, own_vote))
        if peer.voter and event.old_leader != peer.sid:
            return Text("why.against", {"loser": event.old_leader, "reason": line.why})
        return line.why
    return _reworded(line.why, event)


def _reworded(why: Text, event: object) -> Text | None:
    """Return an event's reason in the summary's words; None if it is obvious."""
    if isinstance(how := why.params.get("how"), Text):
        why = why.with_params(how=shorten(how))
    if isinstance(why, FollowerCount):
        return FollowerCount("short.LearnerLost.count", why.params)
    match event:
        case Action.HEAL_FAULT | Action.HEAL_LINKS | events.SessionOpened():
            return None
        case events.Recovered(last_zxid=0) if not event.torn:
            return Text("short.Recovered.no-writes")
        case events.SyncPlanned(because="too-far-behind" | "other-epoch") if (
            counter_of(event.learner_last) == 0  # an epoch's first zxid is no write
        ):
            history = "no-write" if event.learner_last else "empty"
            return Text(f"short.SyncPlanned.{history}")
        case _:
            return shorten(why)


def _drop_superseded(rows: Sequence[Row]) -> list[Row]:
    """Keep a server's last vote of a moment, and a leader's last count of followers."""
    kept: list[Row] = []
    for row in rows:
        previous = next((r for r in reversed(kept) if r.nodes == row.nodes), None)
        if previous and type(previous.event) is type(row.event) is events.VoteChanged:
            kept.remove(previous)
        elif previous and _is_same_loss(previous, row):
            kept.remove(previous)
            lost = {"lost": _lost_followers(previous) | _lost_followers(row)}
            kept.append(row._replace(what=Text("short.LearnerLost.several", lost)))
            continue
        kept.append(row)
    return kept


def _is_same_loss(first: Row, second: Row) -> bool:
    """Return whether both rows report followers that were lost in the same way."""
    return (
        isinstance(first.why, FollowerCount)
        and isinstance(second.why, FollowerCount)
        and first.why.params["how"] == second.why.params["how"]
    )


def _lost_followers(row: Row) -> frozenset[object]:
    lost = row.what.params.get("lost")
    return lost if isinstance(lost, frozenset) else frozenset({row.what.params["sid"]})


def _merge(rows: Sequence[Row]) -> list[Row]:
    """Merge rows that read the same, without reordering any one server's rows."""
    merged: list[Row] = []
    for row in rows:
        for index in reversed(range(len(merged))):
            other = merged[index]
            if not row.nodes or not other.nodes or row.nodes[0] in other.nodes:
                merged.append(row)
                break
            if _wording(other) == _wording(row):
                nodes = tuple(sorted(other.nodes + row.nodes))
                merged[index] = other._replace(nodes=nodes)
                break
        else:
            merged.append(row)
    return merged


def _leader_first(rows: list[Row]) -> list[Row]:
    """Put a new leader before the servers that chose it in the same moment."""
    for index in range(1, len(rows)):
        row = rows[index]
        if (
            not isinstance(row.event, events.ElectionDecided)
            or row.event.state != LEADING
        ):
            continue
        place = index
        while place and _followed_leader(rows[place - 1].event) in row.nodes:
            place -= 1
        rows.insert(place, rows.pop(index))
    return rows


def _followed_leader(event: object) -> int | None:
    if isinstance(event, events.ElectionDecided) and event.state == FOLLOWING:
        return event.leader
    return None


def _wording(row: Row) -> tuple[str, str]:
    return _english(row.what), _english(row.why) if row.why else ""


def _english(message: Text) -> str:
    return text(message, ENGLISH)
