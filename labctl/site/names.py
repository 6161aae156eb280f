"""Gives an attempt the names that the page shows; the page is their only owner."""

from collections.abc import Mapping
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.classroom.attempts import attempt, starting, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.partners import partners_of, remember_partners
from labctl.classroom.attempts.student_name import remember_name
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT


class PageNames(NamedTuple):
    """The names that `frontend/site/student.js` stores."""

    student: str  # "" until one is given
    corrections: Mapping[str, str]  # by former name
    partners: str | None  # None: the attempt keeps its own


def signature_of(active: Attempt) -> dict[str, str]:
    """Return the names that an attempt holds; "" if it has no student's."""
    student = "" if active.student == DEFAULT_STUDENT else active.student
    return {"student": student, "partners": "; ".join(partners_of(active))}


def current_signature() -> dict[str, str]:
    """Return the names in the current attempt, if there is one."""
    active = _current_attempt()
    return signature_of(active) if active else {}


def sign(names: PageNames, *, with_partners: bool) -> None:
    """Write the page's names into the current attempt, and name later attempts."""
    if names.student:
        remember_name(attempt.classroom(), names.student)
    active = _current_attempt()
    if active is None:
        return
    if active.student == DEFAULT_STUDENT:
        starting.set_student(active, names.student)
    elif name := names.corrections.get(active.student):
        starting.correct_student(active, name)
    if with_partners and names.partners is not None:
        remember_partners(active, [names.partners])


def _current_attempt() -> Attempt | None:
    try:
        return storage.current()
    except LabError:  # there is none, or it is damaged
        return None
