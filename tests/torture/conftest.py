"""Torture test setup: the random seed, replay commands and the final summary."""

import os
import random
from collections.abc import Generator

import pytest

from tests.torture import figures

_RANDOM_SEED = random.SystemRandom().randrange(10**6)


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


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Print the run's statistics, once all workers have finished."""
    if not hasattr(config, "workerinput") and (recorded := figures.take()):
        terminalreporter.section("figures")
        for line in figures.table(recorded):
            terminalreporter.line(line)
