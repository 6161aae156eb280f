"""Runs one test several times, and reports it once."""

from collections.abc import Callable
from os.path import relpath
from typing import Any

import pytest
from _pytest.runner import runtestprotocol  # as every plugin that reruns tests does

from labctl.base.i18n.quoting import join_command
from labctl.testing.failure import TRIGGER_KEY

Reports = list[pytest.TestReport]  # of one run: its setup, call and teardown

_PROPERTY_COUNT_KEY = pytest.StashKey[int]()  # that a test has before any run


def report_once(
    item: pytest.Item, nextitem: pytest.Item | None, runs: Callable[[], Reports]
) -> None:
    """Take the place of pytest's own protocol; `runs` returns the run to report."""
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    item.stash[_PROPERTY_COUNT_KEY] = len(item.user_properties)
    reports = runs()
    fixtures = item.session._setupstate  # noqa: SLF001
    end = pytest.CallInfo.from_call(
        lambda: fixtures.teardown_exact(nextitem), "teardown"
    )
    if end.excinfo:
        reports[-1] = item.ihook.pytest_runtest_makereport(item=item, call=end)
    for report in reports:
        item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)


def run_again(item: pytest.Item, trigger: str = "") -> Reports:
    """Run a test afresh; fixtures of a wider scope than its function stay."""
    item._report_sections.clear()  # noqa: SLF001  (the earlier runs' output)
    del item.user_properties[item.stash[_PROPERTY_COUNT_KEY] :]
    item.stash[TRIGGER_KEY] = trigger
    parent: Any = item.parent
    return runtestprotocol(item, log=False, nextitem=parent)


def command_for(item: pytest.Item, *options: str) -> str:
    """Return the command that runs this test alone, with these options."""
    test = f"{relpath(item.path)}::{item.nodeid.partition('::')[2]}"
    program = item.config.getoption("zk_program")
    program_option = ["--zk-program", program] if program else []
    return join_command(["pytest", test, *options, *program_option])
