"""The largest lab works, and a larger one is refused."""

import pytest

from labctl.base.errors import USAGE
from tests.support.messages import says


@pytest.mark.parametrize("runtime", ["sim", "process", "docker", "swarm", "kubernetes"])
def test_one_server_too_many_is_refused_before_anything_starts(cli, runtime):
    result = cli.run("up", "--runtime", runtime, "--nodes", "100", "--observers", "1")
    assert (result.returncode, result.stdout) == (USAGE, "")
    assert "at most 100 servers, not 101" in result.stderr
    assert list(cli.home.glob("labs/*/lab.json")) == []


@pytest.mark.full
def test_largest_simulated_lab_survives_its_leader(cli):
    """As many real servers need an idle machine, or they miss their timeouts."""
    cli.ok("up", "--runtime", "sim", "--nodes", "100", "--yes")
    assert says(
        cli.ok("kill", "leader"), "verdict.yes", have=99, voters=100, leader=100
    )
    assert says(cli.ok("down", "--yes"), "down.done", count=100)
