"""A release sent a write in a new session after an expiry; today that write fails."""

import json
import shutil
from contextlib import closing

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes.sim_script import read_script
from labctl.site.link import Command, Link
from labctl.site.tab import Tab
from tests.labctl.site.test_tab import ask, run_command
from tests.released.trees import OldCli
from tests.support.next_release import NOTICE

pytestmark = pytest.mark.slow

EXERCISE = """
apiVersion: labctl/v3
id: late
title: A late write
steps:
  - id: one
    say: Write after an expiry.
    do:
      - labctl up
      - labctl do --client A "create /x old"
      - labctl expire client:A
      - labctl do --client A "set /x late"
    expect:
      - id: written
        say: It was written
        eventually: {event: ClientDid, op: set, result: "ok *"}
"""


@pytest.fixture
def home(released_home, tmp_path):
    return shutil.copytree(released_home, tmp_path / "home")


@pytest.fixture(scope="module")
def released_home(tmp_path_factory):
    """The release's home, with an attempt at the exercise and its submission."""
    tmp_path = tmp_path_factory.mktemp("released")
    (tmp_path / "late.yaml").write_text(EXERCISE)
    old = OldCli("1ccadfda", tmp_path)
    old.environment = {**old.environment, "LABCTL_RUNTIME": "sim"}
    old.ok("ex", "start", str(tmp_path / "late.yaml"), "--student", "Ann")
    old.ok("up")
    old.ok("do", "--client", "A", "create /x old")
    old.ok("expire", "client:A")
    old.ok("do", "--client", "A", "set /x late")
    old.ok("ex", "submit", "-o", str(tmp_path / "work.sub.gz"))
    return tmp_path


def test_lab_keeps_the_write_and_refuses_the_next_late_one(home):
    with Sandbox(home=home) as box:
        result = box.run('do "get /x"')
        assert NOTICE in result.err
        assert result.out.split()[:3] == ["/x", "=", "late"]
        box.run("expire client:A")
        assert "SESSION_EXPIRED" in box.run('do --client A "set /x later"').out


def test_link_runs_as_today(home, tmp_path_factory):
    script = read_script(home / "labs" / "default")
    commands = tuple(Command(entry.args, entry.stdin) for entry in script.commands)
    with closing(Tab(tmp_path_factory.mktemp("tab"))) as tab:
        ask(tab, "follow", link=str(Link(script.seed, commands)))
        assert "/x = old" in run_command(tab, 'do "get /x"')


def test_submission_keeps_its_score(home, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(home))
    with Sandbox() as box:
        report = box.run(["grade", str(home / "work.sub.gz"), "--json"])
    (work,) = json.loads(report.out)["submissions"]
    assert work["score"] == work["max_score"] > 0
