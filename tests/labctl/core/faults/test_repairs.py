"""Verdicts cover every fault, repairs leave nothing behind, and commands end."""

import json
import re

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says, wording

WRITE = "do --node leader 'create -s /w 1'"
NAMED_WRITE = "do --client A --session-timeout 40s 'create -s /w 1'"  # one transaction


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        yield new_box


def run(box, lines):
    """Run commands that must succeed; return the output of the last one."""
    for line in lines.split(";"):
        result = box.run(line)
        assert result.code == 0, result
    return " ".join(result.out.split())


def status(box):
    return json.loads(box.run("status --json").out)


@pytest.mark.system(in_quick=["disk 1,3*"])
@pytest.mark.parametrize(
    ("faults", "key", "params"),
    [
        (
            "disk 1,3 --full",
            "waiting.FullDisks",
            {"faults": "f1 (disk full)", "servers": "n1, n3"},
        ),
        (
            f"{NAMED_WRITE};disk 1,3 --full-after 1;{NAMED_WRITE}",
            "waiting.FullDisks",
            {"servers": "n1, n3"},
        ),
        ("cut 2->* --lose PROPOSAL --count 9 --out-of-model", "waiting.LostWrites", {}),
        ("cut *->2 --lose ACK --count 9 --out-of-model", "waiting.LostWrites", {}),
    ],
)
def test_no_write_commits_with_full_disks_or_lost_messages(box, faults, key, params):
    run(box, f"up --patient;{faults}")
    assert not status(box)["can_commit"]
    for view in ("status", "why"):
        assert says(run(box, view), key, **params)
        assert f"{wording('suggest.next')} labctl heal f1" in run(box, view)
    assert box.run(WRITE).code


@pytest.mark.system(in_quick=["disk followers*"])
@pytest.mark.parametrize(
    ("faults", "key", "params"),
    [
        (
            "disk followers --fsync-delay 1500ms",
            "SlowCommits",
            {"leader": 2, "seconds": 1.5},
        ),
        ("delay 1-2,2-3 600ms", "SlowCommits", {"leader": 2, "seconds": 1.2}),
        ("disk 1 --full", "Uncounted", {"servers": "n1", "faults": "f1 (disk full)"}),
        ("disk 1 --fsync-delay 60s", "Uncounted", {"servers": "n1"}),
        (
            "delay clients 50ms",
            "ClientsHindered",
            {"faults": "f1 (delay-requests clients 50 ms)"},
        ),
    ],
)
def test_verdict_says_what_a_fault_does_to_a_write_that_commits(
    box, faults, key, params
):
    run(box, f"up;{faults}")
    for view in ("status", "why"):
        assert says(run(box, view), f"waiting.{key}", **params)
    run(box, WRITE)


@pytest.mark.system(in_quick=["*1s"])
@pytest.mark.parametrize("delay", ["*->* 1s", "*->* 3s", "1->3 2s", "3->1 2s"])
def test_leader_is_replaced_over_slow_links(box, delay):
    assert "quorum: yes (2/3" in run(box, f"up;delay {delay};kill leader")


@pytest.mark.system(in_quick=["--node 1"])
@pytest.mark.parametrize("options", ["--node 1", "--client A", "--async --node 1"])
def test_do_waits_as_long_as_a_write_takes(box, options):
    """Through a follower, a write takes four delays, and so does opening a session."""
    run(box, f"up --patient;delay *->* 2400ms;do {options} 'create /a 7';wait 10s")
    assert "/a = 7" in run(box, "call 'get /a'")


@pytest.mark.parametrize(("sids", "names"), [("1,3", "n1, n3"), ("all", "n1, n2, n3")])
def test_read_says_that_its_session_ended_servers_with_full_disks(box, sids, names):
    run(box, f"up;disk {sids} --full")
    assert f"{names} could not log that, and exited" in box.run("do 'get /x'").err


@pytest.mark.system(in_quick=["pause*"])
@pytest.mark.parametrize("faults", ["pause 1,3", "partition 1 / 2 / 3", "kill 1,3"])
def test_commands_agree_on_the_repair(box, faults):
    repair = re.search(r"Next (labctl .*?) labctl why", run(box, f"up;{faults}"))[1]
    for line in ("status", "why", "do 'get /x'"):
        result = box.run(line)
        assert repair in " ".join((result.out + result.err).replace(":", "").split())


def test_one_slow_disk_delays_no_write(box):
    assert "Each write" not in run(box, "up;disk 1 --fsync-delay 2s;status")


def test_heal_repairs_a_connection_after_its_loss_is_used_up(box):
    run(box, f"up --patient;{NAMED_WRITE};cut 2->* --lose PROPOSAL --out-of-model")
    assert box.run(NAMED_WRITE).code
    assert status(box)["faults"] == []
    for view in ("status", "why"):
        assert "Next labctl heal f1" in run(box, view)
    run(box, f"heal f1;{WRITE}")


@pytest.mark.parametrize(
    ("limit", "repair"), [("", "heal f1"), ("--for 20s", "wait 15s")]
)
def test_sync_in_progress_ends_with_its_fault(box, limit, repair):
    run(box, f"up --patient;disk followers --fsync-delay 300s {limit}")
    assert box.run(WRITE).code
    run(box, f"{repair};{WRITE}")


@pytest.mark.system
def test_paused_server_gets_the_repair_of_one_link(box):
    run(box, "up;cut 1->2,1->3;pause 1;heal 1->2;resume 1")
    assert [fault["links"] for fault in status(box)["faults"]] == [["1>3"]]


def test_paused_server_leaves_step_mode_when_it_resumes(box):
    run(box, "up;step;pause 1;go;resume 1")
    assert not status(box)["stepping"]
    run(box, "do --node 1 'create /w 1'")


@pytest.mark.parametrize(
    ("commands", "verdict"),
    [
        ("pause leader", "quorum: stalled"),
        ("pause 1", "quorum: yes (2/3"),
        ("partition leader / rest", "quorum: stalled"),
        ("cut 1->2", "quorum: yes (2/3"),
        ("partition leader / rest;restart 1", "quorum: "),
    ],
)
def test_command_in_a_patient_lab_returns_with_the_verdict(box, commands, verdict):
    run(box, "up --patient")
    began_ms = box.now_ms
    output = run(box, commands)
    assert "Not waiting for a timeout" in output
    assert verdict in output
    assert box.now_ms - began_ms < 30_000


def test_patient_lab_still_waits_for_a_short_pause_to_end(box):
    assert "quorum: yes (3/3" in run(box, "up --patient;pause leader --for 8s")


@pytest.mark.parametrize("stored_input", ["", "# revision 2\n"])
def test_command_from_a_link_or_a_submission_runs_as_if_typed(box, stored_input):
    lines = ("up", "kill 3", "restart all --rolling")
    run(box, ";".join(lines))
    with Sandbox(box.script.seed) as repeated:
        for line in lines:
            repeated.run(line, stored_input=stored_input)
        assert repeated.commands[-1] == box.commands[-1]


@pytest.mark.parametrize("fault", ["kill 3", "pause 3"])
def test_rolling_restart_begins_with_the_absent_server(box, fault):
    run(box, f"up;{fault};restart all --rolling")
    assert (status(box)["epoch"], status(box)["can_commit"]) == (2, True)


@pytest.mark.parametrize(
    "commands", ["kill 3;restart 1,2", "partition 3 / rest;restart all"]
)
def test_rolling_restart_refuses_to_cost_the_quorum(box, commands):
    fault, restart = commands.split(";")
    run(box, f"up;{fault}")
    assert "restarting n1 would cost the quorum" in box.run(f"{restart} --rolling").err
    assert (status(box)["epoch"], status(box)["can_commit"]) == (1, True)


@pytest.mark.system
def test_why_compares_no_vote_of_an_earlier_election(box):
    run(box, f"up;{WRITE};cut 1-2")
    box.run("restart 1")
    (answer,) = json.loads(box.run("why 1 --json").out)["answers"]
    assert not [rule for rule in answer["rules"] if says(rule, "why.against")]


@pytest.mark.parametrize("count", [2, 3])
def test_verdict_matches_a_write_after_the_last_ack_is_lost(box, count):
    run(box, f"up --patient;cut 1->2 --lose ACK --count {count} --out-of-model;kill 3")
    box.run("do 'create /a 1'")
    run(box, "wait 20s")  # the sessions that could not open expire
    is_stuck = count == 3  # two writes in flight, and the close of a session
    assert status(box)["can_commit"] is not is_stuck
    assert ("drops a PROPOSAL or an ACK" in run(box, "why")) is is_stuck
    assert bool(box.run("do 'create /b 1'").code) is is_stuck
    run(box, "heal --all;do 'create /c 1'")


def test_heal_frees_a_follower_that_lost_the_ack_of_its_synchronization(box):
    run(box, "up --patient;cut 1->2 --lose ACK --count 200 --out-of-model;restart 1")
    assert status(box)["nodes"][0]["phase"] == "synchronization"
    run(box, "heal --all")
    assert status(box)["nodes"][0]["serving"]
    run(box, "do --node 1 'create /a 1'")
