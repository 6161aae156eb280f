"""Merge the servers' transaction logs into the final, committed history.

The logs are parsed independently of node/: a checker must not share a bug with what
it checks.
"""

import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations
from typing import IO
from zlib import adler32

from node.wire.txn import TxnHeader, header_of
from node.zxid import counter_of

Entries = Mapping[int, bytes]  # zxid -> the transaction as it was logged

_FILE_HEADER_BYTES = 16
_RECORD_HEAD = struct.Struct(">qi")  # checksum, length
_ZXID = struct.Struct(">12xq")  # after the session and the cxid


class Contradiction(Exception):
    """Two servers logged different transactions under one zxid."""


def final_history(servers: Sequence[Entries]) -> list[TxnHeader]:
    """Return every committed transaction, from all servers' logs.

    Any two logs must agree on each zxid. After a SNAP, a server's log lacks earlier
    entries and may keep uncommitted ones. The tail of an epoch counts as uncommitted if
    another log lacks it, although that log has no gap there.
    """
    for first, second in combinations(servers, 2):
        shared_keys = first.keys() & second.keys()
        conflicts = [hex(zxid) for zxid in shared_keys if first[zxid] != second[zxid]]
        if conflicts:
            zxids = ", ".join(sorted(conflicts)[:5])
            if len(conflicts) > 5:
                zxids += f" and {len(conflicts) - 5} more"
            raise Contradiction(f"two servers logged different things at {zxids}")
    entries = {zxid: entry for log in servers for zxid, entry in log.items()}
    runs = [run for log in servers for run in _contiguous_runs(sorted(log))]
    for run in runs:
        zxids_in_range = {zxid for zxid in entries if run[0] < zxid < run[-1]}
        for zxid in zxids_in_range.difference(run):
            del entries[zxid]
    return [header_of(entries[zxid]) for zxid in sorted(entries)]


def entries_in(files: Iterable[IO[bytes]], newest: int = 0) -> dict[int, bytes]:
    """Return the transactions in a server's log files, oldest file first.

    With `newest`, at least that many of the highest zxids are kept, but not all.
    """
    entries: dict[int, bytes] = {}
    for file in files:
        for entry in _read_entries(file):
            entries[_ZXID.unpack_from(entry)[0]] = entry
            if newest and len(entries) > 10 * newest:
                entries = {zxid: entries[zxid] for zxid in sorted(entries)[-newest:]}
    return entries


def _read_entries(file: IO[bytes]) -> Iterator[bytes]:
    """Yield a file's entries up to a torn record, or to its padding of 64 MB of zeros.

    After the file's header, a record is an adler32 checksum, a length, the entry, and
    the byte "B".
    """
    file.read(_FILE_HEADER_BYTES)
    size = _RECORD_HEAD.size
    while len(head := file.read(size)) == size:
        checksum, length = _RECORD_HEAD.unpack(head)
        if length <= 0:
            return
        entry = file.read(length)
        if file.read(1) != b"B" or adler32(entry) != checksum:
            return
        yield entry


def _contiguous_runs(zxids: Sequence[int]) -> list[list[int]]:
    """Split a log's sorted zxids into runs without gaps; a new epoch is no gap."""
    runs: list[list[int]] = []
    for zxid in zxids:
        if runs and (zxid == runs[-1][-1] + 1 or counter_of(zxid) == 1):
            runs[-1].append(zxid)
        else:
            runs.append([zxid])
    return runs
