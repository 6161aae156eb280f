"""Runs a student's functions, and reports their failures by the student's own line.

This is not a sandbox: the code can do whatever this process can.
"""

import ast
import builtins
import random
import sys
import warnings
from collections import deque
from collections.abc import Callable, Mapping
from inspect import currentframe
from traceback import walk_tb
from types import ModuleType
from typing import Any, NoReturn

from labctl.i18n.text import Text
from labctl.usercode.source import CodeError, Source
from node.usercode.budget import TICK_NAME, Budget, OutOfSteps, instrument

STEPS_MAX = 100_000  # loop iterations and function calls, in one call of ours
_MODULE_NAME = "student"
_PRINTED_MAX = 10  # lines
_WIDTH_MAX = 200  # characters of a message or a printed line


class SuspendProgram(BaseException):
    """Base class of control-flow exceptions that `Program.call` lets propagate."""


class Program:
    """A student's file, loaded and ready to have its functions called."""

    def __init__(
        self, source: Source, modules: Mapping[str, object | None] | None = None
    ) -> None:
        """Run the file's top level; CodeError if that fails.

        `modules` are stand-ins for imports, by dotted name; None refuses an import. The
        `random` module is always replaced by a generator reseeded for each call.
        """
        self.source = source
        self.printed: deque[str] = deque(maxlen=_PRINTED_MAX)  # by the latest call
        self._budget = Budget()
        self._random = random.Random(0)
        self._modules = {"random": self._random, **(modules or {})}
        self._filename = f"<student {source.filename}>"
        self._builtins = vars(builtins) | self._replaced_builtins()
        self.names: dict[str, Any] = {}
        with warnings.catch_warnings(action="ignore"):
            tree = instrument(self._parse())
            self._code = compile(tree, self._filename, "exec", dont_inherit=True)
        self.restart()

    def restart(self) -> None:
        """Forget all global variables, and run the file's top level again."""
        self._module = ModuleType(_MODULE_NAME)
        self.names = vars(self._module)
        self.names.update(__builtins__=self._builtins, __file__=self.source.filename)
        self.call(self.source.filename, exec, self._code, self.names)

    def call(self, what: str, function: Callable[..., Any], *args: object) -> Any:
        """Return `function(*args)`; `what` names the call in a CodeError."""
        self._budget.reset(STEPS_MAX)
        self._random.seed(0)
        self.printed.clear()
        # `dataclass`, `typing` and `pickle` look a class's module up by its name.
        shadowed = sys.modules.get(_MODULE_NAME)
        sys.modules[_MODULE_NAME] = self._module
        try:
            result = function(*args)
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # noqa: BLE001  (also SystemExit)
            self._raise_code_error(what, self._budget.interruption or error)
        finally:
            sys.modules.pop(_MODULE_NAME, None)
            if shadowed is not None:
                sys.modules[_MODULE_NAME] = shadowed
        if self._budget.interruption is not None:  # a bare `except:` swallowed it
            self._raise_code_error(what, self._budget.interruption)
        return result

    def interrupt(self, signal: SuspendProgram | CodeError) -> NoReturn:
        """Abort the student's code; `call` re-raises `signal` even if it is caught."""
        if self._budget.interruption is None:
            self._budget.interruption = signal
        raise self._budget.interruption

    def current_line(self) -> int:
        """Return the line of student code on the call stack; 0 if there is none."""
        frame = currentframe()
        while frame is not None and frame.f_code.co_filename != self._filename:
            frame = frame.f_back
        return frame.f_lineno if frame is not None else 0

    def _parse(self) -> ast.Module:
        return self.source.parse()

    def _raise_code_error(self, what: str, error: BaseException) -> NoReturn:
        if isinstance(error, SuspendProgram):
            raise error
        if isinstance(error, CodeError):
            error.printed = tuple(self.printed)
            raise error
        lines = [
            line
            for frame, line in walk_tb(error.__traceback__)
            if frame.f_code.co_filename == self._filename
        ]
        if isinstance(error, OutOfSteps):
            message = Text("code.endless", {"call": what, "steps": f"{STEPS_MAX:,}"})
        elif isinstance(error, RecursionError):
            message = Text("code.recursion", {"call": what})
        else:
            message = Text(
                "code.raised", {"call": what, "error": describe_error(error)}
            )
        failure = CodeError(message, lines[-1] if lines else 0)
        failure.printed = tuple(self.printed)
        raise failure from error

    def _replaced_builtins(self) -> dict[str, object]:
        return {
            TICK_NAME: self._budget.tick,
            "__import__": self._import,
            "print": self._print,
            "input": self._input,
        }

    def _import(self, name: str, *args: Any, **options: Any) -> object:
        package = name.partition(".")[0]
        if package not in self._modules:
            return builtins.__import__(name, *args, **options)
        if self._modules.get(name) is None:
            message = Text("code.import", {"module": name})
            self.interrupt(CodeError(message, self.current_line()))
        from_list = args[2] if len(args) > 2 else options.get("fromlist")
        return self._modules[name if from_list else package]

    def _print(self, *values: object, sep: str | None = " ", **_: object) -> None:
        text = (" " if sep is None else sep).join(map(str, values))
        self.printed.extend(map(printable, text.splitlines()))

    def _input(self, _prompt: object = "") -> NoReturn:
        self.interrupt(CodeError(Text("code.input"), self.current_line()))


def printable(text: str) -> str:
    """Return a student's text as one short line, without control characters."""
    line = "".join(char if char.isprintable() else " " for char in text[:_WIDTH_MAX])
    return f"{line}…" if len(text) > _WIDTH_MAX else line


def describe_error(error: BaseException) -> str:
    """Return a student's exception as one short line."""
    name = type(error).__name__
    try:
        detail = str(error)
    except BaseException:  # noqa: BLE001  (the student's own __str__)
        detail = ""
    return printable(f"{name}: {detail}" if detail else name)
