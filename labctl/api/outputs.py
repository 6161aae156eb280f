"""Builds the API's typed results, in the host process.

They hold plain values and finished sentences only, because the calling program
unpickles them without importing `node`.
"""

from collections.abc import Sequence

from labctl.api.account import Account, Row
from labctl.base.console.line import STORY, Action, Line
from labctl.base.console.results import Status
from labctl.base.console.values import Change, Event, Explanation, Output
from labctl.base.i18n.text import Text, text
from labctl.cli.reports.why import WhyReport
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.narration.client_timeline import Subject, steps, story_after_start
from labctl.core.narration.omissions import omissions
from labctl.core.narration.story_rows import ENSEMBLE_EVENTS, story_line
from labctl.core.narration.timeline import Timeline
from node.events import fault_events
from node.events.events import Record

NarratedLine = tuple[Line, Record | None]  # the lab narrates its own actions directly

_KIND_BY_ACTION: dict[object, str] = {  # the event that the lab records for an action
    Action.KILL: "NodeEnded",
    Action.STOP: "NodeEnded",
    Action.MARK_DOWN: "NodeEnded",
    Action.PAUSE: "NodePaused",
    Action.RESUME: "NodeResumed",
    Action.ADD: "NodeAdded",
    Action.SET_FAULT: "FaultSet",
    Action.HEAL_FAULT: "FaultHealed",
}
_FAULT_EVENTS = (*ENSEMBLE_EVENTS, fault_events.RequestLost, fault_events.ReplyLost)


def account_of(timeline: Timeline, lang: str) -> Account:
    """Return the lines of `why clients`, and the faults before the first client."""
    story, harms = story_after_start(timeline)
    return Account(
        [_row_of(story_line(step.line), lang) for step in steps(timeline, story)],
        [text(harm.text, lang) for harm in harms],
        [text(omission, lang) for omission in omissions(timeline, Subject())],
    )


def _row_of(line: Line, lang: str) -> Row:
    who = "@".join(filter(None, (line.client, line.who)))
    reason = f" ({text(line.why, lang)})" if line.why else ""
    is_fault = isinstance(line.event, _FAULT_EVENTS)
    if isinstance(line.event, ProgramChanged):
        is_fault = line.event.state != "started"
    return Row(line.at_ms, who, text(line.what, lang) + reason, is_fault)


def change_of(
    output: Output, lines: Sequence[NarratedLine], status: Status | None, lang: str
) -> Change:
    """Add a command's events, and the status after it, to its output."""
    events = tuple(
        _event_of(line, record, lang)
        for line, record in lines
        if line.is_shown_at(STORY) and not line.bare
    )
    return Change(
        **vars(output),
        leader=status.leader if status else None,
        epoch=status.epoch if status else None,
        events=events,
        reasons=tuple(dict.fromkeys(event.why for event in events if event.why)),
        status=status,
    )


def explanation_of(output: Output, report: WhyReport, lang: str) -> Explanation:
    """Add the parts of the answer to the output of `why`."""
    sentences = []
    for reason in report.reasons:
        sentences += [reason.state, reason.waiting, reason.tally]
        sentences += [*reason.rules, *reason.failures]
    sentences += report.remarks
    reasons = [text(sentence, lang).strip() for sentence in sentences if sentence]
    # The chains of several nodes share their first steps.
    steps = {step.number: step for reason in report.reasons for step in reason.chain}
    repairs = [reason.repair for reason in report.reasons if reason.repair]
    return Explanation(
        **vars(output),
        leader=report.leader.sid if report.leader else None,
        epoch=report.leader.epoch if report.leader else None,
        events=tuple(
            _event_of(steps[number].line, steps[number].record, lang)
            for number in sorted(steps)
        ),
        reasons=tuple(dict.fromkeys(reasons)),
        repair=text(_without_purpose(repairs[0]), lang) if repairs else None,
    )


def _event_of(line: Line, record: Record | None, lang: str) -> Event:
    if record:
        kind = type(record.event).__name__
    else:
        kind = _KIND_BY_ACTION.get(line.event, "Note")
    return Event(
        kind=kind,
        node=line.node,
        at_ms=line.at_ms,
        what=text(line.what, lang),
        why=text(line.why, lang) if line.why else None,
        data=record.event._asdict() if record else {},
    )


def _without_purpose(repair: Text) -> Text:
    """Return only the commands of a repair that is made of them."""
    commands = repair.params.get("commands")
    return commands if isinstance(commands, Text) else repair
