"""Handles the signals that ask a process to shut down.

Windows has Ctrl-C but cannot deliver SIGTERM: a named event takes its place.
"""

import asyncio
import signal
import sys
from collections.abc import Callable
from contextlib import suppress

if sys.platform == "win32":
    HANGUP = signal.SIGBREAK  # the terminal was closed
else:
    HANGUP = signal.SIGHUP


def on_stop_signal(stop: Callable[[str], object]) -> None:
    """Have the running loop call `stop` with the name of the signal that arrives."""
    loop = asyncio.get_running_loop()

    def deliver(number: int, _frame: object = None) -> None:
        with suppress(RuntimeError):  # the loop has ended already
            loop.call_soon_threadsafe(stop, signal.Signals(number).name)

    if sys.platform == "win32":
        from node.system.windows import on_stop_event

        signal.signal(signal.SIGINT, deliver)
        signal.signal(signal.SIGBREAK, deliver)
        on_stop_event(lambda: deliver(signal.SIGTERM))
    else:
        for number in (signal.SIGTERM, signal.SIGINT):
            # asyncio's handler only wakes the loop. It runs after all waiting input, so
            # a server that was paused would still cast a vote before it stopped.
            loop.add_signal_handler(number, lambda: None)
            signal.signal(number, deliver)
