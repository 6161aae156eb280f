"""Evidence shown before a prediction: third-party logs, or a simulated run.

`labctl ex look` shows it without comment. `labctl ex reveal` explains it: the logs line
by line, the run through the checkers that verify the guarantees at every step. Only
revealing counts as an action, so a prediction must come before it.
"""

from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.theme import NOTE, Mark
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.quoting import requote
from labctl.base.i18n.text import Text
from labctl.base.system.inputs import read_text
from labctl.classroom.attempts import journaling
from labctl.classroom.attempts.feedback import (
    CHECK_COMMAND,
    answer_command,
    next_action,
    onward,
    suggest_onward,
)
from labctl.classroom.attempts.guidance import forfeiting
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.attempts.step_status import StepStatus, current_status
from labctl.classroom.exercises.exercise import (
    BugRun,
    Exercise,
    Step,
    Variables,
    fill,
    split_command,
)
from labctl.classroom.journal import LogChange, LogRead, RunJudged
from labctl.classroom.scoring.marking import replay_states
from labctl.core.events.lab_events import (
    BugHidden,
    GuaranteeBroken,
    LabOpened,
    QuorumRuleChanged,
    VerbGiven,
)
from labctl.core.lab import runs
from labctl.core.narration.narrator.narrate import narrate
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files
from node.events.client_events import ClientDid
from node.events.events import Record
from simulator.lab import EPOCH_MS


def show_exhibit(console: Console) -> None:
    """Print the step's raw logs, or its simulated run without the verdict."""
    status = _current_exhibit(console)
    print_exhibit(status, console)
    steps = [
        next_action(onward(answer_command(status.step, question), console), "predict")
        for question in status.unanswered[:1]
    ]
    console.suggest(*steps, next_action("labctl ex reveal", "reveal"))


def print_exhibit(status: StepStatus, console: Console) -> None:
    """Print the evidence itself."""
    active, step, variables = status.attempt, status.step, status.marks.variables
    for path in log_files(active.exercise, step, variables):
        console.heading(path.name)
        lines = read_text(path).splitlines()
        rows: list[dict[str, Content]] = [
            {"number": Styled(f"{number:>2}", NOTE), "line": line}
            for number, line in enumerate(lines, start=1)
        ]
        console.table(rows, headings=False)
    if step.simulated:
        parts = simulated(step.simulated[variables["bug"]], active.seed)
        path = active.folder / "run.jsonl.gz"
        runs.write(path, tuple(record for part in parts for record in part.records))
        _show_parts(parts, console)
        console.gap()
        console.note(Text("ex.look.replay", {"path": path}))


def reveal_exhibit(console: Console, *, sure: bool = False) -> None:
    """Reveal the evidence, unless the student wants to predict first."""
    with forfeiting(_current_exhibit(console).attempt, console, sure=sure):
        reveal(console)
    suggest_onward(CHECK_COMMAND, "check", console)


def reveal(console: Console) -> None:
    """Explain the step's logs or simulated run, and record that in the journal."""
    status = _current_exhibit(console)
    active, step, variables = status.attempt, status.step, status.marks.variables
    events = reveal_events(active.exercise, step, variables, active.seed)
    files = log_files(active.exercise, step, variables)
    if files:
        file_names = tuple(map(str, files))
        console.note(Text("ex.reveal.read", {"files": file_names}))
        entries = read_files(file_names)
        console.render(LogReport(entries, LineFilter(transitions=len(files) > 1)))
    for event in events:
        journaling.note(active, event)
        if isinstance(event, RunJudged):
            console.result(
                Mark.NONE, Text("ex.reveal.broken", {"verdict": event.verdict})
            )


def reveal_events(
    exercise: Exercise, step: Step, variables: Variables, seed: int
) -> list[Any]:
    """Return the journal events that describe the step's logs or run."""
    events: list[Any] = []
    if step.logs:
        files = log_files(exercise, step, variables)
        entries = read_files([str(path) for path in files])
        names = tuple(path.name for path in files)
        events.append(LogRead(step.id, names, len(entries), ""))
        for entry in entries:
            if entry.is_transition:
                reason = entry.why.key.partition(".")[2] if entry.why else ""
                number = entry.line.number
                events.append(LogChange(entry.node or 0, number, entry.key, reason, ""))
    if step.simulated:
        run = step.simulated[variables["bug"]]
        verdict = broken_guarantee(run, seed)
        if not verdict:
            raise LabError.of("stage.unbroken", NO_MATCH, bug=run.bug)
        events.append(RunJudged(step.id, run.breaks, verdict, ""))
    return events


def log_files(exercise: Exercise, step: Step, variables: Variables) -> list[Path]:
    """Return the paths of the step's logs for this student."""
    return [exercise.folder / fill(name, variables) for name in step.logs]


class RunPart(NamedTuple):
    """One command of a simulated run, and its outcome."""

    command: str
    records: tuple[Record, ...]


def simulated(run: BugRun, seed: int, *, hides_bug: bool = True) -> list[RunPart]:
    """Run the commands with the bug planted and the checkers off."""
    parts: list[RunPart] = []
    with ScriptedLab(seed, run.bug) as lab:
        for line in run.do:
            lab.try_run(split_command(line, {})[1:])
            record_count = sum(len(part.records) for part in parts)
            records = _hide_bug(lab.records) if hides_bug else lab.records
            parts.append(RunPart(line, tuple(records)[record_count:]))
    return parts


def _hide_bug(records: Sequence[Record]) -> Iterator[Record]:
    """Remove checker verdicts, and flag the run so narration hides the bug."""
    for record in records:
        if not isinstance(record.event, GuaranteeBroken | QuorumRuleChanged):
            yield record
        if isinstance(record.event, LabOpened):
            yield record._replace(id=f"{record.id}.hidden", event=BugHidden())


def broken_guarantee(run: BugRun, seed: int) -> str:
    """Return the guarantee that the checkers find broken, or ""."""
    with ScriptedLab(seed, run.bug, judged=True) as lab:
        for line in run.do:
            lab.try_run(split_command(line, {})[1:])
        cluster = lab.box.machine(lab.box.folder)
        return cluster.verdict() if cluster else ""


def _current_exhibit(console: Console) -> StepStatus:
    status = current_status(console)
    if not status.step.is_exhibit:
        raise LabError.of("ex.look.none", NO_MATCH)
    return status


def _show_parts(parts: Sequence[RunPart], console: Console) -> None:
    """Print the commands, their narration, and the clients' replies."""
    states = replay_states(record for part in parts for record in part.records)
    console.origin_ms = EPOCH_MS
    for part in parts:
        console.heading(f"$ {requote(part.command)}")
        for cluster, record, _ in islice(states, len(part.records)):
            event = record.event
            if isinstance(event, ClientDid):
                succeeded = event.outcome.is_ok
                params: dict[str, object] = {"node": event.node, "op": event.op}
                params["path"] = event.path
                params["answer"] = event.value if succeeded else event.result
                console.print(Text("ex.look.answer", params))
            elif not isinstance(event, VerbGiven) and (
                line := narrate(cluster, record)
            ):
                console.narrate(line)
