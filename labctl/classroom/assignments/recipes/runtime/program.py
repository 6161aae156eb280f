"""Loads a recipe file, and runs one client of it on a sequence of inputs."""

import ast
import builtins
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from labctl.base.usercode.program import Program, SuspendProgram
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import RAISE, RESUME, RETURN, Input
from labctl.classroom.assignments.recipes.runtime.blocking import (
    BUILTINS,
    blocking,
    invoke,
)
from labctl.classroom.assignments.recipes.runtime.client import KazooClient
from labctl.classroom.assignments.recipes.runtime.connection import Connection
from labctl.classroom.assignments.recipes.runtime.exceptions import KazooException
from labctl.classroom.assignments.recipes.runtime.modules import find_module
from labctl.classroom.assignments.recipes.runtime.process import (
    CURRENT,
    Pause,
    Process,
    ProgramFailed,
    Steps,
    current,
)
from labctl.classroom.assignments.recipes.runtime.rewrite import rewrite
from labctl.classroom.assignments.recipes.runtime.stat import NeedsAllFields, names_in
from labctl.classroom.assignments.recipes.specs import BadValue, Spec
from node.usercode.runner import STEPS_MAX

# Yields a client's inputs, and may look at the client before each.
Driver = Callable[[Process], Iterator[Input]]


class RecipeProgram(Program):
    """A recipe file whose functions can pause."""

    def __init__(self, spec: Spec, source: Source) -> None:
        """Run the file's top level; CodeError if that fails."""
        self._spec = spec
        self._attributes_used = names_in(source.parse())
        with self._new_process("A"):
            super().__init__(source)

    def run(self, name: str, driver: Driver) -> None:
        """Run a client from its start until the driver ends; CodeError if it fails."""
        with self._new_process(name) as process:
            self.restart()
            main = _main(self._spec, self.names[self._spec.function])
            inputs = self._with_budget(driver(process))
            try:
                self.call(self._spec.function, process.run, main, inputs)
            except ProgramFailed as failed:
                self._raise_code_error(self._spec.function, failed.error)
            except NeedsAllFields:
                raise
            except SuspendProgram:
                return

    @contextmanager
    def _new_process(self, name: str) -> Iterator[Process]:
        process = Process(name, self.interrupt)
        process.connection = Connection()
        process.attributes_used = self._attributes_used
        token = CURRENT.set(process)
        try:
            yield process
        finally:
            process.close()
            CURRENT.reset(token)

    def _with_budget(self, inputs: Iterator[Input]) -> Iterator[Input]:
        while True:
            if self._budget.interruption is not None:  # a bare `except:` swallowed it
                raise self._budget.interruption
            self._budget.reset(STEPS_MAX)
            step = next(inputs, None)
            if step is None:
                return
            yield step

    def _parse(self) -> ast.Module:
        return rewrite(super()._parse())

    def _replaced_builtins(self) -> dict[str, object]:
        return super()._replaced_builtins() | BUILTINS

    def _import(self, name: str, *args: Any, **options: Any) -> object:
        module = find_module(name)
        if module is None:
            return builtins.__import__(name, *args, **options)
        from_list = args[2] if len(args) > 2 else options.get("fromlist")
        return module if from_list else find_module(name.partition(".")[0])


def _main(spec: Spec, function: Callable[..., object]) -> Steps:
    """Run the main thread: call the student's function, and report how it ended."""

    @blocking
    def callback(*args: object, **options: object) -> Steps:
        try:
            actions = spec.callback(*args, **options)
        except BadValue as error:
            current().fail(error.message, error.hint)
        for kind, value in actions:
            yield Pause(kind, value=value)
        yield from current().switch(RESUME)

    zk = KazooClient(current().connection)
    try:
        result = yield from invoke(
            function, *spec.arguments(zk, current().name, callback)
        )
        if not spec.runs_forever:
            yield Pause(RETURN, value=spec.result(result))
    except BadValue as error:
        current().fail(error.message, error.hint)
    except KazooException as error:
        yield Pause(RAISE, value=type(error).__name__)
    except (Exception, SystemExit) as error:  # noqa: BLE001
        current().interrupt(ProgramFailed(error))
