"""A core must serve while faults last, and the checks notice when it does not."""

from random import Random

import pytest

from node.broadcast.leader import Leader
from node.election import machine
from node.events.events import LeadershipLost
from simulator.checkers.violation import Violation
from simulator.core import FutileWinners, draw_core, is_core
from simulator.faults import Faults, PlannedFault
from simulator.host import server_spec
from simulator.world import Scenario
from tests.node.members.test_membership import ensemble
from tests.simulator.fast_mode import GROUPS, FastWorld, Listener, run_schedule
from tests.support.seeds import fresh_seeds


def both_ways(sid, *peers):
    return [link for peer in peers for link in ((sid, peer), (peer, sid))]


def test_core_is_a_smallest_majority_of_groups():
    world = FastWorld(0, Scenario(5, 0, 100, groups=GROUPS))
    cores = {draw_core(world, Random(seed), frozenset()) for seed in range(100)}
    names = sorted("".join(map(str, sorted(core))) for core in cores)
    assert names == ["124", "125", "134", "135", "234", "235", "45"]


def test_core_needs_a_majority_of_a_config_that_only_an_outsider_has_seen():
    world = FastWorld(0, Scenario(3, 1, 100))
    assert is_core(world, frozenset((1, 2)))
    n3 = world.hosts[3]
    n3.config = n3.config._replace(next_ensemble=ensemble(1, 2, 3, 4, version=5))
    assert not is_core(world, frozenset((1, 2)))
    assert is_core(world, frozenset((1, 2, 4)))


def test_faults_outside_the_core_outlast_their_planned_end():
    world = FastWorld(0, Scenario(5, 0, 100))
    kinds = ("pause", "slow", "partition")
    faults = Faults(world, [PlannedFault(1, k, n) for k in kinds for n in range(30)])
    world.boot_all()
    world.run(2)
    world.crash_and_restart(world.hosts[5], "kill")
    outer_cuts = {link for link in world.network.cuts if max(link) > 3}
    assert outer_cuts < set(world.network.cuts)
    faults.repair(frozenset((1, 2, 3)))
    world.run(10_000)
    hosts = world.hosts.values()
    assert [host.sid for host in hosts if not host.is_running] == [4, 5]
    assert [host.sid for host in hosts if host.disk_delay_max_ms >= 30] == [4, 5]
    assert set(world.network.cuts) == outer_cuts


@pytest.mark.parametrize(
    ("cuts", "is_excused"), [(both_ways(4, 1, 2), True), (both_ways(4, 1), False)]
)
def test_endless_winner_is_excused_only_without_a_majority(cuts, is_excused):
    world = FastWorld(0, Scenario(4, 0, 100))
    world.hosts[4].port_taken = True  # so that n4 never leads, whatever its links
    world.network.cut_links(cuts)
    world.boot_all()
    winners = FutileWinners(world)
    excused = set()
    for _ in range(50):
        world.run(200)
        excused.add(winners.poll(frozenset((1, 2, 3))))
    assert len(winners.won_rounds[4]) > 3
    assert (world.hosts[4] in excused) is is_excused


def test_two_leaders_without_followers_do_not_take_turns_forever():
    """n1 and n2 elect each of them, but follow neither: they miss each other's vote."""
    reasons = []

    def on_record(record):
        if isinstance(record.event, LeadershipLost):
            reasons.append(record.event.why)

    world = FastWorld(0, Scenario(4, 0, 100), Listener(on_record, lambda *_: None))
    n1, n2, n3, n4 = world.hosts.values()
    world.network.cut_links(both_ways(2, 1))
    world.boot(n1, n2, n3)
    world.run(700)
    world.boot(n4)
    world.run(20_000)
    assert reasons[:2] == ["no-epoch-quorum"] * 2
    assert world.leader() is not None


def test_endless_exchange_of_votes_is_detected(monkeypatch):
    def run_with_different_member_lists():
        world = FastWorld(0, Scenario(3, 0, 100))
        n1, n3 = world.hosts[1], world.hosts[3]
        servers = {**n1.config.servers, 3: server_spec(3, "observer")}
        n1.config = n1.config._replace(servers=servers)
        world.boot(n1, n3)
        world.run(5000)

    run_with_different_member_lists()
    monkeypatch.setattr(machine, "ANSWERS_MAX", 10**9)
    with pytest.raises(Violation, match="Flood"):
        run_with_different_member_lists()


@pytest.mark.slow
@pytest.mark.full
def test_leader_that_counts_no_promoted_observer_is_detected(monkeypatch):
    """Any of the seeds may find it; the likely one only saves time."""
    monkeypatch.setattr(Leader, "_is_being_promoted", lambda *_: False)
    seeds = sorted(range(200), key=lambda seed: seed != 27)
    violations = (run_schedule(seed, reconfiguring=True).broken for seed in seeds)
    assert next(filter(None, violations), "").startswith("Progress")


@pytest.mark.torture
@pytest.mark.parametrize("feature", ["grouped", "relaying"])
@pytest.mark.parametrize("seed", fresh_seeds(50))
def test_core_serves_with_groups_and_observer_masters(feature, seed):
    assert run_schedule(seed, **{feature: True}).broken == ""
