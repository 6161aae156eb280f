"""A server with a newer accepted epoch rejoins only under a still newer leader."""

import pytest

from node.events.events import Record
from node.storage.epochfiles import ACCEPTED, save_epoch
from simulator.host import KILL, Host
from simulator.world import TICK_MS, Scenario
from tests.simulator.fast_mode import FastWorld, Listener

pytestmark = pytest.mark.sim

PROMISED_EPOCH = 9


def world_with_promised_epoch(records: list[Record]) -> tuple[FastWorld, Host]:
    """Return three servers: 1 has accepted epoch 9, while 2 and 3 serve epoch 1."""
    world = FastWorld(7, Scenario(3, 0, 60), Listener(records.append, lambda *_: None))
    for sid in (2, 3):
        world.boot(world.hosts[sid])
    world.run(5_000)
    assert world.leader() is world.hosts[3]
    promised_host = world.hosts[1]
    save_epoch(promised_host.disk, ACCEPTED, PROMISED_EPOCH)
    world.boot(promised_host)
    return world, promised_host


def test_server_with_a_newer_accepted_epoch_stays_out_and_retries_slowly() -> None:
    records: list[Record] = []
    world, promised_host = world_with_promised_epoch(records)
    world.run(20_000)

    assert world.leader() is world.hosts[3]
    assert world.hosts[3].server.peer.history.current_epoch == 1
    assert world.locked_out_hosts() == [promised_host]
    leader_losses = [r for r in records if type(r.event).__name__ == "LeaderLost"]
    assert {r.node for r in leader_losses} == {1}
    assert all("less than accepted epoch, 9" in r.event.why for r in leader_losses)
    assert 10 < len(leader_losses) <= 20_000 // (TICK_MS // 2), (
        "it asks once a half tick at most"
    )


def test_leader_picks_a_newer_epoch_if_its_quorum_needs_a_server_ahead_of_it() -> None:
    world, promised_host = world_with_promised_epoch([])
    world.end(world.hosts[2], KILL)
    world.run(20_000)

    assert world.leader() is world.hosts[3]
    assert world.hosts[3].server.peer.history.current_epoch == PROMISED_EPOCH + 1
    assert promised_host.server.peer.serving


def test_server_with_a_newer_accepted_epoch_rejoins_after_enough_elections() -> None:
    world, _ = world_with_promised_epoch([])
    for _ in range(PROMISED_EPOCH):
        world.run(10_000)
        leader = world.leader()
        assert leader is not None
        if not world.locked_out_hosts():
            break
        world.end(leader, KILL)
        world.boot(leader)
    assert world.converged()
