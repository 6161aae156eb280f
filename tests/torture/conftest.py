"""Torture test setup: the random seed, replay commands and the final summary."""

import os
import random
from collections.abc import Generator

import pytest

from tests import sample
from tests.torture import figures

_STATISTICS_KEY = pytest.StashKey[figures.RunStatistics]()
_SHORTFALLS_KEY = pytest.StashKey[list[str]]()
_RANDOM_SEED = random.SystemRandom().randrange(10**6)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add `--whole`, which requires the run to reach every minimum count."""
    parser.addoption(
        "--whole", action="store_true", help="fail below figures.MINIMUM_BY_METRIC"
    )


def pytest_configure() -> None:
    """Create the statistics file that all pytest workers share."""
    figures.sheet()


@pytest.fixture
def seed() -> int:
    """The seed for all randomness; `QUORUMLAB_SEED` sets it."""
    return int(os.environ.get("QUORUMLAB_SEED", _RANDOM_SEED))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the command that reproduces a failure to its report."""
    report = yield
    if report.failed and item.get_closest_marker("torture"):
        seed = os.environ.get("QUORUMLAB_SEED", _RANDOM_SEED)
        replay_command = (
            f"QUORUMLAB_SEED={seed} python -m pytest -m torture '{item.nodeid}'"
        )
        report.sections.append(("replay this", replay_command))
    return report


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Fail a `--whole` run, such as `make torture`, that missed a minimum count."""
    if hasattr(session.config, "workerinput"):
        return  # a lane: the sheet is whole only where all of them end
    session.config.stash[_STATISTICS_KEY] = results = figures.take()
    if session.config.getoption("--whole") and not sample.SEED:
        session.config.stash[_SHORTFALLS_KEY] = shortfalls = figures.below_minimum(
            results.figures
        )
        session.exitstatus = session.exitstatus or int(bool(shortfalls))


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Print the run's statistics."""
    results = config.stash.get(_STATISTICS_KEY, figures.NO_STATISTICS)
    if results.figures:
        terminalreporter.section("figures")
        for line in figures.table(results.figures):
            terminalreporter.line(line)
    if results.reached:
        for line in figures.unreached_pairs(results.reached):
            terminalreporter.line(line)
    for line in config.stash.get(_SHORTFALLS_KEY, []):
        terminalreporter.line(f"VOID: {line}", red=True)
