"""A lab grows from three to five and shrinks again, while clients write."""

import os
import signal

import pytest

from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def test_lab_grows_and_shrinks_under_load_without_losing_writes(cli: Cli) -> None:
    cli.up("-f", "conf/lab.yaml")  # it is dynamic
    first = cli.status()["leader"]
    load_output = cli.ok(*"load --background --rate 60 --mix r30w70 --for 5m".split())
    pid = int(load_output.split("process ")[1].split(";")[0])
    grow_output = cli.ok("add", "4,5")
    assert "2 of the old n1, n2, n3, and 3 of the new" in grow_output
    assert "quorum: yes (5/5 voters)" in grow_output
    result = cli.ok("remove", "leader")
    assert "leads epoch" in result
    assert "takes over without an election" in result
    others = [sid for sid in range(1, 6) if sid != first]
    leader = cli.status()["leader"]
    last = next(sid for sid in others if sid != leader)
    shrink_output = cli.ok("remove", str(last))
    other_sids = [sid for sid in others if sid != last]
    assert "quorum: yes (3/3 voters)" in shrink_output
    assert [node["id"] for node in cli.status()["nodes"]] == other_sids
    cli.ok("kill", "leader")
    cli.ok("start", "down")
    add_output = cli.ok("add", str(first))  # with the disk that it had
    assert "quorum: yes (4/4 voters)" in add_output
    os.kill(pid, signal.SIGTERM)
    output = (cli.home / "labs/default/load.log").read_text
    wait_for(lambda: "acknowledged" in output(), "the load's last words", output)
    verdict = cli.ok("check", "history")
    assert "verdict: every guarantee held" in verdict, verdict


def test_add_on_a_static_lab_suggests_up_dynamic(cli: Cli) -> None:
    cli.up()
    result = cli.run("add")
    assert result.returncode == 5
    assert "labctl up --dynamic" in result.stderr + result.stdout
