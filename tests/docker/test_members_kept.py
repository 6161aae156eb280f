"""Restarted and recreated containers keep the membership from a reconfig."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.reconfiguring import SETTINGS, superuser_client
from tools.harness.ensemble import free_ports
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.slow]

EXTRA_SETTINGS = " ".join(f"{key}={value}" for key, value in SETTINGS.items())
HEALTH_COMMAND = ("python3", "-m", "node.image", "health")


def docker(*args: str) -> str:
    """Run docker and return its stdout and stderr, interleaved."""
    return subprocess.run(
        ["docker", *args],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    ).stdout


class MemberContainers:
    """Server containers on their own network, each with a data volume."""

    def __init__(self, image: str) -> None:
        """Create the network; resource names are unique to this process."""
        self.image, self.name = image, f"quorumlab-members-{os.getpid()}"
        self.ports = {sid: free_ports().client for sid in (1, 2)}
        docker("network", "create", self.name)

    def line(self, sid: int) -> str:
        """Return a member's `server.N` line."""
        return f"server.{sid}=zoo{sid}:2888:3888:participant;2181"

    def address(self, sid: int) -> str:
        """Return where clients reach a server from outside."""
        return f"127.0.0.1:{self.ports[sid]}"

    def create_container(self, sid: int, count: int, *options: str) -> None:
        """Create a server's container, with `count` members in its environment."""
        servers = " ".join(self.line(sid) for sid in range(1, count + 1))
        create_output = docker(
            *("run", "-d", "--name", self.of(sid), "--network", self.name),
            *("--network-alias", f"zoo{sid}", "-p", f"{self.address(sid)}:2181"),
            *("-v", f"{self.of(sid)}:/data", "-e", f"ZOO_MY_ID={sid}"),
            *("-e", "ZOO_DATA_LOG_DIR=/data"),  # the log must outlive the container too
            *("-e", f"ZOO_SERVERS={servers}", "-e", f"ZOO_CFG_EXTRA={EXTRA_SETTINGS}"),
            *(
                "-e",
                "ZOO_STANDALONE_ENABLED=false",
                "-e",
                "ZOO_TICK_TIME=500",
                *options,
            ),
            self.image,
        )
        assert "Error" not in create_output, create_output

    def of(self, sid: int) -> str:
        """Return a container's name, which is also its volume's."""
        return f"{self.name}-{sid}"

    def role(self, sid: int) -> str:
        """Return the output of a server's health check."""
        return docker("exec", self.of(sid), *HEALTH_COMMAND).strip()

    def wait_logged(self, sid: int, text: str, after: str = "") -> None:
        """Wait until a server logs `text`, after the text `after`."""

        def log() -> str:
            return docker("logs", self.of(sid))

        def has_logged() -> bool:
            _, first, rest = log().rpartition(after) if after else ("", "-", log())
            return bool(first) and text in rest

        wait_for(has_logged, text, log)

    def wait_serving(self, *sids: int) -> None:
        """Wait until these servers are serving."""
        roles = lambda: [self.role(sid) for sid in sids]  # noqa: E731
        all_serving = lambda: all("serves as" in role for role in roles())  # noqa: E731
        wait_for(all_serving, f"{sids} serve", lambda: f"{roles()}")

    def end(self) -> None:
        """Remove the containers, volumes and network."""
        names = [self.of(sid) for sid in self.ports]
        docker("rm", "-f", "-v", *names)
        docker("volume", "rm", "-f", *names)
        docker("network", "rm", self.name)


@pytest.fixture
def members(image: str) -> Iterator[MemberContainers]:
    containers = MemberContainers(image)
    try:
        yield containers
    finally:
        containers.end()


@pytest.mark.full
def test_recreated_container_keeps_the_reconfigured_quorum(
    members: MemberContainers,
) -> None:
    members.create_container(1, 1)
    members.wait_serving(1)
    members.create_container(2, 2)
    members.wait_serving(2)
    with superuser_client(members.address(1)) as client:
        client.reconfig(members.line(2), None, None)
        client.create("/acknowledged")
    docker("stop", members.of(1), members.of(2))

    message = "a reconfig has changed the members to 1, 2: they count"
    docker("start", members.of(1))
    for _ in range(2):
        # A vote takes 0.2 s; a server that sends its third vote has found no quorum.
        members.wait_logged(1, "Notification time out: 800", after=message)
        assert members.role(1) == "alive, serves nobody: no quorum"
        docker("rm", "-f", members.of(1))
        members.create_container(
            1, 1
        )  # a new container with the old volume, as of a new image

    docker("start", members.of(2))
    members.wait_serving(1, 2)
    with connected(members.address(1)) as client:
        assert client.exists("/acknowledged")


def test_server_serves_with_zoo_cfg_mounted_as_a_single_file(
    members: MemberContainers, tmp_path: Path
) -> None:
    config = tmp_path / "zoo.cfg"
    settings = {"initLimit": 20, "syncLimit": 10, "standaloneEnabled": "false"}
    lines = [f"{key}={value}" for key, value in {**SETTINGS, **settings}.items()]
    config.write_text("\n".join([*lines, "dataDir=/data", members.line(1), ""]))
    members.create_container(1, 1, "-v", f"{config}:/conf/zoo.cfg")
    members.wait_logged(1, "Error writing next dynamic config file to disk")
    assert "/conf/zoo.cfg: Device or resource busy" in docker("logs", members.of(1))
    members.wait_serving(1)
