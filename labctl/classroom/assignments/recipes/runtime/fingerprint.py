"""Describes the whole state of a paused client, so that equal states can be merged.

A polling loop then becomes a cycle, and a loop that counts its rounds does not. The
description covers the file's globals and every thread's frames, but not the state of
`random`, nor the clock of a program that never reads it.
"""

import gc
import itertools
import re
import warnings
from collections import deque
from collections.abc import Callable, Iterable
from enum import Enum
from functools import partial
from types import (
    BuiltinFunctionType,
    CellType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    MethodType,
    MethodWrapperType,
    ModuleType,
)
from typing import Any

from labctl.classroom.assignments.recipes.runtime.blocking import unwrap
from labctl.classroom.assignments.recipes.runtime.liveness import live_variables
from labctl.classroom.assignments.recipes.runtime.process import Process
from labctl.core.clients.grammar import Command

Fingerprint = tuple[object, ...]

_ATOMS = frozenset(
    (type(None), bool, int, float, str, bytes, range, Command, ModuleType)
)
_OBJECTS_MAX = 5000
_HEAP_TYPE = 1 << 9  # a flag of classes that are defined in Python
_STATELESS = ("traceback", "member_descriptor", "_tuplegetter", "_abc_data")
_END, _SEEN = object(), object()


class _Opaque(Exception):
    """An object's state cannot be seen."""


def fingerprint(process: Process, names: dict[str, Any]) -> Fingerprint | None:
    """Return a description of a client's state; None if part of it is hidden."""
    if process.nested:  # the frames of running code do not show their operands
        return None
    walker = _Walker(names["__name__"])
    clock = process.seconds if process.reads_clock else None
    try:
        walker.add((process.name, process.uuid_count, clock, process.connection))
        for number, task in sorted(process.tasks.items()):
            walker.add((number, *task.pause, task.failure, task.steps))
        for name, value in names.items():
            if not name.startswith("__"):
                walker.add((name, value))
    except (_Opaque, RecursionError):
        return None
    return tuple(walker.tokens)


class _Walker:
    """Flattens a graph of objects to a list of tokens."""

    def __init__(self, student_module: str) -> None:
        self.tokens: list[object] = []
        self._student_module = student_module
        self._numbers: dict[int, int] = {}
        self._visited: list[object] = []  # keeps them alive, so that no id is reused

    def add(self, values: Iterable[Any]) -> None:
        tokens = self.tokens
        for value in values:
            kind = type(value)
            if kind in _ATOMS:
                tokens.append(value)
            elif (
                kind is tuple
            ):  # it does not matter whether equal tuples are one object
                tokens.append(kind)
                self.add(value)
            elif id(value) in self._numbers:
                tokens += (_SEEN, self._numbers[id(value)])
            elif self._is_constant(value):
                tokens.append(value)
            else:
                if len(self._visited) > _OBJECTS_MAX:
                    raise _Opaque
                self._numbers[id(value)] = len(self._visited)
                self._visited.append(value)
                tokens.append(kind.__name__)
                self.add(_PARTS.get(kind, _other_parts)(value))
        tokens.append(_END)

    def _is_constant(self, value: object) -> bool:
        """Return whether an object is the same in every run, like a library's class."""
        if isinstance(value, type):
            return value.__module__ != self._student_module
        if isinstance(value, FunctionType):
            is_library = value.__module__ != self._student_module
            return is_library and "<locals>" not in value.__qualname__
        return isinstance(value, ModuleType)


def _function_parts(function: Any) -> Iterable[object]:
    attributes = [item for item in vars(function).items() if item[0] != "__wrapped__"]
    function = unwrap(function) or function
    defaults = (function.__defaults__, function.__kwdefaults__)
    return (
        id(function.__code__),
        *defaults,
        *attributes,
        *(function.__closure__ or ()),
    )


def _generator_parts(generator: Any) -> Iterable[object]:
    frame, code = generator.gi_frame, generator.gi_code
    if frame is None:
        return ()
    # The garbage collector is the only way to see operands, such as a loop's iterator.
    referents = gc.get_referents(generator)
    variables = frame.f_locals
    unnamed = {id(value): 0 for value in referents}
    for name in code.co_varnames:
        if name in variables and name not in code.co_cellvars:
            unnamed[id(variables[name])] = unnamed.get(id(variables[name]), 0) + 1
    parts = [id(code), frame.f_lasti]
    parts += [variables.get(name, ...) for name in live_variables(code, frame.f_lasti)]
    for value in referents:
        if unnamed[id(value)]:
            unnamed[id(value)] -= 1
        elif not (
            value is variables
            or type(value) in (FrameType, CodeType)
            or (type(value) is FunctionType and value.__code__ is code)
        ):
            parts.append(value)
    return parts


_PARTS: dict[type, Callable[[Any], Iterable[object]]] = {
    FunctionType: _function_parts,
    GeneratorType: _generator_parts,
    CellType: gc.get_referents,
    MethodType: lambda method: (method.__func__, method.__self__),
    BuiltinFunctionType: lambda method: (method.__name__, method.__self__),
    MethodWrapperType: lambda method: (method.__name__, method.__self__),
    partial: lambda call: (call.func, call.args, call.keywords),
    staticmethod: lambda method: (method.__func__,),
    classmethod: lambda method: (method.__func__,),
    property: lambda attribute: (attribute.fget,),
    list: iter,
    dict: dict.items,
    type(...): lambda _: (),
    **dict.fromkeys(
        (re.Pattern, re.Match, itertools.count), lambda value: (repr(value),)
    ),
}


def _other_parts(value: Any) -> Iterable[object]:
    kind = type(value)
    if isinstance(value, type):
        return [item for item in vars(value).items() if not item[0].startswith("__")]
    if isinstance(value, Enum):
        return (value.name,)
    attributes = vars(value) if kind.__dictoffset__ else {}
    if isinstance(value, tuple | list | deque):
        return (*value, *attributes.items())
    if isinstance(value, dict):
        return (*value.items(), *attributes.items())
    if isinstance(value, set | frozenset):
        return sorted(value, key=repr)
    if isinstance(value, BaseException):
        return (value.args, *attributes.items())
    if kind.__module__ == "typing" or kind.__name__ in (
        *_STATELESS,
        "GenericAlias",
        "UnionType",
    ):
        return ()
    if _is_plain(kind):
        return (kind, *itertools.chain.from_iterable(attributes.items()))
    try:  # what pickle would store, such as an iterator's position
        with warnings.catch_warnings(action="ignore"):
            reduced = value.__reduce_ex__(4)
    except Exception:  # noqa: BLE001  (any class may refuse to be pickled)
        raise _Opaque from None
    return (reduced,) if isinstance(reduced, str) else reduced[1:3]


def _is_plain(kind: type) -> bool:
    """Return whether all the state of a class's instances is in their `__dict__`."""
    return bool(kind.__dictoffset__) and all(
        base.__flags__ & _HEAP_TYPE
        and not vars(base).get("__slots__")
        and "__getstate__" not in vars(base)
        for base in kind.__mro__[:-1]
    )
