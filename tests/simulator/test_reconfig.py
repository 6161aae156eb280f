"""Seeded reconfigurations under crashes, power cuts and partitions."""

from collections.abc import Iterable

import pytest

from node.quorum import JointMajority
from tests.simulator.fast_mode import run_schedule
from tests.support.seeds import fresh_seeds


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(10), *fresh_seeds(100)])
def test_guarantees_hold_during_reconfiguration(seed: int) -> None:
    result = run_schedule(seed, reconfiguring=True)
    assert result.broken == ""
    assert result.commits


@pytest.mark.slow
@pytest.mark.parametrize("config_index", [0, 1], ids=["the old one", "the new one"])
def test_counting_only_one_config_during_reconfig_is_detected(
    config_index: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    def agrees_in_one_config(self: JointMajority, sids: Iterable[int]) -> bool:
        return self.majorities[config_index].agrees(frozenset(sids))

    monkeypatch.setattr(JointMajority, "agrees", agrees_in_one_config)
    violations = (run_schedule(seed, reconfiguring=True).broken for seed in range(200))
    assert next(filter(None, violations), "") != ""
