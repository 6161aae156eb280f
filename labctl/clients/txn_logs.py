"""Merge the servers' transaction logs into the final, committed history.

The logs are parsed independently of node/: a checker must not share a bug with what
it checks.
"""

import struct
from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations
from zlib import adler32

from node.wire.txn import TxnHeader, header_of
from node.zxid import counter_of

Entries = Mapping[int, bytes]  # zxid -> the transaction as it was logged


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
            raise Contradiction(f"two servers logged different things at {zxids}")
    entries = {zxid: entry for log in servers for zxid, entry in log.items()}
    runs = [run for log in servers for run in _contiguous_runs(sorted(log))]
    for run in runs:
        zxids_in_range = {zxid for zxid in entries if run[0] < zxid < run[-1]}
        for zxid in zxids_in_range.difference(run):
            del entries[zxid]
    return [header_of(entries[zxid]) for zxid in sorted(entries)]


def entries_in(files: Iterable[bytes]) -> dict[int, bytes]:
    """Return the transactions in a server's log files, oldest file first.

    A file has a 16-byte header, then records: an adler32 checksum (a long), a length,
    the entry, and the byte "B". Zeros or a torn record end the file.
    """
    entries: dict[int, bytes] = {}
    for data in files:
        offset = 16
        while offset + 12 <= len(data):
            checksum, length = struct.unpack_from(">qi", data, offset)
            entry = data[offset + 12 : offset + 12 + length]
            offset += 13 + length
            is_complete = length and data[offset - 1 : offset] == b"B"
            if not is_complete or adler32(entry) != checksum:
                break
            entries[header_of(entry).zxid] = entry
    return entries


def _contiguous_runs(zxids: Sequence[int]) -> list[list[int]]:
    """Split a log's sorted zxids into runs without gaps; a new epoch is no gap."""
    runs: list[list[int]] = []
    for zxid in zxids:
        if runs and (zxid == runs[-1][-1] + 1 or counter_of(zxid) == 1):
            runs[-1].append(zxid)
        else:
            runs.append([zxid])
    return runs
