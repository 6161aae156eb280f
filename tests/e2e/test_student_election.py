"""`labctl up --election` on real servers."""

import pytest

from tests.labctl.classroom.assignments.elections import (
    EAGER,
    ON_BALLOT,
    WRONG,
    edited,
    line_of,
)
from tests.support.messages import says

pytestmark = pytest.mark.e2e


@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_file_elects_and_an_edit_with_a_loop_stops_one_server(cli, tmp_path, runtime):
    cli.name()
    cli.runtime = runtime
    file = tmp_path / "mine.py"
    file.write_text(WRONG["lowest-id"][0])
    assert says(cli.up("--election", str(file)), "verdict.yes", leader=1)
    file.write_text(edited("self.mine = mine", "while True: pass"))
    assert says(cli.ok("kill", "1"), "verdict.yes", leader=2)
    place = f"{file}:{line_of(EAGER, 'self.mine = mine')}"
    error = cli.run("start", "1").stderr
    assert says(error, "election.failed", sid=1, place=place)
    assert says(error, "code.endless", call="on_start")
    cli.ok("wait", "n1=DOWN")
    assert says(cli.ok("status"), "election.failed", sid=1, place=place)
    assert f"{place}: endless in on_start" in cli.ok("logs", "1")


def test_flood_stops_the_server(cli, tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(edited(ON_BALLOT, "[self.broadcast() for _ in range(20)]"))
    options = ("--runtime", "process", "--base-port", str(cli.base_port))
    result = cli.run("up", *options, "--election", str(file))
    assert says(result.stderr, "code.vote-flood", detail=100)


@pytest.mark.parametrize("runtime", ["swarm", "kubernetes"])
@pytest.mark.parametrize("option", ["--election", "--replication"])
def test_other_runtimes_are_refused_in_one_line(cli, runtime, option):
    result = cli.run("up", "--runtime", runtime, option, "mine.py")
    assert result.returncode == 2
    (line,) = result.stderr.splitlines()
    assert says(
        line, "election.runtime", part=option.removeprefix("--"), runtime=runtime
    )
