"""The lifecycle of a lab in containers: up, kill, start, pause and down."""

import re
from contextlib import closing
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest
from kazoo.client import KazooClient

from labctl.base.console.console import Console
from labctl.core.config.topology import LabSpec, load
from labctl.core.operations.down import down
from labctl.core.operations.up import up
from labctl.core.runtimes.docker.containers import DockerRuntime
from labctl.core.runtimes.registry import make_runtime
from tests.e2e.narration import shows_sync
from tests.support.messages import says, wording
from tests.support.terminal import FakeTerminal
from tools.harness.labs import Cli

pytestmark = pytest.mark.docker


def lab_resources(cli: Cli) -> dict[str, set[Any]]:
    """Return the Docker resources that carry this lab's label."""
    import docker  # only where an engine is

    label: Any = {"label": f"quorumlab.lab={cli.environment['LABCTL_LAB']}"}
    client = docker.from_env()
    try:
        containers = client.containers.list(all=True, filters=label)
        return {
            "containers": {c.name for c in containers},
            "networks": {n.name for n in client.networks.list(filters=label)},
            "volumes": {v.name for v in client.volumes.list(filters=label)},
        }
    finally:
        client.close()


def assert_non_root_and_loopback_only(cli: Cli) -> None:
    """Assert that no node runs as root, and that ports bind only to loopback."""
    import docker  # only where an engine is

    client = docker.from_env()
    try:
        for name in lab_resources(cli)["containers"]:
            container = client.containers.get(name)
            assert container.exec_run("id -u").output == b"1000\n"
            bindings = container.attrs["NetworkSettings"]["Ports"]
            hosts = {
                b["HostIp"]
                for host_bindings in bindings.values()
                for b in host_bindings or ()
            }
            assert hosts == {"127.0.0.1"}
            published_ports = {
                port for port, host_bindings in bindings.items() if host_bindings
            }
            assert published_ports == {"2181/tcp", "8080/tcp"}
    finally:
        client.close()


def test_docker_lab_lifecycle_leaves_no_resources(cli: Cli) -> None:
    ports = ("--runtime", "docker", "--base-port", str(cli.base_port))
    narration = cli.ok("up", "--nodes", "3", *ports)
    assert says(narration, "verdict.yes", have=3, voters=3, leader=2, epoch=1)
    lab = cli.environment["LABCTL_LAB"]
    resources = lab_resources(cli)
    assert resources["containers"] == {f"quorumlab-{lab}-{sid}" for sid in (1, 2, 3)}
    assert resources["networks"] == {f"quorumlab-{lab}"}
    assert_non_root_and_loopback_only(cli)
    status = cli.status()
    assert (status["runtime"], status["leader"]) == ("docker", 2)

    client = KazooClient(hosts=status["connection"], timeout=20)
    client.start(timeout=60)
    try:
        client.create("/kept", b"in a volume")
        narration = cli.ok("kill", "leader")
        assert says(narration, "verdict.yes", leader=3, epoch=2)
        narration = cli.ok("start", "2", "--detail=story")
        assert shows_sync(narration, 2)
        assert says(narration, "verdict.yes", have=3, voters=3, leader=3)
        assert client.retry(client.get, "/kept")[0] == b"in a volume"
    finally:
        client.stop()
        client.close()

    assert "New election" in cli.ok("logs", "1", "--lines", "100")
    narration = cli.ok("down", "--yes", "-v")
    assert f"network quorumlab-{lab}" in narration
    assert lab_resources(cli) == {
        "containers": set(),
        "networks": set(),
        "volumes": set(),
    }
    assert says(cli.ok("down", "--yes"), "down.nothing")


@pytest.mark.slow
def test_links_between_containers_are_cut_and_healed(cli: Cli) -> None:
    ports = ("--runtime", "docker", "--base-port", str(cli.base_port))
    cli.ok("up", "--nodes", "3", *ports)
    narration = cli.ok("partition", "leader", "/", "rest")
    assert says(narration, "verdict.yes", leader=3, epoch=2)
    assert says(narration, "side.mute", part="n2", have=1, voters=3, need=2)
    assert [fault["links"] for fault in cli.status()["faults"]] == [
        ["1>2", "2>1", "2>3", "3>2"]
    ]
    assert says(cli.ok("heal", "--all"), "verdict.yes", have=3, voters=3)
    assert cli.status()["faults"] == []


@pytest.mark.slow
def test_server_in_a_prepared_container_waits_for_its_start(cli: Cli) -> None:
    cli.ok("up", "--runtime", "docker", "--base-port", str(cli.base_port))
    lab = cli.environment["LABCTL_LAB"]
    folder = Path(cli.environment["LABCTL_HOME"], "labs", lab)
    runtime = make_runtime(load(folder), folder)
    with closing(runtime.client):
        containers = runtime.client.containers
        for sid in (1, 3):
            containers.get(f"quorumlab-{lab}-{sid}").remove(force=True)
        list(runtime.create())
        runtime.prepare_starts([1, 3])
        runtime.start(1)  # and `up` is killed before it reaches n3
        cli.ok("wait", "quorum")
        containers.get(f"quorumlab-{lab}-1").restart()
        cli.ok("wait", "quorum")
        assert containers.get(f"quorumlab-{lab}-3").status == "running"
        assert sum("NodeStarted" in line for line in runtime.history(3)) == 1  # of `up`
    assert says(cli.ok("up"), "verdict.yes", have=3, voters=3)


def interrupt(*_):
    raise KeyboardInterrupt


def waits_on(terminal):
    """A long wait is shown again and again, with its seconds."""
    lines = (re.sub(r" \d+ s$", "", line) for line in terminal.overwritten())
    return [line for line, _ in groupby(lines)]


@pytest.mark.slow
def test_terminal_says_what_the_engine_does_before_and_after_ctrl_c(cli, monkeypatch):
    monkeypatch.setenv("LABCTL_HOME", str(cli.home))
    monkeypatch.setattr(DockerRuntime, "start", interrupt)
    terminal = FakeTerminal()
    console = Console("en", out=terminal)
    spec = LabSpec(3, 0, "docker", cli.base_port)
    with pytest.raises(KeyboardInterrupt):
        up(cli.environment["LABCTL_LAB"], spec, console, together=False, sure=True)
    assert waits_on(terminal)[-6:] == [
        wording("up.preparing"),
        "",
        wording("start.waiting", nodes="n1"),
        "",
        wording("up.rolling-back"),
        "",
    ]
    assert terminal.getvalue().endswith(wording("up.rolled-back.no-logs") + "\n")
    assert not list(cli.home.glob("failed/*"))
    assert not any(lab_resources(cli).values())


@pytest.mark.slow
def test_interrupted_down_says_so_and_can_be_repeated(cli, monkeypatch, capsys):
    cli.ok("up", "--runtime", "docker", "--base-port", str(cli.base_port))
    monkeypatch.setenv("LABCTL_HOME", str(cli.home))
    monkeypatch.setattr(DockerRuntime, "remove", interrupt)
    terminal = FakeTerminal()
    with pytest.raises(KeyboardInterrupt):
        down(cli.environment["LABCTL_LAB"], Console("en", out=terminal), sure=True)
    assert waits_on(terminal) == [wording("down.waiting"), ""]
    assert says(capsys.readouterr().err, "down.interrupted")
    assert f"{wording('label.removed')}  quorumlab-" in cli.ok("down", "--yes", "-v")
    assert not any(lab_resources(cli).values())
