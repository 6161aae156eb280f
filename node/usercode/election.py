"""Runs one server's instance of a student's `Election` class."""

import ast
import warnings
from functools import lru_cache
from pathlib import PurePath
from types import CodeType
from typing import Any

from node.usercode.actions import Action, Lab
from node.usercode.runner import UNREPEATABLE_MODULES, Runner, compile_file

CLASS_NAME = "Election"


class ElectionProgram:
    """A student's file. It is first run by the first call, so only calls can fail."""

    def __init__(
        self, text: str, filename: str, me: int, voters: tuple[int, ...]
    ) -> None:
        self._text = text
        self._filename = filename
        self._lab = Lab(me, voters, self._collect)
        self._seed = me << 32  # servers must not all draw the same random numbers
        self._runner: Runner | None = None
        self._instance: object = None
        self._actions: list[Action] = []

    def call(self, method: str, *args: Any) -> list[Action]:
        """Call a method, and return what it did; CodeFailure if it fails."""
        self._actions = []
        runner = self._runner or self._load()
        runner.seed += 1
        runner.call(method, lambda: getattr(self._instance, method)(*args))
        printed = [Action("print", (line,), 0) for line in runner.printed]
        return printed + self._actions

    def _load(self) -> Runner:
        code = _compiled(self._text, PurePath(self._filename).name)
        self._runner = runner = Runner(code, self._filename, UNREPEATABLE_MODULES)
        runner.seed = self._seed
        self._instance = runner.call(
            "__init__", lambda: runner.names[CLASS_NAME](self._lab)
        )
        return runner

    def _collect(self, name: str, *args: Any) -> None:
        assert self._runner is not None
        self._actions.append(Action(name, args, self._runner.current_line()))


@lru_cache(maxsize=1)  # a check starts hundreds of servers, in many folders
def _compiled(text: str, filename: str) -> CodeType:
    with warnings.catch_warnings(action="ignore"):
        return compile_file(ast.parse(text), filename)
