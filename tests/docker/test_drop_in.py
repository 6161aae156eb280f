"""Our image as a drop-in replacement for the official ZooKeeper image."""

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.docker import engine
from tests.docs.examples import documented_command
from tools.harness.ensemble import free_ports
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.slow]

EXAMPLE_COMPOSE_FILE = Path(__file__).with_name("official.yml")


def docker(*words: str) -> str:
    process = subprocess.run(
        ["docker", *words], capture_output=True, text=True, check=False
    )
    return (process.stdout + process.stderr).strip()


class Containers:
    """Starts containers, and removes all of them on exit."""

    def __init__(self, image: str) -> None:
        self.image = image
        self.names: list[str] = []

    def run(self, *options: str, command: tuple[str, ...] = ()) -> str:
        name = docker("run", "-d", *options, self.image, *command)
        self.names.append(name)
        return name

    def state(self, name: str) -> Any:
        return json.loads(docker("inspect", "-f", "{{json .State}}", name))

    def health(self, name: str) -> str:
        return str(self.state(name)["Health"]["Status"])


@pytest.fixture
def containers(image: str) -> Iterator[Containers]:
    group = Containers(image)
    try:
        yield group
    finally:
        docker("rm", "-f", "-v", *group.names)


@pytest.mark.compose
def test_the_official_compose_example_runs_with_our_image(
    image: str, tmp_path: Path
) -> None:
    file: Any = yaml.safe_load(EXAMPLE_COMPOSE_FILE.read_text())
    ports = [free_ports().client for _ in file["services"]]
    for port, service in zip(ports, file["services"].values(), strict=True):
        service["image"] = image
        service["ports"] = [f"127.0.0.1:{port}:2181"]  # 2181 may be taken here
    (tmp_path / "docker-compose.yml").write_text(
        yaml.safe_dump({"version": "3", **file})
    )
    project = f"quorumlab-official-{os.getpid()}"

    def compose(*words: str) -> str:
        command = [*engine.compose(), "-p", project, *words]
        process = subprocess.run(
            command, cwd=tmp_path, capture_output=True, text=True, check=False
        )
        assert process.returncode == 0, process.stderr
        return process.stdout

    def modes() -> dict[str, int]:
        health = [
            docker("exec", item, *_HEALTH_COMMAND)
            for item in compose("ps", "-q").split()
        ]
        return {text: health.count(text) for text in health}

    def leaders() -> list[str]:
        nodes = compose("ps", "-q").split()
        return [
            n
            for n in nodes
            if docker("exec", n, *_HEALTH_COMMAND) == "serves as leader"
        ]

    try:
        compose("up", "-d")
        expected = {"serves as leader": 1, "serves as follower": 2}
        wait_for(lambda: modes() == expected, "a quorum", modes)
        with connected(",".join(f"127.0.0.1:{port}" for port in ports)) as client:
            client.create("/kept", b"through a fail-over")
        (leader,) = wait_for(leaders, "who leads", modes)
        docker("stop", "-t", "10", leader)  # `restart: always` leaves it stopped
        assert docker("inspect", "-f", "{{.State.ExitCode}}", leader) == "0"
        wait_for(lambda: modes().get("serves as leader") == 1, "another", modes)
        docker("start", leader)
        wait_for(lambda: modes() == expected, "three again", modes)
        with connected(f"127.0.0.1:{ports[0]}") as client:
            assert client.get("/kept")[0] == b"through a fail-over"
    finally:
        compose("down", "-v")


_HEALTH_COMMAND = ("python3", "-m", "node.image", "health")


def test_image_runs_read_only_and_has_no_build_tools(
    containers: Containers,
) -> None:
    name = containers.run(
        *("--read-only", "--cap-drop", "ALL", "--security-opt", "no-new-privileges")
    )
    wait_for(lambda: containers.health(name) == "healthy", "healthy")
    first = docker("exec", name, "cat", "/proc/1/cmdline").split("\0")
    assert first[1:] == ["-m", "node", "/data/zoo.cfg", ""], "no shell is process 1"
    for tool in ("pip", "ensurepip"):
        output = docker("exec", name, "python3", "-c", f"import {tool}")
        assert f"No module named '{tool}'" in output
    for tool in ("cc", "gcc", "pip", "pip3"):
        assert "not found" in docker("exec", name, tool, "--version")
    # The engine kills after its default of 10 s: exit code 137.
    docker(*documented_command("docker_stop")[1:], name)
    assert containers.state(name)["ExitCode"] == 0


def test_container_without_a_quorum_is_not_healthy(containers: Containers) -> None:
    two_server_lines = "server.1=me:2888:3888;2181 server.2=gone.invalid:2888:3888;2181"
    name = containers.run(
        *(
            "--hostname",
            "me",
            "-e",
            f"ZOO_SERVERS={two_server_lines}",
            "--health-interval",
            "1s",
        ),
        *("--health-start-period", "1ms"),
    )
    wait_for(lambda: containers.health(name) == "unhealthy", "unhealthy")

    def outputs() -> list[str]:
        inspect_args = documented_command("docker_inspect")[1:]
        (details,) = json.loads(docker(*inspect_args, name))
        return [entry["Output"] for entry in details["State"]["Health"]["Log"]]

    # On a slow machine, the first checks fail because the server is still starting.
    no_quorum_message = "alive, serves nobody: no quorum"
    wait_for(lambda: f"{no_quorum_message}\n" in outputs(), no_quorum_message, outputs)
    assert containers.health(name) == "unhealthy"
    assert docker("exec", name, *_HEALTH_COMMAND) == no_quorum_message
    assert containers.state(name)["Running"]
    assert "no id is given: me is server.1, so it is 1" in docker("logs", name)


def test_container_started_as_root_chowns_its_data_and_drops_privileges(
    containers: Containers, tmp_path: Path
) -> None:
    """Docker creates a bind-mounted host directory with root as its owner."""
    data = tmp_path / "data"
    data.mkdir(mode=0o700)
    name = containers.run("--user", "root", "-v", f"{data}:/data", "-e", "ZOO_MY_ID=7")
    wait_for(lambda: containers.health(name) == "healthy", "healthy")
    status = docker("exec", name, "cat", "/proc/1/status")
    assert "Uid:\t1000\t1000\t1000\t1000" in status
    assert "Groups:\t \n" in status
    assert data.stat().st_uid == 1000
    assert (data / "myid").read_text() == "7\n"


def test_container_started_as_root_can_use_the_data_folder_of_a_mounted_file(
    containers: Containers, tmp_path: Path
) -> None:
    config = tmp_path / "zoo.cfg"
    config.write_text("tickTime=2000\ndataDir=/var/lib/zookeeper\nclientPort=2181\n")
    options = ("--user", "root", "-v", f"{config}:/conf/zoo.cfg")
    name = containers.run(*options, "-e", "QUORUMLAB_LAB=mounted")  # it records events
    wait_for(lambda: containers.health(name) == "healthy", "healthy")
    assert "Uid:\t1000" in docker("exec", name, "cat", "/proc/1/status")


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (("-e", "ZOO_SERVERS=server.1=a:1:2 server.2=b:1:2"), "ZOO_MY_ID"),
        (("--tmpfs", "/data:mode=0555"), "add the line `user: root`"),
        (("--tmpfs", "/datalog:mode=0555"), "/datalog cannot be written by uid 1000"),
    ],
)
def test_invalid_setup_exits_with_one_line_and_code_2(
    containers: Containers, options: tuple[str, ...], words: str
) -> None:
    name = containers.run(*options, "-e", "ZOO_CONF_DIR=/nowhere")
    assert docker("wait", name) == "2"
    output = docker("logs", name)
    assert output.startswith("quorumlab: ")
    assert words in output
    assert len(output.splitlines()) == 1


def test_image_has_a_license_label_and_adds_at_most_25_mb(image: str) -> None:
    labels_format = "{{json .Config.Labels}}"
    labels = json.loads(docker("image", "inspect", "-f", labels_format, image))
    assert labels["org.opencontainers.image.licenses"] == "Apache-2.0"
    sizes = [
        int(docker("image", "inspect", "-f", "{{.Size}}", name))
        for name in (image, engine.base_image())
    ]
    assert sizes[0] - sizes[1] <= 25_000_000
