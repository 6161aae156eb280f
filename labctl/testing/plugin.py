"""The pytest plugin: provides the `zookeeper_lab` fixture, loaded lazily.

Every pytest run in the user's environment loads this module, so it uses only what
pytest 7.0 and pluggy 0.12 have: `hookwrapper=True`, and not `wrapper=True`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from collections.abc import Generator, Iterator

    from pluggy import Result

    from labctl.testing.lab import ZooKeeperLab

# The labs of a test's fixtures; `funcargs` lacks them if another fixture has failed.
_LABS = pytest.StashKey["list[ZooKeeperLab]"]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options: the program to test, and lost replies."""
    group = parser.getgroup("zookeeper_lab")
    group.addoption(
        "--zk-program",
        metavar="COMMAND",
        help="the value of the fixture zookeeper_program, as 'java Node {connect}'",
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
    """Reject lost-reply options that would have no effect."""
    number = config.getoption("zk_lose_reply")
    if number is not None and number < 1:
        raise pytest.UsageError("--zk-lose-reply counts writes from 1")
    loses_replies = number or config.getoption("zk_lose_replies")
    if config.getoption("zk_lose_op") and not loses_replies:
        raise pytest.UsageError(
            "--zk-lose-op needs --zk-lose-replies or --zk-lose-reply"
        )


@pytest.fixture
def zookeeper_lab() -> Iterator[ZooKeeperLab]:
    """Three quorum servers as processes, new for this test; no Docker is needed."""
    from labctl.testing.lab import ZooKeeperLab

    with ZooKeeperLab(runtime="process") as lab:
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
    if option.zk_lose_replies or option.zk_lose_reply:
        from labctl.testing.reruns import prepare_lab

        prepare_lab(outcome.get_result(), request)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(
    item: pytest.Item, nextitem: pytest.Item | None
) -> bool | None:
    """With --zk-lose-replies, rerun a lab test once for each of its requests."""
    if not item.config.getoption("zk_lose_replies"):
        return None
    from labctl.testing.reruns import run_losing_each_reply

    run_losing_each_reply(item, nextitem)
    return True


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, Result[pytest.TestReport], None]:
    """Add each lab's timeline to the report of a failed test."""
    outcome = yield
    if outcome.excinfo:
        return
    report = outcome.get_result()
    if report.when != "teardown" and report.failed:
        values = [*item.stash.get(_LABS, []), *getattr(item, "funcargs", {}).values()]
        for lab in dict.fromkeys(filter(_is_lab, values)):
            report.sections.append(("ZooKeeper timeline", lab._failure_report()))  # noqa: SLF001


def _is_lab(value: object) -> bool:
    return hasattr(type(value), "_failure_report")  # a mock itself has any attribute
