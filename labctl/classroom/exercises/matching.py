"""Matches recorded events against patterns: `{event: ElectionDecided, epoch: ">1"}`."""

import operator
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from fnmatch import fnmatchcase
from typing import Any

from labctl.classroom.exercises.exercise import Step, Variables, fill, placeholders_in
from labctl.core.events.lab_events import NodeEnded
from node.events.events import Record

Pattern = Mapping[str, Any]
TREE_WRITE = "tree"  # in place of an event, for a check of the tree

_COMPARISONS = {
    ">=": operator.ge,
    "<=": operator.le,
    "!=": operator.ne,
    "==": operator.eq,
    ">": operator.gt,
    "<": operator.lt,
}
_PATH_FIELDS = ("path", "created")
_COMPARISON = re.compile(r"(>=|<=|!=|==|>|<) *(.+)")


class UnresolvedVariable(Exception):
    """A pattern uses a variable that has not been captured."""


def matching(
    pattern: Mapping[str, Any], records: Iterable[Record], variables: Variables
) -> Iterator[Record]:
    """Yield the records that match the pattern, in their order."""
    expected = {name: resolved(value, variables) for name, value in pattern.items()}
    for record in records:
        if type(record.event).__name__ == expected["event"] and any(
            all(
                field_matches(name, value, field(reading, name))
                for name, value in expected.items()
                if name != "event"
            )
            for reading in _readings(record)
        ):
            yield record


def _readings(record: Record) -> Iterator[Record]:
    """Yield a record; a multi, such as zkCli's `deleteall`, also as each operation."""
    yield record
    for part in getattr(record.event, "parts", ()):
        op, _, path = part.partition(" ")
        yield record._replace(event=record.event._replace(op=op, path=path))


def patterns_of(steps: Iterable[Step], variables: Variables) -> list[Pattern]:
    """Return the patterns of checks and captures; None stands for any value."""
    patterns: list[Pattern] = []
    pending: list[Any] = []
    for step in steps:
        pending += [check.form for check in step.checks]
        pending += [{item.take: None, **item.pattern} for item in step.captures]
    while pending:
        item = pending.pop()
        if isinstance(item, list):
            pending += item
        elif isinstance(item, Mapping) and "event" in item:
            pattern = dict.fromkeys(item)
            for name, value in item.items():
                with suppress(UnresolvedVariable):
                    pattern[name] = resolved(value, variables)
            patterns.append(pattern)
        elif isinstance(item, Mapping) and "tree" in item:
            spec = item["tree"]
            names = spec.keys() & {"path", "value"}
            pending.append({"event": TREE_WRITE} | {name: spec[name] for name in names})
        elif isinstance(item, Mapping):
            pending += item.values()
    return patterns


def could_match(pattern: Pattern, **values: Any) -> bool:
    """Return whether one of `patterns_of` allows these values of an event's fields."""
    return all(
        pattern.get(name) is None or field_matches(name, pattern[name], value)
        for name, value in values.items()
    )


def resolved(value: Any, variables: Variables) -> Any:
    """Return the value with its placeholders replaced by variables."""
    if isinstance(value, list):
        return [resolved(item, variables) for item in value]
    if not isinstance(value, str):
        return value
    for name in placeholders_in(value):
        if name not in variables:
            raise UnresolvedVariable(name)
    return fill(value, variables)


def field(record: Record, name: str) -> Any:
    """Return an event's field; `node` defaults to the node that recorded it.

    `votes.count` is how many there are in `votes`.
    """
    event = record.event
    if name == "how" and isinstance(event, NodeEnded) and event.outside == "gone":
        return "killed"  # by `kill -9`, which leaves no other trace
    if name.endswith(".count"):
        return len(getattr(record.event, name.removesuffix(".count")))
    return getattr(record.event, name, record.node if name == "node" else None)


def field_matches(name: str, expected: Any, value: Any) -> bool:
    """Return whether a field has the expected value; in a path, `*` is any text."""
    if name not in _PATH_FIELDS:
        return value_matches(expected, value)
    if isinstance(expected, list):
        return any(field_matches(name, item, value) for item in expected)
    if not isinstance(expected, str) or "*" not in expected:
        return value_matches(expected, value)
    pattern = expected.removeprefix("!=").lstrip()
    is_match = fnmatchcase(str(value), re.sub(r"[?\[]", r"[\g<0>]", pattern))
    return is_match != expected.startswith("!=")


def value_matches(expected: Any, value: Any) -> bool:
    """Return whether a value matches the expected one.

    A list matches any of its items; a field with several values needs one match. `>1`
    and the like are comparisons, and `ok *` matches any successful reply.
    """
    if isinstance(value, tuple):
        return any(value_matches(expected, item) for item in value)
    if isinstance(expected, list):
        return any(value_matches(item, value) for item in expected)
    if isinstance(expected, str) and (comparison := _COMPARISON.fullmatch(expected)):
        return compare(comparison[1], value, comparison[2])
    if expected == "ok *":
        return str(value).partition(" ")[0] == "ok"
    return compare("==", value, expected)


def compare(symbol: str, value: Any, limit: Any) -> bool:
    """Apply the comparison operator `symbol` to a value and a limit."""
    compare = _COMPARISONS[symbol]
    left = _as_number(value)
    right = _as_number(limit)
    if left is None or right is None:
        return bool(symbol in ("!=", "==") and compare(str(value), str(limit)))
    return bool(compare(left, right))


def _as_number(value: Any) -> float | None:
    if isinstance(value, bool):
        return None
    try:
        return int(value, 0) if isinstance(value, str) else value + 0
    except (ValueError, TypeError):
        return None
