"""A client whose session has expired cannot write before it has been told so."""

import json
from contextlib import closing

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.site.tab import Tab
from tests.labctl.site.test_tab import ask, run_command

SETUP = ("up", 'do --client A --session-timeout 40s "create /x old"')
WRITES = 'do --client A "set /x late" "set /x later"'


@pytest.fixture
def lab():
    with Sandbox() as box:
        for line in SETUP:
            box.run(line, mute=True)
        yield box


def value(box):
    return json.loads(box.run('do --json "get /x"').out)["answers"][0]["value"]


def rebuilt(box):
    """Replay the lab's script, and return what that reports."""
    box.unload()
    return box.run("wait 1s").err


@pytest.mark.system(in_quick=["set /x late"])
@pytest.mark.parametrize(
    "request_line", ["set /x late", "get /x", "deleteall /x", "multi 'set /x late'"]
)
def test_command_that_discovers_the_expiry_fails_whole(lab, request_line):
    lab.run("expire client:A")
    result = lab.run(["do", "--client", "A", request_line, "set /x later"])
    assert result.code == 1
    assert " SESSION_EXPIRED: the session has expired\n" in result.out
    assert value(lab) == "old"
    assert lab.run('do --client A "set /x new"').code == 0
    assert (rebuilt(lab), value(lab)) == ("", "new")


@pytest.mark.system
def test_expiry_behind_a_timeout_also_fails_the_next_command(lab):
    for line in ("cut client:A", "expire client:A", "wait 30s"):
        lab.run(line)
    assert lab.run(WRITES).code == 6
    lab.run("heal --all")
    lab.run("wait 30s")
    assert "SESSION_EXPIRED" in lab.run(WRITES).out
    assert (rebuilt(lab), value(lab)) == ("", "old")


@pytest.mark.system
def test_link_repeats_the_failure(tmp_path):
    with closing(Tab(tmp_path)) as tab:
        for line in (*SETUP, "expire client:A", WRITES):
            run_command(tab, line)
        link = ask(tab, "link")["link"]
        assert ask(tab, "follow", link=link)["notice"] == ""
        assert "/x = old" in run_command(tab, 'do "get /x"')
