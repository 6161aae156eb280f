"""The real disk: one folder of files behind `node.storage.disk.Disk`.

The file that is being written (the current transaction log) stays open, so that
a group commit costs one write and one sync of its data.  All methods block; the
shell calls them from the disk thread.  What a sync is on each system:
`node.system.durable`.
"""

import os
import time
from collections.abc import Callable
from pathlib import Path

from node.system import durable
from node.system.sharing import retry_while_in_use

_WRITE_FLAGS = durable.READ_WRITE | os.O_CREAT


class Files:
    """The files of one directory, which is created if missing."""

    def __init__(
        self,
        directory: str | Path,
        synced: Callable[[float], None] | None = None,
        *,
        force_sync: bool = True,
    ) -> None:
        """Open the directory; `synced` gets each sync's duration in milliseconds.

        Unless `force_sync`, `sync` does nothing, so a power cut may lose acknowledged
        writes.
        """
        self.directory = Path(directory).absolute()
        self._on_synced = synced
        self._force_sync = force_sync
        durable.make_folder(self.directory)
        self._open_name = ""
        self._open_fd = -1
        self._unsynced_names: set[str] = set()
        self._directory_synced = False  # a process before us may have been killed

    def names(self) -> list[str]:
        """Return the names of all files, sorted."""
        with os.scandir(self.directory) as entries:
            return sorted(entry.name for entry in entries if entry.is_file())

    def read(self, name: str, offset: int = 0, length: int = -1) -> bytes:
        """Return `length` bytes from `offset`, fewer at the end; -1: all of them."""
        with (self.directory / name).open("rb", buffering=0) as file:
            file.seek(offset)
            return file.read(length) or b""

    def size(self, name: str) -> int:
        """Return a file's length in bytes; 0 if there is no such file."""
        try:
            return (self.directory / name).stat().st_size
        except FileNotFoundError:
            return 0

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write into a file, which is made or extended with zeros as needed."""
        durable.write_at(self._fd(name), data, offset)

    def sync(self, name: str) -> None:
        """Make what was written to a file, and the file's name, survive a crash."""
        if not self._force_sync:
            return
        start_s = time.perf_counter()
        durable.sync_data(self._fd(name))
        if self._on_synced is not None:
            self._on_synced((time.perf_counter() - start_s) * 1000)
        if name in self._unsynced_names or not self._directory_synced:
            self._sync_directory_entry(name)

    def replace(self, name: str, data: bytes) -> None:
        """Replace a file's contents with `data`, durably and atomically.

        The open file stays: another thread may be writing to it.
        """
        temp_name = name + ".tmp"
        fd = os.open(self.directory / temp_name, _WRITE_FLAGS | os.O_TRUNC, 0o666)
        try:
            durable.write_at(fd, data, 0)
            durable.sync(fd)
        finally:
            os.close(fd)
        self.rename(temp_name, name)

    def rename(self, old: str, new: str) -> None:
        """Give a synced file its final name, durably; `new` is replaced."""
        self._close({old, new})
        retry_while_in_use(lambda: (self.directory / old).replace(self.directory / new))
        self._sync_directory_entry(new)
        self._unsynced_names.discard(old)

    def truncate(self, name: str, size: int) -> None:
        """Cut a file to `size` bytes, durably."""
        fd = self._fd(name)
        os.ftruncate(fd, size)
        durable.sync(fd)

    def remove(self, name: str) -> None:
        """Delete a file, durably; nothing happens if there is none."""
        self._close({name})
        retry_while_in_use(lambda: (self.directory / name).unlink(missing_ok=True))
        self._sync_directory_entry(name)

    def close(self) -> None:
        """Close the open file."""
        self._close({self._open_name})

    def _fd(self, name: str) -> int:
        """Return the file's descriptor; the most recently used one stays open."""
        if name != self._open_name or self._open_fd < 0:
            self.close()
            path = self.directory / name
            if not path.exists():
                self._unsynced_names.add(name)
            self._open_fd = os.open(path, _WRITE_FLAGS, 0o666)
            self._open_name = name
        return self._open_fd

    def _close(self, names: set[str]) -> None:
        if self._open_fd >= 0 and self._open_name in names:
            os.close(self._open_fd)
            self._open_fd = -1

    def _sync_directory_entry(self, name: str) -> None:
        """Sync the directory entry: on ext4 a new file can vanish without this."""
        durable.sync_directory_entry(self.directory / name)
        self._unsynced_names.discard(name)
        self._directory_synced = True
