"""The pytest plugin: provides the `zookeeper_lab` fixture, loaded lazily.

Every pytest run in the user's environment loads this module, so it uses only what
pytest 7.0 and pluggy 0.12 have: `hookwrapper=True`, and not `wrapper=True`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from collections.abc import Generator, Iterator

    from pluggy import Result

    from labctl.testing.lab import ZooKeeperLab

# The labs of a test's fixtures; `funcargs` lacks them if another fixture has failed.
_LABS = pytest.StashKey["list[ZooKeeperLab]"]()
_SEARCH = "zk_search"  # the marker, and the section of a passed search's report


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options: the program to test, and its faults."""
    group = parser.getgroup("zookeeper_lab")
    group.addoption(
        "--zk-program",
        metavar="COMMAND",
        help="the value of the fixture zookeeper_program, as 'java Node {connect}'",
    )
    group.addoption(
        "--zk-fault",
        metavar="FAULTS",
        help="replay one run of a search, as its failure says: B:3:hold",
    )
    group.addoption(
        "--zk-lose-replies",
        action="store_true",
        help="rerun each passing test once per write, losing that write's reply",
    )
    group.addoption(
        "--zk-lose-reply",
        type=int,
        metavar="N",
        help="lose the reply to each test's Nth write",
    )
    group.addoption(
        "--zk-lose-op",
        choices=("write", "read", "any"),
        help="the requests that the two options above count (default: write)",
    )


def pytest_configure(config: pytest.Config) -> None:
    """Declare the markers; reject lost-reply options that would have no effect."""
    meaning = "try each fault at each request of the test's programs, then N pairs"
    config.addinivalue_line("markers", f"{_SEARCH}(pairs=N): {meaning}")
    config.addinivalue_line("markers", "points(n): the points that labctl grade gives")
    if config.getoption("xmlpath", None):
        from labctl.testing import scoring

        config.pluginmanager.register(scoring)
    number = config.getoption("zk_lose_reply")
    if number is not None and number < 1:
        raise pytest.UsageError("--zk-lose-reply counts writes from 1")
    loses_replies = number or config.getoption("zk_lose_replies")
    if config.getoption("zk_lose_op") and not loses_replies:
        raise pytest.UsageError(
            "--zk-lose-op needs --zk-lose-replies or --zk-lose-reply"
        )


def pytest_collection_finish(session: pytest.Session) -> None:
    """Load the search, if a test asks for one."""
    found = {item: item.get_closest_marker(_SEARCH) for item in session.items}
    markers = {item: marker for item, marker in found.items() if marker}
    faults = session.config.getoption("zk_fault")
    if markers or (faults and found):
        from labctl.testing.search.hooks import SearchHooks

        session.config.pluginmanager.register(SearchHooks(markers, faults))


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Say what each passed search has tried."""
    for report in terminalreporter.stats.get("passed", ()):
        for _, summary in report.get_sections(_SEARCH):
            terminalreporter.write_sep("-", report.head_line)
            terminalreporter.write_line(summary)


@pytest.fixture
def zookeeper_lab(request: pytest.FixtureRequest) -> Iterator[ZooKeeperLab]:
    """Three quorum servers as processes, new for this test; in a search, one."""
    from labctl.testing.lab import ZooKeeperLab

    nodes = 1 if request.node.get_closest_marker(_SEARCH) else 3
    with ZooKeeperLab(nodes, runtime="process") as lab:
        yield lab


@pytest.fixture(scope="session")
def zookeeper_program(pytestconfig: pytest.Config) -> str:
    """The command of --zk-program, for `zookeeper_lab.start_program`."""
    command: str | None = pytestconfig.getoption("zk_program")
    if not command:
        pytest.exit(
            'name the program to test and its arguments: --zk-program "COMMAND". '
            "An assignment's README.md has the whole line",
            pytest.ExitCode.USAGE_ERROR,
        )
    return command


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(
    request: pytest.FixtureRequest,
) -> Generator[None, Result[object], None]:
    """Note any fixture that provides a lab, and apply the lost-reply options to it."""
    outcome = yield
    if outcome.excinfo:
        return
    if _is_lab(outcome.get_result()):
        request.node.stash.setdefault(_LABS, []).append(outcome.get_result())
    option = request.config.option
    loses_replies = option.zk_lose_replies or option.zk_lose_reply
    if loses_replies and not request.node.get_closest_marker(_SEARCH):
        from labctl.testing.lost_replies import prepare_lab

        prepare_lab(outcome.get_result(), request)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(
    item: pytest.Item, nextitem: pytest.Item | None
) -> bool | None:
    """With --zk-lose-replies, rerun a lab test once for each of its requests."""
    if not item.config.getoption("zk_lose_replies"):
        return None
    from labctl.testing.lost_replies import run_losing_each_reply
    from labctl.testing.reruns import report_once

    report_once(item, nextitem, lambda: run_losing_each_reply(item))
    return True


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Result[pytest.TestReport], None]:
    """Make the report of a failed test tell what its labs saw."""
    outcome = yield
    if outcome.excinfo or not outcome.get_result().failed:
        return
    if outcome.get_result().longrepr is None:  # a search will not show it
        return
    funcargs = getattr(item, "funcargs", None) or {}
    values = [*item.stash.get(_LABS, []), *funcargs.values()]
    if labs := list(dict.fromkeys(filter(_is_lab, values))):
        from labctl.testing.failure import explain

        explain(outcome.get_result(), item, call.excinfo, labs)


def _is_lab(value: object) -> bool:
    return hasattr(type(value), "_save_run")  # a mock itself has any attribute
