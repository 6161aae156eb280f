"""Makes the code in this process behave as a later release."""

from contextlib import ExitStack, contextmanager
from unittest.mock import patch

NOTICE = "undo begins here"
_MODULES = (
    "operations.upgrade",
    "runtimes.sim_script",
    "simlab.checkpoint",
    "simlab.simulation",
)


@contextmanager
def next_release(number=1, *, changes_timing=True):
    """With `changes_timing`, its fsync is slower, so that no stored lab replays."""
    with ExitStack() as stack:
        for module in _MODULES:
            stack.enter_context(patch(f"labctl.{module}.VERSION", f"99.{number}"))
        if changes_timing:
            fsync_us = (500 + 100 * number, 1500 + 100 * number)
            stack.enter_context(patch("simulator.lab.files.FSYNC_RANGE_US", fsync_us))
        yield
