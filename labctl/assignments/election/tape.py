"""Records what a student's election did in one run, to repeat it without the code.

A simulated run depends only on these actions, so they are stored in the order of the
calls, without their arguments. Few of them differ, and each is stored once.
"""

import json
from typing import Any, NamedTuple

from labctl.assignments.borrowing import BorrowingDetector
from labctl.simlab.student_code import StoredElection
from node.rules import Vote
from node.usercode.actions import Action, Lab, StudentCode
from node.usercode.runner import CodeFailure

_SOLUTIONS = (
    "node.election.machine.Election",
    "node.rules.is_quorum",
    "node.rules.vote_beats",
)


class Recorder:
    """Loads the code for each server of a run, and notes the result of every call."""

    def __init__(self) -> None:
        self.detector = BorrowingDetector(_SOLUTIONS)
        self._results: dict[str, int] = {}  # as JSON, with their numbers
        self._calls: list[int] = []

    @property
    def tape(self) -> dict[str, Any]:
        """The recording, as JSON values."""
        return {"results": list(map(json.loads, self._results)), "calls": self._calls}

    def __call__(self, reference: str, me: int, voters: tuple[int, ...]) -> StudentCode:
        """Return the code for a server that starts."""
        return _RecordedCode(StoredElection(reference, me, voters), self)

    def add(self, actions: list[Action]) -> None:
        """Note one call's actions; of a `print`, only that it took place."""
        result = [
            [name] if name == "print" else [name, *args] for name, args, _ in actions
        ]
        number = self._results.setdefault(json.dumps(result), len(self._results))
        self._calls.append(number)


class _RecordedCode(NamedTuple):
    code: StudentCode
    recorder: Recorder

    def call(self, method: str, *args: Any) -> list[Action]:
        with self.recorder.detector.watching():
            actions = self.code.call(method, *args)
        self.recorder.add(actions)
        return actions


class Player:
    """Stands in for the code on all servers of a run. Its tape is untrusted."""

    def __init__(self, tape: Any) -> None:
        self._tape = tape
        self._position = 0
        self._voters: tuple[int, ...] = ()

    def load(self, _reference: str, _me: int, voters: tuple[int, ...]) -> StudentCode:
        """Return the code for a server that starts."""
        self._voters = voters
        return self

    def call(self, method: str, *_args: Any) -> list[Action]:
        """Return the next call's actions; CodeFailure if there are no valid ones."""
        actions: list[Action] = []
        lab = Lab(0, self._voters, lambda name, *a: actions.append(Action(name, a, 0)))
        try:
            for action in self._tape["results"][self._tape["calls"][self._position]]:
                match action:
                    case ["send", to, round_, vote]:
                        lab.send(to, round_, Vote(*vote))
                    case ["set_timer", name, ms]:
                        lab.set_timer(name, ms)
                    case ["decide", vote]:
                        lab.decide(Vote(*vote))
                    case _:
                        actions.append(Action("print", ("",), 0))
        except (LookupError, TypeError, ValueError):
            raise CodeFailure("raised", 0, method, "an invalid recording") from None
        self._position += 1
        return actions
