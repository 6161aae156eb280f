"""Seeded crashes and partitions with observers that connect to followers."""

from collections import Counter

import pytest

from tests.simulator.fast_mode import run_schedule

RELAYED_TYPES = ("PING", "REQUEST", "REVALIDATE")


@pytest.mark.slow
def test_guarantees_hold_with_observer_masters() -> None:
    """Runs four schedules, since a single one may have no session that moves."""
    counts: Counter[str] = Counter()
    for seed in range(4):
        result = run_schedule(seed, relaying=True)
        assert result.broken == "", f"seed {seed}"
        counts.update(result.reached)
    prefix = "observer master, observer broadcasting <- "
    assert all(counts[prefix + kind] for kind in RELAYED_TYPES)
