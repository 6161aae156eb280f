"""A slow engine does not leave a pipe silent."""

from labctl.console.console import Console
from labctl.i18n.text import Text
from labctl.operations.progress import waiting_with_updates
from tools.harness.waiting import wait_for


def test_slow_step_is_reported_while_it_runs(capfd):
    with waiting_with_updates(Console("en"), Text("up.preparing"), interval_s=0.05):
        wait_for(lambda: "creating containers" in capfd.readouterr().err, "an update")


def test_quick_step_prints_nothing(capfd):
    with waiting_with_updates(Console("en"), Text("up.preparing"), interval_s=3600):
        pass
    assert capfd.readouterr() == ("", "")
