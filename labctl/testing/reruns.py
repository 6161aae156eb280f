"""`pytest --zk-lose-replies`: reruns a passing test, losing one reply each time."""

import warnings
from os.path import relpath

import pytest
from _pytest.runner import runtestprotocol  # as every plugin that reruns tests does

from labctl.i18n.quoting import join_command
from labctl.i18n.text import Text, text
from labctl.testing.lab import ZooKeeperLab, language

WRITE_COUNT_KEY = pytest.StashKey[int]()  # how many writes the test's latest run made
LOST_REPLY_KEY = pytest.StashKey[int]()  # the write whose reply this run loses, from 1
LAB = pytest.StashKey[ZooKeeperLab]()  # the lab that is prepared for this run


def prepare_lab(value: object, request: pytest.FixtureRequest) -> None:
    """If a fixture's value is a lab, set this run's fault and count its writes."""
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
    if number := stash.get(LOST_REPLY_KEY, request.config.getoption("zk_lose_reply")):
        value.lose_reply(skip=number - 1)

    def count_writes() -> None:
        stash[WRITE_COUNT_KEY] = value.write_count

    request.addfinalizer(count_writes)


def run_losing_each_reply(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    """Rerun a test losing each reply in turn; report the first failure, if any."""
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    item.stash[LOST_REPLY_KEY] = 0
    reports = runtestprotocol(item, log=False, nextitem=nextitem)
    passed = all(report.passed for report in reports)
    writes = item.stash.get(WRITE_COUNT_KEY, 0) if passed else 0
    for number in range(1, writes + 1):
        item.stash[LOST_REPLY_KEY] = number
        item._report_sections.clear()  # noqa: SLF001  (the earlier runs' output)
        rerun = runtestprotocol(item, log=False, nextitem=nextitem)
        if failed := [report for report in rerun if report.failed]:
            failed[0].sections.append(("Lost reply", _rerun_hint(item, number, writes)))
            reports = rerun
            break
    for report in reports:
        item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)


def _rerun_hint(item: pytest.Item, number: int, writes: int) -> str:
    test = f"{relpath(item.path)}::{item.nodeid.partition('::')[2]}"
    command = join_command(("pytest", test, f"--zk-lose-reply={number}"))
    params = {"number": number, "writes": writes, "command": command}
    return text(Text("testing.lost-reply", params), language())
