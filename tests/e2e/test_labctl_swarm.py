"""The lifecycle of a lab that runs as Docker Swarm services, on one host."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.docs.examples import documented_command, documented_lines, words
from tests.e2e.narration import assert_in_order
from tests.e2e.outside_actions import GONE_KEYS, KILLED
from tests.support.messages import pattern_of, says
from tests.support.swarm import own_swarm
from tools.harness.kazoos import connected
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.engine, pytest.mark.full]


def docker(*args: str) -> str:
    process = subprocess.run(
        ["docker", *args], capture_output=True, text=True, check=False
    )
    assert process.returncode == 0, process.stderr
    return process.stdout.strip()


def swarm_resources(lab: str) -> list[str]:
    """Return this lab's resources in the engine and its swarm."""
    filter_args = ("ls", "-q", "--filter", f"label=quorumlab.lab={lab}")
    kinds = ("service", "config", "network", "volume", "container")
    return [name for kind in kinds for name in docker(kind, *filter_args).split()]


@pytest.fixture
def swarm(cli: Cli, tmp_path: Path, monkeypatch) -> Iterator[None]:
    """Point `cli` and `docker` at a swarm of one host."""
    with own_swarm(tmp_path, 1) as (manager,):
        manager.load(cli.environment["BASE_IMAGE"])
        cli.environment["DOCKER_HOST"] = manager.url
        monkeypatch.setenv("DOCKER_HOST", manager.url)
        yield
        cli.end()  # while there is an engine to remove it from


def assert_config_is_that_of_the_service(cli, lab):
    with (cli.home / "labs" / lab / "n1" / "zoo.cfg").open("a") as file:
        file.write("snapCount=500\n")
    config = cli.ok("config", "1")
    assert config.startswith(f"# quorumlab-{lab}-1:/conf/zoo.cfg\n")
    assert "tickTime=2000" in config.splitlines()
    mentions = [line for line in config.splitlines() if "snapCount" in line]
    assert mentions == ["# + snapCount=500"], "the service has not been given it yet"


@pytest.mark.usefixtures("swarm")
def test_swarm_lab_lifecycle_leaves_no_resources(cli: Cli, tmp_path: Path) -> None:
    lab = cli.environment["LABCTL_LAB"]
    cli.runtime = "swarm"
    up_args, restart_args = (words(line)[1:] for line in documented_lines("swarm"))
    story = cli.ok(*up_args, "--yes", "--base-port", str(cli.base_port))
    assert says(story, "verdict.yes", leader=2, epoch=1)
    assert_config_is_that_of_the_service(cli, lab)
    connection = str(cli.status()["connection"])
    with connected(connection) as client:
        client.create("/kept", b"through three tasks")
        assert says(cli.ok("kill", "leader"), "short.LeaderEstablished")
        wait_for(lambda: cli.status()["nodes"][1]["serving"], "Docker starts n2 again")
        leader = cli.status()["leader"]
        story = cli.ok(*restart_args, "--detail=story")
        assert_in_order(
            story, pattern_of("is.LEADING", sid=leader), pattern_of("NodeStarted")
        )
        assert len(re.findall(pattern_of("LeaderEstablished"), story)) == 1
        assert client.retry(client.get, "/kept")[0] == b"through three tasks"
    assert all(node["serving"] for node in cli.status()["nodes"])
    boot = cli.status()["nodes"][0]["boot"]
    docker("kill", f"quorumlab-{lab}-1.1.{boot}")

    def has_returned():
        node = cli.status()["nodes"][0]
        return node["serving"] and node["boot"] != boot

    wait_for(has_returned, "Docker starts n1 again")
    answer = cli.ok("why", "1")
    assert any(says(answer, key) for key in (KILLED, *GONE_KEYS))
    assert says(answer, "outside.NodeStartedOutside", sid=1)
    assert len(swarm_resources(lab)) >= 3 * 3 + 1
    cli.ok("render", "swarm", "-o", str(tmp_path))
    cli.ok("down", "--yes")
    assert swarm_resources(lab) == []
    docker(*documented_command("stack")[1:], "-c", str(tmp_path / "stack.yml"), lab)
    try:
        with connected(connection) as client:
            client.create("/here", b"without labctl")
    finally:
        docker("stack", "rm", lab)
        label_filter = f"label=com.docker.stack.namespace={lab}"
        containers_left = lambda: docker("ps", "-aq", "--filter", label_filter)  # noqa: E731
        wait_for(lambda: not containers_left(), "the stack is gone", containers_left)
        docker("volume", "rm", *(f"{lab}_n{sid}" for sid in (1, 2, 3)))


@pytest.mark.usefixtures("swarm")
def test_up_does_not_take_over_a_service_of_the_user(cli):
    lab = cli.environment["LABCTL_LAB"]
    name = f"quorumlab-{lab}-1"
    options = ("--detach", "--no-resolve-image", "--replicas", "0", "--name", name)
    docker("service", "create", *options, cli.environment["BASE_IMAGE"])
    try:
        spec = ("service", "inspect", "-f", "{{json .Spec}}", name)
        before = docker(*spec)
        result = cli.run(
            "up", "--runtime", "swarm", "--yes", "--base-port", str(cli.base_port)
        )
        assert (result.returncode, docker(*spec)) == (5, before)
        assert swarm_resources(lab) == []
    finally:
        docker("service", "rm", name)
