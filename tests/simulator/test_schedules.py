"""Runs whole servers through seeded schedules of crashes and partitions.

A failure prints its seed and the one command that replays it.
"""

from collections.abc import Iterable

import pytest

from node.events.events import OldFilesRemoved, Record
from simulator.schedule import Result
from tests.simulator.fast_mode import Listener, run_schedule
from tests.simulator.parallel import parallel_map
from tests.simulator.reachable import ALWAYS_REACHED, RARELY_REACHED
from tests.simulator.replay import MIX, REPLAY_COMMAND, run_mixed
from tests.support.seeds import fresh_seeds
from tests.torture import figures

STAGE = "simulator"
# Fresh schedules in one test. Many schedules have no partition, so a smaller batch
# would fall short of the minimums in `assert_no_violations` by chance.
BATCH_SIZE = 100
SHORT_SEED_RANGES = [range(len(MIX))]


def assert_no_violations(
    results: Iterable[Result],
    *,
    has_fresh_seeds: bool = False,
    option: str = "--mixed ",
) -> None:
    """Assert that no guarantee was violated, and that the schedules did enough work."""
    results = list(results)
    for result in results:
        if result.broken:
            replay = f"{REPLAY_COMMAND} {option}--seed {result.seed}"
            pytest.fail(f"{result.broken}\nreplay: {replay}")

    count = len(results)
    partition_count = sum(r.faults.get("partition", 0) for r in results)
    assert sum(r.deaths for r in results) >= 3 * count, "void: hardly anybody died"
    assert partition_count >= count, "void: hardly a partition"
    assert sum(r.operations for r in results) >= 100 * count, "void: hardly an answer"
    assert sum(r.elections for r in results) >= 5 * count, "void: hardly an election"
    figures.count(STAGE, "schedules without a broken promise", count)
    figures.count(
        STAGE, "of them with seeds nobody had seen", count if has_fresh_seeds else 0
    )
    figures.count(STAGE, "deaths in them", sum(r.deaths for r in results))
    figures.count(STAGE, "partitions in them", partition_count)
    figures.count(STAGE, "operations answered", sum(r.operations for r in results))


@pytest.mark.slow
@pytest.mark.sim
@pytest.mark.parametrize("seeds", SHORT_SEED_RANGES, ids=str)
def test_guarantees_hold_under_random_schedules(seeds: range) -> None:
    assert_no_violations(run_mixed(seed) for seed in seeds)


@pytest.mark.sim
@pytest.mark.torture
def test_schedules_deliver_each_packet_in_each_state_where_it_is_common() -> None:
    results = list(parallel_map(run_schedule, range(10, 200)))
    assert_no_violations(results, option="")
    reached = {pair for result in results for pair in result.reached}
    assert reached - RARELY_REACHED.keys() == ALWAYS_REACHED


@pytest.mark.torture
@pytest.mark.parametrize("first", fresh_seeds(9, step=BATCH_SIZE))
def test_guarantees_hold_under_fresh_seeds(first: int) -> None:
    seeds = range(first, first + BATCH_SIZE)
    assert_no_violations(parallel_map(run_mixed, seeds), has_fresh_seeds=True)


@pytest.mark.slow
@pytest.mark.sim
def test_guarantees_hold_while_old_files_are_purged() -> None:
    purges: list[OldFilesRemoved] = []

    def on_event(record: Record) -> None:
        if isinstance(record.event, OldFilesRemoved):
            purges.append(record.event)

    listener = Listener(on_event, lambda *_: None)
    for seed in (1, 2, 4, 8):
        result = run_schedule(seed, purging=True, listener=listener)
        assert not result.broken, f"seed {seed}: {result.broken}"
    assert sum(purge.snapshots for purge in purges) > 0, "void: nothing was removed"
    assert sum(purge.logs for purge in purges) > 0, "void: no log was removed"


@pytest.mark.slow
@pytest.mark.sim
def test_cleaner_deletes_only_expired_nodes() -> None:
    cleaned_znode_count = 0
    for seed in (102, 107, 112, 115):
        result = run_schedule(seed, expiring=True)
        assert not result.broken, f"seed {seed}: {result.broken}"
        cleaned_znode_count += result.cleaned_count
    assert cleaned_znode_count > 0, "void: no container and no TTL node has ended"


@pytest.mark.sim
@pytest.mark.smoke
def test_seed_is_deterministic_with_or_without_a_listener() -> None:
    records: list[Record] = []
    seen: list[tuple[int, str, tuple[int, ...]]] = []
    listener = Listener(records.append, lambda *args: seen.append(args))

    def run_seed(seed: int) -> Result:
        return run_schedule(seed, listener=listener)

    assert run_schedule(11) == run_seed(11) == run_schedule(11)
    assert records
    assert seen


@pytest.mark.slow
@pytest.mark.sim
def test_fault_free_run_has_no_crashes_and_one_election() -> None:
    result = run_schedule(5, nodes=3, kinds=())
    assert not result.broken
    assert result.deaths == 0
    assert result.elections == 3  # each server decided once
