"""Merging several servers' logs into one history excludes uncommitted writes."""

import struct
from pathlib import Path
from zlib import adler32

import pytest

from labctl.core.clients.txn_logs import Contradiction
from node.wire.client import Op
from node.wire.txn import HEADER
from tests.torture.verdict import merged_history


def log(folder: Path, *zxids: tuple[int, int], session: int = 7) -> Path:
    """Write a log with transactions at the given (epoch, counter) zxids."""
    folder.mkdir()
    data = b"ZKLG" + bytes(12)
    for epoch, counter in zxids:
        zxid = epoch << 32 | counter
        entry = HEADER.pack(session, counter, zxid, 0, Op.SET_DATA)
        data += struct.pack(">qi", adler32(entry), len(entry)) + entry + b"B"
    (folder / "log.1").write_bytes(data + bytes(100))
    return folder


def read(*folders: Path) -> list[tuple[int, int]]:
    return [(t.zxid >> 32, t.zxid & 0xFFFFFFFF) for t in merged_history([*folders])]


def test_log_starting_after_a_snapshot_is_merged_with_an_older_log(tmp_path: Path):
    full_log = log(tmp_path / "a", (1, 1), (1, 2), (2, 1), (2, 2))
    late_log = log(tmp_path / "b", (2, 1), (2, 2), (2, 3))
    assert read(full_log, late_log) == [(1, 1), (1, 2), (2, 1), (2, 2), (2, 3)]


def test_tail_skipped_by_another_log_is_treated_as_uncommitted(tmp_path: Path):
    continued_log = log(tmp_path / "a", (1, 1), (2, 1), (2, 2))
    log_after_snapshot = log(tmp_path / "b", (1, 1), (1, 2), (2, 2))
    assert read(continued_log, log_after_snapshot) == [(1, 1), (2, 1), (2, 2)]


def test_gap_covered_by_a_snapshot_is_not_a_contradiction(tmp_path: Path):
    log_with_gap = log(tmp_path / "a", (1, 1), (1, 5))
    full_log = log(tmp_path / "b", (1, 1), (1, 2), (1, 3), (1, 4), (1, 5))
    assert len(read(log_with_gap, full_log)) == 5


def test_two_logs_that_disagree_are_found(tmp_path: Path):
    first, other = log(tmp_path / "a", (1, 1)), log(tmp_path / "b", (1, 1), session=8)
    with pytest.raises(Contradiction, match="different things at"):
        read(first, other)
