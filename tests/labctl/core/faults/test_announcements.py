"""A fault is announced as what it does, alone or with others; an exit is told once."""

import re
from collections.abc import Iterator

import pytest

from labctl.base.console.console import Console
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.status import verdict
from labctl.core.narration.narrator.narrate import narrate
from node.events.events import Record
from node.events.fault_events import NodeFaultSet
from tests.labctl.core.faults.test_repairs import run

LONGEST = "delays do not add up: a message that meets both waits for the longer one"


@pytest.fixture
def box(monkeypatch: pytest.MonkeyPatch) -> Iterator[Sandbox]:
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        run(new_box, "up;do --client A --node 2 'create /a 0'")
        yield new_box


@pytest.mark.parametrize(
    ("faults", "sentence", "write_ms"),
    [
        ("delay 2->* 500ms;delay 2->* 300ms", LONGEST, 500),
        ("delay clients 300ms;delay clients 500ms", LONGEST, 500),
        ("disk all --fsync-delay 200ms;disk all --fsync-delay 300ms", "add up", 500),
        ("hold 2->1;delay 2->* 300ms", "waits until f1 ends", 300),
        ("disk all --full;disk all --full-after 9", "f2 now decides when it is", 0),
    ],
)
def test_second_fault_says_how_it_combines(
    box: Sandbox, faults: str, sentence: str, write_ms: int
) -> None:
    assert re.search(rf"f1 \(.*\) is active too.*{sentence}", run(box, faults))
    (took_ms,) = re.findall(r" in (\d+) ms", run(box, "do --client A 'set /a 1'"))
    assert write_ms <= int(took_ms) < write_ms + 100


@pytest.mark.parametrize(
    "faults",
    [
        "delay 2->1 500ms;delay 1->2 300ms",
        "disk 1 --fsync-delay 1s;disk 3 --fsync-delay 1s;disk 3 --torn-tail",
    ],
)
def test_faults_that_do_not_meet_get_no_remark(box: Sandbox, faults: str) -> None:
    for line in faults.split(";"):
        assert "active too" not in run(box, line)


def test_disk_that_fills_later_is_not_called_full(box: Sandbox) -> None:
    output = run(box, "disk all --full-after 100")
    assert "disk: full after 100 more syncs" in output
    assert "quorum: yes (3/3" in output
    assert "next write" not in output
    run(box, "do 'set /a 1'")


def test_recording_without_the_count_does_not_say_when_a_disk_is_full() -> None:
    event = NodeFaultSet("f1", "full", 0, 0)
    record = Record("1.b.1", "lab", 1, "b", 1, 0.0, (), "", event)
    line = narrate(initial_state([1], []), record)
    assert line is not None
    assert line.what.key == "NodeFaultSet.filling"


def test_exit_on_a_full_disk_is_told_once(box: Sandbox) -> None:
    run(box, "disk 1 --full;do --node 2 'set /a 1';wait n1=DOWN")
    for line, exits in (("start 1", 1), ("replay", 2)):
        told = re.findall(r"t\+.* n1 +✕ (.*)", box.run(line).out)
        assert len(told) == exits, told
        assert all("No space left on device" in reason for reason in told)


@pytest.mark.parametrize(("duration", "survives"), [("2s", True), ("20s", False)])
def test_cut_expires_a_session_only_if_it_outlasts_the_timeout(
    box: Sandbox, duration: str, survives: bool
) -> None:
    run(box, "do --client B --session-timeout 10s 'create -e /mine B'")
    output = run(box, f"cut client:B --for {duration}")
    assert "if that outlasts its session timeout, the session expires" in output
    run(box, "wait 25s")
    assert ("mine" in run(box, "tree")) == survives


def test_leader_s_slow_disk_counts_once_in_a_write_that_it_gets(box: Sandbox) -> None:
    assert box.run("kill 1").code == 0
    assert box.run("disk 2 --fsync-delay 30s").code == 0
    with box.entered():
        lab = open_lab("default", Console("en"))
        assert verdict(lab.look()).write_ms == {2: 30_000, 3: 30_000}
