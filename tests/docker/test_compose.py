"""Runs docker-compose.yml from a fresh checkout, with old and current compose."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import pytest
import yaml

from tests.docker import engine
from tests.docker.checkout import fresh_checkout, with_plugins
from tests.docs.examples import documented_command, documented_lines, words
from tests.e2e.outside_actions import blames_the_outside
from tests.support.messages import says
from tools.harness.ensemble import ROOT, free_ports
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.compose,
    pytest.mark.docker,
    pytest.mark.slow,
]


class ComposeProject:
    """A copy of the compose project with its own directory, name and ports."""

    def __init__(self, folder: Path, name: str, base_image: str) -> None:
        """Check the project out, and give it an image and ports of its own."""
        fresh_checkout(folder)
        compose: Any = yaml.safe_load((ROOT / "docker-compose.yml").read_text())
        self.admin = []
        for service in compose["services"].values():
            ports = free_ports()
            client, admin = ports.client, ports.admin
            service["image"] = f"{name}:compose"
            service["ports"] = [f"127.0.0.1:{client}:2181", f"127.0.0.1:{admin}:8080"]
            self.admin.append(admin)
        (folder / "docker-compose.yml").write_text(yaml.safe_dump(compose))
        self.folder = folder
        self.command = engine.compose()
        self.variables = {
            "BASE_IMAGE": base_image,
            "COMPOSE_PROJECT_NAME": name,
            "LABCTL_LAB": name,
        }

    def run(self, *arguments: str) -> str:
        """Run one compose command to completion, and return its output."""
        process = subprocess.run(
            [*self.command, *arguments],
            cwd=self.folder,
            env={**os.environ, **self.variables},
            capture_output=True,
            text=True,
            check=False,
        )
        assert process.returncode == 0, process.stderr
        return process.stdout

    def startup_log(self) -> str:
        """Start one server; return its log up to the first election."""
        self.run("up", "-d", "zoo1")
        is_looking = lambda: "LOOKING" in self.run("logs", "zoo1")  # noqa: E731
        wait_for(is_looking, "it looks for a leader")
        return self.run("logs", "zoo1")

    def states(self) -> list[str]:
        """Return each server's state from its AdminServer, or "" if unreachable."""
        return [_state(port) for port in self.admin]


def _state(port: int) -> str:
    try:
        with urlopen(f"http://127.0.0.1:{port}/commands/stats", timeout=2) as answer:
            return str(json.load(answer)["server_stats"]["server_state"])
    except (OSError, KeyError):
        return ""


@pytest.fixture
def project(tmp_path: Path, pip_base: str) -> Iterator[ComposeProject]:
    name = f"quorumlab-test-{os.getpid()}"
    project = ComposeProject(tmp_path / "checkout", name, pip_base)
    try:
        yield project
    finally:
        project.run("--profile", "observers", "down", "-v", "--rmi", "all")


EMPTY_DATA_NOTICE = "quorumlab: /data has no data: this server starts empty"


# Current compose refuses conda-forge's buildx, which reports its version as 0.0.0.
@pytest.mark.full
@pytest.mark.parametrize(
    ("version", "builder"),
    [("installed", "buildkit"), ("installed", "classic"), ("current", "classic")],
)
def test_compose_brings_up_a_quorum_and_observers_if_asked(
    version: str, builder: str, project: ComposeProject, tmp_path: Path
) -> None:
    # A current Compose refuses conda-forge's buildx, which calls itself version 0.
    plugins = [] if "CURRENT_DOCKER" in os.environ else ["docker-buildx"]
    if version == "current":
        plugins.append("docker-compose")
        project.command = ["docker", "compose"]
    project.variables = with_plugins(tmp_path / "config", *plugins) | project.variables
    project.variables["DOCKER_BUILDKIT"] = "1" if builder == "buildkit" else "0"
    project.run("up", "-d", "--build")
    three_server_modes = ["", "", "follower", "follower", "leader"]
    wait_for(
        lambda: sorted(project.states()) == three_server_modes,
        "a quorum",
        project.states,
    )
    project.run("--profile", "observers", "up", "-d")
    five_server_modes = ["follower", "follower", "leader", "observer", "observer"]
    wait_for(
        lambda: sorted(project.states()) == five_server_modes,
        "observers",
        project.states,
    )


@pytest.mark.full
def test_empty_volumes_of_a_renamed_compose_project_are_reported(
    project: ComposeProject,
) -> None:
    """Renaming the directory changes the project name, so compose makes new volumes."""
    default_name = project.variables["COMPOSE_PROJECT_NAME"]
    assert EMPTY_DATA_NOTICE in project.startup_log()
    project.run("down")
    project.variables["COMPOSE_PROJECT_NAME"] = f"{default_name}-renamed"
    assert EMPTY_DATA_NOTICE in project.startup_log()
    project.run("down", "-v")
    project.variables["COMPOSE_PROJECT_NAME"] = default_name
    assert EMPTY_DATA_NOTICE not in project.startup_log()


@pytest.mark.full
@pytest.mark.parametrize("line", documented_lines("compose"))
def test_compose_project_name_from_the_docs_prefixes_the_volume_names(
    line: str, project: ComposeProject
) -> None:
    env_assignment, _, _, *arguments = words(line)
    variable, name = env_assignment.split("=")
    project.variables[variable] = unique_name = f"{name}-test-{os.getpid()}"
    project.run(*arguments, "-d", "zoo1")
    volumes = subprocess.check_output(documented_command("docker_volumes"), text=True)
    assert f"{unique_name}_zoo1" in volumes.split()


def has_quorum(project: ComposeProject) -> bool:
    return sorted(project.states()) == ["", "", "follower", "follower", "leader"]


def test_the_guides_steps_start_list_and_stop_a_quorum(project: ComposeProject) -> None:
    lines = sorted(set(documented_lines("compose_steps")))
    down, ps, stop, up = (words(line)[2:] for line in lines)
    project.run(*up)
    wait_for(lambda: has_quorum(project), "a quorum", project.states)
    assert "zoo3" in project.run(*ps)
    project.run(*stop)
    assert not any(project.states())
    assert "zoo3" in project.run(*ps, "-a")
    project.run(*down)
    assert "zoo3" not in project.run(*ps, "-a")


@pytest.mark.full
@pytest.mark.parametrize("processor", ["x86_64", "aarch64"])
@pytest.mark.parametrize("python", ["3.11", "3.12", "3.13", "3.14"])
def test_the_guides_download_is_pinned_for_each_base(python, processor, tmp_path):
    line = documented_lines("compose_offline")[0].replace("x86_64", processor)
    download = words(line, **{"3.14": python, "wheels": tmp_path})
    subprocess.run([sys.executable, *download[1:]], cwd=ROOT, check=True)
    tag = python.replace(".", "")
    assert list(tmp_path.glob(f"uvloop-*-cp{tag}-*linux*{processor}.whl"))


@pytest.mark.full
def test_the_guides_offline_steps_build_from_wheels(project: ComposeProject) -> None:
    download, up = map(words, documented_lines("compose_offline"))
    subprocess.run([sys.executable, *download[1:]], cwd=project.folder, check=True)
    variable, _ = up[0].split("=")
    project.variables[variable] = engine.base_image()  # it has no package index
    project.run(*up[3:])
    wait_for(lambda: has_quorum(project), "a quorum", project.states)


@pytest.mark.full
def test_compose_project_is_a_lab_that_labctl_never_removes(project, cli):
    cli.environment["LABCTL_LAB"] = project.variables["LABCTL_LAB"]
    project.run("build", "zoo1")
    project.run("up", "-d")
    wait_for(lambda: project.states().count("follower") == 2, "a quorum")
    leader = project.states().index("leader") + 1
    assert says(cli.ok("why"), "short.why.leads", sid=leader)
    assert cli.status()["leader"] == leader
    cli.ok("do", "create /kept 1")
    containers = project.run("ps", "-q")

    assert says(cli.ok("kill", "2"), "verdict.yes", have=2, voters=3)
    assert project.states()[1] == ""
    assert cli.run("wipe", "1", "--yes").returncode == 5
    assert says(cli.ok("start", "2"), "verdict.yes", have=3, voters=3)
    (answer,) = json.loads(cli.ok("why", "2", "--json"))["answers"]
    assert not blames_the_outside(" ".join(answer["failures"]))
    project.run("stop", "zoo2")
    assert says(cli.ok("why", "2"), "outside.stopped", sid=2)
    cli.ok("start", "2")

    refusal = cli.run("down", "--yes")
    assert refusal.returncode == 5
    assert " ".join([*engine.compose(), "-p"]) in refusal.stderr
    assert "zoo" not in cli.ok("prune", "--dry-run")
    assert project.run("ps", "-q") == containers

    project.run("down")
    assert " ".join([*engine.compose(), "-p"]) in cli.run("start", "2").stderr
    cli.ok("down")
    project.run("up", "-d")
    wait_for(lambda: project.states().count("follower") == 2, "a quorum")
    assert "kept" in cli.ok("do", "ls /")
    assert not says(cli.ok("why", "2"), "outside.killed")
