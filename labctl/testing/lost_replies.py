"""`pytest --zk-lose-replies`: reruns a passing test, losing one reply each time."""

import warnings
from collections.abc import Iterator

import pytest

from labctl.api.fault import REPORT_TIMEOUT_S
from labctl.base.i18n.text import Text, text
from labctl.testing.lab import ZooKeeperLab, language
from labctl.testing.reruns import Reports, command_for, run_again

_RERUNS_MAX = 1000  # a fault lets at most this many requests pass first

WRITE_COUNT_KEY = pytest.StashKey[int]()  # how many writes the test's latest run made
LOST_REPLY_KEY = pytest.StashKey[int]()  # the reply that this run loses, from 1
WAS_LOST_KEY = pytest.StashKey[bool]()  # the latest run got as far as that request
LAB = pytest.StashKey[ZooKeeperLab]()  # the lab that is prepared for this run


def prepare_lab(value: object, request: pytest.FixtureRequest) -> None:
    """If a fixture's value is a lab, set this run's fault and record its outcome."""
    if not isinstance(value, ZooKeeperLab):
        return
    if request.scope != "function":
        params = {"fixture": request.fixturename}
        message = text(Text("testing.shared-lab", params), language())
        warnings.warn(message, stacklevel=1)
        return
    stash = request.node.stash
    if stash.get(LAB, None) is value:  # one fixture passes on the lab of another
        return
    stash[LAB] = value
    op = _selected_op(request.config)
    fault = None
    if number := stash.get(LOST_REPLY_KEY, request.config.getoption("zk_lose_reply")):
        fault = value.lose_reply(op=op, skip=number - 1)

    def record_run() -> None:
        stash[WRITE_COUNT_KEY] = value.write_count
        if fault is not None and op != "write" and LOST_REPLY_KEY in stash:
            fault.reported = True  # the last rerun is meant to find no such request
            stash[WAS_LOST_KEY] = fault.fires_within(REPORT_TIMEOUT_S)

    request.addfinalizer(record_run)


def run_losing_each_reply(item: pytest.Item) -> Reports:
    """Rerun a test losing each reply in turn; return the first failure, if any."""
    item.stash[LOST_REPLY_KEY] = 0
    reports = run_again(item)
    passed = all(report.passed for report in reports)
    writes = item.stash.get(WRITE_COUNT_KEY, 0)
    for number in _request_numbers(item) if passed else ():
        item.stash[LOST_REPLY_KEY] = number
        rerun = run_again(item, _rerun_hint(item, number, writes))
        if any(report.failed for report in rerun):
            return rerun
    return reports


def _selected_op(config: pytest.Config) -> str:
    return str(config.getoption("zk_lose_op") or "write")


def _request_numbers(item: pytest.Item) -> Iterator[int]:
    """Yield the number of the reply that each rerun loses."""
    if WRITE_COUNT_KEY not in item.stash:  # the test has no lab of its own
        return
    if _selected_op(item.config) == "write":
        yield from range(1, item.stash[WRITE_COUNT_KEY] + 1)
        return
    # The number of reads varies, so go on until a run has none with that number.
    for number in range(1, _RERUNS_MAX + 1):
        item.stash[WAS_LOST_KEY] = False
        yield number
        if not item.stash[WAS_LOST_KEY]:
            return


def _rerun_hint(item: pytest.Item, number: int, writes: int) -> str:
    args = [f"--zk-lose-reply={number}"]
    key = "testing.lost-reply"
    if (op := _selected_op(item.config)) != "write":
        args.append(f"--zk-lose-op={op}")
        key = f"testing.lost-reply.{op}"
    params = {"number": number, "writes": writes, "command": command_for(item, *args)}
    return text(Text(key, params), language())
