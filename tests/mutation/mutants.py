"""Mutants: single small changes to the node's code, applied in this process."""

import ast
import random
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from importlib import import_module
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any, NamedTuple

from tests.mutation.edits import edits

ROOT = Path(__file__).resolve().parents[2]
# In the shell, only file handling is mutated: the rest needs a network.
FILES_BY_PACKAGE = {
    "shell": ("system/durable.py", "shell/files.py"),
    "broadcast": ("broadcast/*.py", "rules.py"),
}


class InvalidMutant(Exception):
    """The mutated file does not compile or load."""


class Mutant(NamedTuple):
    """One change to one file, with its description."""

    file: str  # node/election/vote.py
    edit: int  # which of the file's edits
    line: int
    where: str  # Vote.beats
    kind: str
    before: str
    after: str
    number: int = 1  # if the same change is possible in several places of `where`

    @property
    def key(self) -> str:
        """An identifier that stays stable when other parts of the file change."""
        location = f"{self.file} {self.where or 'constant'}"
        ordinal_suffix = f" #{self.number}" if self.number > 1 else ""
        return f"{location}: {self.before} → {self.after}{ordinal_suffix}"


@cache
def mutants_of_package(package: str) -> tuple[Mutant, ...]:
    """Return every mutant of a package of the node, in a fixed order."""
    node = ROOT / "node"
    patterns = FILES_BY_PACKAGE.get(package, (f"{package}/*.py",))
    paths = [path for pattern in patterns for path in sorted(node.glob(pattern))]
    return tuple(mutant for path in paths for mutant in mutants_of_file(path))


def mutants_of_file(path: Path) -> list[Mutant]:
    """Return every mutant of one file."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    display_path = (
        str(path.relative_to(ROOT)) if path.is_relative_to(ROOT) else path.name
    )
    seen: Counter[str] = Counter()
    found = []
    for index, edit in enumerate(list(edits(tree))):
        line, before, after = edit.describe()
        mutant = Mutant(display_path, index, line, edit.where, edit.kind, before, after)
        if before != after:
            seen[mutant.key] += 1
            found.append(mutant._replace(number=seen[mutant.key]))
    return found


def sample(package: str, seed: int, count: int) -> list[Mutant]:
    """Draw a seeded sample of a package's mutants; all of them if there are fewer."""
    all_mutants = mutants_of_package(package)
    rng = random.Random(f"{seed} {package}")
    chosen_mutants = rng.sample(all_mutants, min(count, len(all_mutants)))
    return sorted(chosen_mutants, key=lambda mutant: (mutant.file, mutant.edit))


def apply_mutant(file: str, source: str, number: int) -> None:
    """Apply a mutant to its loaded module: a function's code, or the constants.

    Modules that already imported the function or constant see the change too.
    Raises InvalidMutant if the mutated code is invalid.
    """
    module = sys.modules[file.removesuffix(".py").replace("/", ".")]
    tree = ast.parse(source)
    edit = list(edits(tree))[number]
    edit.apply()
    mutated_namespace: dict[str, Any] = {"__name__": module.__name__, "__file__": file}
    try:
        exec(compile(ast.fix_missing_locations(tree), file, "exec"), mutated_namespace)
        if edit.where:
            _find_function(vars(module), edit.where).__code__ = _find_function(
                mutated_namespace, edit.where
            ).__code__
        else:
            _replace_constants(module, mutated_namespace)
    except (SyntaxError, TypeError, ValueError, ArithmeticError) as error:
        raise InvalidMutant(str(error)) from error


@contextmanager
def applied_mutant(key: str) -> Iterator[None]:
    """Temporarily apply the function mutant with this key."""
    path = ROOT / key.partition(" ")[0]
    mutant = next(mutant for mutant in mutants_of_file(path) if mutant.key == key)
    name = mutant.file.removesuffix(".py").replace("/", ".")
    function = _find_function(vars(import_module(name)), mutant.where)
    original_code = function.__code__
    apply_mutant(mutant.file, path.read_text(encoding="utf-8"), mutant.edit)
    try:
        yield
    finally:
        function.__code__ = original_code


def _find_function(names: Any, where: str) -> FunctionType:
    """Find a function or method, unwrapping properties and decorators."""
    first, *attribute_names = where.split(".")
    found = names[first]
    for name in attribute_names:
        found = vars(found)[name]
    found = getattr(found, "fget", None) or found
    found = getattr(found, "__func__", found)
    found = getattr(found, "__wrapped__", found)
    assert isinstance(found, FunctionType), where
    return found


def _replace_constants(module: ModuleType, mutated_namespace: dict[str, Any]) -> None:
    """Replace the mutated constants in every module that imported them."""
    for name, value in vars(module).copy().items():
        if (
            not name.isupper()
            or name not in mutated_namespace
            or mutated_namespace[name] == value
        ):
            continue
        for holder in _related_modules(module):
            if vars(holder).get(name) is value:
                setattr(holder, name, mutated_namespace[name])

    _replace_defaults(vars(module), mutated_namespace)


def _replace_defaults(old_namespace: Any, mutated_namespace: Any) -> None:
    """Replace the mutated constants in NamedTuple and function defaults."""
    for name in list(old_namespace):
        value, other = (
            _unwrap(names.get(name)) for names in (old_namespace, mutated_namespace)
        )
        if isinstance(value, FunctionType) and isinstance(other, FunctionType):
            value.__defaults__ = other.__defaults__
            value.__kwdefaults__ = other.__kwdefaults__
        elif isinstance(value, type) and isinstance(other, type):
            _replace_defaults(vars(value), vars(other))


def _unwrap(value: Any) -> Any:
    return getattr(value, "__func__", value)  # a class keeps __new__ wrapped


def _related_modules(module: ModuleType) -> Iterator[ModuleType]:
    """Yield the loaded modules of the same package, and the simulator's."""
    packages = {module.__name__.partition(".")[0], "simulator"}
    for name, other in list(sys.modules.items()):
        if name.partition(".")[0] in packages:
            yield other
