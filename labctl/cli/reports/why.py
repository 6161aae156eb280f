"""The result of `labctl why`: the votes, the rule, and the chain of events."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from labctl.base.console.console import Console
from labctl.base.console.content import Content
from labctl.base.console.line import STORY
from labctl.base.console.remark import Remark
from labctl.base.console.results import Json, Result
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text, text
from labctl.core.config.selectors import select, selectable_nodes
from labctl.core.events.cluster_state import ClusterState, NodeState
from labctl.core.events.lab_events import NodeEnded, NodePaused, network_fault
from labctl.core.narration.answer import answer_lines
from labctl.core.narration.failures import join_failures
from labctl.core.narration.outside import outside_actions, outside_outages
from labctl.core.narration.row import Row
from labctl.core.narration.student_election import stop_text
from labctl.core.narration.summary import Summary
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.verdict import repair_text
from labctl.core.narration.why import (
    CastVote,
    ChainStep,
    Reason,
    explain_event,
    explain_lab,
    explain_node,
)
from node.events.events import LeaderLost, LearnerLost, NodeStarted, Record
from node.events.service_events import CodeFailed, ExceptionRaised
from node.zxid import show

if TYPE_CHECKING:  # a saved run needs no lab
    from labctl.core.lab.open_lab import OpenLab
    from labctl.core.lab.status import NodeView
    from labctl.core.runtimes.base import Runtime

_SELECTOR = re.compile(
    r"(?:!|not:)*(?:n?\d+(?:-n?\d+)?"
    r"|(?:leader|follower|observer|voter|up|down|all)s?(?::\w*)?)"
)
_NEXT_LINES = 2  # a gap and a suggestion


def names_nodes(targets: Sequence[str]) -> bool:
    """Return whether the arguments are selectors of nodes."""
    parts = ",".join(targets).split(",")
    return all(_SELECTOR.fullmatch(part.strip()) for part in parts)


def is_question(targets: Sequence[str]) -> bool:
    """Return whether the arguments are a question, rather than names of nodes."""
    if names_nodes(targets):
        return False
    from labctl.core.glossary.explain import is_term

    words = " ".join(targets)
    return " " in words or not words.isascii() or is_term(words)


def reasons(timeline: Timeline, targets: Sequence[str], event: int) -> list[Reason]:
    """Return the explanations of an event, some nodes, or the lab."""
    if event:
        return [explain_event(timeline, event)]
    cluster = timeline.at(timeline.end)
    if targets:
        sids = select(targets, selectable_nodes(cluster))
        answers = [explain_node(timeline, sid) for sid in sids]
    else:
        answers = [explain_lab(timeline)]
    records = timeline.recording.records
    explained = []
    for answer in answers:
        if answer.sid is None:
            outside = outside_outages(records[: timeline.end], sorted(cluster.peers))
        else:
            outside = outside_actions(records[: timeline.end], [answer.sid])
        failed_joins = join_failures(cluster, records, answer.sid)
        repair = answer.repair
        if failed_joins and repair:
            repair = repair_text(cluster.verdict(), joins_fail=True)
        repair = _code_repair(cluster) or repair
        exceptions = _exceptions(records[: timeline.end], answer.sid)
        for exception in exceptions:
            if file := exception.params.get("file"):  # of a student's code
                repair = Text("why.repair.failed-code", {"file": file})
        failures = (
            *outside,
            *exceptions,
            *answer.failures,
            *failed_joins,
            *_full_disks(cluster, answer.sid),
            *_unknown_cause(answer.chain),
        )
        explained.append(answer._replace(failures=failures, repair=repair))
    return explained


def _full_disks(cluster: ClusterState, only_sid: int | None) -> list[Text]:
    """Name the faults that would end a server again if it were started."""
    return [
        Text(
            "why.disk-still-full", {"fault": name, "what": str(fault.what), "sid": sid}
        )
        for name, fault in cluster.faults.items()
        for sid in fault.nodes
        if fault.what.effect.fails_writes and only_sid in (None, sid)
        if sid in cluster.peers and not cluster.peers[sid].up
    ]


def _code_repair(cluster: ClusterState) -> Text | None:
    """Point to a student's Zab if servers do not serve, and nothing else says why."""
    if not cluster.replication_file or all(p.serving for p in cluster.alive()):
        return None
    verdict = cluster.verdict()
    if verdict.faults or verdict.odd or verdict.is_stepping or any(verdict.repair):
        return None
    params = {"file": cluster.replication_file}
    if election := next(filter(None, (p.ballots.code for p in cluster.alive())), ""):
        return Text("why.repair.code.both", {**params, "election": election})
    return Text("why.repair.code", params)


def _exceptions(records: Sequence[Record], only_sid: int | None) -> list[Text]:
    """Cite the first exception that each server has raised since it started."""
    raised: dict[int, Text] = {}
    for record in records:
        sid, event = record.node, record.event
        if isinstance(event, ExceptionRaised):
            why = f"{event.place}: {event.error}"
            raised.setdefault(sid, Text("source.raised", {"sid": sid, "why": why}))
        elif isinstance(event, CodeFailed):
            raised[sid] = stop_text(sid, event)
        elif isinstance(event, NodeStarted):
            raised.pop(sid, None)
    return [raised[sid] for sid in sorted(raised) if only_sid in (None, sid)]


def _unknown_cause(chain: Sequence[ChainStep]) -> list[Text]:
    """Say that the cause is unknown, if the chain ends at a lost connection."""
    match chain[0].record.event if chain else None:
        case LeaderLost(leader=peer, why=why) | LearnerLost(sid=peer, why=why) if (
            why in ("closed", "reset", "silent")
        ):
            return [Text("why.no-cause", {"sid": chain[0].record.node, "peer": peer})]
        case _:
            return []


def with_exit_messages(
    reason: Reason, timeline: Timeline, runtime: "Runtime"
) -> Reason:
    """Add the last output of each node that is down because it ended by itself.

    A server that refuses its configuration exits before it can record an event.
    """
    from labctl.core.runtimes.exits import last_error

    cluster = timeline.at(timeline.end)
    events = (record.event for record in timeline.recording.records)
    endings = {event.sid: event.how for event in events if isinstance(event, NodeEnded)}
    failures = list(reason.failures)
    for sid, peer in sorted(cluster.peers.items()):
        has_died = endings.get(sid) == "died" and not peer.up
        if not has_died or reason.sid not in (None, sid):
            continue
        # Without its network, a server blames the first line that has a host name.
        if not runtime.process_state(sid).is_disconnected and (
            words := last_error(runtime, sid)
        ):
            failures.append(Text("why.failed.exit", {"sid": sid, "words": words}))
    return reason._replace(failures=tuple(failures))


def lab_remarks(
    lab: "OpenLab", views: Sequence["NodeView"], answers: Sequence[Reason]
) -> Iterator[Remark]:
    """Yield what no recording shows: a full disk, a lost network, faulty files."""
    from labctl.core.operations.config_problems import config_remarks

    if warning := lab.full_disk(views):
        yield Remark(warning)
    for view in views:
        sid = view.node.sid
        is_asked = any(answer.sid in (None, sid) for answer in answers)
        if is_asked and view.run.is_disconnected and not view.up:
            fault = network_fault(sid, ()).fault
            yield Remark(Text("why.repair.reconnect", {"sid": sid, "fault": fault}))
    unaffected = {view.node.sid for view in views if view.serving and not view.is_odd}
    if any(answer.sid not in unaffected for answer in answers):
        yield from config_remarks(lab, views)


@dataclass
class WhyReport(Result):
    """The answer of `why`: one reason for each node, or for the lab or an event."""

    run: str  # the recording's name
    reasons: list[Reason]
    warnings: list[Remark]
    leader: NodeState | None  # of a quorum, at the end of the recording
    timeline: Timeline | None = None  # None: an event is explained, step by step
    args: tuple[str, ...] = ()  # of the command

    @property
    def remarks(self) -> list[Text]:
        """The sentences of the warnings."""
        return [sentence for warning in self.warnings for sentence in warning.texts()]

    def show(self, console: Console) -> None:
        """Print each answer and its evidence; repeat the answers after long output."""
        timeline = self.timeline if console.summarizes else None
        for reason in self.reasons:
            if timeline is None:
                _show_reason(reason, console)
            else:
                _show_summary(reason, timeline, console)
        console.gap()
        for warning in self.warnings:
            warning.show(console)
        is_long = console.pipe.lines_written + _NEXT_LINES >= console.out.height
        if console.out.is_terminal and is_long:
            for reason in self.reasons:
                answer = reason.headline if timeline is not None else None
                console.result(_mark(reason), answer or reason.state)
        if console.summarizes:
            console.offer(Text("next.why.more", {"args": (*self.args, "-v")}))

    @property
    def repair(self) -> Text | None:
        """The first answer's repair, or else what brings back a server asked about."""
        steps = [reason.repair for reason in self.reasons if reason.repair]
        if self.timeline is not None:
            cluster = self.timeline.at(self.timeline.end)
            for reason in self.reasons:
                steps += _remedies(cluster, reason.sid)
        return steps[0] if steps else None

    def document(self, console: Console) -> Json:
        """Return each reason with its chain of events."""
        answers = [
            document(reason, console.lang, console.lab) for reason in self.reasons
        ]
        return {"run": self.run, "answers": answers}


def _remedies(cluster: ClusterState, only_sid: int | None) -> Iterator[Text]:
    """Yield steps that end a pause or a fault; or that start the server asked about."""
    for full_disk in _full_disks(cluster, only_sid):
        yield Text("next.heal", full_disk.params)
    for sid, peer in sorted(cluster.peers.items()):
        params = {"ids": sid, "nodes": (sid,)}
        can_start = not (peer.up or cluster.silent_host(sid))
        if peer.status == "PAUSED" and only_sid in (None, sid):
            yield Text("next.resume", params)
        elif only_sid == sid and can_start and peer.voter:  # else it may be no member
            yield Text("next.start", params)
    verdict = cluster.verdict()
    separating = [fault for fault in verdict.faults if fault in verdict.obstacles]
    for fault in verdict.blamed or separating or verdict.faults:
        yield Text("next.heal", {"fault": fault})


def _mark(reason: Reason) -> Mark:
    return Mark.NONE if reason.is_well is None else Mark.of(reason.is_well)


def _show_answer(reason: Reason, answer: Text, console: Console) -> None:
    """Print the answer, and what stands in the way."""
    console.result(_mark(reason), answer)
    for line in filter(None, (reason.waiting, *reason.failures)):
        console.print(line)


def _show_summary(reason: Reason, timeline: Timeline, console: Console) -> None:
    """Print the answer, then the evidence."""
    answer, *details = answer_lines(reason, timeline)
    _show_answer(reason, answer, console)
    for line in details:
        console.print(line)
    if reason.grounds.wins:
        console.gap()
        console.table(_comparison_rows(reason.votes))
        cluster = timeline.at(reason.number)
        sid = min(cluster.server_ids or cluster.peers)
        console.note(
            Text("short.why.order", {"sid": sid, "id": cluster.server_id(sid)})
        )
    if not reason.chain:
        return
    console.origin_ms = reason.chain[0].record.at_ms
    rows: list[Row] = []
    summary = Summary(rows.append)
    for step in reason.chain:
        # A signal's row gives the role that the server had before the signal.
        is_signal = isinstance(step.record.event, NodeEnded | NodePaused)
        number = step.number - 1 if is_signal else step.number
        summary.add(step.line, timeline.at(number))
    summary.flush()
    if rows:
        console.gap()
        console.note(Text("short.why.chain"))
    size = 1 + max((len(row.nodes) for row in rows), default=0)  # no wider than needed
    for row in rows:
        console.narrate_row(row.line, row.nodes, size)


def _show_reason(reason: Reason, console: Console) -> None:
    _show_answer(reason, reason.state, console)
    console.gap()
    if reason.votes:
        all_heard = all(row.heard for row in reason.votes)
        console.note(Text("why.votes" if all_heard else "why.votes.some-unheard"))
        console.table([_vote_cells(row) for row in reason.votes])
        console.gap()
    if reason.tally is not None:
        console.field("vote-count", reason.tally)
    for rule in reason.rules:
        if reason.grounds.by_code:
            console.print(rule)
        else:
            console.field("rule", rule)
    steps = _steps_to_show(reason.chain, console)
    if steps:
        console.gap()
        console.note(Text("why.chain"))
        console.origin_ms = steps[0].record.at_ms
    for step in steps:
        source = "" if console.summarizes else step.record.src
        console.narrate(step.line, tag=f"e{step.number}", src=source)


def _steps_to_show(chain: Sequence[ChainStep], console: Console) -> list[ChainStep]:
    """Return the steps that the verbosity level shows, plus the first and last."""
    if console.level != STORY or len(chain) < 2:
        return list(chain)
    first, *middle_steps, last = chain
    return [first, *(step for step in middle_steps if step.line.level == STORY), last]


def _comparison_rows(votes: Sequence[CastVote]) -> list[dict[str, Content]]:
    """Return what the election compared: each server's own data, and its vote."""
    columns = ["voter", "own-epoch", "own-zxid", "votes-for"]
    if len({row.vote.round for row in votes}) > 1:
        columns.append("round")
    if not all(row.heard for row in votes):
        columns.append("heard")
    rows = []
    for row in votes:
        cells = _vote_cells(row)
        cells["own-epoch"] = str(row.own.epoch) if row.own else "-"
        cells["own-zxid"] = show(row.own.zxid) if row.own else "-"
        rows.append({column: cells[column] for column in columns})
    return rows


def _vote_cells(row: CastVote) -> dict[str, Content]:
    return {
        "voter": f"n{row.voter}",
        "votes-for": f"n{row.vote.leader}",
        "epoch": str(row.vote.epoch),
        "zxid": show(row.vote.zxid),
        "round": str(row.vote.round),
        "heard": Text("why.heard" if row.heard else "why.unheard"),
    }


def document(reason: Reason, lang: str, lab: str = "") -> dict[str, Any]:
    """Return one explanation as JSON."""

    def translate(message: Text | None) -> str | None:
        return text(message, lang, lab) if message else None

    return {
        "node": reason.sid,
        "event": reason.number or None,
        "state": translate(reason.state),
        "votes": [
            {
                "voter": row.voter,
                "leader": row.vote.candidate,
                "epoch": row.vote.epoch,
                "zxid": show(row.vote.zxid),
                "round": row.vote.round,
                "heard": row.heard,
            }
            for row in reason.votes
        ],
        "count": translate(reason.tally),
        "rules": [translate(rule) for rule in reason.rules],
        "chain": [_step_to_json(step, lang) for step in reason.chain],
        "failures": [translate(failure) for failure in reason.failures],
        "waiting": translate(reason.waiting),
        "repair": translate(reason.repair),
    }


def _step_to_json(step: ChainStep, lang: str) -> dict[str, Any]:
    return {
        "event": step.number,
        "id": step.record.id,
        "kind": type(step.record.event).__name__,
        "node": step.record.node,
        "client": step.line.client or None,
        "at_ms": step.record.at_ms,
        "src": step.record.src,
        "what": text(step.line.what, lang),
        "why": text(step.line.why, lang) if step.line.why else None,
    }
