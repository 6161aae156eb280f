"""Builds the graph of a client's states by running the student's code.

A paused program cannot be copied, so each new edge runs the client again from its
start, on the inputs that first led to the edge's state.
"""

import ast
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import CodeError, Source
from labctl.classroom.assignments.recipes.actions import (
    ERROR,
    FINISH,
    WORK,
    Action,
    Input,
    Transition,
    did_write,
)
from labctl.classroom.assignments.recipes.runtime.exceptions import ERROR_BY_NAME
from labctl.classroom.assignments.recipes.runtime.fingerprint import (
    Fingerprint,
    fingerprint,
)
from labctl.classroom.assignments.recipes.runtime.process import Process
from labctl.classroom.assignments.recipes.runtime.program import RecipeProgram
from labctl.classroom.assignments.recipes.runtime.stat import fields_named_in, names_in
from labctl.classroom.assignments.recipes.specs import Spec

# A polling loop that changes a variable is run this often to see whether it gives up.
# A few more rounds would overflow the common back-off `0.1 * 2**attempt`.
POLLS_MAX = 1010
_POLLS_OF_KNOWN_LOOP = 2
_POLL_PAUSE_S = 60.0  # between those rounds, so that a deadline passes
_LOOP_LENGTH_MAX = 40  # inputs


class _Step(NamedTuple):
    """An input, and where it led."""

    input: Input
    actions: tuple[Action, ...] = ()
    state: int | None = None  # None within the rounds that a Transition skips
    pause_s: float = 0.0  # after the input


class _State(NamedTuple):
    name: str
    history: tuple[_Step, ...]
    actions: tuple[Action, ...]
    printed: tuple[str, ...] = ()
    error: CodeError | None = None


class StudentRecipe:
    """A student's file, loaded."""

    def __init__(self, spec: Spec, source: Source) -> None:
        """Run the file's top level; CodeError if that fails."""
        self.spec = spec
        self.source = source
        self.stat_fields = fields_named_in(names_in(source.parse()))
        self._program = RecipeProgram(spec, source)
        self._states: list[_State] = []
        self._numbers: dict[Fingerprint, int] = {}
        self._endless_loops: set[frozenset[object]] = set()

    @property
    def return_line(self) -> int:
        """The line of the function's sole `return`, or else the line of its `def`."""
        function = self.source.functions()[self.spec.function]
        returns = [node for node in ast.walk(function) if isinstance(node, ast.Return)]
        return returns[0].lineno if len(returns) == 1 else function.lineno

    def start(self, name: str) -> Transition:
        """Return a client's first state."""
        return self._register(*self._run(name, ()))

    def advance(self, state: int, step: Input) -> Transition:
        """Return the state that an input leads to."""
        before = self._states[state]
        after, digest = self._run(before.name, (*before.history, _Step(step)))
        loop = _polling_loop(after.history)
        if not loop or digest in self._numbers:
            return self._register(after, digest)
        # The client polls, but is in a new state each time: it counts or reads a clock.
        after = after._replace(history=(*after.history[:-1], loop[-1]))
        rounds = self._rounds_until_change(after, loop)
        earlier = after.history[-len(loop) - 1].state
        if rounds is None and earlier is not None:
            return Transition(earlier, after.actions)
        rounds = rounds or 0
        last, digest = self._run(after.name, after.history + loop * rounds)
        return self._register(last, digest)._replace(repeats=rounds)

    def error(self, state: int) -> CodeError | None:
        """Return the failure behind a state whose action is ERROR."""
        return self._states[state].error

    def printed(self, state: int) -> tuple[str, ...]:
        """Return the last lines that a client has printed in a state."""
        return self._states[state].printed

    def _register(self, state: _State, digest: Fingerprint | None) -> Transition:
        number = len(self._states)
        if digest is not None:
            number = self._numbers.setdefault(digest, number)
        if number == len(self._states):
            last = [step._replace(state=number) for step in state.history[-1:]]
            self._states.append(state._replace(history=(*state.history[:-1], *last)))
        return Transition(number, self._states[number].actions)

    def _run(
        self, name: str, history: tuple[_Step, ...]
    ) -> tuple[_State, Fingerprint | None]:
        """Run a client on these inputs; return its state and that state's digest."""
        state, digest = _State(name, history, (Action(ERROR),)), None

        def driver(process: Process) -> Iterator[Input]:
            nonlocal state, digest
            yield from self._feed(process, history)
            actions = process.actions()
            last = [step._replace(actions=actions) for step in history[-1:]]
            printed = tuple(self._program.printed)
            state = _State(name, (*history[:-1], *last), actions, printed)
            digest = fingerprint(process, self._program.names)

        try:
            self._program.run(name, driver)
        except CodeError as error:
            state = state._replace(error=self._with_hint(error))
        return state, digest

    def _feed(self, process: Process, steps: Sequence[_Step]) -> Iterator[Input]:
        for step in steps:
            yield step.input
            process.seconds += step.pause_s

    def _rounds_until_change(
        self, state: _State, loop: tuple[_Step, ...]
    ) -> int | None:
        """Return how many more rounds of a loop are the same; None if all are."""
        key = frozenset(
            (step.input.reply.err, *(action.stack for action in step.actions))
            for step in loop
        )
        limit = _POLLS_OF_KNOWN_LOOP if key in self._endless_loops else POLLS_MAX
        rounds = 0

        def driver(process: Process) -> Iterator[Input]:
            nonlocal rounds
            yield from self._feed(process, state.history)
            while rounds < limit:
                for step in loop:
                    yield from self._feed(process, (step,))
                    if process.actions() != step.actions:
                        return
                rounds += 1

        with suppress(CodeError):  # the search meets it again
            self._program.run(state.name, driver)
        if rounds < limit:
            return rounds
        self._endless_loops.add(key)
        return None

    def _with_hint(self, error: CodeError) -> CodeError:
        cause = error.__cause__
        if isinstance(cause, NameError) and cause.name in ERROR_BY_NAME:
            error.hint = Text("recipes.not-imported", {"name": cause.name})
        if "NoneType" in str(error.message.params) and "client_id" in self.source.line(
            error.line
        ):
            error.hint = Text("recipes.hint.client-id")
        if not error.line:  # the call itself failed, or its result is wrong
            error.line = self.source.functions()[self.spec.function].lineno
            if isinstance(cause, TypeError):
                error.hint = Text("rules.signature", {"signature": self.spec.signature})
        error.__cause__ = error.__context__ = error.__traceback__ = None
        return error


def _polling_loop(history: tuple[_Step, ...]) -> tuple[_Step, ...]:
    """Return the steps that have just happened twice and changed nothing, or ()."""
    for length in range(1, min(len(history) // 2, _LOOP_LENGTH_MAX) + 1):
        step = history[-length].input
        if step.action is None or step.action.kind in (WORK, FINISH):
            break
        if did_write(step.action.command, step.reply):
            break
        if all(
            history[-i][:2] == history[-i - length][:2] for i in range(1, length + 1)
        ):
            *rest, last = (_Step(*step[:2]) for step in history[-length:])
            return (*rest, last._replace(pause_s=_POLL_PAUSE_S))
    return ()
