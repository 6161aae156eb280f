"""The partners that `ex submit --partner` named last in an attempt.

They are kept so that handing in again does not drop them. Each is stored as it was
typed, and may be several names: the grader splits those.
"""

from collections.abc import Sequence
from contextlib import suppress

from labctl.base.errors import USAGE, LabError
from labctl.base.system.atomic import write_atomically
from labctl.classroom.attempts.attempt import Attempt, classroom
from labctl.classroom.attempts.submission import NAME_LENGTH_MAX, PARTNERS_MAX

_FILE = "partners"
_PAIR_FILE = "student-and-partners"  # of all attempts, as 0.9.0 stored a pair


def parse_partners(values: Sequence[str], student: str) -> tuple[str, ...]:
    """Return the distinct names in these option values, without the student's own."""
    names: dict[str, str] = {}
    for part in values:
        printable = "".join(char if char.isprintable() else " " for char in part)
        name = " ".join(printable.split())[:NAME_LENGTH_MAX]
        if name and name.casefold() != student.casefold():
            names.setdefault(name.casefold(), name)
    if len(names) > PARTNERS_MAX:
        raise LabError.of("ex.partners.many", USAGE, limit=PARTNERS_MAX)
    return tuple(names.values())


def remember_partners(active: Attempt, names: Sequence[str]) -> None:
    """Store the attempt's partners, in place of any earlier ones."""
    write_atomically(active.folder / _FILE, "\n".join(names).encode(), durable=True)


def partners_of(active: Attempt) -> tuple[str, ...]:
    """Return the attempt's partners."""
    with suppress(FileNotFoundError):
        stored = (active.folder / _FILE).read_text("utf-8", "replace")
        return parse_partners(stored.splitlines(), active.student)
    with suppress(OSError):
        lines = (classroom() / _PAIR_FILE).read_text("utf-8", "replace").splitlines()
        if lines[:2] == ["names:", active.student]:
            return parse_partners(lines[2:], active.student)
    return ()
