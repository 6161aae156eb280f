"""Prints an exercise for the student: steps, scores, and the evidence for each."""

import os
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from labctl.classroom.attempts.attempt import (
    Attempt,
    has_lab,
    hints_taken,
    is_finished,
    needs_retry_after_upgrade,
    unanswered,
)
from labctl.classroom.attempts.obstacles import Obstacle
from labctl.classroom.exercises.exercise import (
    Bilingual,
    Exercise,
    Question,
    Step,
    Variables,
    split_command,
)
from labctl.classroom.journal import LogChange, LogRead, RunJudged
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import PREDICTION, Marks, replay_states
from labctl.classroom.scoring.moments import Moment
from labctl.classroom.scoring.plan import Command
from labctl.console.console import Console
from labctl.events.cluster_state import ClusterState
from labctl.execution.recorded import shell_invocation
from labctl.i18n.quoting import join_command, lab_option
from labctl.i18n.text import CATALOG, Text, text_or_literal
from labctl.narration.narrator.narrate import narrate
from node.events import Record

SYMBOLS = {True: "✓", False: "✗", None: "·"}
_LOG_STATES = ("looking", "following", "leading", "observing")
_SYNC_MODES = ("diff", "snap", "trunc")
_EVIDENCE_SHOWN_MAX = 3  # events per mark
_CLOSING_LINES_MAX = 8  # the points, what to do next, and the shell's prompt


class Evidence(NamedTuple):
    """An event cited as evidence for a score: its label (e12) and description."""

    name: str
    words: str


def print_text(
    console: Console, text: Bilingual, variables: Variables, key: str = "ex.text"
) -> None:
    """Print a bilingual text of the exercise, line by line."""
    for line in text.render(console.lang, variables).splitlines():
        console.print(Text(key, {"text": line}))


def print_commands(console: Console, key: str, lines: Sequence[str]) -> None:
    """Print one command per line; the text `key` introduces the first."""
    for index, command in enumerate(lines):
        message = Text("ex.do.more" if index else key, {"command": command})
        console.print(message)


def show_step(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    """Print a step: what it is about, what to predict, what to type."""
    show_title(attempt.exercise, console, step)
    print_text(console, step.say, variables)
    if step.puzzle and step.puzzle.bug:
        for line in (f"- {step.puzzle.bug.correct}", f"+ {step.puzzle.bug.planted}"):
            console.print(Text("ex.text", {"text": line}))
    if step.is_exhibit:
        console.print(Text("ex.look.first"))
    for question in unanswered(attempt, step):
        show_question(step, question, variables, console)
    show_task(attempt, step, variables, console)


def show_task(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    """Print the commands that the student should type in this step, or its goal."""
    uses_earlier_lab = step.needs_lab and not (step.starts_lab or step.puzzle)
    if uses_earlier_lab and not (
        is_finished(attempt.journal) or has_lab(attempt, console)
    ):
        show_obstacle(attempt, Obstacle(Text("blocked.no-lab")), console)
        return
    if needs_retry_after_upgrade(attempt, console):
        show_obstacle(attempt, Obstacle(Text("blocked.upgraded")), console)
        return
    if step.limit:
        print_text(console, step.limit, variables, "ex.limit")
    if step.is_goal:
        for message in goal_of(attempt, step, variables, console.lang):
            console.print(message)
    else:
        lines = commands(attempt.exercise, step, variables, attempt.lab)
        print_commands(console, "ex.do" if step.questions else "ex.do.now", lines)
    if step.puzzle:
        console.print(Text("level.how"))
    else:
        console.print(Text("ex.then", {"hint": hint_offer(attempt, step)}))


def goal_of(
    attempt: Attempt, step: Step, variables: Variables, lang: str
) -> Iterator[Text]:
    """Yield a goal's conditions and allowed moves, once they give no answer away."""
    if unanswered(attempt, step):
        yield Text("ex.goal.later")
        return
    for check in step.checks:
        for line in check.say.render(lang, variables).splitlines():
            yield Text("level.goal", {"text": line})
    if step.puzzle is None:
        yield Text("ex.goal.new-lab" if step.starts_lab else "ex.goal.free")
        return
    for name in step.puzzle.moves:
        params = {"command": Text(f"level.command.{name}")}
        if limit := step.puzzle.limits.get(name):
            yield Text("level.move.limited", {**params, "limit": limit})
        else:
            yield Text("level.move", params)


def show_obstacle(attempt: Attempt, obstacle: Obstacle, console: Console) -> None:
    """Print what blocks the step, and how to proceed."""
    console.print(Text("ex.blocked", {"cause": obstacle.cause}))
    if obstacle.is_on_track and not obstacle.repair:
        return
    if obstacle.left_with:
        console.print(Text("ex.left-scenario", mismatch_params(obstacle)))
    print_commands(console, "ex.repair", repair_commands(attempt, obstacle))
    if not attempt.exercise.tracks:
        console.print(Text("ex.or-retry" if obstacle.repair else "ex.retry.means"))


def mismatch_params(obstacle: Obstacle) -> dict[str, object]:
    """Return the text parameters that say where the student left the scenario."""
    key = "ex.mismatch.earlier" if obstacle.left_in_step else "ex.mismatch"
    params = {"command": obstacle.left_with, "number": obstacle.left_in_step}
    return {"mismatch": Text(key, params)}


def repair_commands(attempt: Attempt, obstacle: Obstacle) -> list[str]:
    """Return the commands that unblock a step, with this student's variables."""
    lines = [for_lab(attempt.exercise, args, attempt.lab) for args in obstacle.repair]
    return lines or ["labctl ex retry --yes"]


def hint_offer(attempt: Attempt, step: Step) -> Text:
    """Return the text that offers `ex check`, and `ex hint` if a hint remains."""
    hint_count = hints_taken(attempt)
    if hint_count >= len(step.hints) or is_finished(attempt.journal):
        return Text("as-is", {"text": "labctl ex check"})
    cost = step.hints[hint_count].cost
    return Text("ex.offer", {"cost": f"{cost:g}"}) if cost else Text("ex.offer.free")


def show_title(exercise: Exercise, console: Console, step: Step | None = None) -> None:
    """Print the exercise's title and the step's number."""
    params = heading_params(exercise, console.lang)
    if step is not None:
        params["number"] = [other.id for other in exercise.steps].index(step.id) + 1
    console.print(Text("ex.head.step" if step else "ex.head", params))


def heading_params(exercise: Exercise, lang: str) -> dict[str, object]:
    """Return the text parameters that introduce an exercise."""
    return {
        "id": exercise.public_name,
        "title": exercise.title.render(lang, {}),
        "level": exercise.level,
        "minutes": exercise.minutes,
        "steps": len(exercise.steps),
    }


def show_question(
    step: Step, question: Question, variables: Variables, console: Console
) -> None:
    """Print a question, and how to answer it."""
    print_question(question, variables, console)
    console.print(Text("ex.answer", {"form": answer_command(step, question)}))


def print_question(question: Question, variables: Variables, console: Console) -> None:
    """Print a question with its options."""
    prompt = question.ask.render(console.lang, variables)
    console.print(Text("ex.ask", {"ask": prompt}))
    for number, option in enumerate(question.names, start=1):
        option_text = option.render(console.lang, variables)
        console.print(Text("ex.option", {"number": number, "option": option_text}))


def answer_command(step: Step, question: Question) -> str:
    """Return the command that answers a question, with N in place of the answer."""
    example = {"nodes": "N,N", "order": "N,N,N", "text": '"…"'}.get(question.kind, "N")
    name = f" --question {question.id}" if len(step.questions) > 1 else ""
    return f"labctl ex predict {example}{name}"


def commands(
    exercise: Exercise, step: Step, variables: Variables, lab: str
) -> list[str]:
    """Return the step's commands as this student types them."""
    return [for_lab(exercise, split_command(line, variables), lab) for line in step.do]


def for_lab(exercise: Exercise, command: Command, lab: str) -> str:
    """Return an exercise's command with the options needed for this lab.

    `up` defaults to containers when Docker is available, so an exercise may opt out.
    """
    if command[0] != "labctl":
        return join_command(command)
    default_runtime = os.environ.get("LABCTL_RUNTIME") or "docker"
    is_up = shell_invocation(command).name == "up"
    if is_up and not {default_runtime, "docker"} & set(exercise.runtimes):
        command = [*command, "--runtime", "process"]
    return join_command(command) + lab_option(lab)


def show_marks(
    lines: Sequence[Mark],
    marks: Marks,
    evidence: Mapping[str, Evidence],
    console: Console,
    moments: Mapping[str, Moment] | None = None,
) -> None:
    """Print each scored item with the prediction, the outcome and the reason."""
    for mark in lines:
        console.print(_headline(mark, marks.variables, console))
        for message in outcome(mark, console.lang, marks.variables):
            console.print(message)
        if mark.reply is not None:
            print_text(console, mark.reply, marks.variables, "ex.reply")
        for item in described(mark.evidence[:_EVIDENCE_SHOWN_MAX], evidence):
            console.print(Text("ex.evidence", item._asdict()))
        if moments and (moment := moments.get(mark.id)):
            if moment.no_match:
                console.print(Text("moment.never", {"event": moment.name}))
            console.print(Text("moment.see", {"command": moment.command}))
        if mark.rerun:
            console.print(Text("rerun.mark", {"words": rerun_comparison(mark)}))
        if mark.rule is not None and mark.passed is not None:
            rule = mark.rule.render(console.lang, marks.variables)
            console.print(Text("ex.rule", {"rule": rule}))


def repeat_predictions(lines: Sequence[Mark], marks: Marks, console: Console) -> None:
    """Print the verdicts on predictions again if they will scroll off the terminal."""
    height = console.pipe.lines_written + _CLOSING_LINES_MAX
    predictions = [mark for mark in lines if mark.kind == PREDICTION]
    if not (predictions and console.out.is_terminal and height > console.out.height):
        return
    console.print(Text("ex.recap"))
    for mark in predictions:
        console.print(_headline(mark, marks.variables, console))
        for message in outcome(mark, console.lang, marks.variables):
            console.print(message)


def _headline(mark: Mark, variables: Variables, console: Console) -> Text:
    title = mark.title.render(console.lang, variables)
    key = "ex.unreached" if mark.passed is None else "ex.mark"
    points = f"{points_of(mark):3}"
    return Text(key, {"sign": SYMBOLS[mark.passed], "title": title, "points": points})


def points_of(mark: Mark) -> str:
    """Return an item's points, such as 1/2; "" if it carries none."""
    return f"{mark.score:g}/{mark.max_score:g}" if mark.max_score else ""


def outcome(mark: Mark, lang: str, variables: Variables) -> Iterator[Text]:
    """Yield the prediction and the actual outcome; nothing for a check."""
    params = {
        "said": mark.shown(mark.predicted, lang, variables),
        "true": mark.shown(mark.correct_answer, lang, variables),
    }
    if mark.timing:
        yield Text(f"ex.said.{mark.timing}", params)
    if mark.correct_answer and mark.predicted:
        yield Text("ex.was", params)
    if mark.passed is False and mark.score:
        yield Text("ex.wrong-scores")


def rerun_comparison(mark: Mark) -> Text:
    """Return an item's result in the submitted recording and in the rerun."""
    scores = {"recorded": mark.recorded, "rerun": mark.rerun}
    params = {name: Text(f"rerun.{word}") for name, word in scores.items()}
    return Text("rerun.words", params)


def show_total(marks: Marks, console: Console) -> None:
    """Print the points of the whole exercise so far."""
    params: dict[str, object] = {
        "score": f"{marks.score:g}",
        "most": f"{marks.max_score:g}",
        "percent": f"{marks.percent:g}",
        "hints": f"{marks.hints:g}",
    }
    console.print(Text("ex.sum.hints" if marks.hints else "ex.sum", params))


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
    event = record.event
    if isinstance(event, LogChange):
        return console.text(_describe_log_change(event))
    if isinstance(event, LogRead | RunJudged):
        return console.text(Text(f"ex.event.{type(event).__name__}", event._asdict()))
    line = narrate(cluster, record)
    if line is None:
        return ""
    prefix = f"{line.who} " if line.who else ""
    return prefix + console.text(_append_reason(line.what, line.why))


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
