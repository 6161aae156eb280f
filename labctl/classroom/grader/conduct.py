"""Reports hints, restarts and copied work, which the score does not show."""

from collections.abc import Sequence
from hashlib import sha256
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.classroom.attempts.submission import Submission
from labctl.classroom.exercises.exercise import DEFAULT_STUDENT, Exercise, case_of
from labctl.classroom.journal import (
    CommandsUndone,
    HintTaken,
    SolutionShown,
    StepBegan,
    StepRetried,
    events_of,
)
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.events.lab_events import LabOpened, LabUpgraded
from node.events.events import Record, encode


class Conduct(NamedTuple):
    """How often the student started over or took help, in all attempts."""

    restarts: int = 0
    hints: int = 0
    solutions: int = 0
    retries: int = 0  # of single steps, in the last attempt
    undone: int = 0  # commands, in the last attempt

    def remarks(self) -> list[Text]:
        """Return a remark for each count that is not zero."""
        counts = self._asdict().items()
        return [
            Text(f"conduct.{name}", {"count": count}) for name, count in counts if count
        ]


def conduct_of(submission: Submission) -> Conduct:
    """Count the restarts, hints, solutions, retries and undos of a submission."""
    origin = submission.origin
    records = submission.records
    return Conduct(
        restarts=origin.restarts,
        hints=origin.earlier_hints + len(events_of(HintTaken, records)),
        solutions=origin.earlier_solutions + len(events_of(SolutionShown, records)),
        retries=_voluntary_retries(records),
        undone=sum(event.commands for event in events_of(CommandsUndone, records)),
    )


def name_of_other_case(submission: Submission, exercise: Exercise) -> str:
    """Return the name before a correction, if the new one draws another case."""
    former = submission.initial_student
    if former in (submission.student, DEFAULT_STUDENT):
        return ""
    seeds = (
        submission.seed,
        submission.origin.seed_for(submission.student, submission.exercise),
    )
    drawn, due = (
        (case_of(seed, exercise.cases), exercise.variables_for(seed)) for seed in seeds
    )
    return "" if drawn == due else former


def _voluntary_retries(records: Sequence[Record]) -> int:
    """Count the retries, except those that an upgrade has made necessary."""
    count, is_lab_upgraded = 0, False
    for event in (record.event for record in records):
        if isinstance(event, LabUpgraded | LabOpened):
            is_lab_upgraded = isinstance(event, LabUpgraded)
        elif isinstance(event, StepRetried) and not (event.ready or is_lab_upgraded):
            count += 1
    return count


def fingerprints(submission: Submission) -> frozenset[str]:
    """Return fingerprints for detecting copies of this submission.

    A simulated lab's events are not used, because the same commands reproduce them.
    """
    if submission.origin.token:
        digests = {submission.origin.token}
    else:
        lines = "".join(map(encode, submission.records))
        digests = {sha256(lines.encode()).hexdigest()}
    has_begun = False
    for record in submission.records:
        has_begun = has_begun or isinstance(record.event, StepBegan)
        if (
            has_begun
            and isinstance(record.event, LabOpened)
            and not has(record.event.runtime, VirtualTime)
        ):
            digests.add(f"{record.id} {record.at_ms}")
    return frozenset(f"{submission.exercise} {value}" for value in digests)
