"""Third-party health checks work with our image, in compose and in a swarm."""

import os
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.docker import engine
from tests.docker.test_drop_in import EXAMPLE_COMPOSE_FILE, docker
from tests.support.swarm import own_swarm
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.slow]

COMPOSE_FILES = sorted(Path(__file__).with_name("healthy").glob("*.yml"))


@pytest.mark.compose
@pytest.mark.full(in_system=["status"])
@pytest.mark.parametrize("file", COMPOSE_FILES, ids=lambda file: file.stem)
def test_a_service_starts_once_zookeeper_is_healthy(file, image, tmp_path):
    compose_path = tmp_path / "docker-compose.yml"
    compose_path.write_text(file.read_text().replace("zookeeper:3.9", image))

    def compose(*words):
        project = ["-p", f"quorumlab-healthy-{os.getpid()}", "-f", str(compose_path)]
        return subprocess.check_output([*engine.compose(), *project, *words], text=True)

    try:
        compose("up", "-d")
        application_id = compose("ps", "-a", "-q", "application").strip()
        assert docker("wait", application_id) == "0"
        assert "Created /started" in docker("logs", application_id)
    finally:
        compose("down", "-v")


def test_single_server_leads_when_standalone_is_disabled(image):
    name = docker("run", "-d", "-e", "ZOO_STANDALONE_ENABLED=false", image)
    try:
        wait_for(
            lambda: mode(name) == "leader", "a leader", lambda: docker("logs", name)
        )
        assert "Created /a" in docker("exec", name, "zkCli.sh", "create", "/a")
    finally:
        docker("rm", "-f", "-v", name)


def test_relative_paths_reach_both_the_data_and_the_tools(image):
    name = docker("run", "-d", "--network=none", "-e", "ZOO_MY_ID=1", image)
    try:
        wait_for(lambda: mode(name), "a server", lambda: docker("logs", name))
        assert docker("exec", name, "cat", "myid") == "1"
        assert "snapshot.0" in docker("exec", name, "ls", "version-2")
        assert "standalone" in docker("exec", name, "bin/zkServer.sh", "status")
    finally:
        docker("rm", "-f", "-v", name)


def test_official_entrypoint_and_bin_folder_work_with_a_relative_data_dir(image):
    config = "dataDir=relative\\nclientPort=2181\\n"
    start = "exec /docker-entrypoint.sh ./bin/zkServer.sh start-foreground"
    script = f"printf '{config}' >/conf/zoo.cfg; {start}"
    name = docker("run", "-d", "--network=none", "--entrypoint=sh", image, "-c", script)

    def shell(line):
        return docker("exec", name, "sh", "-c", line)

    try:
        wait_for(lambda: mode(name), "a server", lambda: docker("logs", name))
        assert "Mode: standalone" in shell("./bin/zkServer.sh status")
        assert "Created /a" in shell("cd bin; ./zkCli.sh create /a")
        assert shell("ls /data") == "relative"
    finally:
        docker("rm", "-f", "-v", name)


@pytest.fixture
def swarm(image, tmp_path, monkeypatch):
    """Point `docker` at a swarm of one host that has the image."""
    with own_swarm(tmp_path, 1) as (manager,):
        manager.load(image)
        monkeypatch.setenv("DOCKER_HOST", manager.url)
        yield


@pytest.mark.full
@pytest.mark.engine
@pytest.mark.usefixtures("swarm")
def test_official_stack_forms_a_quorum_in_a_swarm(image, tmp_path):
    stack = yaml.safe_load(EXAMPLE_COMPOSE_FILE.read_text())
    for service in stack["services"].values():
        service["image"] = image
        del service["ports"]  # 2181 may be taken here
    file = tmp_path / "stack.yml"
    file.write_text(yaml.safe_dump({"version": "3.8", **stack}))
    name = f"quorumlab-stack-{os.getpid()}"
    filter_args = ("-q", "--filter", f"label=com.docker.stack.namespace={name}")

    def modes():
        return sorted(map(mode, docker("ps", *filter_args).split()))

    try:
        docker("stack", "deploy", "--resolve-image", "never", "-c", str(file), name)
        wait_for(
            lambda: modes() == ["follower", "follower", "leader"],
            "a quorum",
            lambda: docker("stack", "ps", "--no-trunc", name),
        )
    finally:
        docker("stack", "rm", name)
        wait_for(lambda: not docker("ps", "-a", *filter_args), "its tasks are gone")


def mode(container):
    status = docker("exec", container, "zkServer.sh", "status")
    return status.partition("Mode: ")[2].partition("\n")[0]
