"""Serializes a recipe's transitions as JSON, in the order the search requested them.

The search is deterministic, so this record repeats it without the student's code. Any
change to what the search asks for needs a new format, and the old search for the old.
"""

import base64
import json
import struct
import zlib
from typing import Any

from labctl.classroom.assignments.recipes.actions import (
    DEADLOCK,
    ERROR,
    LOCAL_KINDS,
    LOGGED,
    RAISE,
    REQUEST,
    RETURN,
    Action,
    Input,
    Transition,
)
from labctl.classroom.assignments.recipes.behavior import Code
from labctl.classroom.assignments.recipes.constants import FORMAT_VERSION
from labctl.classroom.assignments.recipes.server import STAT_FIELDS
from labctl.classroom.assignments.recipes.specs import Spec
from labctl.classroom.assignments.report import Answers
from labctl.core.clients.client import request_body
from labctl.core.clients.grammar import MULTI_OPS, Command

_BYTES_MAX = 16 << 20  # unpacked
_REQUEST_KINDS = frozenset(
    ("create", "set", "delete", "get", "exists", "children", "sync", "multi")
)


class Recorder:
    """Passes a search's questions on to the code, and keeps the answers."""

    def __init__(self, code: Code) -> None:
        self._code = code
        self._transitions: list[Transition] = []

    def start(self, name: str) -> Transition:
        """Return a client's first state."""
        self._transitions.append(self._code.start(name))
        return self._transitions[-1]

    def advance(self, state: int, step: Input) -> Transition:
        """Return the state that an input leads to."""
        self._transitions.append(self._code.advance(state, step))
        return self._transitions[-1]

    def encode(self, spec: Spec, fields: frozenset[str]) -> Answers:
        """Return the record."""
        numbers: dict[Action, int] = {}
        order = [
            (state, repeats, [numbers.setdefault(a, len(numbers)) for a in actions])
            for state, actions, repeats in self._transitions
        ]
        encoded = zlib.compress(json.dumps([list(numbers), order]).encode())
        return {
            "v": FORMAT_VERSION,
            "recipe": spec.name,
            "stat": sorted(fields),
            "actions": base64.b64encode(encoded).decode(),
        }


class RecordedRecipe:
    """Replays recorded transitions to a search; ValueError if they are incomplete."""

    def __init__(self, spec: Spec, answers: Answers) -> None:
        try:
            if (answers["v"], answers["recipe"]) != (FORMAT_VERSION, spec.name):
                raise ValueError(f"not a record of the recipe {spec.name}")
            self.stat_fields = frozenset(answers["stat"]).intersection(STAT_FIELDS)
            encoded = base64.b64decode(answers["actions"], validate=True)
            rows, order = json.loads(
                zlib.decompressobj().decompress(encoded, _BYTES_MAX)
            )
            actions = [_to_action(spec, row) for row in rows]
            transitions = [
                Transition(
                    int(state), tuple(actions[n] for n in numbers), abs(int(repeats))
                )
                for state, repeats, numbers in order
            ]
        except (
            LookupError,
            TypeError,
            OverflowError,
            RecursionError,
            struct.error,
            zlib.error,
        ):
            raise ValueError("the recorded actions are malformed") from None
        self._transitions = iter(transitions)
        self._owners: dict[int, str] = {}

    def start(self, name: str) -> Transition:
        """Return the next recorded transition."""
        transition = next(self._transitions, None)
        if transition is None:
            raise ValueError("the recorded actions end before the search does")
        if self._owners.setdefault(transition.state, name) != name:
            raise ValueError("the recorded actions mix up two clients")
        return transition

    def advance(self, state: int, step: Input) -> Transition:
        """Return the next recorded transition."""
        return self.start(self._owners[state])

    def require_finished(self) -> None:
        """Raise an error if recorded actions remain unused after the search."""
        if next(self._transitions, None) is not None:
            raise ValueError("the recorded actions go on after the search has ended")


def _to_action(spec: Spec, row: Any) -> Action:
    kind, command, value, stack, thread = row
    value_types: dict[str, Any] = {
        **dict.fromkeys((REQUEST, DEADLOCK, ERROR), type(None)),
        **({} if spec.runs_forever else {RETURN: type(None)}),
        **dict.fromkeys(LOCAL_KINDS, str | None),
        **dict.fromkeys((RAISE, LOGGED), str),
        **spec.value_types,
    }
    if not isinstance(value, value_types[kind]):
        raise TypeError(kind)
    request = _command(command, _REQUEST_KINDS) if kind in (REQUEST, DEADLOCK) else None
    return Action(kind, request, value, tuple(map(int, stack)), int(thread))


def _command(row: Any, kinds: frozenset[str]) -> Command:
    command = Command(*row)
    if list(map(type, command)) != [str, str, str, int, int, bool, list]:
        raise TypeError(row)
    if command.kind not in kinds or (command.kind == "multi") != bool(command.parts):
        raise TypeError(row)
    request_body(command)  # its numbers and strings fit the wire
    return command._replace(parts=tuple(_command(p, MULTI_OPS) for p in command.parts))
