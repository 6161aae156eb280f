"""Provides `node.storage.store` with real files and blocking worker threads."""

import asyncio
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from queue import SimpleQueue
from random import Random
from typing import Protocol

from node.admin.metrics import Metrics
from node.config.config import Config
from node.effects import Note
from node.faults.faulty_files import FaultyFiles
from node.faults.node_faults import NodeFaults
from node.shell.data_folders import expects_data
from node.shell.files import Files
from node.shell.timers import monotonic_ms
from node.storage.disk import Disk
from node.storage.store import DoneCallback, Job, Store, StoreEnvironment


class StoreOwner(Protocol):
    """The node's interface to its store."""

    @property
    def metrics(self) -> Metrics:
        """The metrics that record sync times."""

    def publish(self, event_note: Note, message_id: str = "") -> object:
        """Publish an event."""

    def disk_failed(self, error: OSError) -> None:
        """Exit the process after a disk error."""

    def settle(self) -> None:
        """Send the output that waited for a sync."""

    def logged(self, first: int, last: int, txns: int) -> None:
        """Record that a batch of transactions is durable."""


def open_store(config: Config, owner: StoreOwner, faults: NodeFaults | None) -> Store:
    """Return the store in the folders of zoo.cfg, which are made when missing.

    In a lab, `faults` says which faults the disk has.
    """

    def disk(directory: str, *, force_sync: bool = True) -> Disk:
        folder = Path(directory, "version-2")
        files = Files(folder, owner.metrics.fsync_times.add, force_sync=force_sync)
        return files if faults is None else FaultyFiles(files, faults)

    def worker(name: str, its_disk: Disk) -> WorkerThread:
        if isinstance(its_disk, FaultyFiles):
            return WorkerThread(name, its_disk.awaited)
        return WorkerThread(name)

    force_sync = config.extra.get("forceSync", "yes") != "no"
    snap_disk = disk(config.data_dir)
    log_disk = disk(config.data_log_dir, force_sync=force_sync)
    env = StoreEnvironment(
        snap_disk=snap_disk,
        log_disk=log_disk,
        sync_worker=worker("SyncThread", log_disk),
        snapshot_worker=worker("SnapThread", snap_disk),
        publish=owner.publish,
        fail=owner.disk_failed,
        logged=owner.logged,
        settle=owner.settle,
        now_ms=monotonic_ms,
        draw=lambda maximum: Random().randint(0, maximum),
    )
    return Store(config, env, expects_data=expects_data(config))


class WorkerThread:
    """Runs blocking jobs in its own thread, so that the event loop never blocks.

    Even a fast disk can take seconds over one sync, and the loop must go on answering
    pings meanwhile.  It uses a plain queue rather than a pool of futures, so that a
    sync's only overhead is one message to the thread and one back.
    """

    def __init__(
        self,
        name: str,
        awaited: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> None:
        """Create the worker; its thread starts with the first job.

        `awaited` encloses every wait of the event loop for that thread.
        """
        self._name = name
        self._awaited = awaited
        self._jobs: SimpleQueue[tuple[_Task, Callable[[_Task], None]] | None] = (
            SimpleQueue()
        )
        self._worker: threading.Thread | None = None
        self._running_task: _Task | None = None
        self._last_enqueued: _Task | None = None

    def start(self, job: Job, done: DoneCallback) -> None:
        """Start a job; the event loop calls `done` when it finishes."""
        self._running_task = self._submit(job, done, self._report_unless_finished)

    def enqueue(self, job: Job, done: DoneCallback) -> None:
        """Queue an extra job in order; the event loop always calls its `done`."""
        self._last_enqueued = self._submit(job, done, _Task.report)

    def finish(self) -> None:
        """Wait for all jobs; re-raise the `start` job's error, skipping its `done`."""
        last_task, self._last_enqueued = self._last_enqueued, None
        task, self._running_task = self._running_task, None
        with self._awaited():
            for pending in filter(None, (last_task, task)):
                pending.ended.acquire()
        if task is not None and task.error is not None:
            raise task.error

    def close(self) -> None:
        """Stop the thread."""
        if self._worker is not None:
            self._jobs.put(None)
            with self._awaited():
                self._worker.join()

    def _submit(
        self, job: Job, done: DoneCallback, report: Callable[["_Task"], None]
    ) -> "_Task":
        if self._worker is None:
            loop = asyncio.get_running_loop()
            self._worker = threading.Thread(
                target=self._run_jobs, args=(loop,), name=self._name, daemon=True
            )
            self._worker.start()
        task = _Task(job, done)
        self._jobs.put((task, report))
        return task

    def _run_jobs(self, loop: asyncio.AbstractEventLoop) -> None:
        for task, report in iter(self._jobs.get, None):
            try:
                task.job()
            except OSError as error:
                task.error = error
            except BaseException as error:  # noqa: BLE001 (a callback waits for it)
                task.error = OSError(repr(error))
            task.ended.release()
            loop.call_soon_threadsafe(report, task)

    def _report_unless_finished(self, task: "_Task") -> None:
        if self._running_task is task:
            self._running_task = None
            task.done(task.error)


class _Task:
    """A job queued for the worker thread, with its outcome."""

    __slots__ = ("done", "ended", "error", "job")

    def __init__(self, job: Job, done: DoneCallback) -> None:
        self.job = job
        self.done = done
        self.error: OSError | None = None
        self.ended = threading.Lock()
        self.ended.acquire()

    def report(self) -> None:
        self.done(self.error)
