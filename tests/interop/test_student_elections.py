"""Students' elections beside Apache ZooKeeper, under kills and a kazoo client."""

from random import Random

import pytest

from tests.labctl.classroom.assignments.elections import FOLLOWS_AT_ONCE, RIGHT, WRONG
from tests.support.messages import says
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.interop, pytest.mark.full]
KILLS = 20
CASES = [(name, "process") for name in RIGHT]
CASES.append(pytest.param("eager", "docker", marks=pytest.mark.docker))


def address(cli, sid):
    return f"127.0.0.1:{cli.base_port + sid - 1}"


def await_write(writer):
    count = len(writer.acknowledged)
    wait_for(lambda: len(writer.acknowledged) > count, "a write")


def leader_of(cli):
    return [node["state"] for node in cli.status()["nodes"]].index("LEADING") + 1


@pytest.mark.long(in_full=["eager-*"])
@pytest.mark.parametrize(("name", "runtime"), CASES)
def test_right_election_loses_no_write_beside_java(cli, tmp_path, name, runtime):
    file = tmp_path / "mine.py"
    file.write_text(RIGHT[name], encoding="utf-8")
    cli.name()
    cli.runtime = runtime
    cli.up("--election", str(file), "--impl", "2=java")
    rng = Random(name)
    leaders = [leader_of(cli)]
    with BackgroundWriter(",".join(address(cli, sid) for sid in (1, 2, 3))) as writer:
        for number in range(KILLS):
            victim = str(leaders[-1] if number % 3 else rng.randint(1, 3))
            cli.ok("kill", victim)
            await_write(writer)
            cli.ok("start", victim)
            leaders.append(leader_of(cli))
    assert {2} < {*leaders}  # Java has led, and so has the student's code
    for sid in (1, 2, 3):
        with connected(address(cli, sid)) as client:
            assert {*writer.acknowledged} <= written_numbers(client)


def test_java_does_not_count_the_votes_of_an_election_without_rounds(cli, tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(WRONG["no-rounds"][0])
    cli.up("--election", str(file), "--impl", "3=java")
    assert says(cli.run("kill", "2").stderr, "election.stuck", nodes=(1, 3))


def test_java_counts_a_followers_decision_as_a_vote(cli, tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(FOLLOWS_AT_ONCE)
    cli.up("--nodes", "2", "--election", str(file), "--impl", "2=java")
    assert leader_of(cli) == 2
