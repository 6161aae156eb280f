"""Three exercises solved in containers get the same grades as on processes."""

import pytest

from labctl.classroom.exercises import library
from tests.e2e.solving import solve
from tools.harness.labs import Cli

pytestmark = [pytest.mark.docker, pytest.mark.slow]


@pytest.mark.full(but=["kill-leader"])
@pytest.mark.parametrize("name", ["kill-leader", "stale-read", "session-expiry"])
def test_an_exercise_is_solved_in_containers(cli: Cli, name: str) -> None:
    assert "docker" in library.find(name).runtimes
    cli.runtime = "docker"
    solve(cli, name)
