"""One voter and two observers under every fault: the observers always rejoin."""

from random import Random

import pytest

from simulator.world import Scenario
from tests.simulator.fast_mode import run_schedule

pytestmark = pytest.mark.sim


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_observers_rejoin_a_single_voter(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def one_voter_scenario(rng: Random, _nodes: int) -> Scenario:
        return Scenario(1, 2, rng.choice((20, 60)))

    monkeypatch.setattr(Scenario, "draw", one_voter_scenario)
    result = run_schedule(seed, biased=False)  # drills need several voters
    assert result.broken == ""
    assert result.commits
