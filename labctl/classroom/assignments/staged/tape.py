"""Records what a student's code did in one run, to repeat the run without the code.

A simulated run depends only on these actions, so a tape stores them in the order of the
calls, without the calls' arguments. Few of them differ, and each is stored once.
"""

import json
import math
from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Any, NamedTuple

from labctl.classroom.assignments.borrowing import BorrowingDetector
from node.usercode.actions import Action, StudentCode
from node.usercode.runner import CodeFailure
from simulator.lab.server import CodeLoader


class Call(NamedTuple):
    """One call into the student's code on one server, and what the code did."""

    sid: int
    method: str
    args: tuple[Any, ...]
    actions: list[Action]
    failure: CodeFailure | None = None


class Recorder:
    """Loads the code for each server of a run, and notes every call."""

    def __init__(self, load: CodeLoader, solutions: Iterable[str] = ()) -> None:
        """`solutions` names what the code must not call."""
        self.calls: list[Call] = []
        self.calls_max = math.inf  # further calls fail
        self.detector = BorrowingDetector(solutions)
        self._load = load

    def __call__(self, reference: str, me: int, voters: tuple[int, ...]) -> StudentCode:
        """Return the code for a server that starts."""
        return _RecordedCode(me, self._load(reference, me, voters), self)

    @property
    def tape(self) -> dict[str, Any]:
        """The recording as JSON values, without printed text and a txn's bytes."""
        results: dict[str, int] = {}
        numbers = []
        for call in self.calls:
            result = [
                [name] if name == "print" else [name, *args]
                for name, args, _ in call.actions
            ]
            encoded = json.dumps(result, default=lambda _bytes: None)
            numbers.append(results.setdefault(encoded, len(results)))
        return {"results": list(map(json.loads, results)), "calls": numbers}


class _RecordedCode(NamedTuple):
    sid: int
    code: StudentCode
    recorder: Recorder

    def call(self, method: str, *args: Any) -> list[Action]:
        calls = self.recorder.calls
        try:
            if len(calls) >= self.recorder.calls_max:
                raise CodeFailure("restless", 0, method, f"{len(calls):,}")
            with self.recorder.detector.watching():
                actions = self.code.call(method, *args)
        except CodeFailure as failure:
            calls.append(Call(self.sid, method, args, [], failure))
            raise
        calls.append(Call(self.sid, method, args, actions))
        return actions


class TapeReader:
    """Reads one run's untrusted tape for all of its servers."""

    def __init__(self, tape: Any) -> None:
        self._tape = tape
        self._position = 0

    def next_result(self) -> Any:
        """Return the next call's actions; LookupError or TypeError if it has none."""
        self._position += 1
        return self._tape["results"][self._tape["calls"][self._position - 1]]


class Player(ABC):
    """Stands in for the code on one server, and has a `lab` check each action."""

    def __init__(
        self, reader: TapeReader, _reference: str, me: int, voters: tuple[int, ...]
    ) -> None:
        self.me = me
        self.voters = voters
        self._reader = reader
        self._actions: list[Action] = []

    def call(self, method: str, *args: Any) -> list[Action]:
        """Return the next call's actions; CodeFailure if there are no valid ones."""
        self._actions = []
        try:
            self.perform(method, args, self._reader.next_result())
        except (LookupError, TypeError, ValueError, AttributeError):
            raise CodeFailure("raised", 0, method, "an invalid recording") from None
        return self._actions

    def collect(self, name: str, *args: Any) -> None:
        """Note a valid action."""
        self._actions.append(Action(name, args, 0))

    @abstractmethod
    def perform(self, method: str, args: tuple[Any, ...], actions: Any) -> None:
        """Repeat a call's stored actions on a `lab` that passes them to `collect`."""
