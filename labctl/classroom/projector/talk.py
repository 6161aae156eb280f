"""An exercise performed in the simulator, ready to be shown to a class."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from math import inf
from pathlib import Path
from typing import NamedTuple

from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    Exercise,
    Variables,
    seed_of,
)
from labctl.classroom.lint.lint import perform
from labctl.classroom.scoring.marking import mark, replay_states, split
from labctl.errors import LabError
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import ClientDid, LabOpened, NodeEnded, VerbGiven
from labctl.i18n.text import Text
from labctl.narration.narrator.narrate import narrate
from labctl.narration.row import Row
from labctl.narration.summary import Summary
from node.events import Record


class NarratedLine(NamedTuple):
    """A row of narration, with the cluster state after it and its command."""

    row: Row
    cluster: ClusterState
    command: VerbGiven | None  # None: a client's request


class Talk(NamedTuple):
    """An exercise with the narration of its reference solution."""

    exercise: Exercise
    variables: Variables
    narration: Mapping[str, Sequence[NarratedLine]]  # by step
    folder: Path | None  # of submissions

    def servers(self, step: str) -> tuple[int, ...]:
        """Return the server ids that are valid answers in a step; empty if unknown."""
        lines = self.narration.get(step)
        return tuple(sorted(lines[-1].cluster.peers)) if lines else ()


def prepare_talk(exercise: Exercise, folder: Path | None) -> Talk:
    """Narrate the exercise's solution in the simulator, if it can be simulated."""
    seed = seed_of(DEFAULT_STUDENT, exercise.id)
    if exercise.can_be_simulated:
        with suppress(LabError):
            records = perform(exercise, seed)
            variables = mark(exercise, records, seed).variables
            narration = _narration_by_step(exercise, records)
            return Talk(exercise, variables, narration, folder)
    return Talk(exercise, {**exercise.variables_for(seed), "files": "…"}, {}, folder)


def _narration_by_step(
    exercise: Exercise, records: Sequence[Record]
) -> dict[str, list[NarratedLine]]:
    changes = {change[1].id: change for change in replay_states(records)}
    return {
        step: _narration([changes[record.id] for record in window.records])
        for step, window in split(exercise, records).items()
    }


def _narration(
    changes: Sequence[tuple[ClusterState, Record, ClusterState]],
) -> list[NarratedLine]:
    """Return the rows that the commands print, and one for each client's request."""
    lines: list[NarratedLine] = []
    rows: list[Row] = []
    summary = Summary(rows.append)
    command = None

    def collect(cluster: ClusterState) -> None:
        lines.extend(NarratedLine(row, cluster, command) for row in rows)
        rows.clear()

    for before, record, cluster in changes:
        event = record.event
        is_new_part = isinstance(event, VerbGiven | ClientDid)
        summary.advance(inf if is_new_part else record.at_ms)
        collect(before)
        if isinstance(event, VerbGiven):
            command = event
        elif isinstance(event, LabOpened) or (command and command.verb == "down"):
            continue
        elif isinstance(event, ClientDid):
            request = Text("slides.client", event._asdict())
            row = Row(record.at_ms, (event.node,), request, _reply(event))
            lines.append(NarratedLine(row, cluster, None))
        elif line := narrate(before, record):
            # The row of a kill names the role that the server had.
            summary.add(line, before if isinstance(event, NodeEnded) else cluster)
    summary.flush()
    if changes:
        collect(changes[-1][2])
    return lines


def _reply(operation: ClientDid) -> Text:
    result = operation.result.partition(" ")[0]
    reply = operation.value if (operation.op, result) == ("get", "ok") else result
    return Text("slides.reply", {"reply": reply})
