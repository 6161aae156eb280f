"""Labs on a Docker engine that is remote, restarted, crashed or full."""

import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.core.config.config_files import IMAGE
from tests.docker.own_engine import DisposableEngine, host_bridge
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.labs import Cli, labs
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.docker,
    pytest.mark.engine,
    pytest.mark.slow,
]


@pytest.fixture(scope="module")
def engine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[DisposableEngine]:
    with host_bridge():
        test_engine = DisposableEngine(tmp_path_factory.mktemp("engine"))
        try:
            test_engine.start()
            yield test_engine
        finally:
            test_engine.end()


@pytest.fixture
def remote_cli(cli: Cli, engine: DisposableEngine) -> Cli:
    """Return a `Cli` that uses the remote engine, with the locally built image."""
    cli.runtime = "docker"
    cli.up("--brief")  # builds the image if it is missing
    cli.ok("down", "--yes")
    engine.load(IMAGE)
    cli.environment["DOCKER_HOST"] = engine.url
    return cli


@pytest.mark.full
def test_lab_handles_a_remote_engine_that_restarts_fills_up_and_disappears(
    remote_cli: Cli, engine: DisposableEngine
) -> None:
    refused = remote_cli.run("up", "--runtime", "docker")
    assert (refused.returncode, list(remote_cli.home.glob("labs/*/lab.json"))) == (
        2,
        [],
    )
    assert says(refused.stderr, "up.open", place=engine.host)
    assert says(remote_cli.up("--brief", "--yes"), "docker.remote", host=engine.host)
    connection = str(remote_cli.status()["connection"])
    assert connection.startswith(f"{engine.host}:")
    with connected(connection) as client:
        client.create("/kept", b"through a restart")

    # Another lab: the engine has no subnet left for its network.
    result = remote_cli.run(
        "up", "--runtime", "docker", "--lab", "second", "--brief", "--yes"
    )
    assert (result.returncode, len(result.stderr.splitlines())) == (3, 2)
    assert says(result.stderr, "docker.no-subnet")

    engine.stop()
    status = remote_cli.run("status")
    assert (status.returncode, len(status.stderr.splitlines())) == (3, 2)
    assert says(status.stderr, "docker.no-engine")
    engine.start()
    del remote_cli.environment[
        "DOCKER_HOST"
    ]  # another terminal: the lab knows its engine
    shutil.rmtree(remote_cli.home / "labs" / remote_cli.environment["LABCTL_LAB"])
    assert remote_cli.run("status").returncode == 4, "without either nobody can know"
    remote_cli.environment["DOCKER_HOST"] = engine.url
    assert {node["state"] for node in remote_cli.status()["nodes"]} == {"DOWN"}
    del remote_cli.environment["DOCKER_HOST"]
    remote_cli.ok("up", "--brief")
    with connected(connection) as client:
        assert client.get("/kept")[0] == b"through a restart"
    remote_cli.ok("down", "--yes")

    filler_file = engine.fill()
    remote_cli.environment["DOCKER_HOST"] = engine.url
    result = remote_cli.run("up", "--runtime", "docker", "--brief", "--yes")
    filler_file.unlink()
    assert (result.returncode, len(result.stderr.splitlines())) == (3, 2)
    assert says(result.stderr, "docker.no-space")
    assert says(result.stdout, "up.rolled-back.no-logs")


@pytest.mark.full
def test_engine_crash_during_up_is_reported_and_down_recovers(
    remote_cli: Cli, engine: DisposableEngine
) -> None:
    command = remote_cli.popen(
        "up",
        "--runtime",
        "docker",
        "--brief",
        "--yes",
        "--base-port",
        str(remote_cli.base_port),
    )
    lab_json = (
        remote_cli.home / "labs" / remote_cli.environment["LABCTL_LAB"] / "lab.json"
    )
    wait_for(lab_json.exists, "the lab is begun")
    engine.stop(signal.SIGKILL)
    output, stderr = command.communicate(timeout=120)
    assert (command.returncode, len(stderr.splitlines())) == (3, 2), stderr
    assert says(output, "up.half")
    engine.start()
    assert says(remote_cli.ok("down", "--yes"), "down.done")


@pytest.mark.full
def test_docker_lab_survives_a_lost_folder_and_rejects_another_home(
    cli: Cli, tmp_path: Path
) -> None:
    cli.runtime = "docker"
    cli.up("--brief")
    cli.ok("cut", "1-3")
    shutil.rmtree(cli.home / "labs")
    assert cli.status()["leader"] == 2
    assert "f1" in cli.ok("fault", "ls"), "the nodes know their faults"
    cli.ok("heal", "--all")
    for other in labs(tmp_path / "other"):
        other.environment["LABCTL_LAB"] = cli.environment["LABCTL_LAB"]
        ports = ("--base-port", str(other.base_port))
        result = other.run("up", "--runtime", "docker", *ports)
        assert result.returncode == 5
        assert str(cli.home) in result.stderr, "whose it is"
    assert cli.status()["quorum"], "the other one's rollback left it alone"
