"""Replay a recording to get the cluster state at any point of it.

`fold` is the one loop over a recording: narration, `why`, timelines and exports all
take their states from it.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import accumulate, takewhile
from operator import is_

from labctl.base.console.line import Line
from labctl.core.events.causes import latest_cause
from labctl.core.events.cluster_state import (
    ClusterState,
    advance,
    initial_state,
    with_nodes,
)
from labctl.core.events.lab_events import ConfigEdited, VerbGiven
from labctl.core.events.recording import Recording
from labctl.core.events.session_owners import Owners
from labctl.core.events.sessions import Sessions
from labctl.core.narration.narrator.java import JavaLog
from labctl.core.narration.narrator.narrate import narrate
from node.events.events import Record

_CHECKPOINT_EVERY = 25  # records between two checkpoints


def start_state(recording: Recording) -> ClusterState:
    """Return the state before the first record."""
    return recording.before or initial_state(recording.voters, recording.observers)


def start_sessions(recording: Recording) -> Sessions:
    """Return the sessions before the first record, for the caller to advance."""
    return recording.sessions.fork() if recording.sessions else Sessions()


def fold(recording: Recording) -> Iterator[tuple[Record, ClusterState]]:
    """Yield each record with the state after it."""
    cluster = start_state(recording)
    for record in recording.records:
        cluster = advance(cluster, record)
        yield record, cluster


def last_record_before_down(recording: Recording) -> int:
    """Return the number of the last record, excluding a final `down` and its events."""
    for number in range(len(recording.records), 0, -1):
        event = recording.records[number - 1].event
        if isinstance(event, VerbGiven):
            return number - 1 if event.verb == "down" else len(recording.records)
    return len(recording.records)


def narrated(
    recording: Recording, java: JavaLog | None = None
) -> Iterator[tuple[int, Record, Line]]:
    """Yield each record that has a narration line, with its number from 1.

    With `java`, each line includes the equivalent Java ZooKeeper log lines.
    """
    before = start_state(recording)
    owners = start_sessions(recording).owners
    for number, (record, cluster) in enumerate(fold(recording), start=1):
        owners.update(record)
        line = narrate(before, record, owners.name_of)
        if line is not None and java is not None:
            line = java.attach_log_lines(line, before, record)
        if line is not None:
            yield number, record, line
        before = cluster


class Timeline:
    """A recording with checkpoints, for fast access to the state at any point."""

    def __init__(self, recording: Recording, earlier: "Timeline | None" = None) -> None:
        """Replay the recording, reusing the checkpoints shared with `earlier`."""
        self.recording = recording
        self.checkpoints = [start_state(recording)]
        if earlier and earlier.checkpoints[0] == self.checkpoints[0]:
            n_shared = sum(
                takewhile(bool, map(is_, earlier.recording.records, recording.records))
            )
            self.checkpoints = earlier.checkpoints[: n_shared // _CHECKPOINT_EVERY + 1]
        applied_count = (len(self.checkpoints) - 1) * _CHECKPOINT_EVERY
        rest = recording._replace(
            records=recording.records[applied_count:], before=self.checkpoints[-1]
        )
        for number, (_, cluster) in enumerate(fold(rest), start=1):
            if number % _CHECKPOINT_EVERY == 0:
                self.checkpoints.append(cluster)

    def __len__(self) -> int:
        """Return the number of records."""
        return len(self.recording.records)

    @property
    def end(self) -> int:
        """The number of the last record before the lab's `down`."""
        return last_record_before_down(self.recording)

    def at(self, cursor: int) -> ClusterState:
        """Return the state after the first `cursor` records; 0 is the beginning."""
        cursor = max(0, min(cursor, len(self)))
        cluster = self.checkpoints[cursor // _CHECKPOINT_EVERY]
        start = cursor // _CHECKPOINT_EVERY * _CHECKPOINT_EVERY
        for record in self.recording.records[start:cursor]:
            cluster = advance(cluster, record)
        return cluster

    def record(self, number: int) -> Record:
        """Return a record, with nodes in the place of ids; numbers start at 1."""
        return self._records[number - 1]

    @cached_property
    def _records(self) -> Sequence[Record]:
        records = self.recording.records
        edits = (r.event for r in records if isinstance(r.event, ConfigEdited))
        if all(edit.server_id == edit.sid for edit in edits):
            return records
        states = accumulate(records, advance, initial=self.checkpoints[0])
        return list(map(with_nodes, states, records))

    def line(self, number: int) -> Line | None:
        """Return the narration line of a record, if it has one; numbers start at 1."""
        record = self.recording.records[number - 1]
        return narrate(self.at(number - 1), record, self._name_of)

    def _name_of(self, session: int) -> str:
        return self.owners.name_of(session)  # few lines need the owners

    @cached_property
    def owners(self) -> Owners:
        """Whose the sessions of the whole recording are."""
        return Owners.of(self.recording.records)

    @cached_property
    def number_of(self) -> Mapping[str, int]:
        """The number of each record, by its id."""
        return {r.id: n for n, r in enumerate(self.recording.records, start=1)}

    def chain(self, number: int) -> list[int]:
        """Return the causal chain of record `number`, from its root to itself.

        The cause of a receive event is its send event. If an event has several causes,
        the chain follows the latest.
        """
        numbers = [number]
        while (cause := self._cause_number(numbers[-1])) is not None:
            numbers.append(cause)
        return numbers[::-1]

    def _cause_number(self, number: int) -> int | None:
        cause_ids = self.recording.records[number - 1].cause
        indexes = [self.number_of[c] - 1 for c in cause_ids if c in self.number_of]
        index = latest_cause(self._records, number - 1, indexes)
        return None if index is None else index + 1
