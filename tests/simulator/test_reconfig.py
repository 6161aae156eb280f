"""Seeded reconfigurations under crashes, power cuts and partitions."""

from collections.abc import Iterable

import pytest

from node.quorum import JointMajority, ensemble_of
from simulator.host import KILL, server_spec
from simulator.world import Scenario
from tests.simulator.fast_mode import FastWorld, run_schedule
from tests.support.seeds import fresh_seeds


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(10), 856914940, *fresh_seeds(100)])
def test_guarantees_hold_during_reconfiguration(seed: int) -> None:
    result = run_schedule(seed, reconfiguring=True)
    assert result.broken == ""
    assert result.commits


@pytest.mark.slow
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
