"""A simulated disk that loses unsynced sectors in a power cut.

    written    in the cache: a killed process leaves it there, a power cut keeps
               any subset of its 512-byte sectors, the last one perhaps in part
    synced     durable
    renamed    in the directory's journal: a power cut keeps a prefix of the journal

It implements `node.storage.disk.Disk`, so the node's own storage code runs on it.
`crash_point` is called before each step, and may end the process there.
"""

from collections import deque
from collections.abc import Callable
from random import Random

from node.storage.store import DoneCallback, Job, run_now

SECTOR_BYTES = 512


class File:
    """One file's contents: as the process sees them, and as they are on disk."""

    __slots__ = ("data", "dirty", "durable")

    def __init__(self, synced: bytes | bytearray = b"") -> None:
        self.data = bytearray(synced)
        self.durable = bytearray(synced)
        self.dirty: list[tuple[int, int]] = []  # from, to: written since the sync

    def write(self, offset: int, data: bytes) -> None:
        """Write bytes to the simulated page cache."""
        end = offset + len(data)
        if end > len(self.data):
            self.data.extend(bytes(end - len(self.data)))
        self.data[offset:end] = data
        self.dirty.append((offset, end))

    def sync(self) -> None:
        """Make the cached writes durable."""
        for start, end in self.dirty:
            self._persist(start, end)
        del self.durable[len(self.data) :]
        self.dirty.clear()

    def truncate(self, size: int) -> None:
        """Truncate the file durably."""
        self.sync()
        del self.data[size:], self.durable[size:]

    def lose_power(self, rng: Random) -> None:
        """Simulate a power cut: keep a random subset of the unsynced sectors."""
        share = rng.choice((0.0, 0.5, 0.9, 1.0))
        for start, end in self.dirty:
            offset = start
            while offset < end:
                stop = min(end, (offset // SECTOR_BYTES + 1) * SECTOR_BYTES)
                if rng.random() < share:
                    self._persist(offset, stop)
                elif stop == end and share and rng.random() < 0.6:
                    self._persist(offset, rng.randint(offset, stop))  # torn
                offset = stop
        self.data = bytearray(self.durable)
        self.dirty.clear()

    def _persist(self, start: int, end: int) -> None:
        if end > len(self.durable):
            self.durable.extend(bytes(end - len(self.durable)))
        self.durable[start:end] = self.data[start:end]


class SimDisk:
    """A simulated data directory."""

    def __init__(self, crash_point: Callable[[], None]) -> None:
        """Create an empty disk; `crash_point` runs before each step, and may raise."""
        self.crash_point = crash_point
        self.on_change: Callable[[], None] = lambda: None  # of what a power cut leaves
        self.files: dict[str, File] = {}
        self.journaled_files: dict[str, File] = {}  # the names that a power cut leaves
        self.journal: list[dict[str, File]] = []  # the names after each change since
        self.failing_syncs = 0  # how many of the next syncs fail
        self.durable_files: dict[str, bytes] = {}  # what a cut would at least leave

    # --- the protocol -----------------------------------------------------------

    def names(self) -> list[str]:
        """Return the names of all files, sorted."""
        return sorted(self.files)

    def read(self, name: str, offset: int = 0, length: int = -1) -> bytes:
        """Return bytes from `offset` on; all of them if the length is -1."""
        if name not in self.files:
            raise FileNotFoundError(name)
        data = self.files[name].data
        return bytes(data[offset:] if length < 0 else data[offset : offset + length])

    def size(self, name: str) -> int:
        """Return a file's length; 0 if there is none."""
        file = self.files.get(name)
        return len(file.data) if file is not None else 0

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write into a file's cache, creating the file if needed."""
        self.crash_point()
        if name not in self.files:
            self.files[name] = File()
            self._journal_directory_change()
        self.files[name].write(offset, data)

    def sync(self, name: str) -> None:
        """Make a file and its name durable, unless an fsync failure is set."""
        self.crash_point()
        if self.failing_syncs:
            self.failing_syncs -= 1
            raise OSError(5, "Input/output error")
        self.files[name].sync()
        self.on_change()
        if self.journal:
            self.crash_point()
            self._sync_directory()

    def replace(self, name: str, data: bytes) -> None:
        """Write a temporary file, sync it, and rename it."""
        temporary = name + ".tmp"
        self.crash_point()
        self.files[temporary] = file = File()
        self._journal_directory_change()
        file.write(0, data)
        self.crash_point()
        file.sync()
        self.rename(temporary, name)

    def rename(self, old: str, new: str) -> None:
        """Rename, then sync the directory; the power may fail in between."""
        self.crash_point()
        self.files[new] = self.files.pop(old)
        self._journal_directory_change()
        self.crash_point()
        self._sync_directory()

    def truncate(self, name: str, size: int) -> None:
        """Truncate a file durably."""
        self.crash_point()
        self.files[name].truncate(size)
        self.on_change()

    def remove(self, name: str) -> None:
        """Delete a file, durably."""
        if self.files.pop(name, None) is not None:
            self._journal_directory_change()
        self.crash_point()
        self._sync_directory()

    # --- what may happen to it ----------------------------------------------------

    def lose_power(self, rng: Random) -> None:
        """Simulate a power cut: keep synced data, and a random part of the rest."""
        count = rng.randint(0, len(self.journal))
        self.files = dict(self.journal[count - 1] if count else self.journaled_files)
        self._sync_directory()
        self.durable_files = {
            name: bytes(file.durable) for name, file in self.files.items()
        }
        for file in self.files.values():
            file.lose_power(rng)
        self.on_change()

    def after_worst_power_cut(self) -> "SimDisk":
        """Return a new disk with only what is sure to survive a power cut."""
        disk = SimDisk(lambda: None)
        for name, file in self.journaled_files.items():
            disk.files[name] = File(file.durable)
        disk.journaled_files = dict(disk.files)
        return disk

    def repair(self) -> None:
        """Discard unsynced data that makes a log unreadable, as an operator would."""
        for name, data in self.durable_files.items():
            if name in self.files:
                self.files[name] = File(data)
        self.durable_files = {}
        self._sync_directory()

    def _journal_directory_change(self) -> None:
        self.journal.append(dict(self.files))

    def _sync_directory(self) -> None:
        self.journaled_files = dict(self.files)
        self.journal = []
        self.on_change()


class SimWorker:
    """A simulated I/O thread: it runs each job at the end of the job's delay."""

    def __init__(self, later: Callable[..., None]) -> None:
        """`later(callback, *args)` runs the callback after the disk's delay."""
        self.later = later
        self.job: Job | None = None
        self.queued: deque[tuple[Job, DoneCallback]] = deque()

    def start(self, job: Job, done: DoneCallback) -> None:
        """Start a job, which runs after the disk's delay."""
        self.later(self._complete, job, done)
        self.job = job

    def enqueue(self, job: Job, done: DoneCallback) -> None:
        """Run a job after the disk's delay, but before any job that starts later."""
        self.later(self._run_queued)
        self.queued.append((job, done))

    def _run_queued(self) -> None:
        while self.queued:
            run_now(*self.queued[0])
            self.queued.popleft()  # only now, so that no job overtakes a crashed one

    def finish(self) -> None:
        """Run the pending jobs at once."""
        self._run_queued()
        job = self.job
        self.job = None
        if job is not None:
            job()

    def close(self) -> None:
        """Do nothing: there is no thread to end."""

    def _complete(self, job: Job, done: DoneCallback) -> None:
        if self.job is job:  # or else `finish` has run it already
            run_now(self.finish, done)
