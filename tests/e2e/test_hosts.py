"""Tests a multi-host swarm, with one host disconnected and then reconnected."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from labctl.config.config_files import IMAGE
from tests.docker.own_engine import DisposableEngine, host_bridge
from tools.harness.kazoos import connected
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.docker,
    pytest.mark.engine,
    pytest.mark.slow,
]


@pytest.fixture
def hosts(tmp_path: Path) -> Iterator[list[DisposableEngine]]:
    """Four Docker engines: a swarm manager that runs no tasks, and three workers."""
    with ExitStack() as cleanup:
        cleanup.enter_context(host_bridge())
        engines = []
        for number in range(1, 5):
            folder = tmp_path / f"host{number}"
            folder.mkdir()
            engines.append(DisposableEngine(folder, number))
            cleanup.callback(engines[-1].end)
            engines[-1].start()
        manager, *workers = engines
        manager.docker("swarm", "init", "--advertise-addr", manager.host)
        token = manager.docker("swarm", "join-token", "-q", "worker")
        for worker in workers:
            worker.docker("swarm", "join", "--token", token, f"{manager.host}:2377")
        own_node_id = manager.docker("info", "-f", "{{.Swarm.NodeID}}")
        manager.docker("node", "update", "--availability", "drain", own_node_id)
        yield engines


@pytest.mark.full
def test_swarm_lab_survives_a_partitioned_host(
    cli: Cli, hosts: list[DisposableEngine]
) -> None:
    cli.runtime = "docker"
    cli.up("--brief")  # builds the image if it is missing
    cli.ok("down", "--yes")
    for host in hosts:
        host.load(IMAGE)
    cli.runtime = "swarm"
    cli.environment["DOCKER_HOST"] = hosts[0].url
    assert "n2 leads epoch 1" in " ".join(cli.up().split())
    connection = str(cli.status()["connection"])
    node_hosts = [address.partition(":")[0] for address in connection.split(",")]
    assert sorted(node_hosts) == [host.host for host in hosts[1:]]
    leader_host = next(host for host in hosts if host.host == node_hosts[1])

    with connected(connection) as client:
        client.create("/kept", b"on three hosts")
        leader_host.set_link_state("down")
        wait_for(lambda: cli.status()["nodes"][1]["state"] == "DOWN", "n2 is missed")
        wait_for(lambda: cli.status()["leader"] in (1, 3), "another node leads")
        client.retry(client.set, "/kept", b"on two hosts")
        leader_host.set_link_state("up")
        wait_for(lambda: cli.status()["nodes"][1]["serving"], "n2 is back")
    with connected(connection.split(",")[1]) as client:
        client.sync("/kept")
        assert client.get("/kept")[0] == b"on two hosts"

    assert "volume" in cli.ok("down", "--yes")
    volumes = [host.docker("volume", "ls", "-q") for host in hosts]
    assert volumes == [""] * len(hosts), "its disks are gone on every host"
