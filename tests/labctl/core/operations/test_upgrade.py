"""A later release takes over a simulated lab: by a replay, or else by a restart."""

import json
import shutil
from zipfile import ZipFile

import pytest

from labctl.base.errors import ENVIRONMENT, NO_MATCH
from tests.labctl.cli.test_failed_writes import distinct_writes
from tests.labctl.core.simlab.test_simulation import COMMANDS
from tests.support import config_edits as edits
from tests.support.desk import Desk
from tests.support.failing_disk import FailingDisk
from tests.support.messages import says
from tests.support.next_release import NOTICE, next_release

LAB = "labs/default"


@pytest.fixture
def desk(tmp_path):
    desk = Desk(tmp_path / "desk")
    desk.ok("up", "do 'create /a 1'")
    return desk


def status(desk):
    return json.loads(desk.run("status --json").out)


def states(desk):
    return [node["state"] for node in status(desk)["nodes"]]


def test_lab_that_replays_alike_is_not_restarted(desk):
    with next_release(changes_timing=False):
        assert desk.run("status").err == ""
        assert status(desk)["epoch"] == 1
        assert "/a" not in desk.ok("undo", "tree")


@pytest.mark.slow
def test_lab_with_many_kinds_of_command_is_restarted_only_if_it_differs(desk):
    desk.ok("down --yes", *COMMANDS)
    with next_release(1, changes_timing=False):
        assert desk.run("status").err == ""
    with next_release(2):
        assert says(desk.run("status").err, "sim.upgraded")
        assert "/a = 1" in desk.ok("remove 4", "do 'get /a'")


@pytest.mark.system(in_quick=["undo"])
@pytest.mark.parametrize("line", ["status", "tree", "undo", "up", "why", "votes"])
def test_first_command_gives_one_notice_and_undo_begins_there(desk, line):
    with next_release():
        assert desk.run(line).err.count(NOTICE) == 1
        assert desk.run("do 'set /a 2'").err == ""
        assert "a = 1" in desk.ok("undo", "tree")
        assert status(desk)["epoch"] == 2
        refusal = desk.run("undo")
        assert refusal.code == NO_MATCH
        assert "before the upgrade" in refusal.err


def test_refused_server_stays_down_with_its_edit_and_the_others_start(desk):
    edits.replace(desk.home / LAB, 1, "quorumlab.lab=.*", "quorumlab.lab=mine")
    with next_release():
        assert "n1 did not start" in desk.run("status").err
        assert states(desk) == ["DOWN", "FOLLOWING", "LEADING"]
        assert "quorumlab.lab=default" in desk.run("start 1").err


@pytest.mark.system
def test_servers_start_together_so_that_an_early_majority_does_not_split_the_vote(desk):
    desk.ok("down --yes", "up --nodes 5 --seed 1")
    desk.ok("delay 2->4 100ms", "cut 1-2", "pause 5")
    with next_release():
        assert "labctl why" not in desk.run("status").err
        assert (status(desk)["leader"], status(desk)["epoch"]) == (4, 2)


@pytest.mark.system
def test_stopped_and_paused_servers_stay_so_until_the_pause_ends(desk):
    desk.ok("kill 1", "pause 3 --for 100s")
    with next_release():
        assert "labctl why" in desk.run("status").err
        assert states(desk) == ["DOWN", "LOOKING", "PAUSED"]
        assert "/a = 1" in desk.ok("wait 100s", "do 'get /a'")


@pytest.mark.system
def test_lab_without_running_servers_keeps_its_disks(desk):
    desk.ok("kill all")
    with next_release():
        assert says(desk.run("status").err, "sim.upgraded.stopped")
        assert "/a = 1" in desk.ok("start all", "do 'get /a'")


@pytest.mark.system
def test_named_client_keeps_its_session_and_ephemeral_znode(desk):
    desk.ok("do --client A 'create -e /lock A'")
    with next_release():
        assert "lock = A" in desk.ok("wait 60s", "tree")
        desk.ok("kill 1,2")
        assert says(desk.ok("sessions"), "data.sessions.unknown")
        assert "/lock" in desk.ok("start 1,2", "sessions")
        assert "lock" not in desk.ok("expire client:A", "tree")


@pytest.mark.system
def test_used_up_fault_does_not_return(desk):
    desk.ok("cut clients --lose reply --op set")
    assert desk.run("do 'set /a 2'").code
    with next_release():
        assert status(desk)["faults"] == []
        assert desk.run("do 'set /a 3'").code == 0


@pytest.mark.system
def test_restarted_lab_can_be_moved_upgraded_again_and_removed(desk):
    with next_release(1):
        desk.ok("do 'create /b 2'")
        desk.home = desk.home.rename(desk.folder / "moved 实验")
        assert desk.run("restart 1").err == ""
    with next_release(1), next_release(2, changes_timing=False):
        assert desk.run("status").err == ""
    with next_release(3):
        assert says(desk.run("status").err, "sim.upgraded")
        assert desk.run("do 'get /a' 'get /b'").code == 0
        desk.ok("down --yes")
    assert not (desk.home / LAB).exists()


@pytest.mark.system
def test_work_can_be_read_and_handed_in_if_the_upgrade_fails(desk):
    desk.ok("down --yes", "code new rules", "ex start kill-leader")
    desk.ok("up --rules rules.py")
    shutil.rmtree(desk.home / "rules")
    with next_release():
        assert "rules.py" in desk.run("tree").err
        for line in ("why", "export --format jsonl", "ex show", "ex submit"):
            assert desk.run(line).code == 0, line


@pytest.mark.system
def test_stored_file_outside_the_lab_is_refused(desk):
    with next_release():
        desk.ok("status")
        with ZipFile(desk.home / LAB / "sim/2.zip", "a") as archive:
            archive.writestr("../outside", "")
        (desk.home / LAB / "sim/key").unlink()
        assert desk.run("tree").code == ENVIRONMENT
    assert not (desk.home / "labs/outside").exists()


class CopyingDisk(FailingDisk):
    """Copies the home before each write, as a kill at that moment would leave it."""

    def fails(self, operation, path):
        shutil.copytree(self.root, self.root.with_name(str(len(self.writes))))
        return super().fails(operation, path)


@pytest.mark.full(in_system=["killed-5"])
@pytest.mark.parametrize(("how", "stride"), [("killed", 5), ("killed", 1), ("full", 1)])
def test_upgrade_that_is_interrupted_at_any_write_loses_nothing(desk, how, stride):
    def outcome():
        desk.ok("wait 1s")
        config = (desk.home / LAB / "n1/zoo.cfg").read_text()
        return config, desk.ok("tree"), desk.ok("export --format jsonl")

    edits.append(desk.home / LAB, 1, "snapCount=500")
    with next_release():
        with CopyingDisk(desk.home).installed() as disk:
            assert says(desk.run("status").err, "sim.upgraded")
        expected = outcome()
        assert "snapCount=500" in expected[0]
        for number in distinct_writes(disk.writes)[::stride]:
            shutil.rmtree(desk.home)
            if how == "killed":
                shutil.copytree(desk.folder / str(number), desk.home)
            else:
                shutil.copytree(desk.folder / "0", desk.home)
                with FailingDisk(desk.home, number, stays_full=True).installed():
                    desk.run("status")
            assert outcome() == expected, disk.writes[number]
