"""Runs a student's functions, and reports their failures in the lab's own words."""

import ast
from collections.abc import Mapping
from typing import NoReturn

from labctl.i18n.text import Text
from labctl.usercode.source import CodeError, Source
from node.usercode.runner import CodeFailure, Runner


class SuspendProgram(BaseException):
    """Base class of control-flow exceptions that `Program.call` lets propagate."""


class Program(Runner):
    """A student's file whose calls fail with CodeError."""

    def __init__(
        self, source: Source, modules: Mapping[str, object | None] | None = None
    ) -> None:
        """Run the file's top level; CodeError if that fails."""
        self.source = source
        super().__init__(self._parse(), source.filename, modules)

    def _parse(self) -> ast.Module:
        return self.source.parse()

    def _raise_code_error(self, what: str, error: BaseException) -> NoReturn:
        if isinstance(error, SuspendProgram):
            raise error
        if isinstance(error, CodeError):
            error.printed = tuple(self.printed)
            raise error
        failure = as_code_error(self._failure_of(what, error))
        failure.printed = tuple(self.printed)
        raise failure from error


def as_code_error(failure: CodeFailure) -> CodeError:
    """Put a failure into words."""
    params = {"call": failure.call, "detail": failure.detail}
    return CodeError(Text(f"code.{failure.kind}", params), failure.line)
