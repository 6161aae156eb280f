"""Runs a module and its Python subprocesses without Linux-only features.

    python -m tests.support.without_linux pytest tests/e2e

The Linux-only names are taken from mypy's stubs of the standard library;
`systems/macos/sitecustomize.py` hides them.
"""

import ast
import os
import sys
from collections.abc import Iterator
from functools import cache
from importlib.resources import files
from pathlib import Path
from types import SimpleNamespace

MODULES = (
    "errno fcntl grp os pwd resource select signal socket sys termios time".split()
)


@cache
def missing(module: str, system: str) -> frozenset[str]:
    """Return the module's names that exist on Linux but not on `system`."""
    stubs = files("mypy") / "typeshed" / "stdlib"
    path = stubs / f"{module}.pyi"
    if not path.is_file():
        path = stubs / module / "__init__.pyi"
    body = ast.parse(path.read_text(encoding="utf-8")).body
    linux_names, target_names = (
        set(_names(body, platform)) for platform in ("linux", system)
    )
    return frozenset(linux_names - target_names)


def _names(body: list[ast.stmt], system: str) -> Iterator[str]:
    """Yield the names that a type stub's body defines on the given system."""
    fake_sys = SimpleNamespace(platform=system, version_info=sys.version_info)
    for line in body:
        match line:
            case ast.If(test=test, body=then, orelse=otherwise):
                is_true = eval(ast.unparse(test), {"sys": fake_sys})
                yield from _names(then if is_true else otherwise, system)
            case ast.FunctionDef(name=name) | ast.ClassDef(name=name):
                yield name
            case ast.AnnAssign(target=ast.Name(id=name)):
                yield name
            case ast.Assign(targets=targets):
                yield from (t.id for t in targets if isinstance(t, ast.Name))
            case ast.ImportFrom(names=names):
                yield from (alias.asname or alias.name for alias in names)
            case _:
                pass


def macos_environment() -> dict[str, str]:
    """Return the environment variables that enable the macOS emulation."""
    names = (f"{item}.{name}" for item in MODULES for name in missing(item, "darwin"))
    return {
        "PYTHONPATH": str(Path(__file__).parents[1] / "systems" / "macos"),
        "QUORUMLAB_MISSING": " ".join(names),
    }


if __name__ == "__main__":
    command = [sys.executable, "-m", *sys.argv[1:]]
    os.execve(sys.executable, command, os.environ | macos_environment())
