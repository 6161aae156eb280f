"""A student's file as text and as a syntax tree.  Nothing here runs it."""

import ast
import warnings
from collections.abc import Sequence
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path
from textwrap import dedent
from typing import NamedTuple

from labctl.base.errors import USAGE, CodeTooLarge, LabError, root_cause_text
from labctl.base.i18n.decoding import decode_code
from labctl.base.i18n.text import Text

SIZE_MAX = 64 * 1024  # bytes
_LINES_BEFORE = 2  # of an excerpt
_BODY_LINES_MAX = 6
_DEBUGGERS = ("breakpoint", "pdb.set_trace")


class CodeError(BaseException):
    """The student's program failed: a syntax error, an exception or a wrong result.

    Not an Exception, because a simulated server would log one and carry on.
    """

    def __init__(self, message: Text, line: int = 0, hint: Text | None = None) -> None:
        """`line` is the line in the student's file; 0 if there is none."""
        super().__init__(message.key)
        self.message = message
        self.line = line
        self.hint = hint
        self.printed: tuple[str, ...] = ()  # by the call that failed

    def as_lab_error(self, filename: str) -> LabError:
        """Return the error for a command, citing the line."""
        place = f"{filename}:{self.line}" if self.line else filename
        message = Text("code.at", {"place": place, "message": self.message})
        return LabError(message, self.hint, USAGE)


class Source(NamedTuple):
    """The text of a student's file, and the name to cite it by."""

    text: str
    filename: str

    def line(self, number: int) -> str:
        """Return a line without its indentation; "" if there is no such line."""
        lines = self.text.split("\n")
        return lines[number - 1].strip() if 0 < number <= len(lines) else ""

    def excerpt(self, number: int) -> dict[int, str]:
        """Return a line with those before it or, for a `def`, with its body."""
        lines = dict(enumerate(self.text.expandtabs(4).split("\n"), 1))
        nearby = self._body_of(number) or range(number - _LINES_BEFORE, number)
        numbers = [n for n in sorted({number, *nearby}) if lines.get(n, "").strip()]
        block = dedent("\n".join(lines[n].rstrip() for n in numbers))
        return dict(zip(numbers, block.split("\n"), strict=False))

    def _body_of(self, number: int) -> range:
        """Return the first lines, past any docstring, of a function defined here."""
        with suppress(CodeError):
            for node in ast.walk(self.parse()):
                if isinstance(node, ast.FunctionDef) and node.lineno == number:
                    code = node.body[1:] if ast.get_docstring(node) else node.body
                    end = (node.end_lineno or number) + 1
                    return range(code[0].lineno if code else end, end)[:_BODY_LINES_MAX]
        return range(0)

    def parse(self) -> ast.Module:
        """Return the syntax tree; CodeError if Python would refuse the file."""
        try:
            with warnings.catch_warnings(action="ignore"):
                tree = ast.parse(self.text, self.filename)
                compile(tree, self.filename, "exec", dont_inherit=True)
        except SyntaxError as error:
            message = Text("code.syntax", {"why": error.msg})
            raise CodeError(message, error.lineno or 0) from None
        except (ValueError, RecursionError, MemoryError) as error:
            raise CodeError(Text("code.syntax", {"why": str(error)})) from None
        return tree

    def functions(self) -> dict[str, ast.FunctionDef]:
        """Return the top-level functions by name."""
        body = self.parse().body
        return {node.name: node for node in body if isinstance(node, ast.FunctionDef)}

    def classes(self) -> dict[str, ast.ClassDef]:
        """Return the top-level classes by name."""
        body = self.parse().body
        return {node.name: node for node in body if isinstance(node, ast.ClassDef)}

    def breakpoint_lines(self) -> list[int]:
        """Return the lines that call the debugger."""
        calls = (node for node in ast.walk(self.parse()) if isinstance(node, ast.Call))
        return sorted(x.lineno for x in calls if ast.unparse(x.func) in _DEBUGGERS)

    def without(self, names: Sequence[str]) -> "Source":
        """Return the source with these functions deleted, keeping its line numbers."""
        if not names:
            return self
        return self._replace(text=f"{self.text}\n\ndel {', '.join(names)}\n")


def is_stub(function: ast.FunctionDef) -> bool:
    """Return whether a function is still as in the starter file: nothing but `...`."""
    return all(
        isinstance(statement, ast.Pass)
        or (
            isinstance(statement, ast.Expr)
            and isinstance(statement.value, ast.Constant)
        )
        for statement in function.body
    )


def read_source(path: Path, track: str = "rules") -> Source:
    """Read a student's file in any common encoding; LabError if it is unusable."""
    try:
        with path.open("rb") as file:
            data = file.read(SIZE_MAX + 1)
    except OSError as error:
        raise _unreadable_file_error(path, error, track) from None
    if len(data) > SIZE_MAX:
        raise CodeTooLarge.of(
            "code.too-large", USAGE, path=str(path), kb=SIZE_MAX // 1024
        )
    return Source(decode_code(data), path.name)


def _unreadable_file_error(path: Path, error: OSError, track: str) -> LabError:
    """Return the error for an unreadable file, with a similar name if there is one."""
    failure = LabError.of(
        "code.unreadable",
        USAGE,
        path=str(path),
        why=root_cause_text(error),
        name=track,
    )
    with suppress(OSError):
        files = {file.stem: file for file in path.parent.glob("*.py") if file != path}
        if close := get_close_matches(path.stem, files, n=1, cutoff=0.7):
            failure.hint = Text("code.similar-file", {"path": str(files[close[0]])})
    return failure
