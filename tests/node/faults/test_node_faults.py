"""Disk and clock faults, and the power cut that loses unsynced data."""

import asyncio
import errno
import json
import threading
from pathlib import Path
from typing import Any

import pytest

from node.events.fault_events import NodeFaultCleared, NodeFaultSet
from node.faults.commands import CommandRefused
from node.faults.faulty_files import FaultyFiles
from node.faults.node_faults import NodeFaults
from node.shell.files import Files
from node.storage.txnlog import TxnLog
from node.wire.txn import HEADER
from tests.support import virtual_loop as leaping


def no_faults() -> NodeFaults:
    return NodeFaults(lambda _note: None)


def set_fault(faults: NodeFaults, **fields: Any) -> list[dict[str, Any]]:
    return faults.handle(json.dumps([{"id": "f1", **fields}]).encode())


def entry(zxid: int) -> bytes:
    return HEADER.pack(1, 1, zxid, 0, -1) + b"\0\0\0\0"


def logged(
    folder: Path, faults: NodeFaults, zxids: range
) -> tuple[TxnLog, FaultyFiles]:
    disk = FaultyFiles(Files(folder), faults)
    log = TxnLog(disk, 1 << 16)
    for zxid in zxids:
        log.append([(zxid, entry(zxid))])
    batch = log.take()
    assert batch is not None
    log.write(batch)
    return log, disk


def write_unsynced(log: TxnLog, disk: FaultyFiles, zxids: range) -> None:
    """Write a batch whose sync never completes."""

    class PowerLossError(Exception):
        pass

    def sync(_name: str) -> None:
        raise PowerLossError

    for zxid in zxids:
        log.append([(zxid, entry(zxid))])
    batch = log.take()
    assert batch is not None
    disk.sync = sync  # type: ignore[method-assign, assignment]
    with pytest.raises(PowerLossError):
        log.write(batch)


def read(folder: Path) -> tuple[list[int], bool]:
    log = TxnLog(FaultyFiles(Files(folder), no_faults()))
    return [zxid for zxid, _ in log.read(0)], log.torn


def test_power_cut_loses_only_unsynced_transactions(tmp_path: Path) -> None:
    log, disk = logged(tmp_path, no_faults(), range(1, 4))
    size = disk.size("log.1")
    write_unsynced(log, disk, range(4, 6))
    power_loss_result = disk.lose_power(torn=False)
    assert (power_loss_result.txns, power_loss_result.torn) == (2, False)
    assert disk.size("log.1") == size
    assert read(tmp_path) == ([1, 2, 3], False)


def test_power_cut_removes_a_file_that_was_never_synced(tmp_path: Path) -> None:
    disk = FaultyFiles(Files(tmp_path), no_faults())
    disk.write("snapshot.5.tmp", 0, b"half a tree")
    disk.lose_power(torn=False)
    assert disk.names() == []


@pytest.mark.parametrize("extra", [range(4, 6), range(0)])
def test_torn_log_tail_is_detected_and_dropped(tmp_path: Path, extra: range) -> None:
    log, disk = logged(tmp_path, no_faults(), range(1, 4))
    if extra:
        write_unsynced(log, disk, extra)
    assert disk.lose_power(torn=True).torn
    assert read(tmp_path) == ([1, 2, 3], True)


def test_full_disk_fault_raises_enospc_until_cleared(tmp_path: Path) -> None:
    faults = no_faults()
    log, _ = logged(tmp_path, faults, range(1, 2))
    set_fault(faults, action="full")
    log.append([(2, entry(2))])
    batch = log.take()
    assert batch is not None
    with pytest.raises(OSError, match="No space left") as failed:
        log.write(batch)
    assert failed.value.errno == errno.ENOSPC
    faults.clear()
    log.write(batch)
    assert read(tmp_path)[0] == [1, 2]


def test_node_faults_accumulate_and_are_listed_until_cleared() -> None:
    notes: list[Any] = []
    faults = NodeFaults(lambda note: notes.append(note.event))
    set_fault(faults, action="clock", ms=-5000)
    listing = set_fault(faults, id="f2", action="clock", ms=2000)
    assert faults.clock_offset_ms == -3000
    assert [(fault["id"], fault["kind"], fault["left_ms"]) for fault in listing] == [
        ("f1", "clock", None),
        ("f2", "clock", None),
    ]
    faults.handle(b'{"clear": "f1"}')
    assert faults.clock_offset_ms == 2000
    assert notes == [
        NodeFaultSet("f1", "clock", -5000, 0),
        NodeFaultSet("f2", "clock", 2000, 0),
        NodeFaultCleared("f1", "clock", "asked"),
    ]


def test_node_fault_expires_after_its_duration() -> None:
    async def live() -> None:
        notes: list[Any] = []
        faults = NodeFaults(lambda note: notes.append(note.event))
        listing = set_fault(faults, action="fsync-delay", ms=800, for_ms=40)
        assert listing[0]["left_ms"] == 40
        await asyncio.sleep(0.039)
        assert faults.fsync_delay_ms == 800
        await asyncio.sleep(0.002)
        assert (faults.fsync_delay_ms, faults.list_active()) == (0, [])
        assert notes[1:] == [NodeFaultCleared("f1", "fsync-delay", "time-up")]

    leaping.run(live())


@pytest.mark.parametrize(
    "order",
    [
        {"action": "fire"},
        {"action": ["full"]},
        {"action": "full", "ms": 5},
        {"action": "fsync-delay"},
        {"action": "fsync-delay", "ms": -5},
        {"action": "clock", "ms": True},
        {"action": "full", "for_ms": 10**12},
        {"action": "full", "id": "*"},
        {"action": "full", "colour": "red"},
    ],
)
def test_batch_with_an_invalid_fault_is_rejected_entirely(
    order: dict[str, Any],
) -> None:
    faults = no_faults()
    valid_fault = {"id": "f9", "action": "full"}
    with pytest.raises(CommandRefused):
        faults.handle(json.dumps([valid_fault, {"id": "f1", **order}]).encode())
    assert (faults.list_active(), faults.full) == ([], False)


def test_sync_in_progress_ends_when_its_delay_is_cleared(tmp_path: Path) -> None:
    faults = no_faults()
    disk = FaultyFiles(Files(tmp_path), faults)
    disk.write("file", 0, b"x")
    set_fault(faults, action="fsync-delay", ms=600_000)
    syncing = threading.Thread(target=disk.sync, args=("file",), daemon=True)
    syncing.start()
    syncing.join(0.05)
    assert syncing.is_alive()
    faults.clear("f1")
    syncing.join()  # the suite's timeout ends a sync that sleeps on
