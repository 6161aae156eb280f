"""Three exercises solved in containers get the same grades as on processes."""

import json
import subprocess

import pytest

from labctl.classroom.exercises import library
from tests.docs.examples import documented_command
from tests.e2e.solving import solve
from tests.labctl.classroom.students import commands
from tests.support.messages import says
from tools.harness.labs import Cli

pytestmark = [pytest.mark.docker, pytest.mark.slow]


@pytest.mark.full
@pytest.mark.long(in_full=["kill-leader", "session-expiry"])
@pytest.mark.parametrize("name", ["kill-leader", "stale-read", "session-expiry"])
def test_an_exercise_is_solved_in_containers(cli: Cli, name: str) -> None:
    assert "docker" in library.find(name).runtimes
    cli.runtime = "docker"
    solve(cli, name)


@pytest.mark.full
@pytest.mark.long(in_full=["kill"])
@pytest.mark.parametrize("verb", [documented_command("docker_kill")[1], "stop"])
def test_plain_docker_earns_the_marks_also_in_a_rerun(cli: Cli, verb: str) -> None:
    def docker(action: str, *sids: int) -> None:
        names = [f"quorumlab-{cli.environment['LABCTL_LAB']}-{sid}" for sid in sids]
        subprocess.run(["docker", action, *names], check=True, capture_output=True)

    cli.runtime = "docker"
    path = commands(cli.ok("ex", "start", "kill-leader"))[1].split()[3]
    cli.ok("ex", "predict", "3")
    cli.up()
    cli.ok("do", f"create {path} 1")
    docker(verb, 2)
    cli.ok("wait", "leader")
    cli.ok("ex", "next")
    cli.ok("ex", "predict", "1")
    cli.ok("start", "2")
    docker(verb, 3)
    cli.ok("wait", "leader")
    cli.ok("do", f"create {path}-2 1")
    docker(verb, 2, 1)
    docker("start", 3, 1)
    cli.ok("wait", "leader")
    assert says(cli.ok("ex", "check"), "ex.sum", score=6, most=6)
    file = str(cli.home / "work.sub.gz")
    cli.ok("ex", "submit", "-o", file)
    report = json.loads(cli.ok("grade", file, "--seed", "1", "-f", "json"))
    assert report["submissions"][0]["percent"] == 100
