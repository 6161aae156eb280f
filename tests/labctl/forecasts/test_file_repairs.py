"""Advice about edited files names the edited line, and works when it is followed."""

import pytest

from labctl.diagnosis.doctor import machine
from tests.labctl.forecasts import search, steps
from tests.labctl.forecasts.repairs import follow_advice, set_line
from tests.labctl.forecasts.sentences import find
from tests.support import config_edits as edits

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
    (advice,) = (line for line in output.splitlines() if "correct these" in line)
    assert advice.endswith("labctl restart 1")
    follow_advice(lab, output)


@pytest.mark.parametrize("options", ["", "--dynamic"])
def test_status_says_that_an_edited_myid_needs_a_restart(lab, options):
    start(lab, options)
    path = lab.folder / "n3/data/myid"
    path.write_text("3")
    assert not find("edit.unapplied", lab.run("status")[1])
    path.write_text("1\n")
    output = lab.run("status")[1]
    assert f"n3 is not running with what {path} says now" in output
    assert follow_advice(lab, output) == ["edit.unapplied", "files.my-id-twice"]


def test_bare_doctor_does_not_vouch_for_a_refused_file(lab, monkeypatch):
    monkeypatch.setattr(machine, "examine", list)
    start(lab)
    path = lab.folder / "n1/zoo.cfg"
    set_line(path, "tickTime", "soon")
    assert lab.run("restart 1")[0] != 0
    code, output = lab.run("doctor")
    assert code == 0
    assert "No server's files were checked" in output
    code, output = lab.run(f"doctor {path.as_posix()}")
    assert code == 1
    assert "tickTime" in output
