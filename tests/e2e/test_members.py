"""A lab grows from three to five and shrinks again, while clients write."""

import os
import signal

import pytest

from labctl.core.clients.background import running
from tests.e2e.client_reconfigs import (
    follow_a_clients_changes,
    own_files,
    reconfig,
    wait_for_count,
)
from tests.e2e.reconfiguring import superuser_client
from tests.support.messages import says
from tests.support.next_lines import next_steps
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def test_lab_grows_and_shrinks_under_load_without_losing_writes(cli: Cli) -> None:
    cli.up("-f", "conf/lab.yaml")  # it is dynamic
    first = cli.status()["leader"]
    cli.ok(*"load --background --rate 60 --mix r30w70 --for 5m".split())
    (load,) = running(cli.home / "labs" / "default")
    grow_output = cli.ok("add", "4,5")
    majorities = {"old_need": 2, "old_voters": (1, 2, 3), "need": 3}
    assert says(grow_output, "ConfigProposed.why", **majorities)
    assert says(grow_output, "verdict.yes", have=5, voters=5)
    result = cli.ok("remove", "leader")
    assert says(result, "short.LeaderEstablished")
    assert says(result, "LeaderDesignated.why")
    others = [sid for sid in range(1, 6) if sid != first]
    leader = cli.status()["leader"]
    last = next(sid for sid in others if sid != leader)
    shrink_output = cli.ok("remove", str(last))
    other_sids = [sid for sid in others if sid != last]
    assert says(shrink_output, "verdict.yes", have=3, voters=3)
    assert [node["id"] for node in cli.status()["nodes"]] == other_sids
    cli.ok("kill", "leader")
    cli.ok("start", "down")
    add_output = cli.ok("add", str(first))  # with the disk that it had
    assert says(add_output, "verdict.yes", have=4, voters=4)
    os.kill(load.pid, signal.SIGTERM)
    output = (cli.home / "labs/default/load.log").read_text
    wait_for(lambda: says(output(), "data.load.done"), "the load's last words", output)
    verdict = cli.ok("check", "history")
    assert says(verdict, "data.check.good"), verdict


def test_add_on_a_static_lab_suggests_up_dynamic(cli: Cli) -> None:
    cli.up()
    result = cli.run("add")
    assert result.returncode == 5
    assert "labctl up --dynamic" in result.stderr + result.stdout


def test_lab_of_own_files_follows_a_clients_reconfigs(cli, tmp_path):
    cli.ok(*own_files(cli, tmp_path, skips_acls=True))
    follow_a_clients_changes(cli)
    cli.ok("add", "3")
    wait_for_count(cli, 3, 4)
    assert says(cli.run("add", "5").stderr, "add.no-file", sid=5)


@pytest.mark.full
def test_generated_lab_follows_a_clients_reconfigs(cli, tmp_path):
    file = tmp_path / "lab.yaml"
    settings = "{skipACL: 'yes'}"
    file.write_text(f"apiVersion: labctl/v1\nkind: Lab\nsettings: {settings}\n")
    cli.up("-f", str(file), "--dynamic")
    follow_a_clients_changes(cli)


def test_server_removed_while_down_votes_by_its_old_list(cli, tmp_path):
    cli.ok(*own_files(cli, tmp_path, skips_acls=True))
    cli.ok("kill", "3")
    assert reconfig(cli, leaving="3") == 2
    cli.ok("kill", "1,2")
    started = cli.run("start", "3").stdout
    assert says(started, "short.ElectionStarted.self.after", voters=3)
    assert says(started, "verdict.no", have=0, voters=2)
    why = cli.run("why", "3").stdout
    assert says(why, "why.reach.count", have=1, voters=3, reached="n3")


def test_add_brings_back_a_server_that_a_client_removed(cli, tmp_path):
    cli.ok(*own_files(cli, tmp_path, skips_acls=True))
    reconfig(cli, leaving="3")
    assert says(cli.run("restart", "3").stderr, "files.removed", sid=3)
    for args in (["status"], ["why", "3"]):
        assert "labctl start 3" not in next_steps(cli.ok(*args))
    assert says(cli.ok("add", "3"), "verdict.yes", have=3, voters=3)


def test_remove_without_the_password_names_the_clients_command(cli, tmp_path):
    cli.ok(*own_files(cli, tmp_path, skips_acls=False))
    refusal = cli.run("remove", "3")
    assert refusal.returncode == 1
    assert says(refusal.stderr, "reconfig.no-login.hint", args="-remove 3")
    with superuser_client(f"127.0.0.1:{cli.base_port}") as client:
        client.reconfig(None, "3", None)
    cli.ok("remove", "3")  # only the lab is left to change
    assert [node["id"] for node in cli.status()["nodes"]] == [1, 2]
