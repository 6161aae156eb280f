"""Runs drills (scripted fault scenarios) one after another in one schedule.

A drill is a generator: it injects faults, and yields a delay in ms or a condition. Its
targets and durations are drawn from the seed. If a condition is not met in time, the
drill ends and another one begins.
"""

from collections.abc import Callable, Iterator, Mapping
from random import Random

from simulator.drills import clients, disks, histories
from simulator.drills.steps import Drill, Wait
from simulator.world import World

TIMEOUT_MS = 1500
POLL_MS = 2

DRILLS: tuple[Drill, ...] = (
    clients.session_moves,
    clients.reconnects_while_commits_stall,
    clients.leader_stands_still,
    clients.sync_behind,
    clients.session_sleeps,
    clients.reads_under_a_new_leader,
    histories.joins_in_flight,
    histories.ahead_of_the_leader,
    histories.snapshot_beyond_the_cut,
    histories.cut_below_a_snapshot,
    histories.better_vote_comes_late,
    histories.promised_a_newer_epoch,
    disks.acked_on_slow_disks,
    disks.log_torn_and_continued,
)

# The voters that these drills need; with enough, they are drawn more often.
VOTERS_BY_DRILL: Mapping[str, int] = {
    histories.snapshot_beyond_the_cut.__name__: 3,
    histories.cut_below_a_snapshot.__name__: 5,
}
_SIZE_SPECIFIC_DRILL_WEIGHT = 3


class DrillRunner:
    """Runs scripted fault scenarios in sequence until the fault period ends."""

    def __init__(self, world: World, rng: Random, only: str = "") -> None:
        """Schedule the first drill; if `only` names one, run just that one."""
        self.world = world
        self.rng = rng
        self.drills: list[Drill] = []
        for drill in DRILLS:
            voters = VOTERS_BY_DRILL.get(drill.__name__)
            if only in ("", drill.__name__) and voters in (None, len(world.voters)):
                self.drills += [drill] * (_SIZE_SPECIFIC_DRILL_WEIGHT if voters else 1)
        self.steps: Iterator[Wait] = iter(())
        world.later(rng.randint(300, 900), self._advance)

    def _advance(self) -> None:
        """Run the current drill up to its next wait, or start the next drill."""
        if self.world.faults_over:
            self._abandon_drill()
            return
        wait = next(self.steps, None)
        if wait is None:
            self.steps = self.rng.choice(self.drills)(self.world, self.rng)
            wait = self.rng.randint(20, 300)
        if isinstance(wait, int):
            self.world.later(wait, self._advance)
        else:
            self._poll(wait, self.world.now_ms + TIMEOUT_MS)

    def _poll(self, condition: Callable[[], bool], until_ms: int) -> None:
        if self.world.faults_over or self.world.now_ms > until_ms:
            self._abandon_drill()
        elif not condition():
            self.world.later(POLL_MS, self._poll, condition, until_ms)
            return
        self._advance()

    def _abandon_drill(self) -> None:
        """Abandon the current drill, and release any messages that it holds."""
        if hasattr(self.steps, "close"):
            self.steps.close()
