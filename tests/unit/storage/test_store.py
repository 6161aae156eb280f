"""`Store`: batched syncs, epochs, background snapshots and truncation."""

from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import pytest

from node.events import SlowSync, SnapshotTaken
from node.storage.snapshot import file_chunks
from node.tree.znodes import Tree
from tests.unit.storage.stores import StoreHarness, create, wide_tree


@pytest.fixture
def bench(tmp_path: Path) -> StoreHarness:
    it = StoreHarness(tmp_path, "preAllocSize=1", "snapCount=10")
    it.store.recover()
    return it


def record_callback(it: StoreHarness, name: str) -> Callable[[], None]:
    return lambda: it.said.append(name)


# --- group commit --------------------------------------------------------------------


def test_durable_callback_runs_right_after_the_sync(bench: StoreHarness) -> None:
    bench.append(1, 2)
    bench.store.when_durable(record_callback(bench, "ack"))
    bench.store.sync()
    assert bench.said == []
    assert bench.logged() == []
    bench.syncer.work()
    assert bench.said == [(1, 2, 2), "ack", "settle"]
    assert bench.logged() == [1, 2]


def test_appends_during_a_sync_are_batched_into_the_next_one(
    bench: StoreHarness,
) -> None:
    store = bench.store
    bench.append(1)
    store.when_durable(record_callback(bench, "1"))
    store.sync()
    bench.append(2, 3)
    for name in ("2", "3"):
        store.when_durable(record_callback(bench, name))
        store.sync()
    bench.syncer.work()
    assert bench.said == [(1, 1, 1), "1", "settle"]
    assert bench.syncer.jobs == []
    store.sync()
    bench.syncer.work()
    assert bench.said[3:] == [(2, 3, 2), "2", "3", "settle"]
    store.sync()
    assert bench.syncer.jobs == [], "nobody waits"


def test_durable_callback_runs_immediately_if_nothing_is_pending(
    bench: StoreHarness,
) -> None:
    bench.store.when_durable(record_callback(bench, "nothing"))
    bench.store.sync()
    assert bench.said == ["nothing", "settle"]
    bench.append(1)
    bench.store.when_durable(record_callback(bench, "1"))
    bench.store.sync()
    assert len(bench.syncer.jobs) == 1, "the next sync is not held up"


def test_nothing_is_synced_without_a_durable_callback(bench: StoreHarness) -> None:
    bench.append(1)
    bench.store.sync()
    assert bench.syncer.jobs == []


@pytest.mark.parametrize(("took_ms", "slow"), [(1000, []), (1001, [SlowSync(1001)])])
def test_slow_sync_is_reported(
    bench: StoreHarness, took_ms: int, slow: list[SlowSync]
) -> None:
    bench.now_ms = 500
    bench.append(1)
    bench.store.when_durable(record_callback(bench, "ack"))
    bench.store.sync()
    bench.now_ms += took_ms
    bench.syncer.work()
    assert bench.said == [(1, 1, 1), *slow, "ack", "settle"]


def test_failed_sync_is_fatal_and_runs_no_callbacks(bench: StoreHarness) -> None:
    bench.append(1)
    bench.store.when_durable(record_callback(bench, "ack"))
    bench.store.sync()
    bench.logs.fail_sync = True
    bench.syncer.work()
    assert [str(error) for error in bench.failed] == ["planned"]
    assert bench.said == []


def test_flush_writes_everything_and_drops_pending_callbacks(
    bench: StoreHarness,
) -> None:
    store = bench.store
    bench.append(1)
    store.when_durable(record_callback(bench, "1"))
    store.sync()
    bench.append(2)
    store.when_durable(record_callback(bench, "2"))
    store.flush()
    assert bench.said == [(1, 1, 1), (2, 2, 1)]
    assert bench.logged() == [1, 2]
    store.flush()
    assert len(bench.said) == 2, "nothing is left to write"
    bench.append(3)
    store.when_durable(record_callback(bench, "3"))
    store.sync()
    bench.syncer.work()
    assert bench.said[2:] == [(3, 3, 1), "3", "settle"]


def test_closing_writes_what_is_left_and_ends_the_workers(bench: StoreHarness) -> None:
    bench.append(1)
    bench.store.save_tree(Tree(), 1)
    bench.store.close()
    assert bench.logged() == [1]
    assert bench.syncer.closed
    assert bench.snapper.closed
    assert bench.snapper.jobs == []


# --- recovery and epochs -----------------------------------------------------------


def test_recovery_syncs_the_newest_files_it_read(tmp_path: Path) -> None:
    it = StoreHarness(tmp_path)
    it.store.recover()
    it.append(1)
    it.store.flush()
    it.disk.write("snapshot.1", 0, b"".join(file_chunks(Tree(), 1)))
    it.logs.write("log.2", 0, it.logs.read("log.1", 0, 16))
    again = StoreHarness(tmp_path)
    again.disk.files, again.logs.files = it.disk.files, it.logs.files
    again.store.recover()
    assert set(again.disk.durable) == {"snapshot.1"}, "the newest"
    assert set(again.logs.durable) == {"log.2"}


def test_missing_epochs_come_from_the_log_and_are_kept(bench: StoreHarness) -> None:
    assert bench.store.epochs(0x500000007) == (5, 5)
    assert bench.disk.read("acceptedEpoch") == b"5"
    assert bench.disk.read("currentEpoch") == b"5"
    bench.store.save_epoch("acceptedEpoch", 8)
    assert bench.store.epochs(0x500000007) == (8, 5)


def test_pending_epoch_is_saved_before_transactions_of_a_newer_epoch(
    bench: StoreHarness,
) -> None:
    """Otherwise a crash before `currentEpoch` is saved would look like stale files."""
    bench.store.epochs(0x500000007)
    bench.append(0x500000008)
    assert "currentEpoch.tmp" not in bench.disk.durable
    bench.append(0x600000001)
    assert bench.disk.durable["currentEpoch.tmp"] == b"6"
    bench.store.save_epoch("currentEpoch", 7)
    bench.append(0x700000001)
    assert bench.disk.durable["currentEpoch.tmp"] == b"6", "7 is known already"
    bench.store.adopt(Tree(), 0x800000003)
    assert bench.disk.durable["currentEpoch.tmp"] == b"8"


def test_log_preallocation_follows_zoo_cfg(bench: StoreHarness, tmp_path: Path) -> None:
    bench.append(1)
    bench.store.flush()
    # A reserve of 1 KiB is less than the margin, so it takes several.
    assert (bench.logs.size("log.1") - 16) % 1024 == 0
    assert bench.logs.size("log.1") < 8192
    other = StoreHarness(tmp_path)
    other.store.recover()
    other.append(1)
    other.store.flush()
    assert other.logs.size("log.1") == 16 + (64 << 20)


# --- snapshots beside serving -----------------------------------------------------


def test_snapshot_is_written_in_chunks_and_renamed_when_complete(
    bench: StoreHarness,
) -> None:
    tree = wide_tree(600, 10)
    bench.append(1)
    bench.store.flush()
    bench.said.clear()
    bench.disk.write("snapshot.1.tmp", 0, b"left over" * 1000)
    bench.now_ms = 100
    bench.store.save_tree(tree, 1)
    pieces = 0
    while "snapshot.1" not in bench.disk.names():
        bench.snapper.work()
        pieces += 1
    bench.now_ms = 130
    whole = b"".join(file_chunks(tree, 1))
    assert pieces > 5
    assert bench.disk.durable["snapshot.1"] == whole
    assert "snapshot.1.tmp" not in bench.disk.names()
    assert bench.snapper.jobs == []
    assert bench.said == [SnapshotTaken(1, 0, len(whole))]


def test_snapshot_duration_is_reported(bench: StoreHarness) -> None:
    bench.now_ms = 100
    bench.store.save_tree(Tree(), 3)
    bench.now_ms = 130
    bench.snapper.work_all()
    (taken,) = bench.said
    assert (taken.zxid, taken.took_ms) == (3, 30)


def test_only_one_snapshot_is_written_at_a_time(bench: StoreHarness) -> None:
    bench.store.save_tree(Tree(), 3)
    bench.store.save_tree(Tree(), 4)
    bench.snapper.work_all()
    assert "snapshot.3" in bench.disk.names()
    assert "snapshot.4" not in bench.disk.names()
    bench.store.save_tree(Tree(), 4)
    bench.snapper.work_all()
    assert "snapshot.4" in bench.disk.names()


def test_a_snapshot_that_is_there_is_not_written_again(bench: StoreHarness) -> None:
    bench.store.save_tree(Tree(), 0)
    assert bench.snapper.jobs == []
    bench.append(1, 2)
    bench.store.flush()
    assert bench.logs.names() == ["log.1"], "and the log goes on in its file"


def test_log_rolls_after_a_snapshot(bench: StoreHarness) -> None:
    bench.append(1)
    bench.store.save_tree(Tree(), 1)
    bench.append(2)
    bench.store.flush()
    assert bench.logs.names() == ["log.1", "log.2"]


def test_cancelled_snapshot_is_not_reported(bench: StoreHarness) -> None:
    bench.store.save_tree(Tree(), 3)
    bench.store.drop_snapshot()
    assert bench.snapper.jobs == [], "the piece that was being written is waited for"
    bench.store.drop_snapshot()
    assert bench.said == []
    bench.store.save_tree(Tree(), 4)
    bench.snapper.work_all()
    assert "snapshot.4" in bench.disk.names()


# --- what a leader orders -------------------------------------------------------------


def test_truncate_reloads_the_tree_from_the_shortened_log(bench: StoreHarness) -> None:
    bench.append(1, 2, 3)
    found = bench.store.truncate(2)
    assert found is not None
    assert (found.last_zxid, found.replayed) == (2, 2)
    assert bench.logged() == [1, 2]


def test_truncate_deletes_newer_snapshots(bench: StoreHarness) -> None:
    bench.append(1, 2, 3)
    bench.store.flush()
    for zxid in (2, 3):
        bench.disk.replace(f"snapshot.{zxid}", b"".join(file_chunks(Tree(), zxid)))
    found = bench.store.truncate(2)
    assert found is not None
    assert (found.last_zxid, found.snapshot_zxid) == (2, 2)
    assert bench.disk.names() == ["snapshot.0", "snapshot.2"]


def test_truncate_cancels_a_snapshot_in_progress(bench: StoreHarness) -> None:
    bench.append(1, 2)
    bench.store.save_tree(Tree(), 1)
    bench.store.truncate(1)
    assert bench.snapper.work_all() == 0
    assert "snapshot.1" not in bench.disk.names()


def test_truncate_before_the_oldest_snapshot_is_refused(bench: StoreHarness) -> None:
    bench.append(1, 2, 3)
    bench.store.flush()
    bench.disk.replace("snapshot.2", b"".join(file_chunks(Tree(), 2)))
    bench.disk.remove("snapshot.0")
    assert bench.store.truncate(1) is None
    assert bench.logged() == [1, 2, 3]


def test_truncate_is_refused_where_the_log_has_a_gap(bench: StoreHarness) -> None:
    """A SNAP arrived at zxid 5, so the log holds only later transactions."""
    bench.store.adopt(Tree(), 5)
    bench.append(6, 7)
    bench.store.flush()
    assert bench.store.truncate(3) is None
    bench.disk.replace("snapshot.1", b"".join(file_chunks(Tree(), 1)))
    assert bench.store.truncate(3) is None
    assert bench.store.truncate(6) is not None
    assert [zxid for zxid, _ in bench.store.log.read(5)] == [6]


def test_adopting_a_tree_removes_all_older_data(bench: StoreHarness) -> None:
    bench.append(1, 2, 3)
    bench.store.flush()
    for zxid in (2, 9):
        bench.disk.replace(f"snapshot.{zxid}", b"".join(file_chunks(Tree(), zxid)))
    bench.disk.write("snapshot.5.tmp", 0, b"left over" * 300_000)
    tree = wide_tree(12, 200 << 10)
    bench.store.adopt(tree, 5)
    assert bench.disk.names() == ["snapshot.5"]
    assert bench.disk.durable["snapshot.5"] == b"".join(file_chunks(tree, 5))
    assert bench.logged() == []
    found = bench.store.recover()
    assert (found.last_zxid, found.replayed) == (5, 0)
    assert len(found.tree.nodes) == len(tree.nodes)


def test_adopting_a_tree_cancels_a_snapshot_in_progress(
    bench: StoreHarness,
) -> None:
    bench.append(7)
    bench.store.save_tree(Tree(), 7)
    bench.store.adopt(Tree(), 5)
    assert bench.snapper.work_all() == 0
    assert bench.store.recover().snapshot_zxid == 5


def test_a_large_tree_is_written_in_pieces_of_a_megabyte(
    bench: StoreHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    written: list[tuple[int, int]] = []
    write = bench.disk.write

    def watched(name: str, offset: int, data: bytes) -> None:
        written.append((offset, len(data)))
        write(name, offset, data)

    monkeypatch.setattr(bench.disk, "write", watched)
    bench.store.adopt(wide_tree(1300, 2000), 5)
    assert len(written) > 2
    assert all(1 << 20 <= size < 1600_000 for _, size in written[:-1])
    assert all(one[0] + one[1] == next_[0] for one, next_ in pairwise(written))
    assert written[0][0] == 0


def test_transactions_logged_after_a_restart_follow_the_earlier_ones(
    bench: StoreHarness, tmp_path: Path
) -> None:
    bench.append(1, 2)
    bench.store.flush()
    again = StoreHarness(tmp_path, "preAllocSize=1")
    again.disk.files, again.logs.files = bench.disk.files, bench.logs.files
    assert again.store.recover().last_zxid == 2
    again.store.append([(3, create(3))])
    again.store.flush()
    assert again.logged() == [1, 2, 3]
