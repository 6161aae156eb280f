"""Three containers of the project's image form a quorum and fail over."""

import os
from collections.abc import Iterator
from contextlib import ExitStack

import pytest
from docker.models.containers import Container

from tests.docker import engine
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.docker

SERVERS = " ".join(f"server.{n}=zoo{n}:2888:3888;2181" for n in (1, 2, 3))
# testcontainers' reaper is an image of its own, which no registry may be there
# for; the `with` blocks below leave nothing behind either.
os.environ["TESTCONTAINERS_RYUK_DISABLED"] = "true"


class DockerEnsemble:
    """Three server containers on their own Docker network."""

    def __init__(self, image: str, stack: ExitStack):
        """Start three containers, registering their cleanup in `stack`."""
        from testcontainers.core.container import DockerContainer
        from testcontainers.core.network import Network

        self.network = network = stack.enter_context(Network())
        self.containers = [
            stack.enter_context(
                DockerContainer(image)
                .with_network(network)
                .with_network_aliases(f"zoo{sid}")
                .with_exposed_ports(2181)
                .with_env("ZOO_MY_ID", str(sid))
                .with_env("ZOO_SERVERS", SERVERS)
                .with_env("ZOO_TICK_TIME", "500")
                .with_env("ZOO_INIT_LIMIT", "20")
                .with_env("ZOO_SYNC_LIMIT", "10")
                .with_env("ZOO_4LW_COMMANDS_WHITELIST", "*")
            )
            for sid in (1, 2, 3)
        ]

    def resource_ids(self) -> set[str]:
        """Return the ids of this test's Docker resources."""
        found = {self.network.id[:12]} if self.network.id else set()
        for sid in (1, 2, 3):
            docker_container = self.docker(sid)
            mounts = docker_container.attrs["Mounts"]
            found |= {
                str(docker_container.id)[:12],
                *(m["Name"] for m in mounts if "Name" in m),
            }
        return found

    def docker(self, sid: int) -> Container:
        """Return a refreshed Docker SDK object for a server's container."""
        docker_container: Container = self.containers[sid - 1].get_wrapped_container()
        docker_container.reload()
        return docker_container

    def address(self, sid: int) -> str:
        """Return where clients reach a server from outside."""
        return f"127.0.0.1:{self.containers[sid - 1].get_exposed_port(2181)}"

    def mode(self, sid: int) -> str:
        """Return a server's mode: leader, follower, or "" if it is not serving."""
        if self.docker(sid).status != "running":
            return ""
        answer = exec_output(self.docker(sid), ["python3", "-c", _SRVR_SCRIPT])
        return answer.partition("Mode: ")[2].split("\n")[0]

    def leader(self) -> int:
        """Return the leader's id, waiting until there is exactly one."""

        def probe() -> int:
            modes = {sid: self.mode(sid) for sid in (1, 2, 3)}
            leaders = [sid for sid, mode in modes.items() if mode == "leader"]
            is_unsettled = len(leaders) != 1 or "follower" not in modes.values()
            return 0 if is_unsettled else leaders[0]

        return wait_for(probe, "one server leads another", self._modes)

    def wait_serving(self) -> None:
        """Wait until all three serve clients."""
        wait_for(lambda: all(self._modes()), "three serve clients", self._modes)

    def _modes(self) -> list[str]:
        return [self.mode(sid) for sid in (1, 2, 3)]


_SRVR_SCRIPT = (
    "import socket; s = socket.create_connection(('127.0.0.1', 2181), 2);"
    "s.sendall(b'srvr'); print(b''.join(iter(lambda: s.recv(999), b'')).decode())"
)


def exec_output(container: Container, command: list[str]) -> str:
    """Run a command in a container and return what it printed."""
    output = container.exec_run(command).output
    assert isinstance(output, bytes)
    return output.decode(errors="replace")


@pytest.fixture
def ensemble(image: str) -> Iterator[DockerEnsemble]:
    """Run three servers in containers, and assert that nothing remains afterwards."""
    with ExitStack() as stack:
        ensemble = DockerEnsemble(image, stack)
        resources = ensemble.resource_ids()
        assert resources <= engine.resource_ids(), "what is looked for can be found"
        yield ensemble
    assert not resources & engine.resource_ids()


def test_three_containers_fail_over_and_the_old_leader_rejoins(
    ensemble: DockerEnsemble,
):
    first = ensemble.leader()
    ensemble.wait_serving()
    with connected(ensemble.address(first)) as client:
        client.create("/kept", b"through a death")
    ensemble.docker(first).kill()
    second = ensemble.leader()
    assert second != first
    with connected(ensemble.address(second)) as client:
        assert client.get("/kept")[0] == b"through a death"
        client.create("/while-it-was-away")
    ensemble.docker(first).start()
    wait_for(lambda: ensemble.mode(first) == "follower", f"{first} follows")
    with connected(ensemble.address(first)) as client:
        assert client.exists("/while-it-was-away")
        assert client.get("/kept")[0] == b"through a death"


def test_container_runs_as_non_root_is_healthy_and_stops_cleanly(
    ensemble: DockerEnsemble,
):
    ensemble.leader()
    docker_container = ensemble.docker(1)
    assert exec_output(docker_container, ["id", "-u"]).strip() == "1000"
    health_status = lambda: ensemble.docker(1).attrs["State"]["Health"]["Status"]  # noqa: E731
    wait_for(lambda: health_status() == "healthy", "a healthy container", health_status)
    docker_container.stop()  # the engine's own patience, 10 s
    assert ensemble.docker(1).attrs["State"]["ExitCode"] == 0, "SIGTERM ends it cleanly"
