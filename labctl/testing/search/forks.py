"""Runs a test in forks of pytest, side by side: a run waits for half of its time."""

import multiprocessing
import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from multiprocessing.connection import wait
from typing import Any

import pytest

from labctl.testing.search.attempt import Attempt, Outcome
from labctl.testing.turns.run import Setup

_JOBS_PER_CPU = 3
_JOBS_MAX = 8


def job_count() -> int:
    """Return how many runs can go side by side; a fork would lose other threads."""
    if sys.platform == "linux" and threading.active_count() == 1:
        return min(_JOBS_PER_CPU * len(os.sched_getaffinity(0)), _JOBS_MAX)
    return 1


def run_forked(
    item: pytest.Item, next_setup: Callable[[], Setup | None], jobs: int
) -> Iterator[Outcome]:
    """Yield the outcomes, until there is no next run and the last has ended."""
    if sys.platform != "linux":
        raise NotImplementedError
    context = multiprocessing.get_context("fork")
    running: dict[Any, tuple[Setup, Any]] = {}
    try:
        while True:
            while len(running) < jobs and (setup := next_setup()):
                ours, theirs = context.Pipe(duplex=False)
                child = context.Process(target=_perform, args=(item, setup, theirs))
                child.start()
                theirs.close()
                running[ours] = setup, child
            if not running:
                return
            for pipe in wait(list(running)):
                yield _collect(pipe, *running.pop(pipe))
    finally:  # after Ctrl-C, each removes its lab
        for _, child in running.values():
            child.join()


def _collect(pipe: Any, setup: Setup, child: Any) -> Outcome:
    outcome = Outcome(setup, has_failed=True)
    with pipe, suppress(EOFError):
        outcome = pipe.recv()
    child.join()
    return outcome


def _perform(item: pytest.Item, setup: Setup, pipe: Any) -> None:
    if capture := item.config.pluginmanager.getplugin("capturemanager"):
        capture.stop_global_capturing()  # its files are shared with the other forks
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
    if capture:
        capture.start_global_capturing()
    with suppress(KeyboardInterrupt):
        pipe.send(Attempt(item, setup, is_shown=False).perform()[0])
