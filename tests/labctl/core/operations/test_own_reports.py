"""The lab goes by what its servers report: their ids, members, failures and data."""

import re

import pytest

from labctl.base.errors import CONFLICT, TIMED_OUT, USAGE
from tests.labctl.core.forecasts import steps
from tests.labctl.core.forecasts.search import simulated_lab
from tests.labctl.core.forecasts.sentences import find
from tests.support import config_edits as edits
from tests.support.messages import says, wording

pytestmark = pytest.mark.slow
FILE_COMPLAINTS = (
    "ConfigsCompared",
    "files.strangers",
    "files.disagree",
    "start.apart",
    "waiting.Misconfigured",
    "outcome.none.own-counts",
)
PORT_SCANS = ("cause.probe", "cause.peer-protocol.repair", "cause.sessionless.repair")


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
    assert f"n3 ● FOLLOWING {wording('short.ElectionDecided.join', leader=1)}" in story
    why = said(lab, "why")
    assert says(why, "short.why.leads", sid=1, have=2, voters=3, votes="n1, n2")
    reason = wording("VoteChanged.higher-id.edited", new_leader=1, id=3)
    assert says(why, "short.why.against", winner=1, losers="n2", reason=reason)
    assert says(why, "short.why.order", sid=1, id=3)
    assert f"n1 {wording('short.LearnerLost', sid=3)}" in said(lab, "kill 3")


def test_renumbered_server_is_cut_off_and_restarted_as_its_node(lab):
    lab.run("up")
    steps.renumber(lab.folder, 1, 7)
    output = said(lab, "restart all")
    assert not re.search(r"\bn7\b", output)
    assert [key for key in FILE_COMPLAINTS if says(output, key)] == []
    said(lab, "restart all --rolling")
    said(lab, "partition 1 / rest")
    assert lab.nodes(serving=True) == {2, 3}
    assert lab.status()["faults"][0]["links"] == ["1>2", "1>3", "2>1", "3>1"]


def test_copied_config_is_refused_and_never_advises_the_owners_myid(lab):
    lab.run("up")
    steps.copy_config(lab.folder, 1, 2)
    output = said(lab, "restart 2", USAGE)
    assert find("edit.lab-line.changed", output)["line"].startswith("quorumlab.events")
    edits.replace(lab.folder, 2, "n1(.events)", r"n2\1")
    assert not re.search("n1.data.myid", said(lab, "restart 2", 1))


@pytest.mark.parametrize("fault", ["pause 3 --for 20s", "partition 3 / rest --for 20s"])
def test_wait_sees_an_earlier_fault_end(lab, fault):
    assert says(said(lab, f"up; {fault}; pause 2"), "verdict.yes")
    assert lab.nodes(serving=True) == {1, 3}


def test_heal_waits_out_the_backoff_under_a_harmless_fault(lab):
    loss = "cut 1-3 --lose vote --count 256 --out-of-model"
    said(lab, f"up; clock 1 +1s; {loss}; kill 2; wait 53s")
    before_ms = lab.box.now_ms
    assert says(said(lab, "heal f2"), "verdict.yes")
    assert lab.box.now_ms - before_ms > 50_000  # the usual limit


def test_endless_election_is_explained_by_the_servers_reason(lab):
    lab.run("up")
    for sid in edits.SIDS:  # that is n1's admin port
        edits.replace(lab.folder, sid, ":2890:", ":8081:")
    assert not says(said(lab, "restart all"), "short.spare")
    said(lab, "kill 2", TIMED_OUT)
    for line in ("status", "why"):
        output = said(lab, line)
        assert says(output, "waiting.Looping") or says(output, "waiting.Unexplained")
        assert not says(output, "waiting.Backoff")
        assert not says(output, "why.repair.wait")


def test_unanswered_reconfig_may_take_effect_and_then_counts(lab):
    lines = "up --dynamic --observers 1; hold 1,4->* --from ACK; reconfig 4=voter"
    assert says(said(lab, lines, TIMED_OUT), "reconfig.unanswered")
    assert says(said(lab, "heal --all"), "verdict.yes", have=4, voters=4)
    assert says(said(lab, "reconfig"), "members.dynamic", voters="n1, n2, n3, n4")
    output = said(lab, "reconfig 3=observer; reconfig")
    assert says(output, "members.dynamic.observers", voters="n1, n2, n4")


def test_growing_by_files_loses_an_acknowledged_write_and_says_so(lab):
    said(lab, "up --nodes 5; stop all")
    paths = [lab.folder / f"n{sid}/zoo.cfg" for sid in edits.SIDS]
    five_members = {path: path.read_text() for path in paths}
    for sid in edits.SIDS:
        edits.replace(lab.folder, sid, r"^server\.[45]=.*\n", "")
    said(lab, "start 1,2,3; do 'create /kept'; stop 3; do 'create /lost'; stop 1,2")
    for path, text in five_members.items():
        path.write_text(text)
    assert not says(said(lab, "start 3,4,5; log"), "transactions.lost")
    for line in ("start 1,2", "log"):
        assert says(said(lab, line), "transactions.lost", count=3)
    assert lab.names_on(1) == {"kept", "zookeeper"}


def test_write_that_reveals_diverged_data_says_so_once(lab):
    said(lab, "up; do 'create /a'; kill all; wipe 2,3 --yes --out-of-model")
    said(lab, "start 2,3; do 'create /b'; start 1")
    assert says(said(lab, "do 'create /c'"), "diverged", sid=1)
    assert not says(said(lab, "do 'create /d'"), "diverged")


def test_server_starts_on_the_output_of_config(lab):
    lab.run("up")
    (lab.folder / "n1/zoo.cfg").write_text(lab.run("config 1")[1].split("\n\n")[0])
    assert says(said(lab, "restart 1"), "verdict.yes", have=3, voters=3)


def test_option_is_not_taken_for_an_operand_of_diff(lab):
    output = said(lab, "tree --diff --lab x", USAGE)
    assert says(output, "usage.needs-values", option="--diff", count=2)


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
    assert says(said(lab, up, CONFLICT), "config.grown", nodes="n4, n5")


def test_read_explains_our_refusal_of_an_older_epoch(lab):
    lines = "up; restart 2; kill all; wipe 2,3 --yes --out-of-model; start 2,3; start 1"
    said(lab, lines, TIMED_OUT)
    _, output = lab.run(f"read '{lab.folder}/n1/node.log'")
    assert says(output, "cause.epoch-leader", b=2)
    assert [key for key in PORT_SCANS if says(output, key)] == []
