"""`Store`: batched syncs, epochs, background snapshots and truncation."""

from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from unittest.mock import patch

import pytest

from node.events.events import SlowSync, SnapshotTaken
from node.storage.disk import StorageError
from node.storage.snapshot import file_chunks
from node.tree.znodes import Tree
from tests.node.storage.stores import StoreHarness, create, wide_tree


@pytest.fixture
def harness(tmp_path: Path) -> StoreHarness:
    harness = StoreHarness(tmp_path, "preAllocSize=1", "snapCount=10")
    harness.store.recover()
    return harness


def record_callback(harness: StoreHarness, name: str) -> Callable[[], None]:
    return lambda: harness.outputs.append(name)


# --- group commit --------------------------------------------------------------------


def test_durable_callback_runs_right_after_the_sync(harness: StoreHarness) -> None:
    harness.append(1, 2)
    harness.store.when_durable(record_callback(harness, "ack"))
    harness.store.sync()
    assert harness.outputs == []
    assert harness.logged() == []
    harness.sync_worker.work()
    assert harness.outputs == [(1, 2, 2), "ack", "settle"]
    assert harness.logged() == [1, 2]


def test_appends_during_a_sync_are_batched_into_the_next_one(
    harness: StoreHarness,
) -> None:
    store = harness.store
    harness.append(1)
    store.when_durable(record_callback(harness, "1"))
    store.sync()
    harness.append(2, 3)
    for name in ("2", "3"):
        store.when_durable(record_callback(harness, name))
        store.sync()
    harness.sync_worker.work()
    assert harness.outputs == [(1, 1, 1), "1", "settle"]
    assert harness.sync_worker.jobs == []
    store.sync()
    harness.sync_worker.work()
    assert harness.outputs[3:] == [(2, 3, 2), "2", "3", "settle"]
    store.sync()
    assert harness.sync_worker.jobs == [], "nobody waits"


def test_durable_callback_runs_immediately_if_nothing_is_pending(
    harness: StoreHarness,
) -> None:
    harness.store.when_durable(record_callback(harness, "nothing"))
    harness.store.sync()
    assert harness.outputs == ["nothing", "settle"]
    harness.append(1)
    harness.store.when_durable(record_callback(harness, "1"))
    harness.store.sync()
    assert len(harness.sync_worker.jobs) == 1, "the next sync is not held up"


def test_store_does_not_sync_unless_a_callback_waits_for_durability(
    harness: StoreHarness,
) -> None:
    harness.append(1)
    harness.store.sync()
    assert harness.sync_worker.jobs == []


@pytest.mark.parametrize(("took_ms", "slow"), [(1000, []), (1001, [SlowSync(1001)])])
def test_slow_sync_is_reported(
    harness: StoreHarness, took_ms: int, slow: list[SlowSync]
) -> None:
    harness.now_ms = 500
    harness.append(1)
    harness.store.when_durable(record_callback(harness, "ack"))
    harness.store.sync()
    harness.now_ms += took_ms
    harness.sync_worker.work()
    assert harness.outputs == [(1, 1, 1), *slow, "ack", "settle"]


def test_failed_sync_is_fatal_and_runs_no_callbacks(harness: StoreHarness) -> None:
    harness.append(1)
    harness.store.when_durable(record_callback(harness, "ack"))
    harness.store.sync()
    harness.logs.fail_sync = True
    harness.sync_worker.work()
    assert [str(error) for error in harness.disk_errors] == ["planned"]
    assert harness.outputs == []


def test_flush_writes_everything_and_drops_pending_callbacks(
    harness: StoreHarness,
) -> None:
    store = harness.store
    harness.append(1)
    store.when_durable(record_callback(harness, "1"))
    store.sync()
    harness.append(2)
    store.when_durable(record_callback(harness, "2"))
    store.flush()
    assert harness.outputs == [(1, 1, 1), (2, 2, 1)]
    assert harness.logged() == [1, 2]
    store.flush()
    assert len(harness.outputs) == 2, "nothing is left to write"
    harness.append(3)
    store.when_durable(record_callback(harness, "3"))
    store.sync()
    harness.sync_worker.work()
    assert harness.outputs[2:] == [(3, 3, 1), "3", "settle"]


def test_closing_writes_what_is_left_and_ends_the_workers(
    harness: StoreHarness,
) -> None:
    harness.append(1)
    harness.store.save_tree(Tree(), 1)
    harness.store.close()
    assert harness.logged() == [1]
    assert harness.sync_worker.closed
    assert harness.snapshot_worker.closed
    assert harness.snapshot_worker.jobs == []


# --- recovery and epochs -----------------------------------------------------------


def test_recovery_syncs_the_newest_files_it_read(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path)
    harness.store.recover()
    harness.append(1)
    harness.store.flush()
    harness.disk.write("snapshot.1", 0, b"".join(file_chunks(Tree(), 1)))
    harness.logs.write("log.2", 0, harness.logs.read("log.1", 0, 16))
    restarted_harness = StoreHarness(tmp_path)
    restarted_harness.disk.files, restarted_harness.logs.files = (
        harness.disk.files,
        harness.logs.files,
    )
    restarted_harness.store.recover()
    assert set(restarted_harness.disk.durable) == {"snapshot.1"}, "the newest"
    assert set(restarted_harness.logs.durable) == {"log.2"}


def test_missing_epochs_are_derived_from_the_log_and_saved(
    harness: StoreHarness,
) -> None:
    assert harness.store.epochs(0x500000007) == (5, 5)
    assert harness.disk.read("acceptedEpoch") == b"5"
    assert harness.disk.read("currentEpoch") == b"5"
    harness.store.save_epoch("acceptedEpoch", 8)
    assert harness.store.epochs(0x500000007) == (8, 5)


def test_pending_epoch_is_saved_before_transactions_of_a_newer_epoch(
    harness: StoreHarness,
) -> None:
    """Without the marker, a log newer than `currentEpoch` would look like damage."""
    harness.store.epochs(0x500000007)
    harness.append(0x500000008)
    assert "currentEpoch.tmp" not in harness.disk.durable
    harness.append(0x600000001)
    assert harness.disk.durable["currentEpoch.tmp"] == b"6"
    harness.store.save_epoch("currentEpoch", 7)
    harness.append(0x700000001)
    assert harness.disk.durable["currentEpoch.tmp"] == b"6", "7 is known already"
    harness.store.adopt(Tree(), 0x800000003)
    assert harness.disk.durable["currentEpoch.tmp"] == b"8"


def test_log_preallocation_follows_zoo_cfg(
    harness: StoreHarness, tmp_path: Path
) -> None:
    harness.append(1)
    harness.store.flush()
    # A reserve of 1 KiB is less than the margin, so it takes several.
    assert (harness.logs.size("log.1") - 16) % 1024 == 0
    assert harness.logs.size("log.1") < 8192
    other = StoreHarness(tmp_path)
    other.store.recover()
    other.append(1)
    other.store.flush()
    assert other.logs.size("log.1") == 16 + (64 << 20)


# --- snapshots beside serving -----------------------------------------------------


def test_snapshot_is_written_in_chunks_and_renamed_when_complete(
    harness: StoreHarness,
) -> None:
    tree = wide_tree(600, 10)
    harness.append(1)
    harness.store.flush()
    harness.outputs.clear()
    harness.disk.write("snapshot.1.tmp", 0, b"left over" * 1000)
    harness.now_ms = 100
    harness.store.save_tree(tree, 1)
    piece_count = 0
    while "snapshot.1" not in harness.disk.names():
        harness.snapshot_worker.work()
        piece_count += 1
    harness.now_ms = 130
    encoded = b"".join(file_chunks(tree, 1))
    assert piece_count > 5
    assert harness.disk.durable["snapshot.1"] == encoded
    assert "snapshot.1.tmp" not in harness.disk.names()
    assert harness.snapshot_worker.jobs == []
    assert harness.outputs == [SnapshotTaken(1, 0, len(encoded))]


def test_snapshot_duration_is_reported(harness: StoreHarness) -> None:
    harness.now_ms = 100
    harness.store.save_tree(Tree(), 3)
    harness.now_ms = 130
    harness.snapshot_worker.run_all_jobs()
    (event,) = harness.outputs
    assert (event.zxid, event.took_ms) == (3, 30)


def test_only_one_snapshot_is_written_at_a_time(harness: StoreHarness) -> None:
    harness.store.save_tree(Tree(), 3)
    harness.store.save_tree(Tree(), 4)
    harness.snapshot_worker.run_all_jobs()
    assert "snapshot.3" in harness.disk.names()
    assert "snapshot.4" not in harness.disk.names()
    harness.store.save_tree(Tree(), 4)
    harness.snapshot_worker.run_all_jobs()
    assert "snapshot.4" in harness.disk.names()


def test_existing_snapshot_is_not_rewritten(harness: StoreHarness) -> None:
    harness.store.save_tree(Tree(), 0)
    assert harness.snapshot_worker.jobs == []
    harness.append(1, 2)
    harness.store.flush()
    assert harness.logs.names() == ["log.1"], "and the log goes on in its file"


def test_log_rolls_after_a_snapshot(harness: StoreHarness) -> None:
    harness.append(1)
    harness.store.save_tree(Tree(), 1)
    harness.append(2)
    harness.store.flush()
    assert harness.logs.names() == ["log.1", "log.2"]


def test_cancelled_snapshot_is_not_reported(harness: StoreHarness) -> None:
    harness.store.save_tree(Tree(), 3)
    harness.store.drop_snapshot()
    assert harness.snapshot_worker.jobs == [], (
        "the piece that was being written is waited for"
    )
    harness.store.drop_snapshot()
    assert harness.outputs == []
    harness.store.save_tree(Tree(), 4)
    harness.snapshot_worker.run_all_jobs()
    assert "snapshot.4" in harness.disk.names()


# --- what a leader orders -------------------------------------------------------------


def test_truncate_reloads_the_tree_from_the_shortened_log(
    harness: StoreHarness,
) -> None:
    harness.append(1, 2, 3)
    result = harness.store.truncate(2)
    assert result is not None
    assert (result.last_zxid, result.replayed) == (2, 2)
    assert harness.logged() == [1, 2]


def test_truncate_deletes_newer_snapshots(harness: StoreHarness) -> None:
    harness.append(1, 2, 3)
    harness.store.flush()
    for zxid in (2, 3):
        harness.disk.replace(f"snapshot.{zxid}", b"".join(file_chunks(Tree(), zxid)))
    result = harness.store.truncate(2)
    assert result is not None
    assert (result.last_zxid, result.snapshot_zxid) == (2, 2)
    assert harness.disk.names() == ["snapshot.0", "snapshot.2"]


def test_truncate_cancels_a_snapshot_in_progress(harness: StoreHarness) -> None:
    harness.append(1, 2)
    harness.store.save_tree(Tree(), 1)
    harness.store.truncate(1)
    assert harness.snapshot_worker.run_all_jobs() == 0
    assert "snapshot.1" not in harness.disk.names()


def test_truncate_before_the_oldest_snapshot_is_refused(harness: StoreHarness) -> None:
    harness.append(1, 2, 3)
    harness.store.flush()
    harness.disk.replace("snapshot.2", b"".join(file_chunks(Tree(), 2)))
    harness.disk.remove("snapshot.0")
    assert harness.store.truncate(1) is None
    assert harness.logged() == [1, 2, 3]


def test_truncate_is_refused_where_the_log_has_a_gap(harness: StoreHarness) -> None:
    """A SNAP arrived at zxid 5, so the log holds only later transactions."""
    harness.store.adopt(Tree(), 5)
    harness.append(6, 7)
    harness.store.flush()
    assert harness.store.truncate(3) is None
    harness.disk.replace("snapshot.1", b"".join(file_chunks(Tree(), 1)))
    assert harness.store.truncate(3) is None
    assert harness.store.truncate(6) is not None
    assert [zxid for zxid, _ in harness.store.log.read(5)] == [6]


def test_adopting_a_tree_removes_all_older_data(harness: StoreHarness) -> None:
    harness.append(1, 2, 3)
    harness.store.flush()
    for zxid in (2, 9):
        harness.disk.replace(f"snapshot.{zxid}", b"".join(file_chunks(Tree(), zxid)))
    harness.disk.write("snapshot.5.tmp", 0, b"left over" * 300_000)
    tree = wide_tree(12, 200 << 10)
    harness.store.adopt(tree, 5)
    assert harness.disk.names() == ["snapshot.5"]
    assert harness.disk.durable["snapshot.5"] == b"".join(file_chunks(tree, 5))
    assert harness.logged() == []
    recovery = harness.store.recover()
    assert (recovery.last_zxid, recovery.replayed) == (5, 0)
    assert len(recovery.tree.nodes) == len(tree.nodes)


def test_adopting_a_tree_cancels_a_snapshot_in_progress(
    harness: StoreHarness,
) -> None:
    harness.append(7)
    harness.store.save_tree(Tree(), 7)
    harness.store.adopt(Tree(), 5)
    assert harness.snapshot_worker.run_all_jobs() == 0
    assert harness.store.recover().snapshot_zxid == 5


def test_a_large_tree_is_written_in_pieces_of_a_megabyte(
    harness: StoreHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    writes: list[tuple[int, int]] = []
    write = harness.disk.write

    def recording_write(name: str, offset: int, data: bytes) -> None:
        writes.append((offset, len(data)))
        write(name, offset, data)

    monkeypatch.setattr(harness.disk, "write", recording_write)
    harness.store.adopt(wide_tree(1300, 2000), 5)
    assert len(writes) > 2
    assert all(1 << 20 <= size < 1600_000 for _, size in writes[:-1])
    assert all(
        item[0] + item[1] == next_item[0] for item, next_item in pairwise(writes)
    )
    assert writes[0][0] == 0


def test_transactions_logged_after_a_restart_follow_the_earlier_ones(
    harness: StoreHarness, tmp_path: Path
) -> None:
    harness.append(1, 2)
    harness.store.flush()
    restarted_harness = StoreHarness(tmp_path, "preAllocSize=1")
    restarted_harness.disk.files, restarted_harness.logs.files = (
        harness.disk.files,
        harness.logs.files,
    )
    assert restarted_harness.store.recover().last_zxid == 2
    restarted_harness.store.append([(3, create(3))])
    restarted_harness.store.flush()
    assert restarted_harness.logged() == [1, 2, 3]


def test_a_log_that_cannot_be_read_is_not_truncated(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path)
    harness.store.recover()
    harness.append(1, 2, 3)
    harness.store.flush()
    with patch.object(harness.store.log, "read", side_effect=StorageError("damaged")):
        assert harness.store.truncate(2) is None
    assert harness.logged() == [1, 2, 3]
