"""Seeded crashes and partitions with hierarchical quorums."""

from collections.abc import Iterable

import pytest

from node.members.quorum import HierarchicalMajority, Majority
from tests.simulator.fast_mode import run_schedule


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_guarantees_hold_with_hierarchical_quorums(seed: int) -> None:
    result = run_schedule(seed, grouped=True)
    assert result.broken == ""
    assert result.commits


def test_simple_majority_in_place_of_groups_is_detected(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def agrees_ignoring_groups(self: HierarchicalMajority, sids: Iterable[int]) -> bool:
        return Majority(self.voters).agrees(sids)

    monkeypatch.setattr(HierarchicalMajority, "agrees", agrees_ignoring_groups)
    violations = (run_schedule(seed, grouped=True).broken for seed in range(20))
    assert next(filter(None, violations), "") != ""
