"""Torture test setup: the seed, the interpreter and the final summary."""

import pytest

from tests.support.seeds import run_seed
from tests.torture import figures


def pytest_configure() -> None:
    """Create the statistics file that all pytest workers share."""
    figures.sheet()


@pytest.fixture
def seed() -> int:
    """The seed for all randomness."""
    return run_seed()


@pytest.fixture(
    params=["cpython", pytest.param("pypy", marks=[pytest.mark.pypy, pytest.mark.long])]
)
def each_interpreter(request: pytest.FixtureRequest) -> None:
    """Run a test's servers on CPython and, with `--long`, again on PyPy."""
    if request.param == "pypy":
        request.getfixturevalue("on_pypy")


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Print the run's statistics, once all workers have finished."""
    if not hasattr(config, "workerinput") and (recorded := figures.take()):
        terminalreporter.section("figures")
        for line in figures.table(recorded):
            terminalreporter.line(line)
