"""Advice about edited files names the edited line, and works when it is followed."""

import re
from functools import partial

import pytest

from labctl.base.errors import CONFLICT, USAGE
from labctl.diagnosis.doctor import machine
from tests.labctl.core.forecasts import search, steps
from tests.labctl.core.forecasts.labs import RealLab
from tests.labctl.core.forecasts.repairs import follow_advice, set_line
from tests.labctl.core.forecasts.sentences import find
from tests.support import config_edits as edits
from tests.support.messages import says

pytestmark = pytest.mark.slow


@pytest.fixture
def lab():
    with search.simulated_lab() as simulated:
        simulated.is_edited = True
        yield simulated


def start(lab, options=""):
    assert lab.run(f"up --base-port 28100 {options}")[0] == 0
    assert lab.write()


@pytest.mark.parametrize(
    ("old", "new", "files"),
    [
        pytest.param(28202, 28100, edits.SIDS, id="client-port"),
        pytest.param(28202, 28100, [1], id="one-file"),
        pytest.param(28200, 28100, edits.SIDS, id="own-client-port"),
        pytest.param(28200, 28302, edits.SIDS, id="later-election-port"),
        pytest.param(28200, 28202, edits.SIDS, id="later-quorum-port"),
    ],
)
def test_port_clash_is_repaired_in_the_edited_member_line(lab, old, new, files):
    start(lab)
    for sid in files:
        edits.replace(lab.folder, sid, f":{old}:", f":{new}:")
        lab.run(f"restart {sid}")
    lab.run("kill 2")
    output = lab.run("status")[1]
    said = find("files.finding", output)
    name, number = said["where"].split(":")
    blamed = (lab.folder / name).read_text().splitlines()[int(number) - 1]
    assert f":{new}:" in blamed
    assert said["what"].startswith(blamed.partition("=")[0])
    follow_advice(lab, output)
    lab.run("start 2")
    assert lab.nodes(serving=True) == {*edits.SIDS}


@pytest.mark.parametrize("port_of_n2", [28101, 28102])
def test_suggested_port_is_not_that_of_a_stopped_server(lab, port_of_n2):
    start(lab)
    lab.run("kill 2")
    set_line(lab.folder / "n2/zoo.cfg", "clientPort", port_of_n2)
    set_line(lab.folder / "n3/zoo.cfg", "clientPort", 28100)
    lab.run("restart 3")
    follow_advice(lab, lab.run("status")[1])
    assert lab.run("start 2")[0] == 0
    assert lab.nodes(serving=True) == {*edits.SIDS}


@pytest.mark.parametrize("server_id", [1, 7])
def test_repair_does_not_spread_an_edit_that_breaks_the_ensemble(lab, server_id):
    start(lab)
    steps.renumber(lab.folder, 1, server_id, files=[1])
    edits.replace(lab.folder, 1, r"^server\..*\n", "")
    output = lab.run("restart 1")[1]
    advice = find("files.repair", output) or find("files.repair.myid", output)
    assert advice["sid"] == "1"
    follow_advice(lab, output)


@pytest.mark.parametrize("options", ["", "--dynamic"])
def test_status_says_that_an_edited_myid_needs_a_restart(lab, options):
    start(lab, options)
    path = lab.folder / "n3/data/myid"
    path.write_text("3")
    assert not find("edit.unapplied", lab.run("status")[1])
    path.write_text("1\n")
    output = lab.run("status")[1]
    assert says(output, "edit.unapplied", sid=3, path=str(path))
    assert follow_advice(lab, output) == ["edit.unapplied", "files.my-id-twice"]


def test_bare_doctor_does_not_vouch_for_a_refused_file(lab, monkeypatch):
    monkeypatch.setattr(machine, "examine", list)
    start(lab)
    path = lab.folder / "n1/zoo.cfg"
    set_line(path, "tickTime", "soon")
    assert lab.run("restart 1")[0] != 0
    code, output = lab.run("doctor")
    assert code == 0
    assert says(output, "doctor.sum.no-files")
    code, output = lab.run(f"doctor {path.as_posix()}")
    assert code == 1
    assert "tickTime" in output


def run_standalone(lab, *, solo_writes, ensemble_writes):
    """Let n3 serve alone for a while; return what its return prints."""
    start(lab)
    path = lab.folder / "n3/zoo.cfg"
    original = path.read_text()
    edits.make_standalone(lab.folder, 3)
    lab.run("restart 3")
    lab.run("restart 3")
    for number in range(solo_writes):
        assert lab.run(f"do --node 3 'create /solo{number}'")[0] == 0
    for _ in range(ensemble_writes):
        assert lab.write()
    path.write_text(original)
    return lab.run("restart 3")[1]


@pytest.mark.parametrize(("solo", "ensemble"), [(0, 1), (1, 0), (1, 2), (2, 1)])
def test_warning_of_standalone_data_agrees_with_the_trees(lab, solo, ensemble):
    output = run_standalone(lab, solo_writes=solo, ensemble_writes=ensemble)
    differs = lab.names_on(3) != lab.names_on(1)
    assert bool(find("files.solo", output)) == differs
    assert bool(find("short.spare", output)) != differs


@pytest.mark.parametrize(("solo", "ensemble"), [(0, 1), (1, 0), (1, 1), (1, 2), (2, 1)])
def test_warning_after_a_split_brain_agrees_with_the_trees(lab, solo, ensemble):
    start(lab)
    path = lab.folder / "n2/zoo.cfg"
    original = path.read_text()
    edits.append(lab.folder, 2, "group.1=1:2:3", "weight.2=3")
    assert says(lab.run("restart 2")[1], "verdict.split-brain")
    for sid, count in ((2, solo), (3, ensemble)):
        for number in range(count):
            assert lab.run(f"do --node {sid} 'create /on{sid}-{number}'")[0] == 0
    path.write_text(original)
    output = lab.run("restart 2")[1]
    differs = lab.names_on(2) != lab.names_on(3)
    assert says(output, "files.solo", sid=2) == differs
    assert not says(output, "files.solo", sid=3)


def test_fault_that_would_miss_a_swapped_peer_is_refused(lab):
    start(lab)
    edits.swap_peers(lab.folder, 1)
    lab.run("restart 1")
    code, output = lab.run("hold 1->2 --from ACK")
    assert code == CONFLICT
    assert says(output, "fault.mixed-up", sid=1, peer=2)
    assert not lab.status()["faults"]
    assert lab.run("hold 3->2 --from ACK")[0] == 0


def test_changing_the_quorum_rule_on_every_server_gives_no_data_warning(lab):
    start(lab)
    for sid in edits.SIDS:
        edits.append(lab.folder, sid, "group.1=1:2:3")
    assert not find("files.solo", lab.run("restart all --rolling")[1])


def test_standalone_data_is_replaced_even_after_its_server_has_come_to_lead(lab):
    run_standalone(lab, solo_writes=1, ensemble_writes=1)
    assert not find("files.solo.next", lab.run("kill 2")[1])
    assert lab.status()["leader"] == 3
    assert lab.write()
    assert follow_advice(lab, lab.run("start 2")[1]) == ["files.solo.next"]


def test_server_on_a_stopped_servers_port_takes_writes(lab):
    start(lab)
    lab.run("kill 3")
    set_line(lab.folder / "n2/zoo.cfg", "clientPort", 28102)
    lab.run("restart 2")
    assert lab.write(2)


def test_simulated_server_says_that_its_log_does_not_move(lab, tmp_path):
    start(lab)
    set_line(lab.folder / "n1/zoo.cfg", "dataLogDir", tmp_path.as_posix())
    assert find("edit.simulated-folder", lab.run("restart 1")[1])["key"] == "dataLogDir"
    assert lab.write()
    assert not list(tmp_path.rglob("log.*"))


def test_outcome_gives_no_count_while_servers_count_differently(lab):
    start(lab)
    edits.append(
        lab.folder, 1, *(f"server.{n}=127.0.0.1:{n}888:{n}889" for n in (4, 5))
    )
    lab.run("restart 1")
    assert find("outcome.none.own-counts", lab.run("kill 3")[1])


def test_edit_of_every_file_is_finished_and_not_taken_back(lab):
    start(lab)
    steps.set_everywhere(lab.folder, "server.4=127.0.0.1:4888:4889")
    lab.run("restart 1")
    assert follow_advice(lab, lab.describe()) == ["edit.unapplied"] * 2


def test_wildcard_address_is_not_offered_for_copying(lab):
    start(lab)
    edits.replace(lab.folder, 3, "server.3=127.0.0.1", "server.3=0.0.0.0")
    lab.run("restart 3")
    lab.run("kill 2")
    edits.replace(lab.folder, 1, ":28202:", ":28209:")
    assert find("files.own-address", lab.run("restart 1")[1])["key"] == "server.3"


def test_why_finds_the_kill_of_a_server_with_another_id(lab):
    start(lab)
    steps.swap_ids(lab.folder, 1, 2)
    lab.run("restart all")
    lab.run("restart 3")
    assert lab.status()["leader"] == 1
    lab.run("kill leader")
    assert "$ labctl kill leader" in lab.run("why")[1]


@pytest.mark.e2e
def test_new_data_folder_is_announced_with_the_place_of_the_old_writes(cli, tmp_path):
    lab = RealLab(cli)
    cli.up()
    assert lab.write()
    (tmp_path / "myid").write_text("1")
    set_line(lab.folder / "n1/zoo.cfg", "dataDir", tmp_path.as_posix())
    for command in ("status", "restart 1"):
        said = find("edit.folder-left", lab.run(command)[1])
        assert (said["old"], said["new"]) == (
            str(lab.folder / "n1/data"),
            str(tmp_path),
        )
    (tmp_path / "myid").unlink()
    lab.run("restart 1")
    assert f"{tmp_path / 'myid'} must hold" in lab.run("status")[1]
    assert find("down.stays", lab.run("down --yes")[1])["folder"].endswith(
        str(tmp_path)
    )
    assert any(tmp_path.glob("version-2/*"))


@pytest.mark.system
def test_wipe_asks_before_it_deletes_outside_the_lab(cli, tmp_path):
    cli.up()
    (tmp_path / "myid").write_text("1")
    set_line(RealLab(cli).folder / "n1/zoo.cfg", "dataDir", tmp_path.as_posix())
    cli.ok("restart", "1")
    assert cli.run("wipe", "1").returncode == USAGE
    assert (tmp_path / "version-2/currentEpoch").exists()
    cli.ok("wipe", "1", "--yes")
    assert not (tmp_path / "version-2/currentEpoch").exists()


@pytest.mark.parametrize("standalone", ["true", "false"])
def test_unlisted_id_is_blamed_only_if_it_stops_the_server(lab, standalone):
    start(lab)
    edits.replace(lab.folder, 2, r"^server\.[23]=.*\n", "")
    edits.append(lab.folder, 2, f"standaloneEnabled={standalone}")
    output = lab.run("restart 2")[1]
    assert says(output, "doctor.my-id-not-listed.why") == (2 not in lab.nodes(up=True))


@pytest.mark.parametrize(
    "edit", [edits.make_standalone, partial(edits.drop_member, member=2)]
)
def test_members_that_every_file_has_lost_are_restored_at_once(lab, edit):
    start(lab)
    for sid in edits.SIDS:
        edit(lab.folder, sid)
    assert follow_advice(lab, lab.run("restart all")[1])[0] == "files.members.repair"
    assert lab.nodes(serving=True) == {*edits.SIDS}


@pytest.mark.parametrize("host", ["127.0.0.1.invalid", "0.0.0.0"])
def test_edited_host_that_resembles_the_right_one_is_repaired(lab, host):
    start(lab)
    steps.rename_host(lab.folder, 1, 3, host)
    output = lab.run("restart 1")[1]
    assert not find("short.spare", output)
    assert follow_advice(lab, output) == ["files.repair"]
    assert find("short.spare", lab.run("restart 1")[1])


def test_start_is_not_called_necessary_if_an_edit_would_do(lab):
    start(lab)
    for sid in (1, 2):
        edits.drop_member(lab.folder, sid, 3)
    lab.run("restart all")
    output = lab.run("kill 1")[1] + lab.describe()
    assert not find("why.repair.more", output)
    assert follow_advice(lab, output) == ["files.repair"]
    assert lab.nodes(up=True) == {2, 3}


def test_start_waits_for_a_leader_that_nobody_reaches_to_give_up(lab):
    start(lab)
    for sid in (1, 2):
        edits.move_quorum_port(lab.folder, sid, 3)
    lab.run("restart all")
    lab.run("kill 2")
    assert lab.nodes(state="LEADING", serving=False) == {3}
    assert lab.run("start 2")[0] == 0
    assert lab.nodes(serving=True) == {*edits.SIDS}


@pytest.mark.e2e
def test_server_with_a_peers_admin_port_is_seen_to_serve(cli):
    lab = RealLab(cli)
    assert lab.run(f"up {lab.up_options}")[0] == 0
    taken = re.search(
        r"admin.serverPort=(\d+)", (lab.folder / "n2/zoo.cfg").read_text()
    )
    set_line(lab.folder / "n1/zoo.cfg", "admin.serverPort", taken[1])
    assert lab.run("restart 1")[0] == 0
    assert lab.write(1)
    assert lab.nodes(state="FOLLOWING", serving=True) == {1, 3}
    assert says(lab.run("hold 1->3")[1], "admin.no-admin", sid=1)
    assert not lab.status()["faults"], "n2 has got what was meant for n1"
    assert lab.run("hold 2->3")[0] == 0
