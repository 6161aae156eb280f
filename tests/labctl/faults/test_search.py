"""Verdicts, `why` and repairs hold under random faults of every kind."""

import pytest

from labctl.execution.sandbox import Sandbox
from tests.labctl.faults.search import Search
from tests.support.seeds import fresh_seeds


@pytest.mark.slow
@pytest.mark.full(in_system=["[0-5]"])
@pytest.mark.parametrize("seed", [*range(30), *fresh_seeds(970)])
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
