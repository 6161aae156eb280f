"""A long wait does not leave the screen silent."""

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.operations.progress import waiting_with_updates
from tests.support.messages import says
from tests.support.terminal import FakeTerminal
from tools.harness.waiting import wait_for


def test_slow_step_is_reported_while_it_runs(capfd):
    with waiting_with_updates(Console("en"), Text("up.preparing"), interval_s=0.05):
        wait_for(lambda: "creating containers" in capfd.readouterr().err, "an update")


def test_quick_step_prints_nothing(capfd):
    with waiting_with_updates(Console("en"), Text("up.preparing"), interval_s=3600):
        pass
    assert capfd.readouterr() == ("", "")


@pytest.mark.e2e
def test_seconds_are_counted_while_only_a_timeout_can_help(lab_cli, monkeypatch, capfd):
    monkeypatch.setenv("LABCTL_HOME", str(lab_cli.home))
    monkeypatch.setenv("NO_COLOR", "1")
    screen = FakeTerminal()
    assert run_command_line(["pause", "leader"], Caller(out=screen)).code == 0
    assert not says(capfd.readouterr().err, "long-wait")  # it names another time
    frames = screen.overwritten()
    assert len({frame for frame in frames if says(frame, "settle.seconds")}) > 1
    for line in screen.getvalue().split("\n"):  # each is erased before the next line
        assert "\r" not in line or not line.split("\r")[-2].strip()
    assert not says(lab_cli.ok("resume", "all"), "settle.seconds")
