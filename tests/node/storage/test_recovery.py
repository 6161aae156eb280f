"""Recovery loads the newest valid snapshot and replays the log, or names the error."""

import pytest

from node.storage.disk import StorageError
from node.storage.recovery import recover
from node.storage.snapshot import file_chunks
from node.storage.txnlog import TxnLog
from node.tree.apply import apply
from node.tree.znodes import Tree
from node.wire.client import ACL, Id, Op
from node.wire.limits import COMMIT_LOG_COUNT
from node.wire.txn import TxnHeader
from tests.node.storage.stores import create
from tests.support.java_traffic import LOG, SNAPSHOT
from tests.support.memory_disk import MemoryDisk
from tests.support.txns import pack_entry

OPEN = (ACL(31, Id("world", "anyone")),)


def snapshot_at(zxid: int) -> bytes:
    tree = Tree()
    for item in range(1, zxid + 1):
        apply(tree, create(item))
    return b"".join(file_chunks(tree, zxid))


def disk_with(snapshots: list[int], zxids: range) -> MemoryDisk:
    disk = MemoryDisk()
    for zxid in snapshots:
        disk.replace(f"snapshot.{zxid:x}", snapshot_at(zxid))
    log = TxnLog(disk, preallocate_bytes=4096)
    for zxid in zxids:
        log.append([(zxid, create(zxid))])
    batch = log.take()
    if batch is not None:
        log.write(batch)
    return disk


def test_recovering_an_empty_disk_gives_an_empty_tree() -> None:
    result = recover(MemoryDisk(), MemoryDisk())

    assert (result.last_zxid, result.snapshot_zxid, result.replayed) == (0, -1, 0)
    assert set(result.tree.nodes) == set(Tree().nodes)


def test_log_is_replayed_on_top_of_the_latest_snapshot() -> None:
    disk = disk_with([0, 5], range(1, 10))
    result = recover(disk, disk)

    assert (result.last_zxid, result.snapshot_zxid, result.replayed) == (9, 5, 4)
    assert [zxid for zxid, _ in result.recent] == [6, 7, 8, 9]
    assert "/n9" in result.tree.nodes
    assert not result.torn


def test_java_data_dir_is_recovered() -> None:
    disk = MemoryDisk()
    disk.replace("snapshot.0", snapshot_at(0))
    disk.replace("log.1", LOG + bytes(4096))
    disk.replace("snapshot.5d", SNAPSHOT)
    recovery = recover(disk, disk)

    assert recovery.snapshot_zxid == 0x5D
    assert recovery.last_zxid >= 0x5D


def test_recovery_keeps_only_the_last_500_transactions_in_memory() -> None:
    disk = disk_with([0], range(1, 700))

    assert len(recover(disk, disk).recent) == COMMIT_LOG_COUNT


def test_corrupt_snapshot_falls_back_to_the_previous_one() -> None:
    disk = disk_with([0, 5], range(1, 10))
    disk.files["snapshot.5"][40] ^= 1

    recovery = recover(disk, disk)

    assert (recovery.snapshot_zxid, recovery.replayed) == (0, 9)


def test_recovery_fails_if_every_snapshot_is_corrupt() -> None:
    disk = MemoryDisk()
    disk.replace("snapshot.5", b"ZKSN")
    with pytest.raises(StorageError, match=r"snapshot\.5"):
        recover(disk, disk)


def test_a_log_without_a_snapshot_is_refused() -> None:
    disk = disk_with([], range(1, 3))
    with pytest.raises(StorageError, match=r"log\.1: no snapshot found"):
        recover(disk, disk)


def test_record_with_a_wrong_checksum_is_refused() -> None:
    disk = disk_with([0], range(1, 5))
    disk.files["log.1"][80] ^= 1
    with pytest.raises(StorageError, match=r"log\.1: CRC check failed"):
        recover(disk, disk)


def test_torn_tail_is_dropped_and_reported() -> None:
    disk = disk_with([0], range(1, 5))
    full_log = bytes(disk.files["log.1"]).rstrip(b"\0")
    disk.replace("log.1", full_log[:-3])

    recovery = recover(disk, disk)

    assert (recovery.last_zxid, recovery.torn) == (3, True)


def test_an_empty_log_file_at_the_end_is_deleted() -> None:
    disk = disk_with([0], range(1, 5))
    disk.write("log.5", 0, b"")

    assert recover(disk, disk).last_zxid == 4
    assert "log.5" not in disk.names()


def test_snapshots_and_logs_can_be_on_separate_disks() -> None:
    disk = disk_with([0], range(1, 5))
    snapshots, logs = MemoryDisk(), MemoryDisk()
    snapshots.replace("snapshot.0", disk.read("snapshot.0"))
    logs.replace("log.1", disk.read("log.1"))

    assert recover(snapshots, logs).last_zxid == 4


def test_malformed_transaction_error_gives_its_zxid() -> None:
    disk = disk_with([0], range(1, 3))
    log = TxnLog(disk, preallocate_bytes=0)
    log.append([(3, pack_entry(TxnHeader(5, 1, 3, 10, Op.CREATE), b"?"))])
    batch = log.take()
    assert batch is not None
    log.write(batch)
    with pytest.raises(StorageError, match="log, zxid 0x3"):
        recover(disk, disk)


@pytest.mark.parametrize(("broken", "found"), [(99, True), (100, False)])
def test_recovery_tries_at_most_100_snapshots(broken: int, *, found: bool) -> None:
    disk = disk_with([0], range(1, 3))
    for zxid in range(10, 10 + broken):
        disk.replace(f"snapshot.{zxid:x}", b"ZKSN")
    if found:
        assert recover(disk, disk).snapshot_zxid == 0
    else:
        with pytest.raises(StorageError, match="not able to find valid snapshots"):
            recover(disk, disk)


def test_last_zxid_comes_from_the_snapshot_if_the_log_ends_earlier() -> None:
    disk = disk_with([0, 5], range(1, 4))
    recovery = recover(disk, disk)
    assert (recovery.last_zxid, recovery.replayed, recovery.recent) == (5, 0, [])
    assert recovery.tree.processed_zxid == 5
