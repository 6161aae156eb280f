"""Explains a failing run of an election: the property, the line and the votes."""

from itertools import chain
from typing import TypeVar

from labctl.base.i18n.text import CATALOG, Text
from labctl.base.usercode.election import method_lines
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.election.messages import messages_of
from labctl.classroom.assignments.election.properties import (
    OLDER_HISTORY,
    Election,
    decision_in,
    violation_in,
)
from labctl.classroom.assignments.election.trial import RUNS, ElectionRun
from labctl.classroom.assignments.report import Failure
from labctl.classroom.assignments.staged.lab import ERROR, LEFT_OUT, NO_LEADER
from labctl.classroom.assignments.staged.scenario import Scenario
from labctl.core.events.states import LEADING
from labctl.core.narration.student_election import failure_text
from node.events import events
from node.events.fault_events import MessageLost
from node.events.service_events import ElectionCodeFailed, ElectionCodePrinted

Event = TypeVar("Event")

_PRINTED_MAX = 10
_SERVERS_MAX = 3  # whose votes are listed
_LOST_VOTES_HINT = Text("election.hint.lost")


def lesson(source: Source, scenario: Scenario, run: ElectionRun) -> Failure:
    """Return the explanation of a failing run, by a shorter one."""
    run = RUNS.shrink(source, scenario, run)
    harm = run.trial.harm
    assert harm is not None
    election = run.elections[harm.nodes[0]]
    if harm.kind not in (NO_LEADER, LEFT_OUT) and (violation := violation_in(election)):
        failure = _mistake(*violation, election)
        failure = failure._replace(step=len(run.trial.played), sid=harm.nodes[0])
    else:
        failure = _outage(source, run)
    hint = f"election.hint.{failure.kind}"
    hints = (Text(key) for key in (f"{hint}.{scenario.stage}", hint) if key in CATALOG)
    failure = failure._replace(hint=failure.hint or next(hints, None))
    return RUNS.with_run(failure, scenario, run.trial)


def _mistake(kind: str, record: events.Record, election: Election) -> Failure:
    """Explain a wrong vote or decision, a flood or an exception."""
    event = record.event
    before = election[: election.index(record) + 1]
    params = {"sid": record.node, **event._asdict()}
    hint = outcome = None
    if isinstance(event, ElectionCodeFailed):
        line = event.line
        params["why"] = failure_text(event)
        if kind == ERROR and event.kind == "decided-twice":
            hint = Text("election.hint.decided-twice")
    elif isinstance(event, events.VoteChanged):
        line = _line_of(record)
        outcome = Text("election.zab.vote", {"rule": Text("election.zab.history")})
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
        messages=tuple(messages_of(before)),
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
    hint = _outage_hint(run, waiting, peer)
    method = "on_timer" if hint == _LOST_VOTES_HINT else "on_vote"
    sids = list(dict.fromkeys((waiting[0].node, peer[0].node, *harm.nodes)))
    shown = [run.elections[sid] for sid in sids[:_SERVERS_MAX]]
    return Failure(
        harm.kind,
        Text(f"election.broken.{harm.kind}", {"nodes": harm.nodes}),
        line=_line_of(decision) if decision else method_lines(source)[method],
        messages=tuple(chain(*map(messages_of, shown))),
        printed=_printed(own),
        hint=hint,
        # The last command is the wait. A timer that is missing calls nothing.
        step=0 if method == "on_timer" else len(run.trial.played) - 1,
    )


def _outage_hint(run: ElectionRun, waiting: Election, peer: Election) -> Text | None:
    """Return a hint if the two servers' messages show what is missing."""
    params = {"sid": waiting[0].node, "count": len(run.futile)}
    states = {vote.state for vote in _events(waiting, events.NotificationReceived)}
    has_leader = bool(run.trial.played[-1].leaders)
    rounds = {_last_round(waiting), _last_round(peer)} - {None}
    if has_leader and LEADING in states and _runs_code(waiting) and not run.futile:
        return Text("election.hint.join", params)
    if dead := {record.event.leader for record in run.futile} - {*run.elections}:
        return Text("election.hint.dead", {"nodes": tuple(dead)})
    is_undecided = not (decision_in(waiting) and decision_in(peer))
    if not has_leader and is_undecided and len(rounds) > 1:
        return Text("election.hint.rounds")
    if run.futile:
        return Text("election.hint.futile", params)
    if any(_events(election, MessageLost) for election in run.elections.values()):
        return _LOST_VOTES_HINT
    return None


def _last_round(election: Election) -> int | None:
    sent = _events(election, events.NotificationSent)
    return sent[-1].round if sent else None


def _events(election: Election, kind: type[Event]) -> list[Event]:
    return [record.event for record in election if isinstance(record.event, kind)]


def _runs_code(election: Election) -> bool:
    return bool(election[0].event.code)


def _line_of(record: events.Record) -> int:
    return int(record.src.rpartition(":")[2])


def _printed(election: Election) -> tuple[str, ...]:
    lines = [event.text for event in _events(election, ElectionCodePrinted)]
    return tuple(lines[-_PRINTED_MAX:])
