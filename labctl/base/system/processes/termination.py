"""Lets `finally` blocks run before SIGTERM or a closed terminal ends this process."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from node.system.signals import HANGUP


@contextmanager
def unwinding_on_termination() -> Iterator[None]:
    """On SIGTERM or SIGHUP, leave the block and only then die of that signal."""
    received: list[int] = []

    def unwind(number: int, _frame: object) -> None:
        if not received:  # a second signal must not interrupt the cleanup
            received.append(number)
            raise SystemExit(128 + number)

    fatal_signals = []
    if threading.current_thread() is threading.main_thread():
        fatal_signals = [
            number
            for number in (signal.SIGTERM, HANGUP)
            if signal.getsignal(number) == signal.SIG_DFL  # not under nohup
        ]
    try:
        for number in fatal_signals:
            signal.signal(number, unwind)
        yield
    finally:
        for number in fatal_signals:
            signal.signal(number, signal.SIG_DFL)
        if received:
            signal.raise_signal(received[0])
