"""A planted bug: its name, its origin, and the code that it replaces."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any, NamedTuple

Patch = tuple[Any, str, Any]  # owner, attribute, replacement
Replacement = Callable[..., Any]
Decorator = Callable[[Replacement], Replacement]


class Bug(NamedTuple):
    """One planted bug."""

    name: str
    source: str
    patches: list[Patch]


class Bugs(list[Bug]):
    """The bugs that one module defines, in order."""

    def add(self, name: str, source: str, owner: object, attribute: str) -> Decorator:
        """Declare a bug: the decorated function replaces `owner.attribute`.

        Its user text is `bug.NAME` in i18n.
        """
        self.append(Bug(name, source, []))
        return self.also(owner, attribute)

    def also(self, owner: object, attribute: str) -> Decorator:
        """Make the bug that was declared last replace this attribute, too."""

        def register(replacement: Replacement) -> Replacement:
            self[-1].patches.append((owner, attribute, replacement))
            return replacement

        return register


@contextmanager
def patched(patches: Iterable[Patch]) -> Iterator[None]:
    """Temporarily monkeypatch these attributes."""
    with ExitStack() as undo:
        for owner, attribute, replacement in patches:
            undo.callback(setattr, owner, attribute, getattr(owner, attribute))
            setattr(owner, attribute, replacement)
        yield
