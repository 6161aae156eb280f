"""A disk error during any store operation is fatal."""

from pathlib import Path

import pytest

from node.config.config import load_config
from node.storage.store import DoneCallback, Job, Store, StoreEnvironment
from node.tree.znodes import Tree
from node.wire.client import Op
from node.wire.txn import HEADER
from tests.support.memory_disk import MemoryDisk


class FatalDiskError(Exception):
    """Raised where the process would have exited."""


class SynchronousWorker:
    """A worker that runs each job synchronously."""

    def start(self, job: Job, on_done: DoneCallback, *, small: bool = False) -> None:
        try:
            job()
        except OSError as error:
            on_done(error)
        else:
            on_done(None)

    def finish(self) -> None:
        raise AssertionError("nothing runs")

    def close(self) -> None:
        """Do nothing."""


def fail(_error: OSError) -> None:
    raise FatalDiskError


def raise_disk_full(*_: object) -> None:
    raise OSError(28, "No space left on device")


def open_store_with_log(folder: Path) -> Store:
    """Return a store that has logged zxids 1 and 2 after its first snapshot."""
    config = folder / "zoo.cfg"
    config.write_text(f"dataDir={folder}\nclientPort=0\n")
    disk, worker = MemoryDisk(), SynchronousWorker()
    env = StoreEnvironment(
        *(disk, disk, worker, worker, lambda _: None, fail),
        *(lambda *_: None, lambda: None, lambda: 0, lambda _: 0),
    )
    store = Store(load_config(str(config)), env)
    store.recover()
    for zxid in (1, 2):
        store.append([(zxid, HEADER.pack(1, 1, zxid, 0, Op.CREATE_SESSION) + bytes(4))])
    store.flush()
    return store


def test_failed_truncation_is_fatal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    store = open_store_with_log(tmp_path)
    monkeypatch.setattr(store.log_disk, "truncate", raise_disk_full)
    with pytest.raises(FatalDiskError):
        store.truncate(1)


def test_failed_tree_adoption_is_fatal(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    store = open_store_with_log(tmp_path)
    monkeypatch.setattr(store.log_disk, "truncate", raise_disk_full)
    with pytest.raises(FatalDiskError):
        store.adopt(Tree(), 1)


def test_failed_snapshot_write_is_fatal(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    store = open_store_with_log(tmp_path)
    monkeypatch.setattr(store.snap_disk, "write", raise_disk_full)
    with pytest.raises(FatalDiskError):
        store.save_tree(Tree(), 2)


def test_failed_sync_during_recovery_is_fatal(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    store = open_store_with_log(tmp_path)
    monkeypatch.setattr(store.log_disk, "sync", raise_disk_full)
    with pytest.raises(FatalDiskError):
        store.recover()


class DeferredWorker(SynchronousWorker):
    """A worker whose jobs wait until the test runs them."""

    def __init__(self) -> None:
        self.jobs: list[tuple[Job, DoneCallback]] = []

    def start(self, job: Job, on_done: DoneCallback, *, small: bool = False) -> None:
        self.jobs.append((job, on_done))

    def finish(self) -> None:
        while self.jobs:
            job, on_done = self.jobs.pop(0)
            SynchronousWorker().start(job, on_done)


def test_cancelled_snapshot_never_gets_its_final_name(
    tmp_path: Path,
):
    store = open_store_with_log(tmp_path)
    slow = DeferredWorker()
    store.env = store.env._replace(snapshot_worker=slow)
    store.save_tree(Tree(), 2)
    assert slow.jobs
    store.drop_snapshot()
    slow.finish()
    assert "snapshot.2" not in store.snap_disk.names()
    store.save_tree(Tree(), 2)
    slow.finish()
    assert "snapshot.2" in store.snap_disk.names()
