"""The shipped launch configurations, run by real debugpy without any lab prepared."""

import json
from contextlib import ExitStack

import pytest

from labctl.core.debugger.locations import locate
from tests.docs.examples import documented_lines, words
from tests.support.debug_adapter import DebugSession
from tests.support.messages import says
from tools.harness.labs import ROOT, labs
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

_LAUNCH_TEXT = (ROOT / ".vscode/launch.json").read_text("utf-8")
LAUNCH = json.loads(_LAUNCH_TEXT.replace("${workspaceFolder}", ROOT.as_posix()))
CONFIGURATIONS = {entry["name"]: entry for entry in LAUNCH["configurations"]}


@pytest.fixture
def cli(tmp_path):
    yield from labs(tmp_path / "home")


@pytest.fixture
def launch(cli, tmp_path):
    def start(name, *extra_args):
        environment = cli.environment | {
            "PYTHONIOENCODING": "utf-8",
            "DEBUGPY_PROCESS_SPAWN_TIMEOUT": "300",  # its 15 s need an idle machine
        }
        session = DebugSession(environment, tmp_path / f"{name}.txt")
        sessions.callback(session.close)
        configuration = CONFIGURATIONS[name]
        session.launch(configuration | {"args": [*configuration["args"], *extra_args]})
        return session

    with ExitStack() as sessions:
        yield start


def test_simulated_election_stops_only_after_the_kill(cli, launch):
    location = locate("vote_beats")
    session = launch("Simulated election")
    session.set_breakpoints(location.path, location.line)
    session.run()
    session.wait_for_stop()
    assert session.evaluate("a") == "Vote(leader=1, zxid=0x0, peer_epoch=1)"
    assert session.evaluate("self", depth=1).startswith("<Election of n3: LOOKING")
    session.set_breakpoints(location.path)
    session.resume()
    assert session.take(event="exited")["body"]["exitCode"] == 0
    assert says(session.output(), "verdict.yes", leader=3)
    assert not cli.home.exists()


@pytest.mark.full(in_system=["together"])
@pytest.mark.parametrize("how", ["together", "singly"])
def test_real_servers_stop_at_a_breakpoint_and_are_narrated(cli, launch, how):
    cli.environment["LABCTL_LAB"] = "ide"
    (compound,) = LAUNCH["compounds"]
    watch, *servers = [
        launch(n, str(cli.base_port)) for n in compound["configurations"]
    ]
    wait_for(watch.output, "watch has begun")
    location = locate("Election._start")
    servers[2].set_breakpoints(location.path, location.line)
    for server in servers:
        server.run()
        if how == "singly" and server is not servers[2]:
            wait_for(lambda s=server: "LOOKING" in s.output(), "a vote", server.output)
    servers[2].wait_for_stop()
    assert servers[2].evaluate("self.sid") == "3"
    wait_for(lambda: "LEADING" in watch.output(), "a leader without n3", watch.output)
    servers[2].set_breakpoints(location.path)
    servers[2].resume()
    wait_for(
        lambda: says(cli.run("status").stdout, "verdict.yes", have=3, voters=3),
        "n3",
        watch.output,
    )

    assert says(cli.run("kill", "2", "--break", "vote_beats").stderr, "break.real")
    config, down, status = (words(line)[1:] for line in documented_lines("ide"))
    assert "syncLimit=1800" in cli.ok(*config)
    assert "LEADING" in cli.ok(*status)
    cli.ok(*down)
    for server in servers:
        server.take(event="exited")
