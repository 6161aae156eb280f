"""A pytest plugin that draws the run's seed: a fresh one with `--long`, otherwise 1.

`QUORUMLAB_SEED` overrides both, and a failure prints the command that replays it.
"""

import os
import shlex
from collections.abc import Generator
from random import SystemRandom

import pytest

_VARIABLE = "QUORUMLAB_SEED"


def run_seed() -> int:
    """Return the seed of this run, which is the same in all its workers."""
    return int(os.environ.get(_VARIABLE, "1"))


def fresh_seeds(count: int, step: int = 1) -> list[object]:
    """Return seeds for `parametrize` that run only with `--long`, `step` apart."""
    marks = [pytest.mark.long, pytest.mark.fresh]
    return [
        pytest.param(run_seed() + n * step, id=f"fresh{n}", marks=marks)
        for n in range(count)
    ]


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("--long"):
        os.environ.setdefault(_VARIABLE, str(SystemRandom().randrange(10**6, 10**9)))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and _VARIABLE in os.environ:
        command = f"python -m pytest --long {shlex.quote(item.nodeid)}"
        report.sections.append(("replay", f"{_VARIABLE}={run_seed()} {command}"))
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Keep the seed even if options hide a failure's sections."""
    if _VARIABLE in os.environ:
        terminalreporter.write_line(f"{_VARIABLE}={run_seed()}")
