"""A planted bug: its name, its origin, and the code that it replaces."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any, NamedTuple

Swap = tuple[Any, str, Any]  # owner, attribute, replacement
Swaps = Callable[[], list[Swap]]


class Bug(NamedTuple):
    """One planted bug."""

    name: str
    source: str
    swaps: Swaps


class Bugs(list[Bug]):
    """The bugs that one module defines, in order."""

    def add(self, name: str, source: str) -> Callable[[Swaps], Swaps]:
        """Register the decorated function; its user text is `bug.NAME` in i18n."""

        def register(swaps: Swaps) -> Swaps:
            self.append(Bug(name, source, swaps))
            return swaps

        return register


@contextmanager
def swapped(swaps: Iterable[Swap]) -> Iterator[None]:
    """Temporarily monkeypatch these attributes."""
    with ExitStack() as undo:
        for owner, attribute, replacement in swaps:
            undo.callback(setattr, owner, attribute, getattr(owner, attribute))
            setattr(owner, attribute, replacement)
        yield
