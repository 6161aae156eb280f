"""A pytest plugin that orders the tests so that no core is idle.

Tests of real servers mostly wait, and the others keep a core busy. `--dist worksteal`
gives each worker one stretch of the list, and moves tests only from the end of a
stretch. So all workers but one begin with the waiting tests, while the last computes.
"""

from itertools import chain

import pytest

from tests.tiers import part

# Docker is last, after the browsers: a new container aborts Chromium's open requests.
_WAITING_PARTS = ("processes", "java", "docker")
# These would leave cores idle if they were last.
_LONGEST = (
    "tests/browser/",
    "tests/simulator/",
    "tests/systems/test_stand_ins.py",
)


def deal(waiting_groups, busy, worker_count):
    """Return all tests; a stretch begins with its share of each waiting group."""
    groups = [list(group) for group in waiting_groups]
    busy, ordered = list(busy), []
    for workers_left in range(worker_count, 1, -1):
        size = (sum(map(len, groups)) + len(busy)) // workers_left
        stretch = []
        for group in groups:
            share = min(len(group) // (workers_left - 1), size - len(stretch))
            stretch += group[:share]
            del group[:share]
        first_filler = max(0, len(busy) - (size - len(stretch)))
        ordered += stretch + busy[first_filler:]
        del busy[first_filler:]
    return [*ordered, *busy, *chain(*groups)]


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    items.sort(key=lambda item: not item.nodeid.startswith(_LONGEST))
    if worker := getattr(config, "workerinput", None):
        waiting = {name: [] for name in _WAITING_PARTS}
        busy = []
        for item in items:
            waiting.get(part(item), busy).append(item)
        items[:] = deal(waiting.values(), busy, worker["workercount"])
