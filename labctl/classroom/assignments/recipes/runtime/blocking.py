"""Functions that can pause their thread, and the way to call them."""

from collections.abc import Callable, Generator, Iterable
from functools import partial, wraps
from types import FunctionType, MethodType
from typing import Any, NamedTuple

from labctl.classroom.assignments.recipes.runtime.process import Steps, current


def blocking(start: Callable[..., Steps]) -> Callable[..., Any]:
    """Wrap a function that returns `Steps` as one that returns their result.

    `invoke` sees through the wrapper. Other callers, such as `sorted`, go through it.
    """

    @wraps(start)
    def wrapper(*args: Any, **options: Any) -> Any:
        return current().run_nested(start(*args, **options))

    return wrapper


def _done(value: object) -> Steps:
    return value
    yield  # makes this a generator


_WRAPPER_CODE = blocking(_done).__code__


def unwrap(function: object) -> Callable[..., Steps] | None:
    """Return the function behind a `blocking` wrapper; None for anything else."""
    if type(function) is FunctionType and function.__code__ is _WRAPPER_CODE:
        return function.__closure__[0].cell_contents  # type: ignore[index,no-any-return]
    return None


def invoke(function: Any, /, *args: Any, **options: Any) -> Steps:
    """Call anything, and return the steps that give its result."""
    kind = type(function)
    if kind is MethodType:
        return invoke(function.__func__, function.__self__, *args, **options)
    if kind is FunctionType:
        if start := unwrap(function):
            return start(*args, **options)
    elif kind is partial:
        options = function.keywords | options
        return invoke(function.func, *function.args, *args, **options)
    elif kind is type:
        if unwrap(function.__init__) and function.__new__ is object.__new__:
            return _construct(function, args, options)
    elif start := unwrap(kind.__call__):
        return start(function, *args, **options)
    return _done(function(*args, **options))


def _construct(kind: type, args: tuple[Any, ...], options: dict[str, Any]) -> Steps:
    instance: Any = object.__new__(kind)
    yield from invoke(instance.__init__, *args, **options)
    return instance


class _Item(NamedTuple):
    """A value that a student's generator yields, as opposed to a pause."""

    value: object


class _StudentGenerator(Generator[Any, Any, Any]):
    """A student's generator: it hands items to its caller and pauses to the thread."""

    def __init__(self, steps: Steps) -> None:
        self.steps = steps
        current().generators.append(steps)

    def advance(self, sent: object = None, error: BaseException | None = None) -> Steps:
        """Run to the next item and return it; at the end return the StopIteration."""
        try:
            yielded = self.steps.throw(error) if error else self.steps.send(sent)
            while not isinstance(yielded, _Item):
                yielded = self.steps.send((yield yielded))
        except StopIteration as stop:
            return stop
        return yielded

    def send(self, value: object) -> Any:
        return self._value_of(self.advance(value))

    def throw(self, error: Any, *_: Any) -> Any:
        return self._value_of(self.advance(error=error))

    def _value_of(self, steps: Steps) -> Any:
        result = current().run_nested(steps)
        if isinstance(result, StopIteration):
            raise result
        return result.value


def _generator(start: Callable[..., Steps]) -> Callable[..., _StudentGenerator]:
    @wraps(start)
    def create(*args: Any, **options: Any) -> _StudentGenerator:
        return _StudentGenerator(start(*args, **options))

    return create


def _items(iterable: Iterable[object]) -> Steps:
    """Do a student's `yield from`."""
    if not isinstance(iterable, _StudentGenerator):
        for value in iterable:
            yield _Item(value)
        return None
    result = yield from iterable.advance()
    while isinstance(result, _Item):
        result = yield from iterable.advance((yield result))
    return result.value


class _GeneratorContext:
    def __init__(self, generator: _StudentGenerator) -> None:
        self._generator = generator

    @blocking
    def __enter__(self) -> Steps:
        result = yield from self._generator.advance()
        if isinstance(result, StopIteration):
            raise RuntimeError("generator didn't yield")  # noqa: TRY004
        return result.value

    @blocking
    def __exit__(self, _kind: object, error: BaseException | None, _: object) -> Steps:
        if isinstance((yield from self._generator.advance(error=error)), _Item):
            raise RuntimeError("generator didn't stop")  # noqa: TRY004
        return error is not None


def contextmanager(function: Callable[..., Any]) -> Callable[..., Any]:
    """Do what `contextlib.contextmanager` does, for a generator that can pause."""

    @wraps(function)
    def create(*args: Any, **options: Any) -> _GeneratorContext:
        return _GeneratorContext(function(*args, **options))

    return create


def _exit_of(manager: Any) -> object:
    if not hasattr(type(manager), "__exit__"):
        name = type(manager).__name__
        raise TypeError(
            f"{name!r} object does not support the context manager protocol"
        )
    return manager.__exit__


# What rewritten code refers to.
BUILTINS: dict[str, object] = {
    "__blocking__": blocking,
    "__generator__": _generator,
    "__invoke__": invoke,
    "__item__": _Item,
    "__items__": _items,
    "__exit_of__": _exit_of,
    "__spin__": lambda: current().spin(),
    "breakpoint": lambda: None,  # a recipe runs only in its check
}
