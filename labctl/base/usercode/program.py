"""Runs a student's functions, and reports their failures in the lab's own words."""

import ast
from collections.abc import Mapping
from typing import NoReturn

from labctl.base.usercode.failures import describe_failure
from labctl.base.usercode.source import CodeError, Source
from node.usercode.runner import Runner, compile_file


class SuspendProgram(BaseException):
    """Base class of control-flow exceptions that `Program.call` lets propagate."""


class Program(Runner):
    """A student's file whose calls fail with CodeError."""

    def __init__(
        self, source: Source, modules: Mapping[str, object | None] | None = None
    ) -> None:
        """Run the file's top level; CodeError if that fails."""
        self.source = source
        code = compile_file(self._parse(), source.text, source.filename)
        super().__init__(code, source.filename, modules)

    def _parse(self) -> ast.Module:
        return self.source.parse()

    def _raise_code_error(self, what: str, error: BaseException) -> NoReturn:
        if isinstance(error, SuspendProgram):
            raise error
        if isinstance(error, CodeError):
            error.printed = tuple(self.printed)
            raise error
        cause = self._failure_of(what, error)
        message = describe_failure(cause.kind, cause.call, cause.detail)
        failure = CodeError(message, cause.line)
        failure.printed = tuple(self.printed)
        raise failure from error
