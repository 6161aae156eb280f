"""Limits the CPU time that an untrusted submission may take."""

import contextlib
from collections.abc import Iterator

from labctl.system.processes.cpu_alarm import cpu_alarm


class TooSlow(Exception):
    """Grading a submission exceeded its CPU time limit."""


@contextlib.contextmanager
def cpu_limit(cpu_s: float) -> Iterator[None]:
    """Raise TooSlow after this much CPU time, on systems that can measure it."""
    expired = False

    def on_expiry() -> None:
        nonlocal expired
        expired = True
        raise TooSlow

    with cpu_alarm(cpu_s, on_expiry):
        yield
    if expired:  # the exception was swallowed
        raise TooSlow
