"""Keeps an attempt's journal in order with a simulated lab's virtual time.

Scores depend on the order of journal events and the lab's events. So the clock of a lab
created during an attempt starts after the attempt's last event, and the attempt uses
the lab's clock (`AttemptClock`).
"""

from labctl.base.errors import CONFLICT, LabError
from labctl.base.system.atomic import write_atomically
from labctl.classroom.attempts import attempt, journaling, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.attempt_clock import NOTE_MS, QUIET_MS, AttemptClock
from labctl.classroom.attempts.ownership import owner_of
from labctl.classroom.journal import (
    AttemptResumed,
    CommandGiven,
    CommandsUndone,
    PredictionLocked,
    StepBegan,
    StepDone,
    events_of,
)
from labctl.core.events.recorder import FILE
from node.events.events import encode

_IRREVERSIBLE_EVENTS = PredictionLocked | StepBegan | StepDone | AttemptResumed


def origin_of_next_lab(lab: str) -> float:
    """Return the start time of a new simulated lab; 0 selects the default."""
    ends_ms = [other.journal[-1].at_ms for other in storage.unfinished_attempts(lab)]
    if owner := owner_of(lab):
        ends_ms.append(AttemptClock(owner).now_ms())
    return max(ends_ms) + 1000 if ends_ms else 0


def rewind_journal(lab: str, at_ms: float, count: int) -> None:
    """Rewind the journal for `undo`; LabError if that crosses a prediction or step."""
    with storage.locked("undo"):
        if active := owner_of(lab):
            _rewind(active, at_ms, count)


def refuse_undo(lab: str) -> None:
    """Raise LabError if an attempt has yet to start this lab."""
    active = owner_of(lab)
    if active and not events_of(CommandGiven, attempt.journal_of_step(active)):
        raise LabError.of("undo.exercise", CONFLICT, name=active.exercise.public_name)


def _rewind(active: Attempt, at_ms: float, count: int) -> None:
    if any(
        isinstance(record.event, _IRREVERSIBLE_EVENTS) and record.at_ms > at_ms
        for record in active.journal
    ):
        raise LabError.of("undo.exercise", CONFLICT, name=active.exercise.public_name)
    journaling.note(active, CommandsUndone(count))
    idle_ms = at_ms - QUIET_MS - NOTE_MS  # the undone commands came after this
    kept_records = [
        record
        for record in active.journal
        if not (isinstance(record.event, CommandGiven) and record.at_ms > idle_ms)
    ]
    for index, record in enumerate(kept_records):
        if record.at_ms > at_ms:
            moment = max(at_ms - QUIET_MS, kept_records[index - 1].at_ms + NOTE_MS)
            kept_records[index] = record._replace(at_ms=moment)
    write_atomically(
        active.folder / FILE,
        "".join(f"{encode(record)}\n" for record in kept_records).encode(),
        durable=True,
    )
