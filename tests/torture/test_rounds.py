"""Repeated Docker labs, each with a killed node, leave no resources behind."""

import subprocess
import time
from typing import Any

import pytest

from tests.docker.engine import resource_ids
from tests.torture import figures
from tools.harness.labs import Cli

pytestmark = [pytest.mark.torture, pytest.mark.docker]


@pytest.fixture
def cli(cli: Cli) -> Cli:
    cli.runtime = "docker"
    return cli


def processes(cli: Cli) -> str:
    """Return the processes that name this lab's folder or its containers."""
    ps_result = subprocess.run(
        ["ps", "-eo", "pid,args"], capture_output=True, text=True, check=True
    ).stdout
    names = (str(cli.home), cli.environment["LABCTL_LAB"])
    return "\n".join(
        row for row in ps_result.splitlines() if any(n in row for n in names)
    )


@pytest.mark.long(in_full=["2"])
@pytest.mark.parametrize("round_count", [2, 20])
def test_docker_lab_cycles_leave_no_resources(cli: Cli, round_count: int) -> None:
    durations = []
    for number in range(round_count):
        start_s = time.monotonic()
        cli.up("--brief")
        durations.append(time.monotonic() - start_s)
        resources = lab_resource_ids(cli)
        assert len(resources) == 7, "three containers, three volumes, a network"
        assert resources <= resource_ids(), "what is looked for can be found"
        cli.ok("kill", "leader" if number % 2 else "follower:1")
        cli.ok("start", "down")
        resources |= lab_resource_ids(cli)
        cli.ok("down", "--yes")
        assert not resources & resource_ids()
        assert lab_resource_ids(cli) == set()
        assert processes(cli) == ""
    figures.record_figure(
        "containers: rounds",
        "times; up, quickest",
        f"{round_count}; {min(durations):.2f} s",
    )


def lab_resource_ids(cli: Cli) -> set[str]:
    """Return the ids of this lab's containers and networks, and its volumes."""
    label = f"label=quorumlab.lab={cli.environment['LABCTL_LAB']}"
    found: Any = set()
    for kind in ("container", "network", "volume"):
        all_flag = ["-a"] if kind == "container" else []
        listing = subprocess.run(
            ["docker", kind, "ls", "-q", *all_flag, "--filter", label],
            capture_output=True, text=True, check=True,
        ).stdout  # fmt: skip
        found |= set(listing.split())
    return set(found)
