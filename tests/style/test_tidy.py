"""Enforces the style rules that ruff cannot check, using `ast`."""

import ast
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = ("node", "labctl", "simulator", "bench", "tools", "tests")
SHIPPED_PACKAGES = ("node", "labctl", "simulator")
FILES = sorted(path for top in FOLDERS for path in (ROOT / top).rglob("*.py"))

FUNCTION_LINES_MAX = 60

FunctionNode = ast.FunctionDef | ast.AsyncFunctionDef


@cache
def tree(path: Path) -> ast.Module:
    """Return the parsed file."""
    return ast.parse(path.read_text(), str(path))


def functions(path: Path) -> Iterator[FunctionNode]:
    """Yield every function and method of a file."""
    for node in ast.walk(tree(path)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node


def public_definitions(
    path: Path,
) -> Iterator[ast.Module | ast.ClassDef | FunctionNode]:
    """Yield the module and its public classes, functions and methods."""
    yield tree(path)
    for found in tree(path).body:
        if not isinstance(found, ast.ClassDef | FunctionNode) or found.name.startswith(
            "_"
        ):
            continue
        yield found
        if isinstance(found, ast.ClassDef):
            for method in found.body:
                if isinstance(method, FunctionNode) and not method.name.startswith("_"):
                    yield method


def relative_path(path: Path) -> str:
    """Return the path relative to the repository root."""
    return str(path.relative_to(ROOT))


SHIPPED_FILES = [
    path for path in FILES if relative_path(path).startswith(SHIPPED_PACKAGES)
]


def violations(
    rule: Callable[[Path], Iterator[str]], files: Iterable[Path]
) -> list[str]:
    """Return a rule's violations in these files, each prefixed with its file."""
    return [f"{relative_path(path)}: {wrong}" for path in files for wrong in rule(path)]


def test_no_function_exceeds_the_line_limit():
    def rule(path: Path) -> Iterator[str]:
        for function in functions(path):
            lines = (function.end_lineno or 0) - function.lineno + 1
            if lines > FUNCTION_LINES_MAX:
                yield f"{function.name}: {lines} lines"

    assert violations(rule, FILES) == []


def test_summaries_of_public_docstrings_end_like_sentences():
    """Ruff's D400 and D415 would refuse a summary that ends with … or with code."""

    def rule(path: Path) -> Iterator[str]:
        for node in public_definitions(path):
            summary = (ast.get_docstring(node) or "").split("\n\n")[0].rstrip()
            if summary and summary[-1] not in ".:;?!…。`)":
                yield f"{summary!r} is no sentence"

    assert violations(rule, SHIPPED_FILES) == []
