"""Verdicts, `why` and repairs hold under random faults of every kind."""

import re

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.labctl.core.faults.search import Search
from tests.support.seeds import fresh_seeds


@pytest.mark.slow
@pytest.mark.full(in_system=["[0-5]"])
@pytest.mark.parametrize("seed", [*range(30), 856915013, *fresh_seeds(970)])
def test_random_faults_on_the_simulator(seed):
    with Sandbox(seed, limit_s=600) as box:  # no command waits for a patient lab
        Search(seed, lambda args: box.run(args)[:3]).play()


@pytest.mark.e2e
@pytest.mark.full(in_system=["1"])
@pytest.mark.parametrize("seed", [0, 1, *fresh_seeds(18)])
def test_random_faults_on_processes(cli, seed):
    def execute(args):
        result = cli.run(*args)
        return result.returncode, result.stdout, result.stderr

    Search(seed, execute, f"--runtime process --base-port {cli.base_port}").play()


@pytest.mark.slow
def test_heal_waits_out_the_longest_election_backoff():
    with Sandbox(1) as box:
        for line in (
            "up --nodes 5",
            "cut *->leader",
            "restart all --rolling",
            "cut 5-1 --lose PROPOSAL --count 200 --out-of-model",
            "restart all --rolling",
            "do --session-timeout 40s 'create /w' --node 5",
            "delay 5->1 50ms",
        ):
            box.run(line)
        result = box.run("heal --all")
    assert result.code == 0, result.err
    assert re.search(r"t\+60\.\d+ +n3 +● FOLLOWING", result.out), result.out


@pytest.mark.system
def test_write_after_a_lost_proposal_commits_once_the_followers_have_rejoined():
    with Sandbox(limit_s=600) as box:
        search = Search(1, lambda args: box.run(args)[:3])
        search.run("up --patient")
        search.run("cut leader->* --lose PROPOSAL --out-of-model")
        search.check_verdict()  # its write is the one that is lost
        assert not search.ask("status")["can_commit"]
        search.check_verdict()
        assert search.ask("status")["can_commit"]
