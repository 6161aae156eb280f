"""Finds the part of a step's recording that is the scenario which the step asks about.

The changes to the lab, from `up` on, are compared with those of the reference solution.
Events after a departure earn no points, and cost none. The advice to a student who is
stuck comes from the same comparison.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.classroom.exercises.exercise import (
    Exercise,
    Step,
    Variables,
    split_commands,
)
from labctl.classroom.journal import is_journal_record
from labctl.classroom.scoring.changes import RecordedChange, recorded_changes
from labctl.classroom.scoring.comparison import Comparison
from labctl.classroom.scoring.plan import Task, plan
from labctl.events.lab_events import LabOpened, subject_of
from node.events import ElectionDecided, LeaderEstablished, Record


class Scenario(NamedTuple):
    """How far a student has followed a step's scenario."""

    records: Sequence[Record]  # those of the step that count
    comparison: Comparison | None = None  # None if any commands will do

    @property
    def departure(self) -> RecordedChange | None:
        """The change that ended the scenario."""
        return self.comparison.departure if self.comparison else None

    @property
    def is_complete(self) -> bool:
        """Whether every planned change was made."""
        return not (self.comparison and self.comparison.required)


def follow(
    exercise: Exercise,
    step: Step,
    variables: Variables,
    step_records: Sequence[Record],
    lab_records: Sequence[Record],
) -> Scenario:
    """Compare a step's records, and its lab's from the beginning, with the solution."""
    tasks = _tasks(exercise, step, variables)
    if tasks is None:
        return Scenario(step_records)
    comparison = Comparison(tasks, step, exercise.steps, variables)
    start = step_start(step_records, lab_records)
    comparison.run(recorded_changes(lab_records), start)
    ignored = {record.id for record in _ignored(comparison, lab_records, start)}
    records = [
        record
        for record in _of_last_lab(step_records)
        if record.id not in ignored or is_journal_record(record)
    ]
    return Scenario(records, comparison)


def compare_with_listed_commands(
    step: Step,
    variables: Variables,
    step_records: Sequence[Record],
    lab_records: Sequence[Record],
) -> Comparison:
    """Tick off the commands that a step suggests, passing over all other changes."""
    tasks = plan(split_commands(step.do, variables), is_own=True)
    comparison = Comparison(tasks, step._replace(captures=()), [step], variables)
    records = step_records if step.starts_lab else lab_records
    start = step_start(step_records, records)
    for made in recorded_changes(records):
        if made.start >= start:
            comparison.run([made], start)
            comparison.departure = None
        comparison.cluster = made.after
    return comparison


def step_start(step_records: Sequence[Record], lab_records: Sequence[Record]) -> int:
    """Return the index among a lab's records at which those of a step begin."""
    ids = {record.id for record in step_records}
    indices = (index for index, record in enumerate(lab_records) if record.id in ids)
    return next(indices, len(lab_records))


def _tasks(exercise: Exercise, step: Step, variables: Variables) -> list[Task] | None:
    """Return the tasks before the step and in it; None if any commands will do."""
    if not step.has_scenario:
        return None
    setup_lines: list[str] = []
    is_known = False
    for earlier in exercise.steps[: exercise.steps.index(step)]:
        if earlier.starts_lab:
            setup_lines, is_known = [], True
        if earlier.needs_lab:
            setup_lines += earlier.solution
            is_known = is_known and earlier.has_scenario
    if step.starts_lab:
        setup_lines = []
    elif not is_known:  # the student may have reached this step in any way
        return None
    tasks = plan(split_commands(setup_lines, variables), is_own=False)
    tasks += plan(split_commands(step.solution, variables), is_own=True)
    names = [task.name for task in tasks if not task.is_passive]
    has_one_lab = names[:1] == ["up"] and not {"up", "down"} & set(names[1:])
    if not has_one_lab or not all(task.is_modelled for task in tasks):
        return None
    return [task for task in tasks if task.is_own or not task.is_passive]


def _of_last_lab(records: Sequence[Record]) -> Sequence[Record]:
    starts = [n for n, item in enumerate(records) if isinstance(item.event, LabOpened)]
    return records[starts[-1] :] if starts else records


def _ignored(
    comparison: Comparison, records: Sequence[Record], start: int
) -> Iterator[Record]:
    """Yield a lab's records that do not belong to the scenario."""
    if comparison.departure:
        yield from records[comparison.departure.start :]
    for detour in comparison.detours:  # its servers' leaving and coming back
        for record in records[detour.start : detour.end]:
            sids = {subject_of(record), getattr(record.event, "sid", None)}
            if sids & detour.change.targets and not detour.change.path:
                yield record
    for batch in comparison.batches:
        yield from _interim_elections(batch, records)
    setup = [made for task in comparison.tasks if not task.is_own for made in task.made]
    if setup and setup[-1].start >= start:
        # The student has repeated the earlier steps by hand during this one.
        yield from records[: setup[-1].end]


def _interim_elections(
    batch: Sequence[RecordedChange], records: Sequence[Record]
) -> Iterator[Record]:
    """Yield the elections of servers that led only until their turn came to stop."""
    if any(made.change.kind == "start" for made in batch):  # a restart
        return
    for made in batch[1:]:
        for record in records[batch[0].start : made.start]:
            if isinstance(record.event, ElectionDecided | LeaderEstablished):
                winner = getattr(record.event, "leader", record.node)
                if winner in made.change.targets:
                    yield record
