"""Decides what a `breakpoint()` in a server's code does inside labctl."""

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from types import FrameType
from typing import Any

_ORIGINAL_HOOK = sys.breakpointhook  # an IDE installs its own before labctl starts


@contextmanager
def ignoring_breakpoints() -> Iterator[None]:
    """Ignore such calls: replays, checkers and the narrator run that source too."""
    with _using_hook(_hook_for(lambda _frame: None)):
        yield


def handling_breakpoints(
    stop: Callable[[FrameType], None],
) -> AbstractContextManager[None]:
    """Pass such calls' frames to `stop`, unless the user chose another debugger."""
    has_ide = _ORIGINAL_HOOK is not sys.__breakpointhook__ or "pydevd" in sys.modules
    if has_ide or os.environ.get("PYTHONBREAKPOINT"):
        return _using_hook(_ORIGINAL_HOOK)
    return _using_hook(_hook_for(stop))


def _hook_for(stop: Callable[[FrameType], None]) -> Callable[..., None]:
    def hook(*args: Any, **kwargs: Any) -> None:
        from node.usercode.runner import MODULE_NAME  # few commands get here

        frame = sys._getframe(1)  # noqa: SLF001  (the caller of `breakpoint()`)
        module = frame.f_globals.get("__name__", "")
        if module.startswith("node.") or module == MODULE_NAME:
            stop(frame)
        else:
            _ORIGINAL_HOOK(*args, **kwargs)

    return hook


@contextmanager
def _using_hook(hook: Callable[..., Any]) -> Iterator[None]:
    previous, sys.breakpointhook = sys.breakpointhook, hook
    try:
        yield
    finally:
        sys.breakpointhook = previous
