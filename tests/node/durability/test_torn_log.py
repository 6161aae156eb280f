"""Runs the real recovery on every kind of torn log tail.

Each log has synced records and an interrupted last write. Recovery must return a prefix
that includes every synced record, or fail and name the file.
"""

from collections.abc import Iterator

import pytest

from node.storage.txnlog import HEADER
from tests.node.durability.histories import (
    EMPTY_SNAPSHOT,
    recover_image,
    write_log,
)
from tests.node.durability.power import (
    DiskImage,
    PowerCutDisk,
    sector_offsets,
    subsets,
    with_sectors_kept,
)

SYNCED_ZXIDS = [1, 2, 3]


def log_of(first: int, appended_zxids: list[int], size: int) -> tuple[bytes, bytes]:
    """Return a log before and after the last write; `first` shifts its sectors."""
    disk = PowerCutDisk()
    write_log(disk, SYNCED_ZXIDS[:1], first)
    synced_log = disk.files["log.1"] + records(SYNCED_ZXIDS[1:], 20)
    return synced_log, synced_log + records(appended_zxids, size)


def records(zxids: list[int], size: int) -> bytes:
    disk = PowerCutDisk()
    write_log(disk, zxids, size)
    return disk.files[f"log.{zxids[0]:x}"][len(HEADER) :]


def check_images(kind: str, images: Iterator[bytes], appended_zxids: list[int]) -> None:
    """Check the recovery of every image, and count the images."""
    allowed = [
        tuple(appended_zxids[:end])
        for end in range(len(SYNCED_ZXIDS), len(appended_zxids) + 1)
    ]
    count = refused_count = 0
    for data in images:
        count += 1
        result = recover_image({"snapshot.0": EMPTY_SNAPSHOT, "log.1": data})
        if result.refused:
            refused_count += 1
            assert "log.1" in result.refused
        else:
            assert result.zxids in allowed, (kind, count, result)
        if count % 16 == 0 and not result.refused:
            assert_accepts_writes(
                {"snapshot.0": EMPTY_SNAPSHOT, "log.1": data}, result.zxids
            )
    assert refused_count < count, "who always refuses keeps nothing"


def assert_accepts_writes(image: DiskImage, zxids: tuple[int, ...]) -> None:
    """Assert that a write made after recovery survives another recovery."""
    disk = PowerCutDisk(image)
    recover_image(image)
    write_log(disk, [zxids[-1] + 1])
    assert recover_image(disk.files).zxids == (*zxids, zxids[-1] + 1)


@pytest.mark.system
def test_recovery_handles_a_log_truncated_at_any_length() -> None:
    for size in (20, 700, 3000):
        synced_log, full_log = log_of(20, [4], size)
        check_images(
            "lengths",
            (full_log[:n] for n in range(len(synced_log), len(full_log))),
            [1, 2, 3, 4],
        )


def test_recovery_handles_any_truncation_followed_by_zero_padding() -> None:
    synced_log, full_log = log_of(20, [4, 5], 300)
    cut_lengths = range(len(synced_log), len(full_log))
    check_images(
        "lengths",
        (full_log[:n].ljust(8192, b"\0") for n in cut_lengths),
        [1, 2, 3, 4, 5],
    )


@pytest.mark.slow
@pytest.mark.parametrize("size", [0, 20, 31, 500])
def test_recovery_handles_any_flipped_bit_in_the_last_record(size: int) -> None:
    synced_log, full_log = log_of(20, [4], size)

    def logs_with_flipped_bit() -> Iterator[bytes]:
        for bit in range(8 * len(synced_log), 8 * len(full_log)):
            data = bytearray(full_log.ljust(4096, b"\0"))
            data[bit // 8] ^= 1 << bit % 8
            yield bytes(data)

    check_images("bits", logs_with_flipped_bit(), [1, 2, 3, 4])


@pytest.mark.system(in_quick=["extra0-3600-0"])
@pytest.mark.parametrize("first", range(0, 512, 23))
@pytest.mark.parametrize(("extra", "size"), [([4], 3600), ([4, 5, 6, 7], 850)])
def test_recovery_handles_any_subset_of_the_last_eight_sectors(
    first: int, extra: list[int], size: int
) -> None:
    synced_log, full_log = log_of(first, extra, size)
    old = synced_log.ljust(len(full_log), b"\0")
    flags = [True] * (len(sector_offsets(full_log)) - 8)
    assert len(flags) * 512 <= len(synced_log) + 512, "the last write has eight sectors"
    images = (with_sectors_kept(old, full_log, flags + subset) for subset in subsets(8))
    check_images("sectors", images, [*SYNCED_ZXIDS, *extra])


def test_recovery_handles_trailing_zeros_or_garbage() -> None:
    _synced_log, full_log = log_of(20, [4], 40)
    stale_record = records([2], 20)

    def images() -> Iterator[bytes]:
        for size in range(1, 100):
            yield full_log + bytes(size)
            yield full_log + b"\xff" * size
            yield full_log + b"B" * size
            yield full_log + bytes(size) + stale_record
            yield full_log + stale_record[:size]
        yield full_log + stale_record

    check_images("behind", images(), [1, 2, 3, 4])
    result = recover_image(
        {"snapshot.0": EMPTY_SNAPSHOT, "log.1": full_log + stale_record}
    )
    assert "log.1" in result.refused, "an old record behind a newer one is no history"


@pytest.mark.system
def test_corruption_before_the_last_record_is_rejected() -> None:
    _synced_log, full_log = log_of(20, [4], 40)
    later_disk = PowerCutDisk({"snapshot.0": EMPTY_SNAPSHOT, "log.1": full_log})
    write_log(later_disk, [5, 6])
    lost_count = 0
    for bit in range(8 * len(HEADER), 8 * len(full_log)):
        data = bytearray(full_log)
        data[bit // 8] ^= 1 << bit % 8
        result = recover_image({**later_disk.files, "log.1": bytes(data)})
        lost_count += not result.refused
    assert lost_count == 0, "a hole in the middle of history must be refused"
