"""Schedules the threads of one client; each is a generator that yields its pauses."""

from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from inspect import currentframe
from random import Random
from types import GeneratorType
from typing import Any, NamedTuple, NoReturn

from labctl.base.i18n.text import Text
from labctl.base.usercode.program import SuspendProgram
from labctl.base.usercode.source import CodeError
from labctl.classroom.assignments.recipes.actions import (
    CALLBACK,
    CALLBACK_THREAD,
    LOGGED,
    READY_KINDS,
    SWITCH,
    TIMEOUT,
    WAIT,
    WAKE,
    Action,
    Input,
    Reply,
)
from labctl.core.clients.grammar import Command
from node.usercode.budget import TICK_NAME
from node.usercode.runner import describe_error

Steps = Generator[Any, Any, Any]  # yields each Pause, and is sent its Reply
CURRENT: ContextVar["Process"] = ContextVar("process")
current = CURRENT.get

_SPINS_MAX = 200  # loop rounds without a pause that count as busy waiting
_OBVIOUS_STEPS_MAX = 20  # in a row: two threads may wake each other forever
_THREADS_MAX = 24
_EPOCH_S = 1_700_000_000.0
_CLOCK_SKEW_S = {"A": 0.25, "B": 0.0, "C": 0.5}
_TICK_S = 0.001  # between two readings of the clock


class Pause(NamedTuple):
    """The point at which a thread stands."""

    kind: str
    command: Command | None = None
    value: int | str | None = None
    until: Callable[[], object] | None = None  # ends a WAIT or a TIMEOUT early


class Task:
    """One thread."""

    def __init__(self, number: int, steps: Steps, owner: object = None) -> None:
        self.number = number
        self.steps = steps
        self.owner = owner  # its threading.Thread
        self.pause = Pause(WAKE)
        self.failure: Reply | None = None  # of its request, if a disconnect ended it
        self.deadline = 0.0  # of its timed wait
        self.nested: list[tuple[Steps, tuple[int, ...]]] = []  # with the caller's lines


class Process:
    """A client's threads and clock, for one run."""

    def __init__(self, name: str, interrupt: Callable[[Any], NoReturn]) -> None:
        """`interrupt` ends the run with an exception that the student cannot catch."""
        self.name = name
        self.interrupt = interrupt
        self.tasks: dict[int, Task] = {}
        self.task: Task | None = None  # running now; None while the file is loaded
        self.generators: list[Steps] = []
        self.nested: list[
            Task
        ] = []  # paused inside Python's own stack; outermost first
        self.random = Random(ord(name))
        self.uuid_count = 0
        self.seconds = _EPOCH_S + _CLOCK_SKEW_S.get(name, 0.0)
        self.reads_clock = False
        # By the student's file. Counts that it never reads are not kept, because they
        # would tell equal states apart.
        self.attributes_used: frozenset[str] = frozenset()
        self.connection: Any = None  # receives the events
        self._inputs: Iterator[Input] = iter(())
        self._spins = 0
        self._obvious_steps = 0
        self._is_closed = False

    def run(self, main: Steps, inputs: Iterator[Input]) -> None:
        """Start the main thread, and apply the inputs; SuspendProgram at their end."""
        self._inputs = inputs
        self.resume(self.spawn(main, 0))
        self._serve(None)

    def close(self) -> None:
        """End all threads. Left to the garbage collector, they would run `finally`."""
        self._is_closed = True
        for steps in (*self.generators, *(task.steps for task in self.tasks.values())):
            with suppress(BaseException):
                while True:
                    steps.throw(SuspendProgram())

    def spawn(
        self, steps: Steps, number: int | None = None, owner: object = None
    ) -> Task:
        """Add a thread that is ready to run."""
        if number is None and self.task is None:
            self.fail(Text("recipes.top-level"))
        if number is None:
            free = set(range(CALLBACK_THREAD + 1, _THREADS_MAX)) - self.tasks.keys()
            if not free:
                self.fail(Text("recipes.threads"), Text("recipes.threads.hint"))
            number = min(free)
        self.tasks[number] = Task(number, steps, owner)
        return self.tasks[number]

    def resume(self, task: Task, reply: Reply | None = None) -> None:
        """Run a thread to its next pause."""
        self.task = task
        self._spins = 0
        try:
            task.pause = task.steps.send(reply)
        except StopIteration:
            del self.tasks[task.number]

    def run_nested(self, steps: Steps) -> Any:
        """Finish steps for a caller that cannot pause; other threads run meanwhile."""
        task = self.task
        reply = None
        while True:
            try:
                pause = steps.send(reply)
            except StopIteration as stop:
                return stop.value
            if self._is_closed or task is None:
                self.generators.append(steps)
                self.fail(Text("recipes.top-level"))
            task.pause = pause
            task.nested.append((steps, student_lines()))
            self.nested.append(task)
            try:
                reply = self._serve(task)
            except BaseException:
                self.generators.append(steps)
                raise
            self.nested.pop()
            task.nested.pop()
            self.task = task

    def actions(self) -> tuple[Action, ...]:
        """Return what each thread does next."""
        actions = {number: self._action(task) for number, task in self.tasks.items()}
        # A thread cannot go on before those above it on Python's stack have.
        for task in self.nested[:-1]:
            if actions[task.number].kind != WAIT:
                top = actions[self.nested[-1].number]
                if top.kind in (WAIT, TIMEOUT):
                    hint = Text("recipes.nested.hint")
                    self.interrupt(
                        CodeError(Text("recipes.nested"), top.stack[0], hint)
                    )
                actions[task.number] = Action(WAIT, thread=task.number)
        return tuple(actions[number] for number in sorted(actions))

    def switch(self, kind: str = SWITCH) -> Steps:
        """Let another thread run here, if there can be one."""
        if self.task and (len(self.tasks) > 1 or self.connection.may_call_back(kind)):
            yield Pause(kind)

    def wait(
        self,
        until: Callable[[], object],
        timeout: float | None = None,
        what: str | None = None,
    ) -> Steps:
        """Block until a condition holds or the time is up; return whether it holds."""
        if timeout is not None and self.task is not None:
            self.task.deadline = self.seconds + max(timeout, 0)
        return _wait(until, WAIT if timeout is None else TIMEOUT, what)

    def spin(self) -> Iterable[Pause]:
        """Count a round of a `while` loop, and pause one that waits for a thread."""
        self._spins += 1
        if self._spins < _SPINS_MAX or self.task is None:
            return ()
        if len(self.tasks) == 1 and not self.connection.can_change:
            return ()
        self._spins = 0
        return self.wait(never, 0)

    def now(self) -> float:
        """Read the clock."""
        self.reads_clock = True
        self.seconds += _TICK_S
        return self.seconds

    def fail(self, message: Text, hint: Text | None = None) -> NoReturn:
        """Stop the program with an error at the student's current line."""
        if self._is_closed:
            raise SuspendProgram
        self.interrupt(CodeError(message, next(iter(student_lines()), 0), hint))

    def _serve(self, waiting: Task | None) -> Reply:
        """Apply inputs until one resumes the thread that is waiting in `run_nested`."""
        while step := self._obvious_step() or self._next_input():
            if step.action is None:
                self.connection.receive(step.event, step.failed)
                continue
            task = self.tasks[step.action.thread]
            if step.action.kind == TIMEOUT:
                self.seconds = max(self.seconds, task.deadline)
            elif step.action.kind != WAKE and task.pause[:3] != step.action[:3]:
                message = Text("recipes.unrepeatable")
                self.interrupt(CodeError(message, next(iter(self._lines(task)), 0)))
            reply, task.failure = task.failure or step.reply, None
            if task is waiting:
                return reply
            is_new = not task.steps.gi_suspended  # type: ignore[attr-defined]
            self.resume(task, None if is_new else reply)
        return self.interrupt(SuspendProgram())

    def _next_input(self) -> Input | None:
        self._obvious_steps = 0
        return next(self._inputs, None)

    def _obvious_step(self) -> Input | None:
        """Return the start of a callback or the end of a wait, if it has no rival."""
        ready = [
            Action(kind, thread=task.number)
            for task in self.tasks.values()
            if (kind := _kind_now(task.pause)) in READY_KINDS
        ]
        self._obvious_steps += 1
        if len(ready) != 1 or ready[0].kind not in (CALLBACK, WAKE):
            return None
        is_buried = self.tasks[ready[0].thread] in self.nested[:-1]
        if is_buried or self._obvious_steps > _OBVIOUS_STEPS_MAX:
            return None
        return Input(ready[0])

    def _action(self, task: Task) -> Action:
        _, command, value, _ = task.pause
        return Action(
            _kind_now(task.pause), command, value, self._lines(task), task.number
        )

    def _lines(self, task: Task) -> tuple[int, ...]:
        steps, outer_lines = task.nested[-1] if task.nested else (task.steps, ())
        lines = []
        while isinstance(steps, GeneratorType) and steps.gi_frame is not None:
            if TICK_NAME in steps.gi_frame.f_builtins:
                lines.append(steps.gi_frame.f_lineno)
            steps = steps.gi_yieldfrom  # type: ignore[assignment]
        return (*reversed(lines), *outer_lines)


def _kind_now(pause: Pause) -> str:
    return WAKE if pause.until is not None and pause.until() else pause.kind


def _wait(until: Callable[[], object], kind: str, what: str | None) -> Steps:
    if not until():
        yield Pause(kind, None, what, until)
    return bool(until())


def never() -> bool:
    """Return False: the condition of a sleep."""
    return False


def logging_errors(start: Callable[[], Steps]) -> Steps:
    """Run a callback or a thread; as in kazoo, its exception reaches nobody."""
    try:
        return (yield from start())
    except SystemExit:
        return None
    except NameError as error:  # no correct program relies on it being swallowed
        current().interrupt(ProgramFailed(error))
    except Exception as error:  # noqa: BLE001
        description = describe_error(error)
    yield Pause(LOGGED, value=description)
    return None


class ProgramFailed(SuspendProgram):
    """Carries a thread's exception past the `except` clauses of other threads."""

    def __init__(self, error: BaseException) -> None:
        super().__init__()
        self.error = error


def student_lines() -> tuple[int, ...]:
    """Return the running thread's lines in the student's file, innermost first."""
    lines = []
    frame = currentframe()
    while frame is not None and frame.f_code is not Process.resume.__code__:
        if TICK_NAME in frame.f_builtins:
            lines.append(frame.f_lineno)
        frame = frame.f_back
    return tuple(lines)
