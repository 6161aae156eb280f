"""Measures the cost of code in lines, calls and bytes, independently of the machine."""

import gc
import sys
import tracemalloc
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any, NamedTuple


class Effort(NamedTuple):
    """The number of Python function calls, and the bytes allocated between them.

    Temporary copies of a growing structure show up in the bytes.
    """

    calls: int
    copied_bytes: int


def measure_effort(work: Callable[[], object]) -> Effort:
    """Run `work`, and return its cost in calls and allocated bytes."""
    calls = copied_bytes = 0

    def count(_frame: FrameType, event: str, _argument: Any) -> None:
        nonlocal calls, copied_bytes
        if event == "call":
            current_bytes, peak_bytes = tracemalloc.get_traced_memory()
            tracemalloc.reset_peak()
            calls, copied_bytes = calls + 1, copied_bytes + peak_bytes - current_bytes

    tracemalloc.start()
    old_profiler = sys.getprofile()
    sys.setprofile(count)
    try:
        with _without_collection():
            work()
    finally:
        sys.setprofile(old_profiler)
        tracemalloc.stop()
    return Effort(calls, copied_bytes)


def count_lines(work: Callable[[], object]) -> int:
    """Run `work`, and return the number of lines of Python that it executes."""
    lines = 0

    def count(_frame: FrameType, event: str, _argument: Any) -> Any:
        nonlocal lines
        lines += event == "line"
        return count

    old_tracer = sys.gettrace()
    with _without_collection():
        sys.settrace(count)
        try:
            work()
        finally:
            sys.settrace(old_tracer)
    return lines


@contextmanager
def _without_collection() -> Iterator[None]:
    """Keep the finalizers of other tests' garbage out of a count."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()
