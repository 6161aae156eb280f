"""Show what a runtime is doing while the user waits."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from labctl.config.topology import traits
from labctl.console.console import Console
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab


@contextmanager
def waiting(console: Console, message: Text) -> Iterator[None]:
    """On a terminal, show a line during a step that may take a few seconds."""
    console.progress(message)
    try:
        yield
    finally:
        console.progress(None)


def waiting_for_engine(lab: OpenLab, message: Text) -> AbstractContextManager[None]:
    """Show a line during a step that is slow only with containers."""
    if traits(lab.topology.runtime).local:
        return nullcontext()
    return waiting(lab.console, message)
