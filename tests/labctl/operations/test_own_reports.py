"""The lab goes by what its servers report: their ids, members, failures and data."""

import re

import pytest

from labctl.errors import CONFLICT, TIMED_OUT, USAGE
from tests.labctl.forecasts import steps
from tests.labctl.forecasts.search import simulated_lab
from tests.support import config_edits as edits

pytestmark = pytest.mark.slow


@pytest.fixture
def lab():
    with simulated_lab() as new_lab:
        yield new_lab


def said(lab, lines, code=0):
    """Run command lines; return the output of the last."""
    *_, (last_code, output) = map(lab.run, lines.split("; "))
    assert last_code == code
    return " ".join(output.split())


def test_story_names_nodes_and_compares_ids(lab):
    lab.run("up")
    steps.swap_ids(lab.folder, 1, 3)
    story = said(lab, "restart all")
    assert "n3 ● FOLLOWING a majority reports that n1 already leads" in story
    why = said(lab, "why")
    assert "n1 leads because it won 2 of 3 votes (n1, n2)" in why
    assert "n1 beat n2: equally new data, so n1's higher id (3) wins" in why
    assert "n1 has id 3" in why
    assert "n1 lost n3" in said(lab, "kill 3")


def test_renumbered_server_is_cut_off_and_restarted_as_its_node(lab):
    lab.run("up")
    steps.renumber(lab.folder, 1, 7)
    assert not re.search(r"disagree|does not have|\bn7\b", said(lab, "restart all"))
    said(lab, "restart all --rolling")
    said(lab, "partition 1 / rest")
    assert lab.nodes(serving=True) == {2, 3}
    assert lab.status()["faults"][0]["links"] == ["1>2", "1>3", "2>1", "3>1"]


def test_copied_config_is_refused_and_never_advises_the_owners_myid(lab):
    lab.run("up")
    steps.copy_config(lab.folder, 1, 2)
    assert "must keep its own line quorumlab.events" in said(lab, "restart 2", USAGE)
    edits.replace(lab.folder, 2, "n1(.events)", r"n2\1")
    assert not re.search("n1.data.myid", said(lab, "restart 2", 1))


@pytest.mark.parametrize("fault", ["pause 3 --for 20s", "partition 3 / rest --for 20s"])
def test_wait_sees_an_earlier_fault_end(lab, fault):
    assert "leader n" in said(lab, f"up; {fault}; pause 2")
    assert lab.nodes(serving=True) == {1, 3}


def test_heal_waits_out_the_backoff_under_a_harmless_fault(lab):
    loss = "cut 1-3 --lose vote --count 256 --out-of-model"
    said(lab, f"up; clock 1 +1s; {loss}; kill 2; wait 53s")
    before_ms = lab.box.now_ms
    assert "quorum: yes" in said(lab, "heal f2")
    assert lab.box.now_ms - before_ms > 50_000  # the usual limit


def test_endless_election_is_explained_by_the_servers_reason(lab):
    lab.run("up")
    for sid in edits.SIDS:  # that is n1's admin port
        edits.replace(lab.folder, sid, ":2890:", ":8081:")
    assert "can survive" not in said(lab, "restart all")
    said(lab, "kill 2", TIMED_OUT)
    for line in ("status", "why"):
        output = said(lab, line)
        assert re.search("stuck in a loop|does not know why", output)
        assert not re.search("back-off|ask again", output)


def test_unanswered_reconfig_may_take_effect_and_then_counts(lab):
    lines = "up --dynamic --observers 1; hold 1,4->* --from ACK; reconfig 4=voter"
    assert "outcome is unknown" in said(lab, lines, TIMED_OUT)
    assert "quorum: yes (4/4 voters)" in said(lab, "heal --all")
    assert "voters n1, n2, n3, n4" in said(lab, "reconfig")
    assert "voters n1, n2, n4," in said(lab, "reconfig 3=observer; reconfig")


def test_growing_by_files_loses_an_acknowledged_write_and_says_so(lab):
    said(lab, "up --nodes 5; stop all")
    paths = [lab.folder / f"n{sid}/zoo.cfg" for sid in edits.SIDS]
    five_members = {path: path.read_text() for path in paths}
    for sid in edits.SIDS:
        edits.replace(lab.folder, sid, r"^server\.[45]=.*\n", "")
    said(lab, "start 1,2,3; do 'create /kept'; stop 3; do 'create /lost'; stop 1,2")
    for path, text in five_members.items():
        path.write_text(text)
    assert "are lost" not in said(lab, "start 3,4,5; log")
    for line in ("start 1,2", "log"):
        assert "Acknowledged writes are lost: 3 committed" in said(lab, line)
    assert lab.names_on(1) == {"kept", "zookeeper"}


def test_write_that_reveals_diverged_data_says_so_once(lab):
    said(lab, "up; do 'create /a'; kill all; wipe 2,3 --yes --out-of-model")
    said(lab, "start 2,3; do 'create /b'; start 1")
    assert "n1 holds different data" in said(lab, "do 'create /c'")
    assert "different data" not in said(lab, "do 'create /d'")


def test_server_starts_on_the_output_of_config(lab):
    lab.run("up")
    (lab.folder / "n1/zoo.cfg").write_text(lab.run("config 1")[1].split("\n\n")[0])
    assert "quorum: yes (3/3" in said(lab, "restart 1")


def test_option_is_not_taken_for_an_operand_of_diff(lab):
    assert "--diff needs 2 values" in said(lab, "tree --diff --lab x", USAGE)


def test_up_refuses_files_that_have_gained_members(lab, tmp_path):
    def write_files(count):
        sids = range(1, count + 1)
        members = "".join(f"server.{n}=127.0.0.1:289{n}:389{n}\n" for n in sids)
        for n in sids:
            own = f"initLimit=10\nsyncLimit=5\ndataDir=data{n}\nclientPort=218{n}\n"
            (tmp_path / f"zoo{n}.cfg").write_text(own + members)

    up = f"up --config '{tmp_path}/zoo*.cfg'"
    write_files(3)
    said(lab, f"{up}; stop all; {up}")
    write_files(5)
    assert "now list n4, n5" in said(lab, up, CONFLICT)


def test_read_explains_our_refusal_of_an_older_epoch(lab):
    lines = "up; restart 2; kill all; wipe 2,3 --yes --out-of-model; start 2,3; start 1"
    said(lab, lines, TIMED_OUT)
    _, output = lab.run(f"read '{lab.folder}/n1/node.log'")
    assert "this server has accepted epoch 2" in output
    assert "port scan" not in output
