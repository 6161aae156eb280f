"""Explains a failing run of an election: the property, the line and the votes."""

from collections.abc import Iterator

from labctl.assignments.election.properties import (
    ERROR,
    OLDER_HISTORY,
    Election,
    decision_in,
    violation_in,
)
from labctl.assignments.election.scenarios import Scenario
from labctl.assignments.election.trial import LEFT_OUT, NO_LEADER, ElectionRun
from labctl.assignments.report import Failure, Messages
from labctl.assignments.rules.lesson import steps_of
from labctl.assignments.rules.trial import SEED
from labctl.events.ballots import Ballot
from labctl.i18n.text import CATALOG, Text
from labctl.narration.student_election import failure_text, vote_text
from labctl.usercode.election import method_lines
from labctl.usercode.source import Source
from node import events
from node.service_events import ElectionCodeFailed, ElectionCodePrinted
from node.zxid import show

_MESSAGES_MAX = 10  # of one server
_PRINTED_MAX = 10


def lesson(source: Source, scenario: Scenario, run: ElectionRun) -> Failure:
    """Return the explanation of a failing run."""
    harm = run.trial.harm
    assert harm is not None
    election = run.elections[harm.nodes[0]]
    if harm.kind not in (NO_LEADER, LEFT_OUT) and (violation := violation_in(election)):
        failure = _mistake(*violation, election)
    else:
        failure = _outage(source, run)
    hint = f"election.hint.{failure.kind}"
    hints = (Text(key) for key in (f"{hint}.{scenario.stage}", hint) if key in CATALOG)
    up, *steps = steps_of(run.trial)
    if scenario.nodes:
        own = tuple(map(int, scenario.nodes.split(",")))
        up = up._replace(remark=Text("election.mixed", {"own": own, "then": up.remark}))
    return failure._replace(
        steps=(up, *steps),
        hint=failure.hint or next(hints, None),
        commands=run.trial.commands,
        seed=SEED,
        election_nodes=scenario.nodes,
    )


def _mistake(kind: str, record: events.Record, election: Election) -> Failure:
    """Explain a wrong decision, a flood or an exception."""
    event = record.event
    before = election[: election.index(record) + 1]
    params = {"sid": record.node, **event._asdict()}
    hint = outcome = None
    if isinstance(event, ElectionCodeFailed):
        line = event.line
        params["why"] = failure_text(event)
        if kind == ERROR and event.kind == "decided-twice":
            hint = Text("election.hint.decided-twice")
    else:
        line = _line_of(record)
        params["have"] = len(event.votes)
        outcome = _outcome(kind, election, params)
    return Failure(
        kind,
        Text(f"election.broken.{kind}", params),
        line=line,
        hint=hint,
        setting=outcome,
        messages=tuple(_messages(before)),
        printed=_printed(before),
    )


def _outcome(kind: str, election: Election, params: dict[str, object]) -> Text:
    """Say what Zab made of a wrong decision in this run."""
    has_served = any(isinstance(r.event, events.ServingClients) for r in election)
    rule = "election.zab.history" if kind == OLDER_HISTORY else "election.zab.majority"
    key = "election.zab.served" if has_served else "election.zab.prevented"
    return Text(key, {**params, "rule": Text(rule)})


def _outage(source: Source, run: ElectionRun) -> Failure:
    """Explain servers that do not serve, by one of them and one of its peers."""
    harm = run.trial.harm
    assert harm is not None
    waiting = run.elections[harm.nodes[0]]
    leaders = [sid for sid, _ in run.trial.played[-1].leaders]
    peers = [e for e in run.elections.values() if e is not waiting]
    # Of the two, at least one should run the student's code.
    peer = max(
        peers,
        key=lambda e: (
            _runs_code(e) != _runs_code(waiting),
            e[0].node in leaders,
            e[0].node in harm.nodes,
            e[0].node,
        ),
    )
    own = waiting if _runs_code(waiting) else peer
    decision = decision_in(own) if own[0].node in harm.nodes else None
    futile = {"count": len(run.futile)}
    return Failure(
        harm.kind,
        Text(f"election.broken.{harm.kind}", {"nodes": harm.nodes}),
        line=_line_of(decision) if decision else method_lines(source)["on_vote"],
        messages=(*_messages(waiting), *_messages(peer)),
        printed=_printed(own),
        hint=Text("election.hint.futile", futile) if run.futile else None,
    )


def _runs_code(election: Election) -> bool:
    return bool(election[0].event.code)


def _line_of(record: events.Record) -> int:
    return int(record.src.rpartition(":")[2])


def _printed(election: Election) -> tuple[str, ...]:
    lines = [r.event.text for r in election if isinstance(r.event, ElectionCodePrinted)]
    return tuple(lines[-_PRINTED_MAX:])


def _messages(election: Election) -> Iterator[Messages]:
    """Yield what a server sent, received and decided, unless its start failed."""
    start = election[0].event
    if not isinstance(start, events.ElectionStarted):
        return
    # Equal messages share a line: (key, sender, vote) -> the peer of each message
    peers: dict[tuple[str, int, Ballot], list[int]] = {}
    for record in election:
        match event := record.event:
            case events.NotificationSent():
                key, sender, peer = "election.sent", record.node, event.to
            case events.NotificationReceived():
                key, sender, peer = "election.received", event.sender, event.sender
            case events.ElectionDecided():
                key, sender, peer = "election.decided", record.node, event.leader
            case _:
                continue
        vote = Ballot(
            event.leader, event.peer_epoch, event.zxid, event.round, event.state
        )
        peers.setdefault((key, sender, vote), []).append(peer)
    decision = decision_in(election)
    took_ms = decision.event.took_ms if decision else 0
    lines = []
    for (key, _, vote), sids in peers.items():
        params = {"nodes": frozenset(sids), "vote": vote_text(vote), "ms": took_ms}
        line = Text(key, params)
        if (count := max(map(sids.count, sids))) > 1:
            line = Text("election.repeated", {"line": line, "count": count})
        lines.append(line)
    if len(lines) > _MESSAGES_MAX:
        lines[:-_MESSAGES_MAX] = [Text("as-is", {"text": "…"})]
    own = {"sid": start.leader, "epoch": start.peer_epoch, "zxid": show(start.zxid)}
    heading = Text("election.yours" if start.code else "election.ours", own)
    yield Messages(heading, tuple(lines) or (Text("election.silence"),))
