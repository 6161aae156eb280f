"""An action is recorded after it succeeds, but still shown before its effects."""

from labctl.base.console.console import Console
from labctl.base.system import clock
from labctl.core.events.lab_events import NodeEnded, NodeWiped
from labctl.core.events.recorder import Recorder
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.monitor import Hooks
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.runs import follow


class ManualClock(clock.Clock):
    def __init__(self, now_ms):
        self.ms = now_ms

    def now_ms(self):
        return self.ms

    def monotonic(self):
        return self.ms / 1000

    def sleep(self, seconds):
        self.ms += seconds * 1000


def test_live_view_waits_for_the_event_of_a_slow_action():
    shown = []
    with Sandbox() as box:
        box.run("up", mute=True)
        with box.entered(), clock.use_clock(ManualClock(box.now_ms)):
            lab = open_lab("default", Console("en"))
            hooks = Hooks(on_record=lambda record: shown.append(record.event))
            _, monitor = follow(lab, hooks, brief=True)

            def slow_kill():
                clock.sleep(0.01)
                Recorder("default", box.folder).record(NodeWiped(1, "its effect"))
                monitor.until(lambda _cluster: False, 1.0)

            lab.record_action(NodeEnded(2, "killed"), slow_kill)
            monitor.until(lambda _cluster: False, 1.0)
            monitor.close()
    assert shown == [NodeEnded(2, "killed"), NodeWiped(1, "its effect")]
