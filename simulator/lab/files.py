"""A simulated server's files; they are real, so people and tools can read them.

Only a sync is simulated.  It takes virtual time, and no file stays open.
"""

import errno
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random
from typing import NamedTuple

from node.faults.faulty_files import FaultyFiles
from node.faults.node_faults import NodeFaults
from node.storage.store import DoneCallback, Job, run_now
from simulator.lab.loop import Loop
from simulator.scheduler import US_PER_S

FSYNC_RANGE_US = (500, 1500)


class RealFiles:
    """Remembers that the real disk was full."""

    failure: OSError | None = None

    @contextmanager
    def _noting_failure(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            if error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG):
                self.failure = error
            raise


class OutputFile(RealFiles):
    """Text to append to a file, buffered until the simulation pauses."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.unsaved_texts: list[str] = []

    def write(self, text: str) -> None:
        """Buffer text until `save`."""
        self.unsaved_texts.append(text)

    def flush(self) -> None:
        """Do nothing: the file is not read while the simulation runs."""

    def save(self) -> None:
        """Append the buffered text to the file."""
        if self.unsaved_texts:
            with self._noting_failure(), self.path.open("ab") as file:
                file.write("".join(self.unsaved_texts).encode())
            self.unsaved_texts.clear()


class SimFolder(RealFiles):
    """A folder as a `node.storage.disk.Disk` that never waits for the real disk."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def names(self) -> list[str]:
        """Return the names of all files, sorted."""
        return sorted(path.name for path in self.directory.iterdir())

    def read(self, name: str, offset: int = 0, length: int = -1) -> bytes:
        """Return `length` bytes from `offset`, or all of them if it is -1."""
        with (self.directory / name).open("rb") as file:
            file.seek(offset)
            return file.read(length)

    def size(self, name: str) -> int:
        """Return a file's length; 0 if there is none."""
        path = self.directory / name
        return path.stat().st_size if path.exists() else 0

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write into a file, which is made or extended as needed."""
        path = self.directory / name
        mode = "r+b" if path.exists() else "wb"
        with self._noting_failure(), path.open(mode) as file:
            file.seek(offset)
            file.write(data)

    def sync(self, name: str) -> None:
        """Do nothing: `Disk` tracks which data a power cut would lose."""

    def replace(self, name: str, data: bytes) -> None:
        """Replace the file's contents with `data`."""
        with self._noting_failure():
            (self.directory / name).write_bytes(data)

    def rename(self, old: str, new: str) -> None:
        """Rename a file."""
        with self._noting_failure():
            (self.directory / old).replace(self.directory / new)

    def truncate(self, name: str, size: int) -> None:
        """Truncate a file."""
        self.replace(name, self.read(name, 0, size))

    def remove(self, name: str) -> None:
        """Delete a file, if it is there."""
        (self.directory / name).unlink(missing_ok=True)


class Disk(FaultyFiles):
    """The node's disk with fault injection; its worker completes each sync."""

    def __init__(self, directory: Path, faults: NodeFaults) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        self.real_folder = SimFolder(directory)
        super().__init__(self.real_folder, faults)
        self.names_to_sync: list[str] | None = None  # while a worker does a job

    def sync(self, name: str) -> None:
        """Sync a file now, or at the end of the current worker job."""
        if self.names_to_sync is None:
            self._mark_durable({name})
        else:
            self.names_to_sync.append(name)


class _Timing(NamedTuple):
    began_s: float
    base_s: float  # how long the job takes on a healthy disk
    delay_ms: int  # added to each of its syncs
    done: DoneCallback


class Worker:
    """A simulated I/O thread: a job writes at once, and its syncs take virtual time."""

    def __init__(self, loop: Loop, disk: Disk, rng: Random) -> None:
        self.loop = loop
        self.disk = disk
        self.rng = rng
        self.job_number = 0  # only the current job may call `done`
        self.unsynced_names: list[str] = []
        self.error: OSError | None = None
        self.timing: _Timing | None = None  # of the current job
        disk.faults.on_change.append(self._hasten)

    def start(self, job: Job, done: DoneCallback) -> None:
        """Begin a job; `done` is called when its time has passed."""
        self.disk.names_to_sync = self.unsynced_names
        try:
            job()
        except OSError as error:
            self.error = error
        finally:
            self.disk.names_to_sync = None
        base_s = self.rng.randint(*FSYNC_RANGE_US) / US_PER_S
        delay_ms = self.disk.faults.fsync_delay_ms
        self._schedule(_Timing(self.loop.time(), base_s, delay_ms, done))

    def _schedule(self, timing: _Timing) -> None:
        self.timing = timing
        duration_s = len(self.unsynced_names) * timing.delay_ms / 1000 + timing.base_s
        left_s = duration_s - (self.loop.time() - timing.began_s)
        self.loop.call_later(left_s, self._on_job_due, self.job_number, timing.done)

    def _hasten(self) -> None:
        """Shorten the current job to the delay that a repair has left."""
        delay_ms = self.disk.faults.fsync_delay_ms
        if not (self.timing and self.unsynced_names):
            return
        if delay_ms < self.timing.delay_ms:
            self._schedule(self.timing._replace(delay_ms=delay_ms))

    def enqueue(self, job: Job, done: DoneCallback) -> None:
        """Run a job at once, in no virtual time."""
        run_now(job, done)

    def finish(self) -> None:
        """Complete the job now; `done` is not called."""
        if error := self._complete():
            raise error

    def close(self) -> None:
        """Do nothing: there is no thread to end."""

    def _on_job_due(self, job: int, done: DoneCallback) -> None:
        if job == self.job_number:
            done(self._complete())

    def _complete(self) -> OSError | None:
        self.job_number += 1
        self.timing = None
        while self.unsynced_names:
            self.disk.sync(self.unsynced_names.pop())
        error = self.error
        self.error = None
        return error
