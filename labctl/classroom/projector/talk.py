"""An exercise performed in the simulator, ready to be shown to a class."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    Exercise,
    Variables,
    seed_of,
)
from labctl.classroom.lint import perform
from labctl.classroom.scoring.marking import mark, replay_states, split
from labctl.console.line import BRIEF, Line
from labctl.errors import LabError
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import ClientDid, VerbGiven
from labctl.i18n.text import Text
from labctl.narration.narrator.narrate import narrate
from node.events import Record


class NarratedLine(NamedTuple):
    """A narration line, with the cluster state after it and its command."""

    line: Line
    cluster: ClusterState
    command: VerbGiven | None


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
    lines: dict[str, NarratedLine] = {}
    command = None
    last = ""
    for before, record, cluster in replay_states(records):
        line = narrate(before, record)
        if line and isinstance(operation := record.event, ClientDid):
            description = Text("slides.client", operation._asdict())
            line = line._replace(what=description, why=_reply(operation), turning=True)
        if isinstance(record.event, VerbGiven):
            command = record.event
            last = ""
        elif command and command.verb == "down":
            continue
        elif line is not None and line.is_shown_at(BRIEF):
            last = record.id
            lines[last] = NarratedLine(line, cluster, command)
        elif last:
            lines[last] = lines[last]._replace(cluster=cluster)
    return {
        step: [lines[record.id] for record in window.records if record.id in lines]
        for step, window in split(exercise, records).items()
    }


def _reply(operation: ClientDid) -> Text:
    result = operation.result.partition(" ")[0]
    reply = operation.value if (operation.op, result) == ("get", "ok") else result
    return Text("slides.reply", {"reply": reply})
