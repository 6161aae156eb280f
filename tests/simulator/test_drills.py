"""Drills are targeted fault sequences; each finds its bug within a few seeds."""

import pytest

from simulator.bugs.plant import planted
from simulator.drills.play import DRILLS
from tests.simulator.fast_mode import run_schedule
from tests.simulator.test_bugs import found_violation

pytestmark = [pytest.mark.sim, pytest.mark.slow]

SEEDS_MAX = 10  # it ends with the first that finds it
DRILL_BY_BUG = {
    "accepted-epoch-ignored": "promised_a_newer_epoch",
    "ack-before-sync": "acked_on_slow_disks",
    "bare-epoch-hides-tail": "snapshot_beyond_the_cut",
    "dead-session-revalidated": "session_sleeps",
    "dead-session-writes": "session_sleeps",
    "epoch-before-history": "snapshot_beyond_the_cut",
    "leader-behind-follower": "ahead_of_the_leader",
    "memory-ahead-of-disk": "joins_in_flight",
    "reconnect-forgets-writes": "reconnects_while_commits_stall",
    "session-may-not-move": "session_moves",
    "session-moved-unchecked": "session_moves",
    "snapshot-outlives-trunc": "cut_below_a_snapshot",
    "stall-expires-sessions": "leader_stands_still",
    "sync-at-once": "sync_behind",
    "time-runs-back": "reads_under_a_new_leader",
}


@pytest.mark.full(
    in_system=["*leader*", "*snapshot*", "better_vote_*", "acked_on_slow_disks"]
)
@pytest.mark.parametrize("name", [drill.__name__ for drill in DRILLS])
def test_correct_servers_pass_every_targeted_fault_sequence(name: str) -> None:
    result = run_schedule(0, drill=name)
    assert not result.broken, (
        f"{result.broken}\nreplay: run_schedule(0, drill={name!r})"
    )
    assert result.operations > 0


@pytest.mark.full(
    in_system=["ack-*", "*epoch*", "session-*", "snapshot-*", "sync-*", "time-*"]
)
@pytest.mark.parametrize("bug", DRILL_BY_BUG)
def test_targeted_fault_sequence_finds_its_planted_bug(bug: str) -> None:
    with planted(bug):
        drill = DRILL_BY_BUG[bug]
        assert any(
            found_violation(run_schedule(seed, drill=drill))
            for seed in range(SEEDS_MAX)
        )
