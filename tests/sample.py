"""Samples the slow tests in `.ci/run`; their own make targets run all of them.

`QUORUMLAB_SAMPLE` is the sample's seed; CI sets it to the commit, so a commit always
gets the same sample.  Each sample runs one test from each of a quarter of the files, so
that CI takes about half an hour on two cores.  Torture tests run a tenth of their
repetitions.  The files in `ALWAYS_RUN_FILES` are not sampled.
"""

import os
from collections import defaultdict
from collections.abc import Iterable, Sequence
from math import ceil
from pathlib import Path
from random import Random
from typing import TypeVar

import pytest

Item = TypeVar("Item")
SEED = os.environ.get("QUORUMLAB_SAMPLE", "")
SLOW_MARKERS = ("slow", "torture")
ALWAYS_RUN_FILES = (
    "docker/test_fresh_checkout.py",
    "docs/test_examples.py",
    "docs/test_transcripts.py",
    "e2e/test_installed.py",
    "interop/test_roles.py",
    "interop/test_reconfig.py",
    "interop/test_swap.py",
    "simulator/test_drills.py",
    "labctl/classroom/test_exhibit.py",
    "labctl/operations/test_sim.py",
)
NEVER_SAMPLED_PREFIX = (
    # These build the browser lab, which tests/browser covers.
    "docs/test_real_examples.py::test_site_is_",
    "docs/test_make_targets.py::test_pictures_",
    "docs/test_make_targets.py::test_slow_",
    # Benchmarks take minutes, or download a CPython of their own.
    "docs/test_make_targets.py::test_bench_",
    # These download PowerShell, or Debian and Java.
    "docs/test_setup_examples.py::test_powershell_",
    "docs/test_tool_examples.py::test_apt_",
    # Podman starts without images, so this copies the base image and builds ours.
    "docs/test_tool_examples.py::test_lab_runs_on_podman",
    "docs/test_tool_examples.py::test_podman_",
)


def scaled_count(full_count: int) -> int:
    """Return a repetition count: `full_count`, or a tenth of it when sampling."""
    return max(2, full_count // 10) if SEED else full_count


def sample_of(items: Sequence[Item]) -> Sequence[Item]:
    """Return all items, or a tenth when sampling; the first is always included."""
    if not SEED:
        return items
    return [
        items[0],
        *Random(SEED).sample(items[1:], scaled_count(len(items)) - 1),
    ]


def deselected_items(items: Iterable[pytest.Item]) -> set[pytest.Item]:
    """Return which of these tests are not in the sample."""
    if not SEED:
        return set()
    files: dict[tuple[Path, str], list[pytest.Item]] = defaultdict(list)
    out = set()
    for item in items:
        if any(name in item.nodeid for name in NEVER_SAMPLED_PREFIX):
            out.add(item)
            continue
        for marker in SLOW_MARKERS:
            if item.get_closest_marker(marker):
                files[item.path, marker].append(item)
    for marker in SLOW_MARKERS:
        paths = sorted(path for path, kind in files if kind == marker)
        sampled_paths = [
            path for path in paths if not path.as_posix().endswith(ALWAYS_RUN_FILES)
        ]
        chosen = Random(SEED).sample(sampled_paths, ceil(len(sampled_paths) / 4))
        for path in sampled_paths:
            tests = files[path, marker]
            kept = {Random(f"{SEED} {path.name}").choice(tests)}
            out |= set(tests) - kept if path in chosen else set(tests)
    return out
