"""The transaction log: every proposal is written here before it is acknowledged.

A file is a 16-byte header and records, each with a checksum and an end mark; it is
named after the zxid of its first record.  The file is preallocated and zero-filled
ahead of the last record, because a sync that changes no length and allocates no blocks
takes a fraction of the time.  Format: docs/design/protocol/disk.md.

Two threads share a TxnLog.  The event loop calls `append`, `roll` and `take`;
the disk thread calls `write` with what was taken.  That is group commit: one
`fdatasync` serves every proposal that arrived while the previous one ran.
"""

import struct
from collections.abc import Iterator, Sequence
from typing import NamedTuple
from zlib import adler32

from node.storage.disk import Disk, StorageError
from node.storage.names import zxid_after_prefix
from node.wire import limits
from node.wire.txn import HEADER_BYTES, zxid_of
from node.zxid import hex_repr, is_next_zxid

PREFIX = "log."
HEADER = struct.pack(">4siq", b"ZKLG", 2, 0)
END_MARK = b"B"
PREALLOCATE_BYTES = 64 << 20
MARGIN_BYTES = 4096  # extend the file when this little room is left
ZERO_FILL_MIN_BYTES = 16 << 10  # zero-filled in a new file; this doubles, up to:
ZERO_FILL_MAX_BYTES = 4 << 20
READ_CHUNK_BYTES = 1 << 20

_RECORD_HEADER = struct.Struct(">qi")  # checksum of the entry, its length


@hex_repr
class LogBatch(NamedTuple):
    """The entries that one `write` makes durable; None in `items` rolls the log."""

    items: list[tuple[int, bytes] | None]
    first: int  # zxid
    last: int
    txns: int  # how many


class TxnLog:
    """The log in one folder: appended to and truncated, never modified in place."""

    def __init__(self, disk: Disk, preallocate_bytes: int = PREALLOCATE_BYTES) -> None:
        self.disk = disk
        self.torn = False  # the last `read` found a partial record
        self._preallocate_bytes = preallocate_bytes
        self._pending_txns: list[tuple[int, bytes] | None] = []
        # Owned by the disk thread: the file in use ("" until the next record), how far
        # it is filled with records, and with zeros after them, and its length.
        self._name = ""
        self._write_offset = 0
        self._zero_filled_offset = 0
        self._size = 0
        self.written = 0  # bytes, since the start

    def append(self, txns: Sequence[tuple[int, bytes]]) -> None:
        """Queue transactions for the disk; nothing is durable yet."""
        self._pending_txns += txns

    def roll(self) -> None:
        """Begin a new file with the next transaction."""
        self._pending_txns.append(None)

    def take(self) -> LogBatch | None:
        """Return the entries appended since the last call; None if there are none."""
        items = self._pending_txns
        entries = list(filter(None, items))
        if not entries:
            return None
        self._pending_txns = []
        return LogBatch(items, entries[0][0], entries[-1][0], len(entries))

    def write(self, batch: LogBatch) -> None:
        """Write and sync a batch; after an OSError the process must exit."""
        parts: list[bytes] = []
        for item in batch.items:
            if item is None:
                self._flush(parts)
                self._name = ""
                continue
            zxid, entry = item
            if not self._name:
                self._begin(zxid)
            parts += (_RECORD_HEADER.pack(adler32(entry), len(entry)), entry, END_MARK)
        self._flush(parts)

    def truncate(self, zxid: int) -> None:
        """Forget every transaction after `zxid`, durably.

        No batch may be in flight.  Later files are removed first, newest to oldest, so
        a crash in between leaves a log without a gap.
        """
        self._pending_txns = []
        self._name = ""
        for name in reversed(log_names(self.disk.names())):
            if first_zxid(name) > zxid:
                self.disk.remove(name)
                continue
            end = len(HEADER)
            for kept, _, record_end in _read_records(self.disk, name, self):
                if kept > zxid:
                    break
                end = record_end
            self.disk.truncate(name, end)
            return

    def read(
        self, after_zxid: int, up_to_zxid: int | None = None
    ) -> Iterator[tuple[int, bytes]]:
        """Yield zxid and entry of every durable transaction after `after_zxid`.

        While the log is being written, `up_to_zxid` must be durable, since later
        records may be incomplete.  Raises StorageError for a record whose checksum is
        wrong, and for a gap: that is corruption, not a torn tail, and skipping it would
        lose acknowledged writes.
        """
        self.torn = False
        last = after_zxid
        for name in files_after(self.disk.names(), after_zxid):
            for zxid, entry, _ in _read_records(self.disk, name, self):
                if up_to_zxid is not None and zxid > up_to_zxid:
                    return
                if zxid > after_zxid:
                    if not is_next_zxid(last, zxid):
                        raise StorageError(f"{name}: zxid 0x{zxid:x} after 0x{last:x}")
                    last = zxid
                    yield zxid, entry
                if zxid == up_to_zxid:
                    return

    def _begin(self, zxid: int) -> None:
        """Open a new log file, starting at this zxid.

        Its header is durable before any record, so a file without one holds nothing
        acknowledged, and recovery may delete it.
        """
        name = f"{PREFIX}{zxid:x}"
        if self.disk.size(name):  # its first record was torn, and that zxid is reused
            self.disk.truncate(name, 0)
        self.disk.write(name, 0, HEADER)
        self.disk.sync(name)
        self._name = name
        self._write_offset = self._zero_filled_offset = self._size = len(HEADER)

    def _flush(self, parts: list[bytes]) -> None:
        if not parts:
            return
        data = b"".join(parts)
        parts.clear()
        needed_bytes = self._write_offset + len(data) + MARGIN_BYTES
        if needed_bytes >= self._zero_filled_offset and self._preallocate_bytes:
            self._reserve(needed_bytes)
        self.disk.write(self._name, self._write_offset, data)
        self.disk.sync(self._name)
        self._write_offset += len(data)
        self.written += len(data)

    def _reserve(self, needed_bytes: int) -> None:
        """Extend the file past `needed_bytes` and write zeros ahead of the records.

        A sparse file would have the right length, but its blocks would be allocated by
        the sync that needs them.  After PostgreSQL's wal_init_zero.
        """
        if needed_bytes >= self._size:
            while needed_bytes >= self._size:
                self._size += self._preallocate_bytes
            self.disk.write(self._name, self._size - 1, b"\0")
        if needed_bytes >= self._zero_filled_offset < self._size:
            reserve_bytes = min(
                max(self._zero_filled_offset, ZERO_FILL_MIN_BYTES), ZERO_FILL_MAX_BYTES
            )
            zero_count = (
                min(needed_bytes + reserve_bytes, self._size) - self._zero_filled_offset
            )
            self.disk.write(self._name, self._zero_filled_offset, bytes(zero_count))
            self._zero_filled_offset += zero_count


def log_names(names: list[str]) -> list[str]:
    """Return the log files among `names`, oldest first."""
    logs = [name for name in names if _zxid_in(name) is not None]
    return sorted(logs, key=first_zxid)


def first_zxid(name: str) -> int:
    """Return the zxid that a log file is named after."""
    zxid = _zxid_in(name)
    if zxid is None:
        raise AssertionError(f"{name} is not a log file")
    return zxid


def files_after(names: list[str], zxid: int) -> list[str]:
    """Return the log files that may hold transactions after `zxid`, oldest first."""
    logs = log_names(names)
    older_count = sum(first_zxid(name) <= zxid + 1 for name in logs)
    return logs[max(older_count - 1, 0) :]


def check_files(disk: Disk, after_zxid: int = 0) -> str | None:
    """Return the newest log file if its header is torn; raise if an older one's is.

    The file returned may be deleted.  Only files that may hold transactions after
    `after_zxid` are checked.

    A crash between a file's creation and its header's sync leaves the file empty,
    zeroed or with a partial header.  In any file but the newest, that means lost
    records.
    """
    logs = files_after(disk.names(), after_zxid)
    for name in logs:
        head = disk.read(name, 0, len(HEADER))
        if head == HEADER:
            continue
        if name == logs[-1] and _has_partial_header(disk, name):
            return name
        raise StorageError(f"{name}: not a transaction log: it begins with {head!r}")
    return None


def is_log(name: str) -> bool:
    """Return whether a file is a log file."""
    return _zxid_in(name) is not None


def end_of_log(disk: Disk) -> tuple[str, int] | None:
    """Return the newest file and the offset after its last whole record."""
    names = log_names(disk.names())
    if not names:
        return None
    record_ends = [end for _, _, end in _read_records(disk, names[-1], TxnLog(disk))]
    return names[-1], record_ends[-1] if record_ends else len(HEADER)


def count_whole_records(data: bytes) -> int:
    """Return how many complete records these appended bytes hold."""
    at = count = 0
    while at + _RECORD_HEADER.size <= len(data):
        _, length = _RECORD_HEADER.unpack_from(data, at)
        at += _RECORD_HEADER.size + length + len(END_MARK)
        count += 1
    return count


def half_of_first_record(data: bytes) -> bytes:
    """Return half of the first record in `data`, to simulate a torn write."""
    _, length = _RECORD_HEADER.unpack_from(data)
    return data[: _RECORD_HEADER.size + length // 2]


def torn_record() -> bytes:
    """Return half of a fake record, to simulate a torn write."""
    return _RECORD_HEADER.pack(1, 2 * HEADER_BYTES) + b"\x01" * HEADER_BYTES


def _zxid_in(name: str) -> int | None:
    return zxid_after_prefix(PREFIX, name)


def _has_partial_header(disk: Disk, name: str) -> bool:
    """Return whether the file is a partial header followed only by zeros."""
    offsets = range(0, disk.size(name), READ_CHUNK_BYTES)
    buffer = (disk.read(name, at, READ_CHUNK_BYTES).rstrip(b"\0") for at in offsets)
    return HEADER.startswith(next(buffer, b"")) and not any(buffer)


def _read_records(
    disk: Disk, name: str, log: TxnLog
) -> Iterator[tuple[int, bytes, int]]:
    """Yield zxid, entry and end offset of every whole record of one file.

    The file is read piecewise: most of it is preallocated zeros, where a record of
    length 0 says that the log ends.
    """
    at = len(HEADER)
    size = disk.size(name)
    entry_max = limits.entry_max()
    buffer, start = disk.read(name, 0, READ_CHUNK_BYTES), 0
    if not buffer.startswith(HEADER):
        return
    while True:
        head = at - start
        if len(buffer) - head < entry_max and start + len(buffer) < size:
            buffer, start = disk.read(name, at, READ_CHUNK_BYTES + entry_max), at
            head = 0
        if len(buffer) - head < _RECORD_HEADER.size:
            log.torn |= any(buffer[head:])
            return
        checksum, length = _RECORD_HEADER.unpack_from(buffer, head)
        if length == 0:
            return
        if length > entry_max:  # the end of a session with very many ephemerals?
            buffer = disk.read(name, at, _RECORD_HEADER.size + length + 1)
            start = at
            head = 0
        end = head + _RECORD_HEADER.size + length
        has_end_mark = buffer[end : end + 1] == END_MARK
        if length < HEADER_BYTES or (length > entry_max and not has_end_mark):
            raise StorageError(f"{name}: unreasonable length {length} at offset {at}")
        if not has_end_mark:
            log.torn = True  # "Last transaction was partial."
            return
        entry = buffer[end - length : end]
        if adler32(entry) != checksum:
            raise StorageError(f"{name}: CRC check failed at offset {at}")
        at = start + end + 1
        yield zxid_of(entry), entry, at
