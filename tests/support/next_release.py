"""Makes the code in this process behave as a later release."""

from contextlib import ExitStack, contextmanager
from unittest.mock import patch

from simulator.lab.server import ServerProcess

NOTICE = "undo begins here"
_MODULES = (
    "operations.upgrade",
    "runtimes.sim_script",
    "simlab.checkpoint",
    "simlab.simulation",
)


@contextmanager
def next_release(number=1, *, changes_timing=True):
    """With `changes_timing`, its servers start later, so no stored lab replays."""
    with ExitStack() as stack:
        for module in _MODULES:
            stack.enter_context(patch(f"labctl.core.{module}.VERSION", f"99.{number}"))
        if changes_timing:
            start_us = (100_000 + 1000 * number, 160_000 + 1000 * number)
            stack.enter_context(patch.object(ServerProcess, "start_us", start_us))
        yield
