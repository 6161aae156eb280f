"""What the lab says about a node that resumes after a new election."""

import pytest

from labctl.base.system import clock
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.open_lab import OpenLab


@pytest.mark.parametrize("command", ["resume 2", "heal --all"])
def test_replaced_leader_is_reported_even_if_it_steps_down_before_it_is_asked(
    command, monkeypatch
):
    look = OpenLab.look

    def slow_look(lab):
        clock.sleep(3)  # virtual time
        return look(lab)

    with Sandbox(seed=1) as box:
        box.run("up")
        box.run("pause 2")
        monkeypatch.setattr(OpenLab, "look", slow_look)
        output = box.run(command).out
    before, claim, after = output.partition("it led epoch 1, but n3 now leads epoch 2")
    assert claim, output
    assert "steps down" not in before
    assert "steps down" in after


def test_leader_that_stays_paused_makes_no_claim():
    with Sandbox(seed=1) as box:
        for command in ("up --nodes 5", "pause 1", "pause leader"):
            box.run(command)
        output = box.run("resume 1").out
    assert "resumed" in output
    assert "claims to lead" not in output
