"""Notices when a student's file lets the lab's own solution do its work.

Calls are watched, not imports: the modules with the solutions also hold types and
constants that any file may use.
"""

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from traceback import walk_stack
from types import FrameType

from labctl.base.i18n.text import Text
from labctl.base.usercode.source import CodeError
from node.usercode.runner import MODULE_NAME


class BorrowingDetector:
    """Remembers the first call of a function or class, given by its dotted name."""

    def __init__(self, names: Iterable[str]) -> None:
        self._names = frozenset(names)
        self._called = ""
        self._line = 0

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Enclose calls into the student's code."""
        profiler = sys.getprofile()
        sys.setprofile(self._on_event)
        try:
            yield
        finally:
            # cProfile's hook is not callable, and cannot be put back from here.
            sys.setprofile(profiler if callable(profiler) else None)

    def raise_if_borrowed(self) -> None:
        """Raise CodeError if a solution has been called."""
        if self._called:
            message = Text("code.borrowed", {"name": self._called})
            raise CodeError(message, self._line, Text("code.borrowed.hint"))

    def _on_event(self, frame: FrameType, event: str, _argument: object) -> None:
        if event == "call" and not self._called:
            outermost = frame.f_code.co_qualname.partition(".")[0]
            name = f"{_module_of(frame)}.{outermost}"
            if name in self._names:
                self._called, self._line = name, _student_line(frame)


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def _student_line(frame: FrameType) -> int:
    """Return the student's line that led to this call; 0 if the lab made the call."""
    for caller, line in walk_stack(frame):
        if _module_of(caller) == MODULE_NAME:
            return line
    return 0
