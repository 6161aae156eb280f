"""Interrupt the main thread when this process exceeds a limit on CPU time."""

import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

_ALARM_REPEAT_S = 0.05  # an exception in a callback of the garbage collector gets lost


@contextmanager
def cpu_alarm(cpu_s: float, on_alarm: Callable[[], None]) -> Iterator[None]:
    """Call `on_alarm` repeatedly after `cpu_s` of CPU time (not in a browser)."""
    with ExitStack() as cleanup:

        def handle(number: int) -> None:
            previous = signal.signal(number, lambda *_: on_alarm())
            cleanup.callback(signal.signal, number, previous)

        if threading.current_thread() is not threading.main_thread():
            pass
        elif sys.platform == "win32":
            handle(signal.SIGTERM)  # nobody else can send it there
            finished = threading.Event()
            deadline = time.process_time() + cpu_s
            watcher = threading.Thread(target=_interrupt_at, args=(deadline, finished))
            cleanup.callback(watcher.join)
            cleanup.callback(finished.set)
            watcher.start()
        elif sys.platform != "emscripten":
            handle(signal.SIGVTALRM)
            cleanup.callback(signal.setitimer, signal.ITIMER_VIRTUAL, 0)
            signal.setitimer(signal.ITIMER_VIRTUAL, cpu_s, _ALARM_REPEAT_S)
        yield


def _interrupt_at(deadline: float, done: threading.Event) -> None:
    from _thread import interrupt_main

    while not done.wait(_ALARM_REPEAT_S):
        if time.process_time() >= deadline:
            interrupt_main(signal.SIGTERM)
