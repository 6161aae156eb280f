"""ZooKeeper's guarantees hold under load with every fault command.

If labctl is killed right after it sets a fault, `status` still shows that fault and
`heal` removes it.
"""

import subprocess
from functools import partial
from pathlib import Path
from typing import NamedTuple

import pytest

from labctl.core.clients.background import running
from tests.support.messages import says
from tools.harness.labs import Cli, sample_config_files
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]
TICK_MS = 200  # syncLimit 5: a second of silence is noticed
MIN_WRITES = 3  # acknowledged writes that a lab in order has soon


class Case(NamedTuple):
    """A fault command, its expected status, and the command that clears it."""

    verb: str  # as it is typed
    visible_effect: str  # a fault's kind, a node's state, or both
    heal_commands: tuple[str, ...] = ("heal --all",)


CASES = (
    Case("kill leader", "DOWN", ("start down",)),
    Case("pause leader --for 3s", "pause"),
    Case("crash leader", "DOWN", ("start down",)),
    Case("partition leader / rest", "partition"),
    Case("partition 1,2 / 2,3", "partition"),
    Case("cut follower:1->leader", "cut"),
    Case("hold leader->* --from PROPOSAL", "hold"),
    Case("delay 1-3 50ms±20ms", "delay"),
    Case("disk leader --fsync-delay 80ms", "disk"),
    Case("disk follower:1 --full", "disk DOWN", ("heal --all", "start down")),
    Case("clock leader +30s", "clock"),
    Case("wipe follower:1 --yes", "DOWN", ("start down",)),
)
NODE_FAILURES = (
    "pause leader",
    "partition leader / rest",
    "hold leader->follower:1",
    "disk follower:1 --fsync-delay 80ms",
    "clock leader +30s",
    "chaos --seed 5 --faults partition,delay --every 20s --for 60s",
)


@pytest.fixture
def cli(cli: Cli, tmp_path: Path) -> Cli:
    cli.ok(
        "up", "--config", sample_config_files(tmp_path, cli.base_port, tick_ms=TICK_MS)
    )
    return cli


def acknowledged_count(cli: Cli) -> int:
    """Return the number of acknowledged writes in the load's history."""
    (history,) = cli.home.glob("labs/default/histories/*.jsonl")
    return sum(
        '"kind": "set"' in line
        and '"err": 0' in line
        and '"returned": null' not in line
        for line in history.read_text().splitlines()
    )


def faults_and_states(cli: Cli) -> set[str]:
    """Return the kinds of the faults and the states of the nodes."""
    status = cli.status()
    kinds = {fault["kind"] for fault in status["faults"]}
    return kinds | {node["state"] for node in status["nodes"]}


def is_in_effect(cli: Cli, case: Case) -> bool:
    return set(case.visible_effect.split()) <= faults_and_states(cli)


def is_healthy(cli: Cli) -> bool:
    status = cli.status()
    all_serving = all(node["serving"] for node in status["nodes"])
    return all_serving and not status["faults"]


def wait_for_writes(cli: Cli) -> None:
    """Wait until more of the load's writes are acknowledged."""
    before = acknowledged_count(cli)
    wait_for(lambda: acknowledged_count(cli) >= before + MIN_WRITES, "the load goes on")


@pytest.mark.full
def test_tolerated_faults_violate_no_guarantee_under_load(cli: Cli) -> None:
    cli.ok("load", "--background", "--rate", "40", "--for", "5m")
    (load,) = running(cli.home / "labs" / "default")
    for case in CASES:
        wait_for_writes(cli)
        process = cli.popen(*case.verb.split())
        wait_for(partial(is_in_effect, cli, case), case.verb)
        output, error = process.communicate(timeout=60)
        assert process.returncode == 0, f"{case.verb}: {output}{error}"
        for end in case.heal_commands:
            cli.ok(*end.split())
        assert is_healthy(cli), f"{case.verb} is not over"
    wait_for_writes(cli)
    for plan in (("--seed", "7"), ("--seed", "3", "--faults", "crash,disk,clock")):
        chaos_output = cli.ok("chaos", *plan, "--every", "2s", "--for", "6s")
        assert says(chaos_output, "chaos.heals")
        assert is_healthy(cli)
        wait_for_writes(cli)
    subprocess.run(["kill", str(load.pid)], check=True)
    clients_dir = cli.home / "labs" / "default" / "clients"
    wait_for(lambda: not list(clients_dir.glob("*.json")), "the load ends")
    assert says(cli.ok("check", "history"), "data.check.good")


@pytest.mark.full
def test_every_fault_set_by_a_killed_labctl_is_listed_and_healed(cli: Cli) -> None:
    for number, words in enumerate(NODE_FAILURES, start=1):
        cli.kill_after_fault(*words.split())
        assert [f["id"] for f in cli.status()["faults"]] == [f"f{number}"], words
        cli.ok("heal", "--all")
        assert is_healthy(cli), f"{words} is not over"
