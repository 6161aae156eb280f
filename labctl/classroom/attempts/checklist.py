"""Prints scored items as a checklist, with the reasons and the evidence for each."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from labctl.base.console import theme
from labctl.base.console.console import Console
from labctl.base.console.content import Styled
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import CATALOG, Text, text_or_literal
from labctl.classroom.attempts.feedback import print_text
from labctl.classroom.exercises.exercise import (
    Question,
    Variables,
)
from labctl.classroom.journal import LogChange, LogRead, RunJudged
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import ON_TIME, Marks, replay_states
from labctl.core.events.cluster_state import ClusterState
from node.events.events import Record

if TYPE_CHECKING:  # an open step needs neither the pictures nor the narrator
    from labctl.classroom.scoring.moments import Moment

SYMBOLS = {True: "✓", False: "✗", None: "·"}
_LOG_STATES = ("looking", "following", "leading", "observing")
_SYNC_MODES = ("diff", "snap", "trunc")
_EVIDENCE_SHOWN_MAX = 3  # events per mark


class Evidence(NamedTuple):
    """An event cited as evidence for a score: its label (e12) and description."""

    name: str
    words: str


def show_marks(
    lines: Sequence[Mark],
    marks: Marks,
    evidence: Mapping[str, Evidence],
    console: Console,
    moments: Mapping[str, "Moment"] | None = None,
) -> None:
    """Print a checklist of scored items, with the reasons for those that lost."""
    console.gap()
    for mark in lines:
        title = mark.title.render(console.lang, marks.variables)
        if mark.passed is None:
            pending = Text("ex.unreached", {"title": title})
            console.item(theme.Mark.PENDING, pending, points_of(mark))
        elif mark.passed and mark.score < mark.max_score:
            console.item(theme.Mark.WARNING, title, points_of(mark))
        else:
            console.item(theme.Mark.of(mark.passed), title, points_of(mark))
        has_all_points = mark.passed and mark.score == mark.max_score
        if console.is_verbose or not has_all_points:
            with console.indented():
                _show_reasons(mark, marks.variables, evidence, console)
                if moments and mark.id in moments:
                    _show_moment(moments[mark.id], console)
        elif mark.reply:  # it explains a harmless side effect
            with console.indented():
                print_text(console, mark.reply, marks.variables)


def _show_reasons(
    mark: Mark, variables: Variables, evidence: Mapping[str, Evidence], console: Console
) -> None:
    for message in outcome(mark, console.lang, variables):
        console.print(message)
    if mark.reply is not None:
        print_text(console, mark.reply, variables)
    if mark.rerun:
        console.print(rerun_comparison(mark))
    is_verbose = console.is_verbose
    if is_verbose or not mark.question:  # else the answer says what happened
        for name, words in described(mark.evidence[:_EVIDENCE_SHOWN_MAX], evidence):
            number = Styled(f"{name} " if name and is_verbose else "", theme.NOTE)
            console.field("event", [number, words])
    if mark.rule is not None and mark.passed is not None:
        console.field("rule", mark.rule.render(console.lang, variables).strip())


def _show_moment(moment: "Moment", console: Console) -> None:
    if moment.no_match and console.is_verbose:
        console.print(Text("moment.never", {"event": moment.name}))
    console.field("picture", Styled(moment.command, COMMAND))


def points_of(mark: Mark) -> str:
    """Return an item's points, such as 1/2; "" if it carries none."""
    return f"{mark.score:g}/{mark.max_score:g}" if mark.max_score else ""


def answer_text(
    question: Question | None, answer: str, lang: str, variables: Variables
) -> Text | str:
    """Return an answer as a part of a sentence: servers by name, words in quotes."""
    if question is None or question.kind == "number":
        return answer
    shown = question.shown(answer, lang, variables)
    is_server = question.kind in ("node", "nodes")
    return shown if is_server else Text("ex.quoted", {"answer": shown})


def outcome(mark: Mark, lang: str, variables: Variables) -> Iterator[Text]:
    """Yield the prediction and the actual outcome; nothing for a check."""
    params = {
        "said": answer_text(mark.question, mark.predicted, lang, variables),
        "true": answer_text(mark.question, mark.correct_answer, lang, variables),
    }
    is_decided = mark.correct_answer and mark.predicted
    if is_decided and mark.timing == ON_TIME:
        yield Text("ex.said.and-was", params)
    elif mark.timing:
        yield Text(f"ex.said.{mark.timing}", params)
        if is_decided:
            yield Text("ex.was", params)
    if mark.passed is False and mark.score:
        yield Text("ex.wrong-scores")


def rerun_comparison(mark: Mark) -> Text:
    """Return an item's result in the submitted recording and in the rerun."""
    scores = {"recorded": mark.recorded, "rerun": mark.rerun}
    params = {name: Text(f"rerun.{word}") for name, word in scores.items()}
    return Text("rerun.words", params)


def total_of(marks: Marks) -> Text:
    """Return the points of the whole exercise so far."""
    params: dict[str, object] = {
        "score": f"{marks.score:g}",
        "most": f"{marks.max_score:g}",
        "percent": f"{marks.percent:g}",
        "hints": f"{marks.hints:g}",
    }
    return Text("ex.sum.hints" if marks.hints else "ex.sum", params)


def show_total(marks: Marks, console: Console) -> None:
    """Print the points of the whole exercise so far."""
    console.print(Text("ex.sum.so-far", {"total": total_of(marks)}))


def evidence_of(
    marks: Sequence[Mark],
    records: Sequence[Record],
    numbers: Mapping[str, int],
    console: Console,
) -> dict[str, Evidence]:
    """Return the narration of the events cited as evidence for the scores."""
    cited_ids = {name for mark in marks for name in mark.evidence}
    evidence: dict[str, Evidence] = {}
    for cluster, record, _ in replay_states(records):
        if record.id in cited_ids:
            name = f"e{numbers[record.id]}" if record.id in numbers else ""
            description = _describe_event(cluster, record, console)
            evidence[record.id] = Evidence(name, description)
    return evidence


def described(ids: Sequence[str], evidence: Mapping[str, Evidence]) -> list[Evidence]:
    """Return the evidence for these event ids, without events that have no text."""
    return [item for item in map(evidence.get, ids) if item and item.words]


def _describe_event(cluster: ClusterState, record: Record, console: Console) -> str:
    from labctl.core.narration.narrator.narrate import narrate

    if finding := describe_finding(record.event):
        return console.text(finding)
    line = narrate(cluster, record)
    if line is None:
        return ""
    prefix = f"{line.who} " if line.who else ""
    return prefix + console.text(_append_reason(line.what, line.why))


def describe_finding(event: object) -> Text | None:
    """Describe what `ex reveal` has found; None for any other event."""
    if isinstance(event, LogChange):
        return _describe_log_change(event)
    if isinstance(event, LogRead | RunJudged):
        return Text(f"ex.event.{type(event).__name__}", event._asdict())
    return None


def _append_reason(what: Text, why: Text | None) -> Text:
    return Text("ex.event.why", {"what": what, "why": why}) if why else what


def _describe_log_change(event: LogChange) -> Text:
    if event.key in _LOG_STATES:
        change = Text(f"log.{event.key}")
    else:
        change = Text("ex.change.sync", {"mode": event.key.upper()})
    params = {"node": event.node, "line": event.line, "change": change}
    cause = _describe_cause(event.why) if event.why else None
    return _append_reason(Text("ex.event.LogChange", params), cause)


def _describe_cause(why: str) -> Text:
    """Return a cause's text, without the details that only the log can supply."""
    mode = why.removesuffix(".bare")
    if mode in _SYNC_MODES:
        return Text(f"logwhy.{mode}.bare")
    own = f"ex.because.{why}"
    return Text(own) if own in CATALOG else text_or_literal(f"logwhy.{why}", why)
