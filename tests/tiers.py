"""A pytest plugin that sorts tests into three tiers by their markers.

    quick    `make test`         tests without any of the markers below
    system   `make test-system`  `system`, or SYSTEM_MARKERS without `smoke`
    full     `make test-full`    FULL_MARKERS; the target also runs the lower tiers

`durations.py` adds the marker `system` to the tests that have proved too slow.
A test marked `long` runs only with `--long`, as it does every night.
`--part` chooses tests by the tools that they need, and `--shard` divides them evenly.

A marker can list the ids of cases that run one tier lower: `system(in_quick=["en"])`,
`full(in_system=["kill-*"])` or `long(in_full=["0"])`. The lowest listing counts.
"""

import re
from argparse import ArgumentTypeError
from fnmatch import fnmatchcase

import pytest

# A test is in the first part that has one of its markers, or else in the last.
PARTS = {
    "browser": {"browser", "site", "chinese"},
    "docker": {"docker", "compose", "engine"},
    "java": {"interop", "cclient"},
    "processes": {"e2e", "terminal", "systemd", "promtool", "pypy", "wine"},
    "python": {"slow"},
}
SYSTEM_MARKERS = set().union(*PARTS.values())
FULL_MARKERS = {"full", "long", "torture", "cluster"}
LOWER_TIER_KEYWORDS = {"system": "in_quick", "full": "in_system", "long": "in_full"}
FULL_TIMEOUT_S = 3600  # only stops a test that hangs


def tier(item):
    """Return the lowest tier that runs a test."""
    names = marker_names(item)
    if names & FULL_MARKERS:
        is_kept = "full" in names and _is_exempt(item, "full")
        return "system" if is_kept and not names & {"torture", "cluster"} else "full"
    if names & SYSTEM_MARKERS and "smoke" not in names:
        return "system"
    return "quick" if _is_exempt(item, "system") else "system"


def is_plain(item):
    """Return whether only its duration can keep a test out of `make test`."""
    return not marker_names(item) & (SYSTEM_MARKERS | FULL_MARKERS)


def marker_names(item):
    return {marker.name for marker in item.iter_markers()}


def part(item):
    names = marker_names(item)
    return next((name for name, markers in PARTS.items() if names & markers), "python")


def _is_long(item):
    return tier(item) == "full" and not _is_exempt(item, "long")


def _is_exempt(item, name):
    """Return whether every marker of this name, if any, lists the case."""
    keyword = LOWER_TIER_KEYWORDS[name]
    return all(
        any(_has_id(item, case) for case in marker.kwargs.get(keyword, ()))
        for marker in item.iter_markers(name)
    )


def _has_id(item, pattern):
    return fnmatchcase(item.callspec.id, pattern)


def _check_marker(marker, cases):
    """Reject a wrong keyword or case id, either of which would drop a test from CI."""
    keyword = LOWER_TIER_KEYWORDS[marker.name]
    if marker.args or set(marker.kwargs) - {keyword}:
        pytest.fail(f"mark.{marker.name} takes only {keyword}=[...]", pytrace=False)
    for pattern in marker.kwargs.get(keyword, ()):
        if not any(_has_id(case, pattern) for case in cases):
            message = f"{cases[0].originalname} has no case '{pattern}'"
            pytest.fail(message, pytrace=False)


def _parse_shard(text):
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise ArgumentTypeError(f"invalid shard '{text}': the third of twelve is 3/12")
    return int(match[1]), int(match[2])


def _shard(items, number, count):
    """Deal the tests out in turn. A file's shorter tests stay with their fixtures."""

    def group(item):
        if tier(item) == "full":
            return "full", item.nodeid
        return tier(item), item.nodeid.partition("::")[0]

    groups = sorted({group(item) for item in items})
    chosen = set(groups[number - 1 :: count])
    return [item for item in items if group(item) in chosen]


def pytest_addoption(parser):
    parser.addoption("--tier", choices=["quick", "system", "full"], default="full")
    parser.addoption("--long", action="store_true", help="add the long searches")
    parser.addoption("--part", choices=list(PARTS), help="run tests with these tools")
    parser.addoption("--shard", type=_parse_shard, help="run a share, such as 3/12")


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem():
    cases = yield
    if isinstance(cases, list) and cases:
        for marker in cases[0].iter_markers():
            if marker.name in LOWER_TIER_KEYWORDS:
                _check_marker(marker, cases)
    return cases


def pytest_itemcollected(item):
    if tier(item) == "full":
        item.add_marker(pytest.mark.timeout(FULL_TIMEOUT_S))


def pytest_collection_modifyitems(config, items):
    requested = config.getoption("--tier")
    selected = [item for item in items if requested in ("full", tier(item))]
    if not config.getoption("--long"):
        selected = [item for item in selected if not _is_long(item)]
    if name := config.getoption("--part"):
        selected = [item for item in selected if part(item) == name]
    if shard := config.getoption("--shard"):
        selected = _shard(selected, *shard)
    config.hook.pytest_deselected(items=list(set(items) - set(selected)))
    items[:] = selected
