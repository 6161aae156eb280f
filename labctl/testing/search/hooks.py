"""A part of the pytest plugin, loaded once a test with the marker is collected."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from labctl.testing.reruns import report_once
from labctl.testing.search.attempt import ATTEMPT_KEY
from labctl.testing.search.search import PAIRS, Search, replay
from labctl.testing.turns.faults import KINDS, Plan, parse_plan

if TYPE_CHECKING:
    from collections.abc import Generator, Mapping

    from pluggy import Result


class SearchHooks:
    """Takes over the tests that have the marker `zk_search`."""

    def __init__(self, markers: Mapping[pytest.Item, pytest.Mark], faults: str) -> None:
        """`faults` is the value of `--zk-fault`; UsageError if it is mistyped."""
        self._pair_counts = {item: _pair_count(it) for item, it in markers.items()}
        self._plan = _plan(faults) if faults else ()
        if not markers:
            raise pytest.UsageError("--zk-fault needs a test with the marker zk_search")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(
        self, item: pytest.Item, nextitem: pytest.Item | None
    ) -> bool | None:
        """Search a test, or replay one run of it."""
        if item not in self._pair_counts:
            return None
        if self._plan:
            report_once(item, nextitem, lambda: replay(item, self._plan))
        else:
            report_once(item, nextitem, Search(item, self._pair_counts[item]).run)
        return True

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(
        self, request: pytest.FixtureRequest
    ) -> Generator[None, Result[object], None]:
        """Find the run's lab among the fixtures of its function."""
        outcome = yield
        if ATTEMPT_KEY in request.node.stash and not outcome.excinfo:
            request.node.stash[ATTEMPT_KEY].take_lab(outcome.get_result())

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_call(self, item: pytest.Item) -> None:
        """Begin a run."""
        __tracebackhide__ = True
        if ATTEMPT_KEY in item.stash:
            item.stash[ATTEMPT_KEY].begin()

    @pytest.hookimpl(trylast=True, specname="pytest_runtest_call")
    def pytest_runtest_call_end(self, item: pytest.Item) -> None:
        """Judge the end of a run, once its test has returned."""
        __tracebackhide__ = True
        if ATTEMPT_KEY in item.stash:
            item.stash[ATTEMPT_KEY].finish()

    @pytest.hookimpl(hookwrapper=True, trylast=True, specname="pytest_runtest_call")
    def pytest_runtest_call_around(
        self, item: pytest.Item
    ) -> Generator[None, object, None]:
        """Let no fault strike after a test has ended, however it has."""
        yield
        if ATTEMPT_KEY in item.stash:
            item.stash[ATTEMPT_KEY].stop()

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item, call: pytest.CallInfo[None]
    ) -> Generator[None, Result[pytest.TestReport], None]:
        """Judge a failure, before the plugin explains it."""
        outcome = yield
        if ATTEMPT_KEY in item.stash and call.excinfo and not outcome.excinfo:
            item.stash[ATTEMPT_KEY].judge(outcome.get_result(), call.excinfo.value)


def _pair_count(marker: pytest.Mark) -> int:
    count = marker.kwargs.get("pairs", PAIRS)
    is_count = type(count) is int and count >= 0
    if marker.args or marker.kwargs.keys() - {"pairs"} or not is_count:
        raise pytest.UsageError("zk_search takes only a number, as in pairs=100")
    return int(count)


def _plan(faults: str) -> Plan:
    try:
        return parse_plan(faults)
    except ValueError as error:
        example = f"B:3:hold or B:wait1:crash, with one of {', '.join(KINDS)}"
        message = f"--zk-fault: '{error}' is no fault such as {example}"
        raise pytest.UsageError(message) from None
