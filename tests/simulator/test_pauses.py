"""A paused server handles its backlog in order, and the checkers allow for its age."""

from random import Random

import pytest

from node.events import events
from simulator.clients import Client
from simulator.world import Scenario
from tests.simulator.fast_mode import FastWorld, Listener

pytestmark = pytest.mark.sim


def test_backlog_comes_before_what_arrives_after_the_pause():
    world = FastWorld(7, Scenario(3, 0, 60))
    world.boot_all()
    host, handled = world.hosts[1], []
    host.pause()
    for message in ("first", "second"):
        host.run(host.incarnation, handled.append, message)
    assert handled == []
    host.resume()
    host.run(host.incarnation, handled.append, "third")
    assert handled == ["first", "second", "third"]


def test_leader_paused_before_its_last_ack_may_wake_after_its_successor_wrote():
    established = []

    def on_record(record):
        match record.event:
            case events.EpochSaved(1, "FOLLOWING"):
                world.hosts[3].pause()
            case events.LeaderEstablished(epoch=epoch):
                established.append((record.node, epoch))

    world = FastWorld(7, Scenario(3, 0, 60), Listener(on_record, lambda *_: None))
    world.boot_all()
    world.run(10_000)
    client = Client(world, -1, Random(1))
    client.busy = False
    client.move(world.hosts[1])
    world.run(500)
    assert world.checker.agreed_history.agreed
    world.hosts[3].resume()
    world.run(10_000)
    assert established == [(2, 2), (3, 1)]
    assert world.converged()
