"""Appends what a student does to an attempt's journal."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from labctl.base.console.console import Console
from labctl.base.system import clock
from labctl.classroom.attempts.attempt import Attempt, is_finished
from labctl.classroom.attempts.attempt_clock import AttemptClock, allow_for_clock_change
from labctl.classroom.attempts.evidence import all_records, keep
from labctl.classroom.attempts.storage import locked, read_journal, update_header
from labctl.classroom.exercises.exercise import (
    Step,
)
from labctl.classroom.journal import (
    AttemptPaused,
    AttemptResumed,
    StepDone,
    is_paused,
    is_sealed,
    with_seal,
)
from labctl.core.events.recorder import Recorder
from labctl.core.lab.runs import (
    run_id,
    saved_paths,
)
from node.events.events import Record


def note(attempt: Attempt, event: Any) -> None:
    """Append a student's action to the attempt's hash-chained journal."""
    with locked("ex"):
        # The seal must follow the journal's last event, which may be newer than ours.
        attempt.journal[:] = read_journal(attempt.folder)
        allow_for_clock_change(attempt)
        append(attempt, event, attempt.folder)
        attempt.journal[:] = read_journal(attempt.folder)


def append(attempt: Attempt, event: Any, folder: Path) -> None:
    """Seal an event, and append it to the journal in this folder."""
    seals = [record.event.seal for record in attempt.journal if is_sealed(record.event)]
    event = with_seal(event, seals[-1] if seals else "", attempt.seed)
    with clock.use_clock(AttemptClock(attempt)):
        Recorder(attempt.lab, folder, durable=True).record(event)


def pause(attempt: Attempt, console: Console) -> None:
    """Pause the attempt: save the lab's events so far, and ignore later ones."""
    keep(attempt, all_records(attempt, console, newer=not is_paused(attempt.journal)))
    note(attempt, AttemptPaused())


def resume(attempt: Attempt, *, restored: bool) -> None:
    """Resume the attempt, ignoring labs that ended while it was paused."""
    update_header(attempt, earlier_runs=[run_id(run) for run in saved_paths()])
    note(attempt, AttemptResumed(restored))  # last: a paused attempt reads no runs


def finish(attempt: Attempt, step: Step, recording: Sequence[Record]) -> None:
    """Record that a step is done, and save the lab's events as evidence."""
    if not is_finished(attempt.journal):
        keep(attempt, recording)
        update_header(attempt, unreviewed_step=step.id)
        note(attempt, StepDone(step.id, ""))
