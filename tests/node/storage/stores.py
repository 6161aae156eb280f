"""A `Store` on an in-memory disk, whose workers and clock the test controls."""

from pathlib import Path
from typing import Any

from node.config.config import load_config
from node.storage.store import DoneCallback, Job, Store, StoreEnvironment
from node.tree.acl import OPEN_ACL_ID
from node.tree.znodes import Tree, Znode
from node.wire.client import ACL, Id, Op
from node.wire.jute import pack
from node.wire.txn import CreateTxn, TxnHeader
from tests.support.memory_disk import MemoryDisk
from tests.support.txns import pack_entry

OPEN = (ACL(31, Id("world", "anyone")),)


class ManualWorker:
    """A worker that runs a job only when the test calls `work`."""

    def __init__(self) -> None:
        self.jobs: list[tuple[Job, DoneCallback]] = []
        self.closed = False

    def start(self, job: Job, on_done: DoneCallback, *, small: bool = False) -> None:
        assert not self.jobs, "one job at a time"
        self.jobs.append((job, on_done))

    def work(self) -> None:
        """Run the next job, and call its completion callback."""
        job, on_done = self.jobs.pop()
        try:
            job()
        except OSError as error:
            on_done(error)
        else:
            on_done(None)

    def run_all_jobs(self) -> int:
        """Run jobs until none is left; return how many ran."""
        count = 0
        while self.jobs:
            self.work()
            count += 1
        return count

    def finish(self) -> None:
        if self.jobs:
            job, _ = self.jobs.pop()
            job()

    def close(self) -> None:
        self.closed = True


class StoreHarness:
    """A store with fake disks, workers and clock, and a record of its callbacks."""

    def __init__(self, folder: Path, *lines: str) -> None:
        """`lines` are extra settings for zoo.cfg."""
        config = folder / "zoo.cfg"
        text = "\n".join((f"dataDir={folder}", "clientPort=0", *lines))
        config.write_text(text + "\n")
        self.disk, self.logs = MemoryDisk(), MemoryDisk()
        self.sync_worker, self.snapshot_worker = ManualWorker(), ManualWorker()
        self.outputs: list[Any] = []  # events, batches and "settle", as they came
        self.disk_errors: list[OSError] = []
        self.random_bounds: list[int] = []
        self.draw = 0
        self.now_ms = 0
        env = StoreEnvironment(
            *(self.disk, self.logs, self.sync_worker, self.snapshot_worker),
            publish=lambda note: self.outputs.append(note.event),
            fail=self.disk_errors.append,
            logged=lambda *batch: self.outputs.append(batch),
            settle=lambda: self.outputs.append("settle"),
            now_ms=lambda: self.now_ms,
            draw=self._fake_random,
        )
        self.store = Store(load_config(str(config)), env)

    def _fake_random(self, maximum: int) -> int:
        self.random_bounds.append(maximum)
        return self.draw

    def append(self, *zxids: int) -> None:
        for zxid in zxids:
            self.store.append([(zxid, create(zxid))])

    def logged(self) -> list[int]:
        """Return the transactions that the disk holds."""
        return [zxid for zxid, _ in self.store.log.read(0)]


def create(zxid: int) -> bytes:
    """Return a transaction that creates /n<zxid>."""
    record = pack(CreateTxn(f"/n{zxid}", b"", OPEN, False, 0))
    return pack_entry(TxnHeader(5, 1, zxid, 10, Op.CREATE), record)


def wide_tree(nodes: int, size: int) -> Tree:
    """Return a tree with this many znodes of this size."""
    tree = Tree()
    for number in range(nodes):
        data = bytes([number % 256]) * size
        tree.insert(f"/w{number}", Znode(data, OPEN_ACL_ID, 0, 1))
    return tree
