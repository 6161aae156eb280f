"""The story names what decided an outcome, and blames nothing else."""

import json
import re

import pytest

from labctl.core.events.lab_events import FaultHealed
from labctl.core.events.recorder import read_events
from tests.labctl.core.forecasts.search import simulated_lab
from tests.labctl.core.operations.test_own_reports import said
from tests.support.messages import says

STALE_WINNER = (
    "up; stop 1; do 'create /new 1'; wipe 3 --out-of-model; pause 2; start 1,3"
)


@pytest.fixture
def lab():
    with simulated_lab() as new_lab:
        yield new_lab


def history(lab, target=""):
    (answer,) = json.loads(lab.run(f"why {target} --json")[1])["answers"]
    return [step["what"] for step in answer["chain"]]


def commands(steps):
    return [step.removeprefix("$ labctl ") for step in steps if step.startswith("$")]


@pytest.mark.parametrize("target", ["", "1"])
@pytest.mark.parametrize(
    "faults", ["kill 2; kill 3", "stop 3; pause 2", "cut 1-3; kill 2"]
)
def test_why_has_both_faults_that_ended_the_quorum(lab, faults, target):
    said(lab, f"up; {faults}")
    assert commands(history(lab, target)) == faults.split("; ")


def test_why_leaves_out_a_kill_that_was_repaired(lab):
    said(lab, "up; kill 1; start 1; kill 2; kill 3")
    assert commands(history(lab)) == ["kill 2", "kill 3"]


SLOW_DISK = "stop 3; disk 1 --fsync-delay 60s"
LOST_VOTES = "cut 1-2 --lose vote --out-of-model --count"


@pytest.mark.system(in_quick=["cut-*"])
@pytest.mark.parametrize("target", ["", "1", "2"])
@pytest.mark.parametrize(
    ("lines", "heal"),
    [
        pytest.param("cut 1-2; stop 3", "heal f1", id="cut"),
        pytest.param("cut 1-2; stop 3", "heal 1-2", id="link"),
        pytest.param("partition 1 / rest; stop 3", "heal 1-2", id="part"),
        pytest.param(f"{SLOW_DISK}; restart 2; wait 30s", "heal f1", id="disk"),
        pytest.param(f"{LOST_VOTES} 256; stop 3; restart 2", "heal f1", id="votes"),
        pytest.param("stop 3; hold 1->2 --from ACK", "heal f1", id="stall"),
    ],
)
def test_why_has_the_heal_that_brought_the_quorum_back(lab, lines, heal, target):
    for line in ("up", *lines.split("; ")):
        lab.run(line)
    assert not lab.status()["can_commit"]
    said(lab, f"{heal}; wait 70s")
    assert lab.status()["can_commit"]
    assert commands(history(lab, target))[-1] == heal


def test_why_has_the_heal_that_let_a_server_start(lab):
    said(lab, "up; stop 3; disk 1 --full")
    assert not lab.write()
    said(lab, "heal f1; start 1")
    assert commands(history(lab))[-2:] == ["heal f1", "start 1"]


def test_why_has_the_resume_that_ended_a_stall(lab):
    said(lab, "up --patient; stop 3; pause 1; resume 1")
    assert lab.status()["epoch"] == 1
    assert commands(history(lab))[-2:] == ["pause 1", "resume 1"]


@pytest.mark.system(in_quick=["disk"])
@pytest.mark.parametrize(
    ("lines", "kind"),
    [
        pytest.param("cut 1-2 --for 30s; stop 3", "LinkFaultCleared", id="cut"),
        pytest.param(
            f"{SLOW_DISK} --for 50s; restart 2", "NodeFaultCleared", id="disk"
        ),
        pytest.param("pause 1 --for 30s; stop 3", "NodeResumed", id="pause"),
        pytest.param(
            f"{LOST_VOTES} 3; stop 3; restart 2", "LinkFaultCleared", id="count"
        ),
    ],
)
def test_why_has_the_end_of_a_fault_that_ran_out(lab, lines, kind):
    said(lab, f"up; {lines}; wait 120s")
    (answer,) = json.loads(lab.run("why --json")[1])["answers"]
    assert {kind, "LeaderEstablished"} <= {step["kind"] for step in answer["chain"]}


def test_fault_runs_out_while_its_server_is_down(lab):
    said(lab, "up; stop 3; disk 1 --full --for 60s")
    assert not lab.write()
    assert says(said(lab, "why"), "why.disk-still-full")
    assert not says(said(lab, "wait 60s; why"), "why.disk-still-full")
    assert says(said(lab, "start 1; why"), "short.why.leads")


@pytest.mark.parametrize(
    "lines",
    [
        "cut 1-3; heal f1; kill 2",
        "partition 1 / 2 / 3; heal f1; kill leader",
        "kill 1,3; cut 1-3; heal f1; start 1",
        "kill 1,3; clock 2 +1s; heal f1; start 1",
    ],
)
def test_why_leaves_out_a_heal_that_the_leader_did_not_wait_for(lab, lines):
    said(lab, f"up; {lines}")
    assert "heal f1" not in commands(history(lab))


def test_why_names_a_wipe_until_a_leader_has_refilled_the_disk(lab):
    said(lab, STALE_WINNER)
    assert says(said(lab, "why"), "why.wiped", nodes=(3,))
    assert "wipe 3 --out-of-model" in commands(history(lab))
    assert not says(said(lab, "resume 2; kill 1; why"), "why.wiped")


@pytest.mark.parametrize(
    "line",
    [
        "wipe 2 --what log",
        "restart all --rolling",
        "disk 1 --fsync-delay 20ms",
        "disk 1 --full",
        "clock 1 +30000ms",
    ],
)
def test_story_shows_the_command_that_was_typed(lab, line):
    said(lab, f"up; {line}")
    story = lab.run("replay -v")[1]
    assert re.findall(r"\$ labctl (.*\S)", story) == ["up", line]


@pytest.mark.parametrize("cut", ["3->1", "1->3"])
def test_harmless_delay_is_not_blamed_for_a_cut(lab, cut):
    said(lab, f"up --nodes 5; delay 1-2 30ms; cut {cut}")
    assert (lab.nodes(state="LEADING"), lab.nodes(state="LOOKING")) == ({3}, {1})
    assert not says(said(lab, "status"), "waiting.Hindered")


def test_up_promises_no_majority_under_a_changed_rule(lab):
    assert not says(said(lab, "up --nodes 4 --bug half-is-enough"), "plan.quorum")


@pytest.mark.parametrize("heal", ["heal f1", "heal 2-1,2-3"])
def test_heal_is_dated_before_its_first_effect(lab, heal):
    said(lab, f"up; partition 2 / rest; {heal}")
    (healed,) = read_events(lab.folder, FaultHealed.__name__)
    lines = (lab.folder / "n1/events.jsonl").read_text().splitlines()
    cleared = [json.loads(line) for line in lines if "LinkFaultCleared" in line]
    assert healed.at_ms <= min(record["at_ms"] for record in cleared)
