"""Acting on several nodes at once, when the engine refuses some of the requests."""

import signal
from threading import Barrier

import pytest

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.runtimes.base import PAUSED, UP, NodeRun
from labctl.core.runtimes.together import deferring_ctrl_c, for_each_node, frozen

REFUSAL = LabError.of("docker.failed", ENVIRONMENT, why="refused")


class Containers:
    name = "docker"

    def __init__(self, paused=(), unpausable=()):
        self.paused = set(paused)
        self.unpausable = unpausable

    def process_state(self, sid):
        return NodeRun(PAUSED if sid in self.paused else UP)

    def send_signal(self, sid, name):
        if name == "CONT":
            self.paused.discard(sid)
        elif sid in self.unpausable:
            raise REFUSAL
        else:
            self.paused.add(sid)


def test_requests_overlap_and_a_refusal_does_not_stop_the_others():
    all_began = Barrier(3, timeout=60)
    done = set()

    def act(sid):
        all_began.wait()
        if sid == 1:
            raise REFUSAL
        done.add(sid)

    with pytest.raises(LabError):
        for_each_node(Containers(), act, [1, 2, 3])
    assert done == {2, 3}


@pytest.mark.parametrize(
    "error", [REFUSAL, KeyboardInterrupt()], ids=["error", "ctrl-c"]
)
def test_failure_resumes_only_the_nodes_that_were_running(error):
    containers = Containers(paused=[3])
    with pytest.raises(type(error)), frozen(containers, [1, 2, 3]):
        raise error
    assert containers.paused == {3}


@pytest.mark.parametrize(("sids", "paused"), [([1, 2, 3], {2, 3}), ([2], set())])
def test_several_nodes_are_frozen_as_far_as_the_engine_can(sids, paused):
    containers = Containers(unpausable=[1])
    with frozen(containers, sids):
        assert containers.paused == paused


def test_ctrl_c_takes_effect_after_the_last_node():
    done = []

    def act(sid):
        signal.raise_signal(signal.SIGINT)
        done.append(sid)

    with pytest.raises(KeyboardInterrupt), deferring_ctrl_c():
        list(map(act, [1, 2]))
    assert done == [1, 2]
