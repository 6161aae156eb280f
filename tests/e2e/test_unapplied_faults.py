"""A command is killed after recording a fault, but before applying it to nodes."""

import subprocess
import sys

import pytest

from tests.support.messages import says
from tools.harness.labs import ROOT, Cli

pytestmark = pytest.mark.e2e

# Kills the command just before it sends the fault to its nth node.
_KILLED_LABCTL_CODE = """
import itertools, os, sys
from labctl.__main__ import main
from labctl.core.lab.admin import AdminClient
from labctl.core.runtimes.process import ProcessRuntime
calls, last = itertools.count(1), int(sys.argv.pop(1))
def until(tell):
    return lambda *words: os._exit(77) if next(calls) == last else tell(*words)
AdminClient.send = until(AdminClient.send)
ProcessRuntime.send_signal = until(ProcessRuntime.send_signal)
main()
"""


def run_and_kill(cli: Cli, at: int, *words: str) -> None:
    process = subprocess.run(
        [sys.executable, "-c", _KILLED_LABCTL_CODE, str(at), *words],
        env=cli.environment,
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )
    assert process.returncode == 77, process.stdout + process.stderr


@pytest.mark.parametrize(
    ("words", "at", "unapplied"),
    [
        (("partition", "1", "/", "2,3"), 1, [1, 2, 3]),
        (("cut", "1-3"), 2, [3]),
        (("disk", "3", "--fsync-delay", "800ms"), 1, [3]),
        (("pause", "3"), 1, [3]),
    ],
)
def test_unapplied_fault_is_shown_and_can_be_healed(
    lab_cli: Cli, words: tuple[str, ...], at: int, unapplied: list[int]
) -> None:
    run_and_kill(lab_cli, at, *words)
    (fault,) = lab_cli.status()["faults"]
    assert (fault["kind"], fault["unapplied"]) == (words[0], unapplied)
    nodes = ", ".join(f"n{sid}" for sid in unapplied)
    assert says(lab_cli.ok("status"), "fault.unapplied", unapplied=nodes)
    lab_cli.ok("heal", fault["id"])
    assert lab_cli.status()["faults"] == []


def test_applied_fault_is_not_listed_as_unapplied(lab_cli: Cli) -> None:
    lab_cli.ok("cut", "1->3", "--lose", "PING", "--out-of-model")
    (fault,) = lab_cli.status()["faults"]
    assert fault["unapplied"] == []
    lab_cli.ok("heal", "--all")


def test_unapplied_fault_is_applied_when_the_node_restarts(lab_cli: Cli) -> None:
    run_and_kill(lab_cli, 1, "disk", "3", "--fsync-delay", "10ms")
    lab_cli.ok("restart", "3")
    (fault,) = lab_cli.status()["faults"]
    assert (fault["kind"], fault["unapplied"]) == ("disk", [])
    lab_cli.ok("heal", "--all")
    assert lab_cli.status()["faults"] == []
