"""Limits the CPU time that an untrusted submission may take."""

import contextlib
from collections.abc import Iterator

from labctl.base.system.processes.cpu_alarm import cpu_alarm


class CpuLimitExceeded(Exception):
    """Grading a submission exceeded its CPU time limit."""


@contextlib.contextmanager
def cpu_limit(cpu_s: float) -> Iterator[None]:
    """Raise CpuLimitExceeded after this much CPU time, where it can be measured."""
    expired = False

    def on_expiry() -> None:
        nonlocal expired
        expired = True
        raise CpuLimitExceeded

    with cpu_alarm(cpu_s, on_expiry):
        yield
    if expired:  # the exception was swallowed
        raise CpuLimitExceeded
