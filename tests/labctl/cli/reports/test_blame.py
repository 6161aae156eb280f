"""The lab names all that is in the way, and blames nothing that may be innocent."""

import json

import pytest

from labctl.base.errors import TIMED_OUT, USAGE
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.core.faults.test_repairs import run, status
from tests.labctl.core.forecasts.repairs import set_line
from tests.support import config_edits as edits
from tests.support.messages import says, wording
from tests.support.suggested_commands import suggested_commands


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        yield new_box


def answer_and_chain(box, line="why"):
    answer, _, chain = run(box, line).partition("How it came to this")
    return answer, chain


def let_n1_time_out_again_and_again(box):
    run(box, "up")
    set_line(box.folder / "n1/zoo.cfg", "syncLimit", 2)
    run(box, "restart 1;delay 1-2 4500ms;wait 68s")


@pytest.mark.slow
def test_leaders_count_leaves_out_a_follower_that_is_still_joining(box):
    let_n1_time_out_again_and_again(box)
    output = " ".join(box.run("kill 3").out.split())  # n1 and n2 never settle
    how = wording("LearnerLost.joining", how=wording("short.lost.closed"), joiners="n1")
    assert f"{wording('short.LearnerLost', sid=3)} {how}" in output
    assert says(output, "short.LeadershipLost.no-quorum", have=1, voters=3)


@pytest.mark.slow
def test_timeout_on_a_slow_link_is_not_credited_to_a_cut_elsewhere(box):
    let_n1_time_out_again_and_again(box)
    output = run(box, "cut 1-3")
    assert f"n1 {wording('short.LeaderLost', leader=2)}" in output
    assert f"{wording('label.noticed')} n1" not in output
    assert f"f1 (delay 4500 ms). {wording('suggest.next')} labctl heal f1" in output


def test_server_behind_a_partition_is_not_blamed_on_a_delay(box):
    run(box, "up;delay *->* 1s")
    screen = run(box, "partition 3/1,2")
    assert "labctl heal f2" in screen
    assert "Still active: f1 (delay 1000 ms)." not in screen
    assert "labctl heal f2" in run(box, "why")


def test_timeout_is_credited_to_a_cut_despite_a_fault_elsewhere(box):
    assert "noticed n" in run(box, "up;delay 2-3 50ms;cut 1-2")


def test_edit_is_not_blamed_for_a_start_that_a_delay_prevents(box):
    run(box, "up")
    set_line(box.folder / "n1/zoo.cfg", "initLimit", 11)
    run(box, "stop 1;kill 3;delay 2->1 6s")  # longer than cnxTimeout
    result = box.run("start 1")
    assert result.code == TIMED_OUT
    assert "f1 (delay 6000 ms)" in result.err
    assert "disagree" not in result.err


def test_log_shows_a_write_only_on_the_servers_that_hold_it(box):
    run(box, "up;do 'create /base 1'")
    path = box.folder / "n1/zoo.cfg"
    original = path.read_text()
    edits.make_standalone(box.folder, 1)
    run(box, "restart 1;do --node 1 'create /alone 1';do --node 2 'create /shared 1'")
    path.write_text(original)
    assert "different transactions under the same zxid" in run(box, "restart 1;log")
    rows = json.loads(box.run("log --json").out)["log"]
    holders = {r["path"]: [n for n in r["nodes"] if r["nodes"][n]] for r in rows}
    assert (holders["/alone"], holders["/shared"]) == (["1"], ["2", "3"])


def test_schedule_without_faults_leaves_no_server_unrepaired(box):
    assert "not repaired" not in run(box, "sim --nodes 3 --seed 2 --faults none")


def test_why_names_read_only_mode(box):
    run(box, "up;stop all")
    edits.append(box.folder, 1, "readonlymode.enabled=true")
    run(box, "start 1;wait 5s")
    for line in ("why", "why 1"):
        assert "In read-only mode: n1." in run(box, line)


@pytest.mark.parametrize(
    ("faults", "sentences"),
    [
        ("partition 1 / 2,3;kill 3", ["f1 (partition 1 / 2,3)", "Not running: n3."]),
        ("hold 2->1 --from COMMIT", ["f1 (hold from COMMIT)"]),
        ("stop 1;pause 3", ["Not running: n1.", "Paused: n3."]),
        ("pause 1", ["Paused: n1."]),
    ],
)
def test_plain_why_names_all_that_is_in_the_way(box, faults, sentences):
    answer, _ = answer_and_chain(box, f"up;{faults};why")
    assert [sentence for sentence in sentences if sentence not in answer] == []


@pytest.mark.parametrize(
    "faults",
    [
        "hold 2->*;delay 1-2,2-3 10ms;kill 1;wait 15s",
        "hold 2->* --from COMMIT;clock 2 +1s;do --async 'create /a 1'",
    ],
    ids=["timeout", "stall"],
)
def test_why_traces_an_outage_to_the_fault_that_it_says_to_heal(box, faults):
    run(box, "up")
    for line in faults.split(";"):
        box.run(line)
    _, chain = answer_and_chain(box)
    assert "f1: hold" in chain
    assert "f2" not in chain


@pytest.mark.parametrize(("fault", "step"), [("pause", "resume"), ("kill", "start")])
def test_why_of_an_absent_server_says_how_to_bring_it_back(box, fault, step):
    assert f"Next labctl {step} 1 " in run(box, f"up;{fault} 1;why 1")


def test_server_that_hears_only_the_leader_is_explained(box):
    run(box, "up;cut 1-3;kill 1")
    for line in ("start 1", "status", "why", "why 1"):
        output = run(box, line)
        assert "n1 cannot join n2" in output
        assert "f1 (cut) prevents that" in output


@pytest.mark.parametrize(
    "fault",
    [
        "cut 1-3",
        "hold 1->3",
        "delay 1-2 50ms",
        "delay clients 50ms",
        "disk 1 --fsync-delay 50ms",
        "clock 1 +1s",
    ],
)
def test_fault_ends_with_the_verdict_and_one_way_to_heal_it(box, fault):
    _, verdict, steps = run(box, f"up;{fault}").partition("quorum: yes")
    assert verdict
    assert "Next labctl heal f1 end the fault" in steps
    assert steps.count("labctl heal") == 1
    assert run(box, "heal").count("heals f1") == 1


def test_plain_heal_heals_one_fault_but_asks_about_two(box):
    run(box, "up;clock 1 +1s;heal")
    assert status(box)["faults"] == []
    run(box, "undo")
    assert len(status(box)["faults"]) == 1
    run(box, "clock 2 +1s")
    assert box.run("heal").code == USAGE
    assert len(status(box)["faults"]) == 2


@pytest.mark.parametrize("line", ["why", "why 2"])
def test_server_that_a_full_disk_stopped_is_healed_before_it_is_started(box, line):
    run(box, "up;disk 2 --full;do 'create /a 1'")
    output = run(box, line)
    assert "f1 (disk full) is still active" in output
    assert "Next labctl heal f1" in output
    run(box, "heal f1")
    assert "Next labctl start 2" in run(box, "why 2")


def test_request_without_a_quorum_suggests_a_repair_that_works(box):
    run(box, "up --nodes 5;kill 1;partition 2,3 / 1,4,5;pause 4")
    hint = box.run("do 'get /'").err.partition("→")[2]
    for command in suggested_commands(hint):
        run(box, command.removeprefix("labctl "))
    assert box.run("do 'get /'").code == 0


@pytest.mark.parametrize(("sid", "has_election"), [(1, False), (2, True)])
def test_write_that_ends_the_leader_says_so(box, sid, has_election):
    run(box, f"up;disk {sid} --full")
    assert ("an election (epoch 2)" in run(box, "do 'create /a 1'")) == has_election
