"""Polls for a condition that another thread, process or container brings about."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
WAIT_LIMIT_S = (
    120.0  # the end of hope on any machine, no measure of how long it may take
)
_POLL_INTERVAL_S, _POLL_INTERVAL_MAX_S = 0.02, 0.25
_PAUSE_SHARE = 0.05  # of the time waited so far


def wait_for(
    probe: Callable[[], T],
    description: str,
    seen: Callable[[], object] | None = None,
    within_s: float = WAIT_LIMIT_S,
) -> T:
    """Poll until `probe` returns a truthy value, and return it.

    On timeout, fail with `description` and the result of `seen`, or else the last
    polled value.
    """
    began = time.monotonic()
    end = began + within_s
    while not (result := probe()):
        if time.monotonic() > end:
            last = seen() if seen else repr(result)
            raise AssertionError(
                f"not within {within_s:g} s: {description}; seen: {last}"
            )
        # A probe may start a process, so a long wait must not take a whole core.
        pause_s = (time.monotonic() - began) * _PAUSE_SHARE
        time.sleep(min(max(pause_s, _POLL_INTERVAL_S), _POLL_INTERVAL_MAX_S))
    return result
