"""Simulates a power cut during and between all disk operations.

The real `Store` runs on a disk that records every intermediate state. Recovery from
each state must give one of the allowed histories.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from node.storage.disk import StorageError
from node.storage.epochfiles import read_epoch, save_epoch
from node.storage.recovery import recover
from node.storage.snapshot import snapshot_names
from node.storage.store import Store
from node.zxid import make_zxid
from tests.node.durability.histories import (
    EMPTY_SNAPSHOT,
    RecoveryOutcome,
    entry,
    recover_image,
    snapshot_of,
    tree_of,
    write_log,
)
from tests.node.durability.power import DiskImage, PowerCutDisk
from tests.node.durability.stores import storage_on

EPOCH_1 = [make_zxid(1, n) for n in range(1, 10)]
EPOCH_2 = [make_zxid(2, n) for n in range(1, 10)]
EPOCH_3 = [make_zxid(3, n) for n in range(1, 10)]


def power_cut_outcomes(
    disk: PowerCutDisk,
    folder: Path,
    operation: Callable[[Store], None],
    *,
    minimum: int = 4,
) -> list[tuple[str, DiskImage, RecoveryOutcome]]:
    """Run an action; return the recovery outcome of every possible power cut."""
    storage = storage_on(disk, folder)
    operation(storage)
    storage.close()
    images = [*disk.images, ("at the end", dict(disk.files))]
    assert len(images) >= minimum, "nothing was written: this test shows nothing"
    return [(cut_point, image, recover_image(image)) for cut_point, image in images]


def prefixes(zxids: list[int], minimum: int) -> list[tuple[int, ...]]:
    return [tuple(zxids[:end]) for end in range(minimum, len(zxids) + 1)]


def test_power_cut_during_a_batch_leaves_a_prefix_of_it(
    tmp_path: Path,
) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    write_log(disk, EPOCH_1[:3])
    disk.images.clear()

    def log_three_more(storage: Store) -> None:
        for zxid in EPOCH_1[3:6]:
            storage.append([(zxid, entry(zxid, 700))])
        storage.log.roll()
        storage.append([(EPOCH_1[6], entry(EPOCH_1[6]))])
        storage.flush()

    for cut_point, _, result in power_cut_outcomes(disk, tmp_path, log_three_more):
        assert result.zxids in prefixes(EPOCH_1[:7], 3), cut_point


def test_flushed_transactions_are_durable(tmp_path: Path) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    storage = storage_on(disk, tmp_path)
    for count, zxid in enumerate(EPOCH_1, 1):
        storage.append([(zxid, entry(zxid))])
        storage.flush()
        assert recover_image(disk.durable).zxids == tuple(EPOCH_1[:count])
    storage.close()


@pytest.mark.parametrize("keep", range(1, 9))
def test_power_cut_during_truncate_keeps_the_retained_prefix(
    tmp_path: Path, keep: int
) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    for index in (0, 3, 6):
        write_log(disk, EPOCH_1[index : index + 3])
    disk.replace(f"snapshot.{EPOCH_1[7]:x}", snapshot_of(EPOCH_1[:8]))
    if keep >= 4:
        disk.replace(f"snapshot.{EPOCH_1[3]:x}", snapshot_of(EPOCH_1[:4]))
    disk.images.clear()

    results = power_cut_outcomes(
        disk, tmp_path, lambda storage: storage.truncate(EPOCH_1[keep - 1]) and None
    )

    for cut_point, _, result in results:
        assert result.zxids in prefixes(EPOCH_1, keep), cut_point
    assert results[-1][2].zxids == tuple(EPOCH_1[:keep])


def test_truncating_below_a_snapshot_from_the_leader_is_crash_safe(
    tmp_path: Path,
) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    write_log(disk, EPOCH_1[:3])
    disk.replace(
        f"snapshot.{EPOCH_1[7]:x}", snapshot_of(EPOCH_1[:8])
    )  # it came with SNAP
    write_log(disk, EPOCH_1[8:])
    disk.images.clear()
    image = dict(disk.files)

    results = power_cut_outcomes(
        disk, tmp_path, lambda storage: storage.truncate(EPOCH_1[1]) and None
    )

    for cut_point, _, result in results:
        assert result.zxids in [*prefixes(EPOCH_1, 8), *prefixes(EPOCH_1[:3], 2)], (
            cut_point
        )
    assert results[-1][2].zxids == tuple(EPOCH_1[:2])

    disk = PowerCutDisk(image)
    storage = storage_on(disk, tmp_path)
    assert storage.truncate(EPOCH_1[4]) is None, "its log has no such transaction"
    storage.close()
    assert disk.files == image


def disk_with_uncommitted_tail(*, purged: bool) -> PowerCutDisk:
    """Return a disk with epoch 1 and an uncommitted tail of epoch 2."""
    disk = PowerCutDisk({f"snapshot.{EPOCH_1[2]:x}": snapshot_of(EPOCH_1[:3])})
    if not purged:
        disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
        write_log(disk, EPOCH_1[:3])
    write_log(disk, EPOCH_1[3:6])
    write_log(disk, EPOCH_2[:2])
    disk.replace(f"snapshot.{EPOCH_2[1]:x}", snapshot_of(EPOCH_1[:6] + EPOCH_2[:2]))
    if purged:  # autopurge kept only what the newest snapshot needs
        disk.remove(f"log.{EPOCH_1[3]:x}")
        disk.remove(f"snapshot.{EPOCH_1[2]:x}")
    write_log(disk, EPOCH_2[2:4])
    disk.images.clear()
    return disk


@pytest.mark.parametrize("purged", [False, True])
@pytest.mark.parametrize(
    "leader_zxids",
    [
        EPOCH_1[:3],
        EPOCH_1[:5],
        EPOCH_1[:6] + EPOCH_2[:1],
        EPOCH_1[:6] + EPOCH_2[:3],
        EPOCH_1[:5] + EPOCH_3[:2],
        EPOCH_1[:6] + EPOCH_3,
    ],
    ids=["far-back", "back", "inside", "near", "other-epoch", "ahead"],
)
def test_power_cut_during_snapshot_install_leaves_the_old_or_new_history(
    tmp_path: Path, leader_zxids: list[int], purged: bool
) -> None:
    """A mix of old and new history would be a state that no server ever had."""
    old = EPOCH_1[:6] + EPOCH_2[:4]
    disk = disk_with_uncommitted_tail(purged=purged)

    results = power_cut_outcomes(
        disk,
        tmp_path,
        lambda storage: storage.adopt(tree_of(leader_zxids), leader_zxids[-1]),
    )

    for cut_point, image, result in results:
        allowed = [*prefixes(old, 3), tuple(leader_zxids)]
        assert result.zxids in allowed, (cut_point, sorted(image), result)
    assert results[-1][2].zxids == tuple(leader_zxids)


@pytest.mark.parametrize("purged", [False, True])
def test_logging_after_installing_a_leader_snapshot_is_crash_safe(
    tmp_path: Path, purged: bool
) -> None:
    leader_log = EPOCH_1[:6] + EPOCH_2[:1]
    disk = disk_with_uncommitted_tail(purged=purged)

    def adopt_and_log(storage: Store) -> None:
        storage.adopt(tree_of(leader_log), leader_log[-1])
        disk.images.clear()
        for zxid in EPOCH_3[:3]:
            storage.append([(zxid, entry(zxid))])
        storage.flush()

    for cut_point, _, result in power_cut_outcomes(disk, tmp_path, adopt_and_log):
        assert result.zxids in prefixes(leader_log + EPOCH_3[:3], len(leader_log)), (
            cut_point
        )


def test_power_cut_during_a_snapshot_loses_nothing(tmp_path: Path) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    write_log(disk, EPOCH_1)
    disk.images.clear()

    def save(storage: Store) -> None:
        storage.save_tree(tree_of(EPOCH_1), EPOCH_1[-1])

    results = power_cut_outcomes(disk, tmp_path, save)

    assert {result.zxids for _, _, result in results} == {tuple(EPOCH_1)}
    assert f"snapshot.{EPOCH_1[-1]:x}" in disk.files


def test_power_cut_during_the_first_start_leaves_an_empty_tree(tmp_path: Path) -> None:
    results = power_cut_outcomes(
        PowerCutDisk(), tmp_path, lambda storage: storage.recover() and None
    )

    assert {result for _, _, result in results} == {RecoveryOutcome(())}


def test_power_cut_leaves_the_old_or_the_new_epoch(tmp_path: Path) -> None:
    disk = PowerCutDisk()
    save_epoch(disk, "currentEpoch", 7)
    disk.images.clear()
    storage = storage_on(disk, tmp_path)
    storage.save_epoch("currentEpoch", 2_147_483_647)
    storage.close()

    seen = {read_epoch(PowerCutDisk(image), "currentEpoch") for _, image in disk.images}

    assert len(disk.images) >= 6
    assert seen == {7, 2_147_483_647}


# --- what no crash leaves, but a bad disk may -----------------------------------


def corruptions(data: bytes) -> list[bytes]:
    """Return the file truncated at every length, and with each bit flipped."""
    images = [data[:length] for length in range(len(data))]
    for bit in range(8 * len(data)):
        corrupted = bytearray(data)
        corrupted[bit // 8] ^= 1 << bit % 8
        images.append(bytes(corrupted))
    return images


@pytest.mark.slow
def test_corrupt_snapshot_falls_back_to_an_older_one_or_is_rejected() -> None:
    newest, older = snapshot_of(EPOCH_1[:6]), snapshot_of(EPOCH_1[:2])
    disk = PowerCutDisk({f"snapshot.{EPOCH_1[1]:x}": older})
    write_log(disk, EPOCH_1[2:6])
    write_log(disk, EPOCH_1[6:])
    name = f"snapshot.{EPOCH_1[5]:x}"
    files = {name: newest, f"log.{EPOCH_1[6]:x}": disk.files[f"log.{EPOCH_1[6]:x}"]}
    older_layouts = newest[:-21], newest[:-54]  # without last zxid, without digest
    for data in corruptions(newest)[::3]:
        assert recover_image({**disk.files, name: data}).zxids == tuple(EPOCH_1)
        if data in older_layouts:
            continue
        result = recover_image({**files, name: data})
        assert name in result.refused, "half a snapshot must not pass for a whole one"


def test_older_snapshot_followed_by_a_log_gap_is_rejected() -> None:
    disk = PowerCutDisk({f"snapshot.{EPOCH_1[1]:x}": snapshot_of(EPOCH_1[:2])})
    write_log(disk, EPOCH_1[5:])  # earlier transactions arrived in a SNAP
    name = f"snapshot.{EPOCH_1[4]:x}"

    assert recover_image({**disk.files, name: snapshot_of(EPOCH_1[:5])}).zxids == tuple(
        EPOCH_1
    )
    result = recover_image({**disk.files, name: b"decayed"})

    assert f"log.{EPOCH_1[5]:x}" in result.refused


def test_corrupt_epoch_file_parses_or_raises_an_error_naming_the_file() -> None:
    for data in corruptions(b"4294967295"):
        disk = PowerCutDisk({"acceptedEpoch": data})
        try:
            epoch = read_epoch(disk, "acceptedEpoch")
        except StorageError as error:
            assert "acceptedEpoch" in str(error)
        else:
            assert epoch is not None
            assert b"%d" % epoch == data.rstrip(b"\r\n").lstrip(b"0") or epoch == 0


def test_power_cut_during_recovery_loses_nothing() -> None:
    """Recovery writes too: it deletes an empty log left by an earlier crash."""
    disk = PowerCutDisk(
        {"snapshot.0": EMPTY_SNAPSHOT, f"log.{EPOCH_1[3]:x}": bytes(10)}
    )
    write_log(disk, EPOCH_1[:3])
    disk.images.clear()

    recover(disk, disk)

    assert f"log.{EPOCH_1[3]:x}" not in disk.files
    assert disk.images
    for cut_point, image in disk.images:
        assert recover_image(image).zxids == tuple(EPOCH_1[:3]), cut_point


def test_power_cut_during_purge_keeps_every_snapshot_recoverable(
    tmp_path: Path,
) -> None:
    """Older snapshots stay recoverable even if the newer ones are corrupt."""
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    for end in range(1, 7):
        write_log(disk, EPOCH_1[end - 1 : end])
        disk.replace(f"snapshot.{EPOCH_1[end - 1]:x}", snapshot_of(EPOCH_1[:end]))
    write_log(disk, EPOCH_1[6:8])
    disk.images.clear()

    results = power_cut_outcomes(disk, tmp_path, Store.purge, minimum=14)
    for cut_point, image, result in results:
        assert result.zxids == tuple(EPOCH_1[:8]), cut_point
        remaining = dict(image)
        for name in snapshot_names(list(image))[:-1]:
            del remaining[name]
            assert recover_image(remaining).zxids == tuple(EPOCH_1[:8]), (
                cut_point,
                name,
            )
    names = sorted(results[-1][1])
    assert names == sorted(
        [f"snapshot.{zxid:x}" for zxid in EPOCH_1[3:6]]
        + [f"log.{zxid:x}" for zxid in (*EPOCH_1[3:6], EPOCH_1[6])]
    )


def test_interrupted_purge_completes_on_the_next_run(tmp_path: Path) -> None:
    disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT})
    for end in range(1, 7):
        write_log(disk, EPOCH_1[end - 1 : end])
        disk.replace(f"snapshot.{EPOCH_1[end - 1]:x}", snapshot_of(EPOCH_1[:end]))
    disk.images.clear()
    results = power_cut_outcomes(disk, tmp_path, Store.purge, minimum=14)
    final_states = set()
    for cut_point, image, _ in results:
        restarted = PowerCutDisk(image)
        storage = storage_on(restarted, tmp_path)
        assert storage.recover().last_zxid == EPOCH_1[5], cut_point
        storage.purge()
        final_states.add(tuple(restarted.names()))
    assert final_states == {tuple(sorted(results[-1][1]))}
