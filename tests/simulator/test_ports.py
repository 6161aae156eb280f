"""An elected server that cannot open its quorum port retries until it can."""

from itertools import pairwise

import pytest

from node.events.events import Record
from simulator.world import TICK_MS, Scenario
from tests.simulator.fast_mode import FastWorld, Listener

pytestmark = pytest.mark.sim


def run_seconds(world: FastWorld, seconds: int) -> None:
    world.run(seconds * 1000)


def test_elected_server_retries_its_busy_quorum_port_and_then_leads() -> None:
    records: list[Record] = []
    world = FastWorld(7, Scenario(3, 0, 60), Listener(records.append, lambda *_: None))
    world.hosts[3].port_taken = True
    world.boot_all()
    run_seconds(world, 20)
    unavailable_records = [
        r for r in records if type(r.event).__name__ == "PortUnavailable"
    ]
    assert {(r.node, r.event.port_of, r.event.port) for r in unavailable_records} == {
        (3, "quorum", 2888)
    }
    retry_gaps_ms = [b.at_ms - a.at_ms for a, b in pairwise(unavailable_records)]
    assert len(retry_gaps_ms) > 1
    assert min(retry_gaps_ms) >= 200
    assert world.leader() is None
    reasons = [
        r.event.why
        for r in records
        if type(r.event).__name__ == "StateChanged" and r.event.old == "LEADING"
    ]
    assert reasons == ["no-quorum-port"] * len(unavailable_records)
    assert {r.node for r in records if type(r.event).__name__ == "NodeStopped"} == set()
    world.hosts[3].port_taken = False
    run_seconds(world, 20)
    assert world.leader() is world.hosts[3]
    assert world.converged()
    assert world.hosts[3].server.peer.history.accepted_epoch == 1


def test_others_elect_a_leader_before_the_server_with_a_busy_port_starts() -> None:
    world = FastWorld(7, Scenario(3, 0, 60))
    world.hosts[3].port_taken = True
    world.boot(world.hosts[1])
    world.boot(world.hosts[2])
    run_seconds(world, 5)
    assert world.leader() is world.hosts[2]
    world.boot(world.hosts[3])
    run_seconds(world, 5)
    assert world.converged()
    assert world.leader() is world.hosts[2]


def test_single_voter_retries_its_busy_port_at_a_limited_rate() -> None:
    records: list[Record] = []
    world = FastWorld(7, Scenario(1, 1, 60), Listener(records.append, lambda *_: None))
    world.hosts[1].port_taken = True
    world.boot_all()
    world.run(5 * TICK_MS)
    unavailable_records = [
        r for r in records if type(r.event).__name__ == "PortUnavailable"
    ]
    assert 2 < len(unavailable_records) <= 1 + 5 * TICK_MS // 200
    assert world.hosts[1].server.peer.history.accepted_epoch == 0
    world.hosts[1].port_taken = False
    run_seconds(world, 20)
    assert world.leader() is world.hosts[1]
    assert world.converged()
