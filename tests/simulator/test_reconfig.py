"""Seeded reconfigurations under crashes, power cuts and partitions."""

from collections.abc import Iterable
from random import Random

import pytest

from node.members.quorum import JointMajority, ensemble_of
from node.wire.client import Op, ReconfigRequest
from node.wire.jute import pack
from simulator.churn import SYNC_STEPS_MAX
from simulator.clients import ReconfigClient
from simulator.host import KILL, server_spec
from simulator.world import Scenario
from tests.simulator.fast_mode import FastWorld, run_schedule
from tests.support.seeds import fresh_seeds


@pytest.mark.slow
@pytest.mark.full(in_system=["0", "1", "856914940"])
@pytest.mark.parametrize("seed", [*range(10), 856914940, *fresh_seeds(100)])
def test_guarantees_hold_during_reconfiguration(seed: int) -> None:
    result = run_schedule(seed, reconfiguring=True)
    assert result.broken == ""
    assert result.commits


@pytest.mark.slow
@pytest.mark.full(in_system=["the old one"])
@pytest.mark.parametrize("config_index", [0, 1], ids=["the old one", "the new one"])
def test_counting_only_one_config_during_reconfig_is_detected(
    config_index: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Any of the seeds may find it; the likely one only saves time."""
    likely_seed = 19

    def agrees_in_one_config(self: JointMajority, sids: Iterable[int]) -> bool:
        return self.majorities[config_index].agrees(frozenset(sids))

    monkeypatch.setattr(JointMajority, "agrees", agrees_in_one_config)
    seeds = sorted(range(200), key=lambda seed: seed != likely_seed)
    violations = (run_schedule(seed, reconfiguring=True).broken for seed in seeds)
    assert next(filter(None, violations), "") != ""


def test_restarted_leader_that_removed_itself_needs_the_new_majority():
    world = FastWorld(1, Scenario(5, 0, 100, reconfiguring=True))
    n1, n2, n3 = (world.hosts[sid] for sid in (1, 2, 3))
    world.boot(n1, n2, n3)
    world.run(3000)
    for host in (n1, n2, n3):
        host.die(KILL)
    world.checker.durability = None  # no log has the reconfig that is made up here
    members = ensemble_of(map(server_spec, (1, 2, 5)), n3.config.version + 5)
    n2.config_files.save(n2.config.ensemble(), members)
    n3.config_files.save(members, members)
    world.boot(n1, n3)
    world.run(10_000)
    assert not n1.server.peer.serving
    world.boot(n2)
    world.run(30_000)
    assert n1.server.peer.serving
    assert set(n1.config.servers) == {1, 2, 5}


def world_with_a_reconfig_in_flight():
    """n1 to n3 have logged a change to the voters n3 and n4, which awaits n4's ACK."""
    world = FastWorld(1, Scenario(5, 0, 100_000, reconfiguring=True))
    world.network.loss_probability = 0
    world.boot_all()
    world.run(3000)
    client = ReconfigClient(world, -1, Random(1))
    client.busy, client.hosts = False, [world.hosts[3]]
    client.connect()
    world.run(300)
    world.network.cut_links([(4, 3)])
    lines = ",".join(f"server.{sid}={server_spec(sid).describe()}" for sid in (3, 4))
    change = ReconfigRequest(None, None, lines, -1)
    client.request(Op.RECONFIG, "/zookeeper/config", pack(change))
    world.run(100)
    return world


def test_crash_at_any_step_of_a_snap_leaves_no_reconfig_without_its_members():
    outcomes = set()
    for steps in range(SYNC_STEPS_MAX):
        world = world_with_a_reconfig_in_flight()
        follower = world.hosts[1]
        version = follower.config.next_ensemble.version
        world.leader().server.peer.history.force_snap_sync = True
        follower.crash_trigger = "SyncReceived", steps, KILL
        world.kept_down = {1}
        follower.reset()
        world.run(600)
        if follower.up:
            break
        world.kept_down = set()
        world.boot(follower)
        peer = follower.server.peer
        is_logged = peer.history.last_zxid >= version
        outcomes.add((is_logged, follower.config.next_ensemble is not None))
    assert outcomes == {(True, True), (False, True), (False, False)}
