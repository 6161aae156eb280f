"""What a release has left among the user's own files is still recognized."""

import pytest

from labctl.base.errors import USAGE
from labctl.core.config import topology
from tests.released.trees import RELEASED_COMMITS, OldCli
from tests.support.desk import Desk
from tests.support.messages import says

pytestmark = pytest.mark.slow

V0_9 = "eb7b50e3a"  # the last to run `up --config` in the user's own data folders


@pytest.mark.parametrize("commit", [V0_9, RELEASED_COMMITS[-1]])
def test_its_reports_can_be_written_again(commit, tmp_path):
    desk = Desk(tmp_path / "desk")
    old = OldCli(commit, tmp_path / "home")
    old.ok("ex", "start", "first-quorum", "--student", "Ada")
    old.ok("ex", "submit", "-o", str(desk.folder / "w.sub.gz"))
    for name in ("class.html", "grades.txt", "grades.csv", "grades.md", "feedback/"):
        old.ok("grade", str(desk.folder / "w.sub.gz"), "-o", f"{desk.folder}/{name}")
        assert (desk.folder / name).exists()
        desk.ok(f"grade w.sub.gz -o {name}")


def test_its_lab_stays_in_the_users_data_folders(cli, tmp_path):
    sids, port = (1, 2, 3, 4), cli.base_port
    members = [
        f"server.{n}=127.0.0.1:{port + 10 + n}:{port + 20 + n};{port + n}" for n in sids
    ]
    for sid in sids:
        lines = [
            "tickTime=2000\ninitLimit=10\nsyncLimit=5",
            "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes",
            f"dataDir={tmp_path.as_posix()}/data{sid}",
            f"admin.serverPort={port + 30 + sid}",
        ]
        (tmp_path / f"zoo{sid}.cfg").write_text("\n".join([*lines, *members]))
    old = OldCli(V0_9, cli.home)
    old.environment = {**cli.environment, **old.environment}
    old.ok("up", "--runtime", "process", "--config", f"{tmp_path}/zoo?.cfg")
    cli.ok("remove", "4")
    cli.ok("add", "4")
    (folder,) = cli.home.glob("labs/*/")
    assert topology.load(folder).node(4).data_dir == f"{tmp_path}/data4"
    cli.ok("do", "create /kept after-the-upgrade")
    cli.ok("wait", "synced")
    assert cli.run("wipe", "4").returncode == USAGE
    assert says(cli.ok("down", "--yes"), "down.stays", folder=f"{tmp_path}/data4")
    logs = tmp_path.glob("data4/version-2/log.*")
    assert any(b"after-the-upgrade" in log.read_bytes() for log in logs)
