"""Reads what a simulated disk is sure to keep in a power cut.

This is a second reader of the files in docs/design/protocol/disk.md, so that a mistake
in the node's recovery does not hide from the checks. It reads each record only once.
"""

import struct
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple
from zlib import adler32

from node.storage.epochfiles import ACCEPTED, CURRENT
from node.storage.seals import SEAL_BYTES
from node.storage.snapshot import snapshot_names, zxid_in
from node.storage.txnlog import END_MARK, HEADER, files_after
from node.wire.txn import zxid_of
from node.zxid import counter_of
from simulator.checkers.violation import Violation
from simulator.disk import File

_RECORD_HEADER = struct.Struct(">qi")  # the entry's checksum and length


class Synced(NamedTuple):
    """The state with which a server would restart after the worst power cut."""

    accepted: int = 0
    current: int = 0
    last_zxid: int = 0
    fuzzy_zxid: int = 0  # the last that its snapshot holds beyond its name, if any

    def __str__(self) -> str:
        epochs = f"acceptedEpoch {self.accepted}, currentEpoch {self.current}"
        return f"({epochs}, last zxid {self.last_zxid:#x})"


@dataclass
class _Log:
    """The records of one log file, as far as they were read."""

    zxids: list[int] = field(default_factory=list)
    offset: int = len(HEADER)


class SyncedReader:
    """Reads one server's synced files, which must hold an unbroken history."""

    def __init__(
        self, sid: int, proposed: Mapping[int, bytes], previous: Callable[[int], int]
    ) -> None:
        """`previous` gives the zxid before a proposal, in its leader's history."""
        self.sid = sid
        self.proposed = proposed
        self.previous = previous
        self.logs: defaultdict[File, _Log] = defaultdict(_Log)

    def read(self, files: Mapping[str, File]) -> Synced:
        """Return the epochs, and the last zxid of the newest snapshot and the log."""
        names = list(files)
        whole = (name for name in snapshot_names(names) if not files[name].dirty)
        snapshot = next(whole, "")
        last = zxid_in(snapshot) or 0
        fuzzy = _last_zxid_in(files[snapshot].durable) if snapshot else 0
        fuzzy = fuzzy if fuzzy > last and counter_of(fuzzy) else 0
        for file in [file for file in self.logs if file not in files.values()]:
            del self.logs[file]
        for name in files_after(names, last):
            zxids = self._zxids_in(files[name])
            if zxids and zxids[-1] > last:
                self._check_follows(zxids[bisect_right(zxids, last)], last)
                last = zxids[-1]
        accepted, current = (
            int(files[name].durable or 0) if name in files else 0
            for name in (ACCEPTED, CURRENT)
        )
        return Synced(accepted, current, last, fuzzy)

    def _zxids_in(self, file: File) -> list[int]:
        log = self.logs[file]
        if log.offset > len(file.durable):  # it was truncated
            log = self.logs[file] = _Log()
        for entry, end in _records(file.durable, log.offset):
            zxid = zxid_of(entry)
            if self.proposed.get(zxid) != entry:
                raise Violation(f"Integrity: n{self.sid}'s log has another {zxid:#x}")
            if log.zxids:
                self._check_follows(zxid, log.zxids[-1])
            log.zxids.append(zxid)
            log.offset = end
        return log.zxids

    def _check_follows(self, zxid: int, last: int) -> None:
        if self.previous(zxid) != last:
            raise Violation(
                f"TotalOrder: n{self.sid}'s disk has {zxid:#x} after {last:#x}, its"
                f" leader after {self.previous(zxid):#x}"
            )


def _last_zxid_in(snapshot: bytearray) -> int:
    """Return the zxid before a snapshot's last seal."""
    return int.from_bytes(snapshot[-SEAL_BYTES - 8 : -SEAL_BYTES], "big")


def _records(data: bytearray, offset: int) -> Iterator[tuple[bytes, int]]:
    """Yield each whole record's entry and end, from `offset` on."""
    while (start := offset + _RECORD_HEADER.size) <= len(data):
        checksum, length = _RECORD_HEADER.unpack_from(data, offset)
        end = start + length
        entry = bytes(data[start:end])
        if adler32(entry) != checksum or not data.startswith(END_MARK, end):
            return
        offset = end + len(END_MARK)
        yield entry, offset
