"""Tells an exercise's author why a pattern matches nothing: the nearest event."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from labctl.base.i18n.text import Text
from labctl.classroom.exercises.exercise import Exercise, Variables
from labctl.classroom.exercises.matching import (
    Pattern,
    UnresolvedVariable,
    field,
    field_matches,
    resolved,
)
from labctl.classroom.lint.notes import Note
from labctl.classroom.scoring.marking import Marks, split
from node.events.events import Record

_NEGATIONS = ("never", "not")


def near_misses(
    exercise: Exercise, records: Sequence[Record], marks: Marks
) -> Iterator[Text]:
    """Yield a note on each pattern of a failed check or capture that has no match."""
    passed = {mark.id for mark in marks.marks if mark.passed}
    for step_id, window in split(exercise, records).items():
        step = exercise.step(step_id)
        conditions = [
            (capture.name, [capture.after, capture.pattern])
            for capture in step.captures
            if capture.name not in marks.variables
        ]
        failed = [
            (check.id, [check.form])
            for check in step.checks
            if f"{step.id}/{check.id}" not in passed
        ]
        for name, condition in (*conditions, *failed):
            for pattern in _required_patterns(condition):
                if miss := _miss(pattern, window.records, marks.variables):
                    yield miss.with_params(name=f"{step.id}/{name}")


def _required_patterns(condition: Any) -> Iterator[Pattern]:
    """Yield a condition's patterns, except those that are meant to match nothing."""
    if isinstance(condition, list):
        for item in condition:
            yield from _required_patterns(item)
    elif isinstance(condition, Mapping) and "event" in condition:
        yield condition
    elif isinstance(condition, Mapping) and condition.get("is") != 0:
        for kind, spec in condition.items():
            if kind not in _NEGATIONS:
                yield from _required_patterns(spec)


def _miss(
    pattern: Pattern, records: Sequence[Record], variables: Variables
) -> Text | None:
    """Describe the event that differs from a pattern least; None if one matches."""
    try:
        expected = {name: resolved(value, variables) for name, value in pattern.items()}
    except UnresolvedVariable:
        return None  # the capture that the pattern waits for is reported
    kind = expected.pop("event")
    candidates = [record for record in records if type(record.event).__name__ == kind]
    if not candidates:
        return Note("lint.note.no-event", {"event": kind})

    def mismatches(record: Record) -> dict[str, Any]:
        actual = {name: field(record, name) for name in expected}
        return {
            name: value
            for name, value in actual.items()
            if not field_matches(name, expected[name], value)
        }

    # Of equally near events, prefer an event on the server that the pattern names.
    nearest = min(map(mismatches, candidates), key=lambda x: (len(x), "node" in x))
    if not nearest:
        return None
    params = {"event": kind, "pattern": _as_yaml(expected), "what": _as_yaml(nearest)}
    return Note("lint.note.nearest", params)


def _as_yaml(fields: Mapping[str, Any]) -> str:
    pairs = (
        f"{name}: {json.dumps(value, ensure_ascii=False)}"
        for name, value in fields.items()
    )
    return f"{{{', '.join(pairs)}}}"
