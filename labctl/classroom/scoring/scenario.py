"""Finds the part of a step's recording that is the scenario which the step asks about.

The changes that the student has made to the lab, from `up` on, are compared with those
of the reference solution. The scenario ends at the first change that is neither planned
nor harmless, and later events count for nothing: they earn no points, and cost none.

Harmless are reads, writes that fail or go to other paths, commands that change nothing,
and a detour that is undone without an election, such as killing the wrong follower and
starting it again.
"""

from collections import deque
from collections.abc import Sequence
from typing import NamedTuple

from labctl.classroom.exercises.exercise import (
    Exercise,
    Step,
    Variables,
    split_commands,
)
from labctl.classroom.journal import is_journal_record
from labctl.classroom.scoring.changes import (
    BACKGROUND,
    CLIENT_FAULT,
    READ,
    WRITE,
    Change,
    PlannedChange,
    RecordedChange,
    plan,
    recorded_changes,
)
from labctl.clients.grammar import parse_command
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import LabOpened, reporter_of
from node.events import Record

_REQUESTS = (READ, WRITE, BACKGROUND)
_UNDOABLE = (
    *("stop", "start", "restart", "pause", "resume", "add", "remove"),
    *("cut", "hold", "delay", "heal", CLIENT_FAULT),
)
_REPEATABLE = ("wipe", "expire", "disconnect")  # a second time changes nothing more


class SplitChange(NamedTuple):
    """A planned change that was made in pieces, one of which caused an election."""

    planned: PlannedChange
    piece: RecordedChange


class Scenario(NamedTuple):
    """How far a student has followed a step's scenario."""

    records: Sequence[Record]  # those of the step that count
    departure: RecordedChange | None = None  # the change that ended it
    is_complete: bool = True  # every planned change was made
    can_return: bool = False  # starting the servers just stopped undoes the departure
    split: SplitChange | None = None  # it cannot be completed any more


def follow(
    exercise: Exercise,
    step: Step,
    variables: Variables,
    step_records: Sequence[Record],
    lab_records: Sequence[Record],
) -> Scenario:
    """Compare a step's records, and its lab's from the beginning, with the solution."""
    plans = _plans(exercise, step, variables)
    if plans is None:
        return Scenario(step_records)
    setup, own = plans
    comparison = _Comparison([*setup, *own], recorded_changes(lab_records))
    comparison.run()
    departure = comparison.departure
    ignored = _detour_ids(comparison.detours, lab_records)
    if departure:
        ignored |= {record.id for record in lab_records[departure.start :]}
    setup_changes = [
        made for position, made in comparison.made if position < len(setup)
    ]
    if setup_changes and lab_records[setup_changes[-1].start] in step_records:
        # The student has repeated the earlier steps by hand during this one.
        ignored |= {record.id for record in lab_records[: setup_changes[-1].end]}
    records = [
        record
        for record in _of_last_lab(step_records)
        if record.id not in ignored or is_journal_record(record)
    ]
    return Scenario(
        records,
        departure,
        comparison.is_complete,
        comparison.can_return,
        comparison.split_change(),
    )


def _plans(
    exercise: Exercise, step: Step, variables: Variables
) -> tuple[list[PlannedChange], list[PlannedChange]] | None:
    """Return the changes before the step and in it; None if any commands will do."""
    if not step.has_scenario:
        return None
    earlier_steps = exercise.steps[: exercise.steps.index(step)]
    setup_lines: list[str] = []
    is_known = False
    for earlier in earlier_steps:
        if earlier.starts_lab:
            setup_lines, is_known = [], True
        if earlier.needs_lab:
            setup_lines += earlier.solution
            is_known = is_known and earlier.has_scenario
    if step.starts_lab:
        setup_lines = []
    elif not is_known:  # the student may have reached this step in any way
        return None
    setup = plan(split_commands(setup_lines, variables))
    own = plan(split_commands(step.solution, variables))
    if setup is None or own is None:
        return None
    setup, own = _without_down(setup), _without_down(own)
    names = [planned.invocation.name for planned in (*setup, *own)]
    has_one_lab = names[:1] == ["up"] and not {"up", "down"} & set(names[1:])
    return (setup, own) if has_one_lab else None


def _without_down(planned: list[PlannedChange]) -> list[PlannedChange]:
    """Drop the `down` that makes room for a step's lab."""
    starts_with_down = bool(planned) and planned[0].invocation.name == "down"
    return planned[1:] if starts_with_down else planned


def _of_last_lab(records: Sequence[Record]) -> Sequence[Record]:
    starts = [n for n, item in enumerate(records) if isinstance(item.event, LabOpened)]
    return records[starts[-1] :] if starts else records


def _detour_ids(
    detours: Sequence[RecordedChange], lab_records: Sequence[Record]
) -> set[str]:
    """Return the events in which a detour's servers left and came back."""
    return {
        record.id
        for detour in detours
        for record in lab_records[detour.start : detour.end]
        if {reporter_of(record), getattr(record.event, "sid", None)}
        & detour.change.targets
    }


def _condition(cluster: ClusterState) -> object:
    """Return what a detour must restore."""
    servers = {(peer.sid, peer.up, peer.paused) for peer in cluster.peers.values()}
    faults = {(fault.kind, fault.links) for fault in cluster.faults.values()}
    return servers, faults, cluster.epoch, cluster.voters


class _Comparison:
    """Walks through the recorded changes, ticking off the planned ones."""

    def __init__(
        self, planned: Sequence[PlannedChange], recorded: Sequence[RecordedChange]
    ) -> None:
        self.planned = planned
        self.recorded = deque(recorded)
        self.paths = {parse_command(p.request).path for p in planned if p.request}
        self.position = 0  # in `planned`
        self.rest: Change | None = None  # of a change that is being made in pieces
        self.made: list[tuple[int, RecordedChange]] = []  # with their positions
        self.detours: list[RecordedChange] = []
        self.departure: RecordedChange | None = None
        self.can_return = False
        self.is_complete = False

    def run(self) -> None:
        """Compare until the recording ends or leaves the scenario."""
        cluster = None
        while self.recorded and self.departure is None:
            recorded = self.recorded.popleft()
            cluster = recorded.after
            if not (self._tick_off(recorded) or self._is_harmless(recorded)):
                self.departure = recorded
                cluster = recorded.before
        self.is_complete = cluster is not None and all(
            _is_optional(planned.resolve(cluster))
            for planned in self.planned[self.position :]
        )

    def split_change(self) -> SplitChange | None:
        """Return the unfinished change whose last piece caused an election, if any."""
        if not self.rest or self.planned[self.position].is_rolling:
            return None
        piece = self.made[-1][1]
        if piece.after.epoch == piece.before.epoch:
            return None
        return SplitChange(self.planned[self.position], piece)

    def _tick_off(self, recorded: RecordedChange) -> bool:
        """Return whether this is the next planned change, or a piece of it."""
        change = recorded.change
        for position in range(self.position, len(self.planned)):
            expected = self.rest or self.planned[position].resolve(recorded.before)
            if expected and self._fits(recorded, expected, self.planned[position]):
                left = expected.targets - change.targets
                self.rest = expected._replace(targets=left) if left else None
                self.position = position if left else position + 1
                self.made.append((position, recorded))
                return True
            if not _is_optional(expected):
                break
        return False

    def _fits(
        self, recorded: RecordedChange, expected: Change, planned: PlannedChange
    ) -> bool:
        if self._is_spelled_out_restart(recorded, expected):
            self.recorded.popleft()
            return True
        change = recorded.change
        if change._replace(targets=expected.targets) != expected:
            return False
        if expected.targets and not (
            change.targets and change.targets <= expected.targets
        ):
            return False
        if planned.is_rolling:
            return len(change.targets) == 1
        # An election between two pieces makes it another scenario.
        return not self.rest or self.made[-1][1].before.epoch == recorded.before.epoch

    def _is_spelled_out_restart(
        self, recorded: RecordedChange, expected: Change
    ) -> bool:
        kind, targets, *_ = recorded.change
        if (expected.kind, kind) != ("restart", "stop") or not self.recorded:
            return False
        is_started_next = self.recorded[0].change == Change("start", targets)
        return is_started_next and len(targets) == 1 and targets <= expected.targets

    def _is_harmless(self, recorded: RecordedChange) -> bool:
        change = recorded.change
        if change.kind in _REQUESTS:
            # Between two pieces, even a read's session would make the logs differ.
            splits_change = self.rest and not self.planned[self.position].is_rolling
            return not splits_change and not self._writes_own_path(change)
        if change.kind in _REPEATABLE:
            return bool(self.made) and self.made[-1][1].change == change
        return self._skip_detour(recorded)

    def _writes_own_path(self, change: Change) -> bool:
        if (
            change.kind == BACKGROUND
            and self.made
            and self.made[-1][1].change == change
        ):
            return not change.detail.startswith("create ")  # a second one is refused
        return any(f"{change.path}/".startswith(f"{path}/") for path in self.paths)

    def _skip_detour(self, first: RecordedChange) -> bool:
        """Skip the changes that lead back to the state before `first`, if any do."""
        goal = _condition(first.before)
        detour = [first]
        while True:
            change = detour[-1].change
            is_aside = change.kind in _REQUESTS and not self._writes_own_path(change)
            if change.kind not in _UNDOABLE and not is_aside:
                return False
            if _condition(detour[-1].after) == goal:
                self.detours += detour
                return True
            if not self.recorded:
                has_no_election = detour[-1].after.epoch == first.before.epoch
                kinds = {item.change.kind for item in detour} - {READ}
                self.can_return = has_no_election and kinds == {"stop"}
                return False
            detour.append(self.recorded.popleft())


def _is_optional(change: Change | None) -> bool:
    """Return whether a scenario can go on without this change.

    A write leaves no record if it is meant to fail. The checks say which must succeed.
    """
    return change is None or change.kind == WRITE
