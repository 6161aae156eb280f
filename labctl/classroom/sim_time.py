"""An attempt and a simulated lab agree on what came first.

Marks depend on the order of the student's notes and the lab's events.  So a lab that
comes up during an attempt begins after all that the attempt has recorded, and the
attempt dates its notes by the lab (`AttemptClock`).
"""

from contextlib import suppress

from labctl.classroom import attempt
from labctl.classroom.attempt import NOTE_MS, QUIET_MS, Attempt, AttemptClock
from labctl.classroom.journal import (
    PredictionLocked,
    StepBegan,
    StepDone,
)
from labctl.errors import CONFLICT, LabError
from labctl.lab.atomic import write_whole
from labctl.story.recording.recorder import FILE
from node.events import encode


def origin_of_next_lab(lab: str) -> float:
    """Return the start time for a new simulated lab of this name; 0: the default."""
    mine = _under_way(lab)
    return AttemptClock(mine).now_ms() + 1000 if mine else 0


def go_back(lab: str, at_ms: float) -> None:
    """Take the notes along on an `undo`; refuse to pass a prediction or a step."""
    if (mine := _under_way(lab)) is None:
        return
    notes = mine.journal
    later = [record for record in notes if record.at_ms > at_ms]
    if any(isinstance(r.event, PredictionLocked | StepBegan | StepDone) for r in later):
        raise LabError.of("undo.exercise", CONFLICT, name=mine.exercise.id)
    for index in range(len(notes) - len(later), len(notes)):
        moment = max(at_ms - QUIET_MS, notes[index - 1].at_ms + NOTE_MS)
        notes[index] = notes[index]._replace(at_ms=moment)
    write_whole(mine.folder / FILE, "".join(f"{encode(r)}\n" for r in notes).encode())


def _under_way(lab: str) -> Attempt | None:
    with suppress(LabError):
        mine = attempt.current()
        at_last_step = attempt.step_of(mine) is mine.exercise.steps[-1]
        finished = at_last_step and attempt.is_finished(mine.journal)
        if mine.lab == lab and not finished:
            return mine
    return None
