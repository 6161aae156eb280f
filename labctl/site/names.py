"""Applies a student's corrections of a name to the attempt that the page shows."""

from collections.abc import Mapping
from contextlib import suppress

from labctl.base.errors import LabError
from labctl.classroom.attempts import attempt, starting, storage
from labctl.classroom.attempts.student_name import remember_name


def correct_name(corrections: Mapping[str, str]) -> bool:
    """Rename the current attempt if its name was corrected; return whether it was."""
    with suppress(LabError):  # there is none, or it is damaged
        active = storage.current()
        if name := corrections.get(active.student):
            starting.correct_student(active, name)
            remember_name(attempt.classroom(), active.student)
            return True
    return False
