"""The storage of one server: group commit, epochs, snapshots and recovery.

The server appends to memory; one `fdatasync` at a time runs in a worker and
serves everything that was appended before it began.  Whatever arrives meanwhile
shares the next one.  A failed write or sync ends the process: after it nobody
knows what is on the disk, and only recovery can tell (Rebello et al., USENIX ATC
2020).

The disks and the workers are parameters: files and threads in `node.shell`,
sectors that a power cut may lose and virtual time in the simulator.
"""

from collections.abc import Callable, Generator, Iterator, Sequence
from functools import partial
from typing import NamedTuple, Protocol

from node.config.config import Config
from node.effects import Note, note
from node.events.events import SlowSync, SnapshotTaken
from node.storage.disk import Disk, StorageError
from node.storage.epochfiles import (
    CURRENT,
    PENDING_EPOCH_FILE,
    recover_epochs,
    save_epoch,
)
from node.storage.purge import Autopurge
from node.storage.recovery import Recovery, recover
from node.storage.snapshot import (
    PREFIX,
    TEMP_SUFFIX,
    file_chunks,
    snapshot_names,
    snapshots_newer_than,
    temporary_names,
    zxid_in,
)
from node.storage.snapshot_trigger import SnapshotTrigger
from node.storage.txnlog import PREALLOCATE_BYTES, LogBatch, TxnLog, log_names
from node.tree.znodes import Tree
from node.zxid import EPOCH_MAX, epoch_of

SLOW_SYNC_MS = 1000  # fsync.warningthresholdms
WRITE_CHUNK_BYTES = 1 << 20  # of a snapshot that is written at once

Job = Callable[[], None]
DoneCallback = Callable[[OSError | None], None]


def run_now(job: Job, done: DoneCallback) -> None:
    """Run a job without a worker, and pass its outcome to `done`."""
    try:
        job()
    except OSError as error:
        done(error)
    else:
        done(None)


class Worker(Protocol):
    """Runs blocking jobs in the background, one after another."""

    def start(self, job: Job, done: DoneCallback) -> None:
        """Start a job; `done` gets the outcome, possibly before this returns."""

    def enqueue(self, job: Job, done: DoneCallback) -> None:
        """Queue an extra job in order; its `done` always gets the outcome."""

    def finish(self) -> None:
        """Wait for all jobs; re-raise the `start` job's error, skipping its `done`."""

    def close(self) -> None:
        """Stop running jobs."""


class StoreEnvironment(NamedTuple):
    """The dependencies of a store: disks, workers, clock and randomness."""

    snap_disk: Disk
    log_disk: Disk
    sync_worker: Worker
    snapshot_worker: Worker
    publish: Callable[[Note], object]
    fail: Callable[[OSError], None]  # exit the process
    logged: Callable[[int, int, int], None]  # a batch: first, last, how many
    settle: Callable[[], None]  # send what waited for the sync
    now_ms: Callable[[], int]
    draw: Callable[[int], int]  # a random integer from 0 up to its argument


class Store:
    """The log, the snapshots and the epoch files of one server."""

    def __init__(
        self, config: Config, env: StoreEnvironment, *, expects_data: bool = False
    ) -> None:
        """Create the store; call `recover` before any other method.

        With `expects_data`, an empty disk means lost data, not a new server.
        """
        self.env = env
        self.expects_data = expects_data
        self.snap_disk = env.snap_disk
        self.log_disk = env.log_disk
        preallocate_kb = config.number(
            "preAllocSize", PREALLOCATE_BYTES >> 10, minimum=0
        )
        self.log = TxnLog(self.log_disk, preallocate_kb << 10)
        self.slow_sync_ms = config.number("fsync.warningthresholdms", SLOW_SYNC_MS)
        self.trusts_log = config.flag("snapshot.trust.empty")
        self._trigger = SnapshotTrigger(config, env.draw)
        disks = self.snap_disk, self.log_disk
        self._autopurge = Autopurge(config, *disks, env.publish)
        self.synced_zxid = -1  # the last that the latest `sync` has made durable
        self._syncing_batch: LogBatch | None = None
        self._waiting_callbacks: list[Job] = []
        self._queued_job_count = 0  # of `run_before_next_write`
        self._pending_snapshot_jobs: Iterator[Job] | None = None
        self._temp_name = ""  # the file that it is written to
        self._on_tree_written: Job | None = None
        self._prewritten_zxid = -1  # of the tree that `prewrite_tree` has written
        self._standalone = not config.servers
        self._epoch = EPOCH_MAX  # the newest epoch that the epoch files cover

    def recover(self) -> Recovery:
        """Recover the tree from disk; write `snapshot.0` on a new disk.

        The newest files are synced first: a killed process may have left writes only in
        the page cache, and our vote will advertise everything that we read.
        """
        for disk, names in (
            (self.snap_disk, snapshot_names(self.snap_disk.names())[:1]),
            (self.log_disk, log_names(self.log_disk.names())[-1:]),
        ):
            for name in names:
                self._run_or_fail(partial(disk.sync, name))
        for name in temporary_names(self.snap_disk.names()):
            self._run_or_fail(partial(self.snap_disk.remove, name))
        recovery = recover(self.snap_disk, self.log_disk, trust_log=self.trusts_log)
        self._purge_at_start(recovery.snapshot_zxid)
        if recovery.snapshot_zxid < 0:
            if self.expects_data and not recovery.replayed:
                # No snapshot.0: the next start must find the disk empty, too.
                return recovery._replace(lost=True)
            data = b"".join(file_chunks(Tree(), 0))
            self.snap_disk.replace(f"{PREFIX}0", data)
        return recovery

    def _purge_at_start(self, snapshot_zxid: int) -> None:
        """Purge before anything is written, so that a full disk gets room again.

        Recovery has already found the snapshots newer than `snapshot_zxid` unreadable,
        so they do not count toward the number of snapshots to keep.
        """
        now_ms = self.env.now_ms()
        if snapshot_zxid >= 0 and self._autopurge.due(now_ms):
            unreadable = snapshots_newer_than(self.snap_disk.names(), snapshot_zxid)
            for job in self._autopurge.jobs(now_ms, unreadable):
                self._run_or_fail(job)

    def epochs(self, last_zxid: int) -> tuple[int, int]:
        """Return (acceptedEpoch, currentEpoch), consistent with what was recovered."""
        disk = self.snap_disk
        alone = self._standalone
        accepted, self._epoch = recover_epochs(disk, last_zxid, is_standalone=alone)
        return accepted, self._epoch

    def save_epoch(self, name: str, epoch: int) -> None:
        """Replace an epoch file, durably, before anything else happens."""
        self._run_or_fail(partial(save_epoch, self.snap_disk, name, epoch))
        if name == CURRENT:
            self._epoch = epoch

    def _mark_new_epoch(self, zxid: int) -> None:
        """Persist a marker before logging transactions newer than `currentEpoch`."""
        if (epoch := epoch_of(zxid)) > self._epoch:
            self._run_or_fail(
                partial(save_epoch, self.snap_disk, PENDING_EPOCH_FILE, epoch)
            )
            self._epoch = epoch

    # --- group commit -----------------------------------------------------------

    def append(self, txns: Sequence[tuple[int, bytes]]) -> None:
        """Queue transactions (zxid and entry); durable after the next sync."""
        self._mark_new_epoch(txns[-1][0])
        self.log.append(txns)
        self._trigger.txns += len(txns)

    def when_durable(self, callback: Job) -> None:
        """Call `callback` once everything appended so far is on disk."""
        self._waiting_callbacks.append(callback)

    def run_before_next_write(self, job: Job, done: DoneCallback) -> None:
        """Run a job in the log's worker, before anything appended later is durable.

        No snapshot starts until the job ends, as it could persist a later transaction.
        """
        self._queued_job_count += 1
        self.env.sync_worker.enqueue(job, partial(self._queued_job_done, done))

    def _queued_job_done(self, done: DoneCallback, error: OSError | None) -> None:
        self._queued_job_count -= 1
        done(error)

    def sync(self) -> None:
        """Start a sync for the waiting callbacks, unless one is already running."""
        if self._syncing_batch is not None or not self._waiting_callbacks:
            return
        callbacks, self._waiting_callbacks = self._waiting_callbacks, []
        batch = self.log.take()
        if batch is None:
            self._run_callbacks(callbacks)
            return
        self._syncing_batch = batch
        done = partial(self._on_log_synced, batch, callbacks, self.env.now_ms())
        self.env.sync_worker.start(partial(self.log.write, batch), done)

    def _on_log_synced(
        self,
        batch: LogBatch,
        callbacks: list[Job],
        started_ms: int,
        error: OSError | None,
    ) -> None:
        self._syncing_batch = None  # `log.write` has ended with an fsync, on its thread
        if error is not None:
            self.env.fail(error)
            return
        self.synced_zxid = batch.last
        took_ms = self.env.now_ms() - started_ms
        self.env.logged(batch.first, batch.last, batch.txns)
        if took_ms > self.slow_sync_ms:
            self.env.publish(note(SlowSync(took_ms)))
        self._run_callbacks(callbacks)

    def _run_callbacks(self, callbacks: list[Job]) -> None:
        for callback in callbacks:
            callback()
        self.env.settle()

    def flush(self) -> None:
        """Make everything appended durable now, and drop the waiting callbacks.

        Call it only when a role ends or during recovery, when no peer or client is
        still waiting for an acknowledgement.
        """
        self._waiting_callbacks = []
        running, self._syncing_batch = self._syncing_batch, None
        if running is not None or self._queued_job_count:
            self._run_or_fail(self.env.sync_worker.finish)
        if running is not None:
            self.env.logged(running.first, running.last, running.txns)
        batch = self.log.take()
        if batch is not None:
            self._run_or_fail(partial(self.log.write, batch))
            self.env.logged(batch.first, batch.last, batch.txns)

    # --- the tree ---------------------------------------------------------------

    def truncate(self, zxid: int) -> Recovery | None:
        """Truncate the log and reload the tree; None if that is impossible.

        It is impossible if every snapshot is newer than `zxid`, or if the log lacks
        some transactions between the snapshot and `zxid` because they arrived in a
        SNAP.
        """
        self.flush()
        self._stop_purge()
        if not self._can_restore(zxid):
            return None
        self.drop_snapshot()
        self._run_or_fail(partial(self._discard_after, zxid))
        return recover(self.snap_disk, self.log_disk)

    def _can_restore(self, zxid: int) -> bool:
        """Return whether a snapshot plus the log can restore exactly this zxid."""
        names = snapshot_names(self.snap_disk.names())
        snapshot_zxids = [
            at for at in (zxid_in(name) or 0 for name in names) if at <= zxid
        ]
        if not snapshot_zxids:
            return False
        try:
            logged = [at for at, _ in self.log.read(snapshot_zxids[0], zxid)]
        except StorageError:
            return False
        return [snapshot_zxids[0], *logged][-1] == zxid

    def _discard_after(self, zxid: int) -> None:
        """Truncate the log, then delete newer snapshots, the newest first.

        In the reverse order, a crash in between could leave an older snapshot and a log
        whose beginning was purged: a state that never existed.
        """
        self.log.truncate(zxid)
        for name in snapshots_newer_than(self.snap_disk.names(), zxid):
            self.snap_disk.remove(name)

    def adopt(self, tree: Tree, zxid: int) -> None:
        """Replace everything on disk with a tree that a leader sent.

        Older snapshots and the log do not lead up to it: if they stayed, recovery or a
        TRUNC could mistake them for its history.  A tree that was written ahead is just
        renamed.
        """
        self.flush()
        self._mark_new_epoch(zxid)
        written = self._temp_name if self._prewritten_zxid == zxid else ""
        if written:
            self._temp_name = ""
        self.drop_snapshot()
        if written:
            name = f"{PREFIX}{zxid:x}"
            self._run_or_fail(partial(self.snap_disk.rename, written, name))
        else:
            self._run_or_fail(partial(self._write_tree, tree, zxid))
        self._run_or_fail(partial(self._remove_all_except, zxid))

    def prewrite_tree(self, tree: Tree, zxid: int, on_progress: Job, done: Job) -> None:
        """Write a tree that a leader sent in the background; then call `done`.

        It takes seconds if the tree is large, and votes and timers must keep running.
        `on_progress` is called for every piece.  The old files stay until `adopt`.
        """
        self.drop_snapshot()
        self._pending_snapshot_jobs = self._prewrite_jobs(tree, zxid, on_progress, done)
        self._run_next_job(None)

    def _prewrite_jobs(
        self, tree: Tree, zxid: int, on_progress: Job, done: Job
    ) -> Iterator[Job]:
        for job in self._file_write_jobs(
            f"{PREFIX}{zxid:x}{TEMP_SUFFIX}", file_chunks(tree, zxid)
        ):
            on_progress()
            yield job
        self._prewritten_zxid = zxid
        self._on_tree_written = done

    def _write_tree(self, tree: Tree, zxid: int) -> None:
        """Write a snapshot synchronously, streaming it in chunks."""
        disk = self.snap_disk
        name = f"{PREFIX}{zxid:x}"
        temporary = f"{name}{TEMP_SUFFIX}"
        if disk.size(temporary):
            disk.remove(temporary)
        offset = 0
        piece = bytearray()
        for chunk in file_chunks(tree, zxid):
            piece += chunk
            if len(piece) >= WRITE_CHUNK_BYTES:
                disk.write(temporary, offset, bytes(piece))
                offset += len(piece)
                piece.clear()
        disk.write(temporary, offset, bytes(piece))
        disk.sync(temporary)
        disk.rename(temporary, name)

    def _remove_all_except(self, zxid: int) -> None:
        """Delete all but one snapshot, in order: newer ones, the log, older ones."""
        self._discard_after(zxid)
        self.log.truncate(-1)
        for name in snapshot_names(self.snap_disk.names())[1:]:
            self.snap_disk.remove(name)

    def snapshot_due(self) -> bool:
        """Return whether enough was logged since the last snapshot."""
        return self._trigger.due(self.log.written) and not self._queued_job_count

    def save_tree(self, tree: Tree, zxid: int) -> None:
        """Write a snapshot in the background, unless one is being written.

        `zxid` is the last transaction that the tree holds for certain.
        """
        self._trigger.restart(self.log.written, len(tree.nodes))
        self._stop_purge()
        if self._pending_snapshot_jobs is not None:
            return  # "Too busy to snap, skipping"
        name = f"{PREFIX}{zxid:x}"
        if self.snap_disk.size(name):
            return
        self.log.roll()
        self._pending_snapshot_jobs = self._snapshot_jobs(
            name, zxid, file_chunks(tree, zxid)
        )
        self._run_next_job(None)

    def _snapshot_jobs(
        self, name: str, zxid: int, chunks: Iterator[bytes]
    ) -> Iterator[Job]:
        """Yield a snapshot's write jobs; clients are served between them."""
        started_ms = self.env.now_ms()
        length = yield from self._file_write_jobs(f"{name}{TEMP_SUFFIX}", chunks)
        yield partial(self.snap_disk.rename, f"{name}{TEMP_SUFFIX}", name)
        self._temp_name = ""
        took_ms = self.env.now_ms() - started_ms
        self.env.publish(note(SnapshotTaken(zxid, took_ms, length)))

    def _file_write_jobs(
        self, name: str, chunks: Iterator[bytes]
    ) -> Generator[Job, None, int]:
        """Yield the jobs that write a whole file durably; return its length."""
        disk = self.snap_disk
        offset = 0
        self._temp_name = name
        yield partial(disk.remove, name)
        for chunk in chunks:
            yield partial(disk.write, name, offset, chunk)
            offset += len(chunk)
        yield partial(disk.sync, name)
        return offset

    def _run_next_job(self, error: OSError | None) -> None:
        if error is not None:
            self.env.fail(error)
            return
        job = (
            next(self._pending_snapshot_jobs, None)
            if self._pending_snapshot_jobs is not None
            else None
        )
        if job is not None:
            self.env.snapshot_worker.start(job, self._run_next_job)
            return
        self._pending_snapshot_jobs = None
        done, self._on_tree_written = self._on_tree_written, None
        if done is not None:
            done()

    def drop_snapshot(self) -> None:
        """Abandon a snapshot in progress: its tree is about to be replaced.

        Also call it before applying uncommitted transactions.  Otherwise they could
        enter a snapshot named after an older zxid, and reappear after a TRUNC removed
        them.
        """
        self._prewritten_zxid = -1
        self._on_tree_written = None
        self._autopurge.running = False
        if self._pending_snapshot_jobs is not None:
            self._pending_snapshot_jobs = None
            self._run_or_fail(self.env.snapshot_worker.finish)
        if self._temp_name:
            self._run_or_fail(partial(self.snap_disk.remove, self._temp_name))
            self._temp_name = ""

    def purge(self) -> None:
        """Start removing old files, if a purge is due and nothing is being written."""
        free = self._pending_snapshot_jobs is None and not self._temp_name
        if free and self._autopurge.due(now_ms := self.env.now_ms()):
            self._pending_snapshot_jobs = self._autopurge.jobs(now_ms)
            self._run_next_job(None)

    def _stop_purge(self) -> None:
        """Stop purging once the current file has been removed."""
        if self._autopurge.running:
            self.drop_snapshot()

    def close(self) -> None:
        """Write any pending data, and stop the workers."""
        self.flush()
        self.drop_snapshot()
        self.env.sync_worker.close()
        self.env.snapshot_worker.close()

    def _run_or_fail(self, job: Job) -> None:
        try:
            job()
        except OSError as error:
            self.env.fail(error)
