"""Real servers answer one after another, and the ensemble goes on meanwhile."""

from labctl.base.system import clock
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.sim import SimRuntime


def test_command_settles_if_a_follower_joins_between_two_answers(monkeypatch):
    tails, exchange = OpenLab.tails, SimRuntime.exchange
    serving = []

    def late_exchange(runtime, node, *args):
        if node.sid == 2 and not serving:
            follower = clock.current_virtual().machine.servers[1].node
            serving.append(follower.peer.serving)
            clock.sleep(40)
            serving.append(follower.peer.serving)
        return exchange(runtime, node, *args)

    def begin_monitoring(lab):
        monkeypatch.setattr(SimRuntime, "exchange", late_exchange)
        return tails(lab)

    with Sandbox() as box:
        for line in ("up", "partition 1 / rest --for 15s"):
            assert box.run(line, mute=True).code == 0
        monkeypatch.setattr(OpenLab, "tails", begin_monitoring)
        result = box.run("kill 3")
    assert serving == [False, True]
    assert result.code == 0, result.err
