"""A session opened while its leader catches up still gets its full timeout."""

from random import Random

import pytest

from simulator.bugs.plant import planted
from simulator.checkers.violation import Violation
from simulator.clients import OPEN, Client
from simulator.world import Scenario
from tests.simulator.fast_mode import FastWorld

pytestmark = pytest.mark.sim
PAUSE_MS = 1500  # below syncLimit, above the session's time-out


def session_opened_after_pause() -> Client:
    world = FastWorld(7, Scenario(3, 0, 60))
    world.boot_all()
    world.run(2000)
    leader = world.leader()
    assert leader is not None
    follower = next(host for host in world.hosts.values() if host is not leader)
    client = Client(world, -1, Random(1))
    client.busy, client.timeout_ms = False, 1200
    leader.pause()
    world.run(PAUSE_MS - 300)
    client.move(follower)
    world.run(300)
    leader.resume()
    world.run(1000)
    return client


def test_session_opened_after_a_leader_pause_gets_its_full_timeout() -> None:
    client = session_opened_after_pause()
    assert client.state == OPEN
    assert client.session in client.world.checker.agreed_history.model.sessions


def test_early_expiry_from_a_stale_clock_is_detected() -> None:
    with planted("clock-of-the-last-look"), pytest.raises(Violation, match="expired"):
        session_opened_after_pause()
