"""Purging keeps every file needed to recover from the oldest kept snapshot."""

from pathlib import Path

import pytest

from node.config.config import read_config
from node.events.events import OldFilesRemoved, SnapshotTaken
from node.settings import config_warnings
from node.storage.purge import Autopurge, PurgePlan, plan_purge
from node.storage.snapshot import file_chunks, looks_complete
from node.storage.txnlog import TxnLog
from node.tree.znodes import Tree
from tests.node.storage.stores import StoreHarness, create, wide_tree
from tests.support.memory_disk import MemoryDisk

NAMES = [
    *(f"snapshot.{zxid:x}" for zxid in (0, 10, 20, 30, 40)),
    *(f"log.{zxid:x}" for zxid in (1, 11, 18, 25, 41)),
    "currentEpoch",
]
VALID_SNAPSHOT = b"".join(file_chunks(Tree(), 0))
HOUR_MS = 3_600_000
DAILY_PURGE = "autopurge.purgeInterval=24"


def test_purge_removes_old_snapshots_and_the_logs_before_them() -> None:
    # 20, 30 and 40 stay; the log that begins at 18 holds 21 and on.
    old = PurgePlan(["snapshot.0", "snapshot.a"], ["log.1", "log.b"], 20)
    assert plan_purge(NAMES, 3) == old


def test_at_least_three_snapshots_are_kept() -> None:
    assert plan_purge(NAMES, 1) == plan_purge(NAMES, 3)


def test_nothing_is_purged_without_a_valid_snapshot() -> None:
    assert plan_purge(["log.1", "log.9"], 3) == ([], [], -1)
    assert plan_purge(NAMES, 3, [name for name in NAMES if "snap" in name]) == (
        [],
        [],
        -1,
    )


def test_sole_log_file_is_never_purged() -> None:
    assert plan_purge(["snapshot.5", "log.1"], 3) == ([], [], 5)


def test_retain_count_above_three_is_honoured() -> None:
    assert plan_purge(NAMES, 4) == (["snapshot.0"], [], 10)


def test_earlier_log_is_purged_if_a_log_starts_at_the_oldest_kept_snapshot() -> None:
    names = ["snapshot.14", "log.1", "log.14", "log.15"]
    assert plan_purge(names, 3) == ([], ["log.1"], 20)


def test_keeping_snapshot_zero_keeps_every_log() -> None:
    names = ["snapshot.0", "snapshot.a", "log.1", "log.b"]
    assert plan_purge(names, 3) == ([], [], 0)


def test_a_broken_snapshot_does_not_count_among_those_that_are_kept() -> None:
    assert plan_purge(NAMES, 3, {"snapshot.28"}) == (["snapshot.0"], [], 10)
    assert plan_purge(NAMES, 3, {"snapshot.0"}) == plan_purge(NAMES, 3), (
        "it is older: it goes"
    )


def test_snapshots_are_ordered_numerically_by_zxid() -> None:
    names = [f"snapshot.{zxid:x}" for zxid in (9, 16, 255, 256, 4096)]
    assert plan_purge(names, 3).snapshots == ["snapshot.9", "snapshot.10"]


@pytest.mark.parametrize(
    ("name", "data", "is_complete"),
    [
        ("snapshot.5", VALID_SNAPSHOT, True),
        ("snapshot.5", VALID_SNAPSHOT[:-1], False),
        ("snapshot.5", VALID_SNAPSHOT[:20], False),
        ("snapshot.5", b"", False),
        ("snapshot.5.gz", b"\x1f\x8b and so on, without our end", True),
        ("snapshot.5.snappy", b"", False),
    ],
)
def test_snapshot_is_complete_if_it_has_its_end_marker(
    name: str, data: bytes, is_complete: bool
) -> None:
    disk = MemoryDisk()
    disk.replace(name, data)
    assert looks_complete(disk, name) is is_complete


def test_concurrently_deleted_snapshot_is_not_complete() -> None:
    class VanishingFileDisk(MemoryDisk):
        def size(self, name: str) -> int:
            return 1000

    assert not looks_complete(VanishingFileDisk(), "snapshot.5")


def add_snapshots_and_logs(harness: StoreHarness) -> None:
    """Give a store five snapshots, with log files between them."""
    for zxid in range(1, 6):
        harness.disk.replace(f"snapshot.{zxid:x}", VALID_SNAPSHOT)
        log = TxnLog(harness.logs, 0)
        log.append([(zxid, create(zxid))])
        batch = log.take()
        assert batch is not None
        log.write(batch)


SNAPSHOTS_KEPT = ["snapshot.3", "snapshot.4", "snapshot.5"]
LOGS_KEPT = ["log.3", "log.4", "log.5"]


def test_purge_runs_at_startup_and_after_every_interval(
    tmp_path: Path,
) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    harness.store.purge()
    assert harness.snapshot_worker.run_all_jobs() == 5, "one look, and four files"
    assert harness.disk.names() == SNAPSHOTS_KEPT
    assert harness.logs.names() == LOGS_KEPT
    assert harness.outputs == [OldFilesRemoved(2, 2, 3)]

    add_snapshots_and_logs(harness)
    harness.now_ms = 24 * HOUR_MS - 1
    harness.store.purge()
    assert harness.snapshot_worker.run_all_jobs() == 0, "not yet"
    harness.now_ms += 1
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == SNAPSHOTS_KEPT
    assert harness.outputs[1:] == [OldFilesRemoved(2, 2, 3)]


@pytest.mark.parametrize(
    "line", ["", "autopurge.purgeInterval=0", "autopurge.purgeInterval=-1"]
)
def test_without_an_interval_nothing_is_ever_purged(tmp_path: Path, line: str) -> None:
    harness = StoreHarness(tmp_path, line)
    add_snapshots_and_logs(harness)
    harness.now_ms = 1000 * HOUR_MS
    harness.store.purge()
    assert harness.snapshot_worker.jobs == []


def test_more_snapshots_are_kept_if_zoo_cfg_says_so(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE, "autopurge.snapRetainCount=4")
    add_snapshots_and_logs(harness)
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == ["snapshot.2", *SNAPSHOTS_KEPT]
    assert harness.logs.names() == ["log.2", *LOGS_KEPT]


def test_purge_waits_while_a_snapshot_is_written(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    harness.store.save_tree(wide_tree(3, 10), 9)
    harness.snapshot_worker.work()
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert len(harness.disk.names()) == 6, "the snapshot, and nothing less"
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == ["snapshot.4", "snapshot.5", "snapshot.9"]
    assert [type(event) for event in harness.outputs] == [
        SnapshotTaken,
        OldFilesRemoved,
    ]


def test_purge_waits_until_a_received_snapshot_is_adopted(
    tmp_path: Path,
) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    tree, callbacks = wide_tree(3, 10), []
    harness.store.prewrite_tree(tree, 9, lambda: None, lambda: callbacks.append(9))
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert callbacks == [9]
    harness.store.purge()
    assert harness.snapshot_worker.jobs == [], "its tree has no name yet"
    harness.store.adopt(tree, 9)
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == ["snapshot.9"]
    assert harness.outputs == [OldFilesRemoved(0, 0, 9)]


def test_snapshot_interrupts_a_purge_which_resumes_later(
    tmp_path: Path,
) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    harness.store.purge()
    harness.snapshot_worker.work()
    harness.store.save_tree(wide_tree(3, 10), 9)
    assert harness.disk.names()[0] == "snapshot.2", "the file at hand was removed"
    harness.snapshot_worker.run_all_jobs()
    assert harness.outputs == [SnapshotTaken(9, 0, harness.disk.size("snapshot.9"))]
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == ["snapshot.4", "snapshot.5", "snapshot.9"]
    assert harness.logs.names() == ["log.4", "log.5"]
    assert harness.outputs[1:] == [OldFilesRemoved(2, 3, 4)]


def test_truncation_stops_a_running_purge(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    harness.disk.replace("snapshot.0", VALID_SNAPSHOT)
    add_snapshots_and_logs(harness)
    harness.store.purge()
    harness.snapshot_worker.work()
    recovery = harness.store.truncate(4)
    assert recovery is not None
    assert recovery.last_zxid == 4
    assert harness.snapshot_worker.jobs == []
    assert harness.disk.names() == [
        "snapshot.1",
        "snapshot.2",
        "snapshot.3",
        "snapshot.4",
    ]
    harness.store.purge()
    harness.snapshot_worker.run_all_jobs()
    assert harness.disk.names() == ["snapshot.2", "snapshot.3", "snapshot.4"]


def test_failed_purge_is_fatal(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    harness.store.purge()

    def fail(_: str) -> None:
        raise OSError(30, "Read-only file system")

    harness.disk.remove = fail  # type: ignore[method-assign,assignment]
    harness.snapshot_worker.run_all_jobs()
    assert [error.errno for error in harness.disk_errors] == [30]
    assert harness.snapshot_worker.jobs == []


def test_retain_count_below_three_produces_a_warning(tmp_path: Path) -> None:
    lines = f"dataDir={tmp_path}\nclientPort=1\nautopurge.snapRetainCount="
    config = read_config("zoo.cfg", lines + "2\n")
    text = "zoo.cfg:3: Invalid autopurge.snapRetainCount: 2. Defaulting to 3"
    assert config_warnings(config) == (text,)
    assert config_warnings(read_config("zoo.cfg", lines + "3\n")) == ()


@pytest.mark.parametrize(
    ("interval", "ms"),
    [
        ("2", 7_200_000),
        ("250ms", 250),
        ("45s", 45_000),
        ("30m", 1_800_000),
        ("24H", 86_400_000),
        ("2d", 172_800_000),
    ],
)
def test_the_interval_is_in_hours_or_has_a_unit(tmp_path: Path, interval, ms) -> None:
    text = f"dataDir={tmp_path}\nclientPort=1\nautopurge.purgeInterval={interval}\n"
    config, disk = read_config("zoo.cfg", text), MemoryDisk()
    purge = Autopurge(config, disk, disk, lambda _: None)
    for job in purge.jobs(5):
        job()
    assert not purge.due(5 + ms - 1)
    assert purge.due(5 + ms)


def test_recovery_purges_before_anything_is_written(tmp_path: Path) -> None:
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    assert harness.store.recover().last_zxid == 5
    assert (harness.disk.names(), harness.logs.names()) == (SNAPSHOTS_KEPT, LOGS_KEPT)
    assert harness.outputs == [OldFilesRemoved(2, 2, 3)]


def test_the_purge_at_start_keeps_the_snapshot_that_recovery_used(tmp_path: Path):
    harness = StoreHarness(tmp_path, DAILY_PURGE)
    add_snapshots_and_logs(harness)
    for name in SNAPSHOTS_KEPT:
        harness.disk.write(name, 40, b"damaged")
    assert harness.store.recover().snapshot_zxid == 2
    assert harness.store.recover().last_zxid == 5
    assert harness.disk.names() == ["snapshot.1", "snapshot.2", *SNAPSHOTS_KEPT]
