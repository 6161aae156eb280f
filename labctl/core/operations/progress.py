"""Show what a runtime is doing while the user waits."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from threading import Event, Thread

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import LocalServers, has
from labctl.core.lab.open_lab import OpenLab

_UPDATE_INTERVAL_S = 5


@contextmanager
def waiting(console: Console, message: Text) -> Iterator[None]:
    """On a terminal, show a line during a step that may take a few seconds."""
    console.progress(message)
    try:
        yield
    finally:
        console.end_progress()


def waiting_for_engine(lab: OpenLab, message: Text) -> AbstractContextManager[None]:
    """Show a line during a step that is slow only with containers."""
    if has(lab.topology.runtime, LocalServers):
        return nullcontext()
    return waiting_with_updates(lab.console, message)


@contextmanager
def waiting_with_updates(
    console: Console, message: Text, interval_s: float = _UPDATE_INTERVAL_S
) -> Iterator[None]:
    """Show a line, and repeat it with the time so far; in a pipe, on stderr."""
    finished = Event()

    def report() -> None:
        seconds = 0.0
        while not finished.wait(interval_s):
            seconds += interval_s
            update = Text("engine.waiting", {"step": message, "seconds": int(seconds)})
            if console.shows_progress:
                console.progress(update)
            elif console.shows_text:
                console.remark(update)

    reporter = Thread(target=report, daemon=True)
    with waiting(console, message):
        reporter.start()
        try:
            yield
        finally:
            finished.set()
            reporter.join()
