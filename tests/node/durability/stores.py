"""Builds a real `Store` whose background jobs run synchronously."""

from pathlib import Path

from node.config.config import read_config
from node.storage.disk import Disk
from node.storage.store import DoneCallback, Job, Store, StoreEnvironment
from node.storage.txnlog import TxnLog

DAILY_PURGE = "autopurge.purgeInterval=24"


class SynchronousWorker:
    """A worker that runs each job synchronously."""

    def start(self, job: Job, on_done: DoneCallback, *, small: bool = False) -> None:
        job()
        on_done(None)

    def finish(self) -> None:
        pass

    def close(self) -> None:
        pass


def storage_on(disk: Disk, folder: Path, preallocate_bytes: int = 1024) -> Store:
    """Return a real `Store` on this disk."""
    config = read_config(
        "zoo.cfg", f"dataDir={folder}\npreAllocSize=1\n{DAILY_PURGE}\n"
    )

    def fail(error: OSError) -> None:
        raise error

    env = StoreEnvironment(
        snap_disk=disk,
        log_disk=disk,
        sync_worker=SynchronousWorker(),
        snapshot_worker=SynchronousWorker(),
        publish=lambda _: None,
        fail=fail,
        logged=lambda *_: None,
        settle=lambda: None,
        now_ms=lambda: 0,
        draw=lambda maximum: maximum,
    )
    store = Store(config, env)
    store.log = TxnLog(disk, preallocate_bytes)
    return store
