"""The same commands have the same outcome on every runtime, however slow it is."""

import shlex

import pytest

from labctl.core.events.lab_events import VerbGiven, is_outside
from labctl.core.lab import runs
from node.events import events
from tests.docker.slow_engine import slow_engine
from tests.e2e.sequences import outcome, sequence
from tests.support.messages import says
from tests.support.seeds import fresh_seeds

pytestmark = pytest.mark.e2e


@pytest.fixture(params=["process", pytest.param("docker", marks=pytest.mark.docker)])
def real_cli(request, cli):
    cli.runtime = request.param
    if cli.runtime == "process":
        yield cli
        return
    with slow_engine() as url:
        cli.environment["DOCKER_HOST"] = url
        yield cli
        cli.run("down", "--yes")  # while the proxy runs


def events_of_command(cli, number):
    """Remove the lab; return the events from this command (`up` is 0) to the next."""
    cli.ok("down", "--yes")
    (path,) = cli.home.glob("runs/*")
    recorded = [record.event for record in runs.load(path).records]
    assert list(filter(is_outside, recorded)) == []
    starts = [n for n, event in enumerate(recorded) if isinstance(event, VerbGiven)]
    return recorded[starts[number] : starts[number + 1]]


@pytest.mark.full(in_system=["process-1"])
@pytest.mark.long(in_full=["docker-0"])
@pytest.mark.parametrize("seed", [0, 1, *fresh_seeds(28)])
def test_real_servers_agree_with_the_simulator(real_cli, seed):
    def run(line):
        return real_cli.ok(*shlex.split(line))

    size, steps = sequence(seed)
    transcript = real_cli.up("--nodes", str(size))
    for line, expected in steps:
        transcript += f"$ labctl {line}\n{run(line)}"
        assert outcome(run) == expected, transcript


@pytest.mark.full(in_system=["docker-kill*", "process-crash*"])
@pytest.mark.long(in_full=["process-*", "docker-partition*"])
@pytest.mark.parametrize(
    "line", ["kill 2,3", "stop 2,3", "crash 2,3", "pause 2,3", "partition 1 / 2 / 3"]
)
def test_nobody_is_elected_between_the_parts_of_one_command(real_cli, line):
    real_cli.up()
    real_cli.ok(*line.split())
    assert f"$ labctl {line}" in real_cli.ok("why").replace('"', "")
    kinds = set(map(type, events_of_command(real_cli, 1)))
    assert events.LeaderLost in kinds
    assert not kinds & {events.VoteChanged, events.ElectionDecided}


@pytest.mark.full
@pytest.mark.parametrize("command", ["kill", "stop"])
def test_paused_server_ends_without_rejoining_first(real_cli, command):
    real_cli.up()
    real_cli.ok("pause", "1")
    real_cli.ok(command, "1")
    assert events.ElectionStarted not in map(type, events_of_command(real_cli, 2))


@pytest.mark.full
@pytest.mark.docker
def test_no_vote_crosses_a_real_partition_when_servers_start(cli):
    cli.runtime = "docker"
    cli.up("--nodes", "5")
    cli.ok("partition", "1,5 / rest", "--real")
    cli.ok("kill", "1,2")
    cli.ok("start", "down")
    assert cli.status()["leader"] == 4
    decided = [
        e for e in events_of_command(cli, 3) if type(e) is events.ElectionDecided
    ]
    assert [event.leader for event in decided] == [4, 4, 4]


def test_why_names_the_crash_of_a_server_that_was_paused(cli):
    cli.ok("up", "--runtime", "sim")
    cli.ok("pause", "1")
    cli.ok("crash", "1")
    assert says(cli.ok("why", "1"), "NodeEnded.unsynced-lost")
