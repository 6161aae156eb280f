"""Simulates a power cut after every system call of the real store and files.

One server goes through every disk operation: first start, epochs, writes, snapshots, a
kill, a TRUNC, a SNAP and a purge. From every resulting image it must restart, have
everything that it acknowledged, and keep working.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from node.shell.files import Files
from node.storage.epochfiles import ACCEPTED, CURRENT
from node.storage.store import Store
from node.zxid import epoch_of, make_zxid
from tests.node.durability.histories import entry, tree_of, zxids_in
from tests.node.durability.stores import storage_on
from tests.node.durability.system_calls import (
    CallReplayer,
    Image,
    Recorder,
    record_calls,
)
from tests.support.memory_disk import MemoryDisk

EPOCH_1 = [make_zxid(1, n) for n in range(1, 20)]
EPOCH_2 = [make_zxid(2, n) for n in range(1, 20)]
DATA_DIR = "data/version-2/"
LONG_RECORD_BYTES = 700  # bytes: a record that spans sectors


class DiskState(NamedTuple):
    """The zxids and epochs stored on a server's disk."""

    zxids: tuple[int, ...] = ()
    accepted: int = 0
    current: int = 0

    def transition_states(self, other: "DiskState") -> "list[DiskState]":
        """Return the disk states allowed during the transition to `other`.

        A server that has logged an epoch's transactions may already have that epoch as
        its currentEpoch.
        """
        shared_count = sum(
            a == b for a, b in zip(self.zxids, other.zxids, strict=False)
        )
        histories = {
            state.zxids[:end]
            for state in (self, other)
            for end in range(shared_count, len(state.zxids) + 1)
        }
        return [
            DiskState(zxids, accepted, current)
            for zxids in histories
            for accepted in {self.accepted, other.accepted}
            for current in {self.current, other.current, *map(epoch_of, zxids[-1:])}
        ]


class Server:
    """A store on real files that tells the recorder what must be durable."""

    def __init__(self, folder: Path, recorder: Recorder, preallocate_bytes: int):
        self.folder = folder
        self.recorder = recorder
        self.preallocate_bytes = preallocate_bytes
        self.held = DiskState()
        self.files: Files | None = None
        self.store: Store
        self.start(self.held)

    def start(self, state: DiskState) -> None:
        """Open the store as a newly started process would."""
        self.recorder.promise((self.held, state))
        if self.files is not None:
            self.files.close()  # as a process exit does
        self.files = Files(self.folder / DATA_DIR)
        self.store = storage_on(self.files, self.folder, self.preallocate_bytes)
        recovery = self.store.recover()
        assert zxids_in(recovery) == state.zxids
        assert self.store.epochs(recovery.last_zxid) == state[1:]
        self.expect_durable(state)

    def do(self, operation: Callable[[], object], **next_state: Any) -> None:
        """Run an action, then record what the disk must hold from now on."""
        state = self.held._replace(**next_state)
        self.recorder.promise((self.held, state))
        operation()
        self.expect_durable(state)

    def expect_durable(self, state: DiskState) -> None:
        self.held = state
        self.recorder.promise((state, state))

    def write(self, *zxids: int, size: int = LONG_RECORD_BYTES) -> None:
        """Log transactions in one batch, the first of them a long one."""

        def log() -> None:
            for zxid in zxids:
                self.store.append([(zxid, entry(zxid, size))])
            self.store.flush()

        self.do(log, zxids=(*self.held.zxids, *zxids))

    def save_tree(self) -> None:
        zxids = list(self.held.zxids)
        self.do(lambda: self.store.save_tree(tree_of(zxids), zxids[-1]))


def run_every_operation(server: Server) -> None:
    """Run a server through every kind of disk operation."""
    server.do(lambda: server.store.save_epoch(ACCEPTED, 1), accepted=1)
    server.do(lambda: server.store.save_epoch(CURRENT, 1), current=1)
    server.write(*EPOCH_1[:2])
    server.write(EPOCH_1[2])
    server.save_tree()
    server.write(*EPOCH_1[3:6])
    server.save_tree()  # the next write begins a file

    unsynced_state = server.held._replace(zxids=tuple(EPOCH_1[:7]))
    server.recorder.promise((server.held, unsynced_state))
    server.store.append([(EPOCH_1[6], entry(EPOCH_1[6]))])
    with pytest.MonkeyPatch.context() as patch:  # killed between a write and its sync
        patch.setattr(server.store.log.disk, "sync", lambda _name: None)
        server.store.flush()
    server.start(unsynced_state)

    server.write(EPOCH_1[7])
    if server.recorder.system == "win32":
        return  # there a file that was deleted may come back until the next sync
    server.do(lambda: server.store.truncate(EPOCH_1[4]), zxids=tuple(EPOCH_1[:5]))
    server.write(EPOCH_1[5])
    server.do(lambda: server.store.save_epoch(ACCEPTED, 2), accepted=2)
    leader_zxids = EPOCH_1[:5] + EPOCH_2[:2]
    server.do(
        lambda: server.store.adopt(tree_of(leader_zxids), EPOCH_2[1]),
        zxids=tuple(leader_zxids),
    )
    server.do(lambda: server.store.save_epoch(CURRENT, 2), current=2)
    for zxid in EPOCH_2[2:6]:
        server.write(zxid)
        server.save_tree()
    server.write(EPOCH_2[6])
    server.do(server.store.purge)
    leader_zxids = EPOCH_1[:5] + EPOCH_2[:9]
    write_ahead_args = tree_of(leader_zxids), EPOCH_2[8]
    server.do(
        lambda: server.store.prewrite_tree(
            *write_ahead_args, lambda: None, lambda: None
        )
    )
    server.do(lambda: server.store.adopt(*write_ahead_args), zxids=tuple(leader_zxids))
    server.write(EPOCH_2[9])


class RecoveryChecker:
    """Restarts a server from a disk image, and checks that it keeps working."""

    def __init__(self, folder: Path, preallocate_bytes: int) -> None:
        self.folder = folder
        self.preallocate_bytes = preallocate_bytes
        self.found: dict[frozenset[tuple[str, bytes]], DiskState] = {}

    def start(self, image: Image) -> DiskState:
        """Return the recovered state, or raise if recovery fails."""
        key = frozenset(image.items())
        if key not in self.found:
            self.found[key] = self._start(image)
        return self.found[key]

    def _start(self, image: Image) -> DiskState:
        files = {
            name.removeprefix(DATA_DIR): data
            for name, data in image.items()
            if name.startswith(DATA_DIR) and name != DATA_DIR
        }
        store = self._open_store(files)
        recovery = store.recover()
        state = DiskState(zxids_in(recovery), *store.epochs(recovery.last_zxid))
        for epoch in (1, 2, 3):
            next_zxid = max(recovery.last_zxid, make_zxid(epoch, 0)) + 1
            store = self._open_store(files)
            store.recover()
            store.append([(next_zxid, entry(next_zxid, 1))])  # less than what is torn
            store.flush()
            restarted_store = storage_on(
                store.log_disk, self.folder, self.preallocate_bytes
            )
            assert zxids_in(restarted_store.recover()) == (*state.zxids, next_zxid)
        return state

    def _open_store(self, files: dict[str, bytes]) -> Store:
        disk = MemoryDisk()
        disk.files = {name: bytearray(data) for name, data in files.items()}
        return storage_on(disk, self.folder, self.preallocate_bytes)


def check_all_power_cuts(folder: Path, system: str, preallocate_bytes: int) -> int:
    """Check every possible power cut; return the number of distinct disk images."""
    with record_calls(folder, system) as recorder:
        run_every_operation(Server(folder, recorder, preallocate_bytes))
    replayer, checker = (
        CallReplayer(recorder),
        RecoveryChecker(folder, preallocate_bytes),
    )
    state = next_state = DiskState()
    for number, call in enumerate(recorder.calls):
        replayer.do(call)
        if call.kind == "promise":
            state, next_state = call.promise
        allowed = state.transition_states(next_state)
        for image in replayer.possible_images():
            assert checker.start(image) in allowed, (number, call, sorted(image))
    return len(checker.found)


@pytest.mark.slow
@pytest.mark.parametrize("preallocate_bytes", [0, 1024])
@pytest.mark.parametrize("system", ["linux", "darwin", "win32"])
def test_acknowledged_data_survives_a_power_cut_at_any_system_call(
    tmp_path: Path, system: str, preallocate_bytes: int
) -> None:
    assert check_all_power_cuts(tmp_path, system, preallocate_bytes) > 50
