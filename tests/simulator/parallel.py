"""Runs work in parallel, one process per core, and keeps the results in order."""

import os
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from typing import TypeVar

from labctl.cli.commands import load

WORKER_COUNT = min(4, os.cpu_count() or 1)

Item = TypeVar("Item")
Outcome = TypeVar("Outcome")


def parallel_map(
    work: Callable[[Item], Outcome], items: Iterable[Item]
) -> Iterator[Outcome]:
    """Yield `work(item)` for each item in order, computed in parallel."""
    with ProcessPoolExecutor(
        WORKER_COUNT, get_context("spawn"), initializer=load
    ) as pool:
        yield from pool.map(work, items)
