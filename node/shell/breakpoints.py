"""Handles a `breakpoint()` in a server that has no terminal for pdb."""

import os
import sys
from typing import NoReturn


def exit_at_breakpoints() -> None:
    """Exit with the reason, unless PYTHONBREAKPOINT names another debugger.

    Without input pdb quits at once, and the server would drop the message in hand.
    """
    if not os.environ.get("PYTHONBREAKPOINT"):
        sys.breakpointhook = _exit_with_reason


def _exit_with_reason(*_args: object, **_kwargs: object) -> NoReturn:
    frame = sys._getframe(1)  # noqa: SLF001
    if spec := frame.f_globals["__spec__"]:
        path = spec.name.replace(".", "/") + ".py"
    else:  # a student's file
        path = frame.f_globals["__file__"]
    sys.stderr.write(
        f"{path}:{frame.f_lineno}: breakpoint() in a server without a terminal;"
        " remove it, or repeat your `labctl up` with --runtime sim --lab sim\n"
    )
    sys.stderr.flush()
    os._exit(1)
