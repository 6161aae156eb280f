"""The transaction format, shared by the log and PROPOSAL packets.

An entry is `TxnHeader`, the record of its type and, in some, 12 bytes with the digest
that the tree has after it.  The leader packs an entry once; the same bytes go to its
log and to every follower.  Format: docs/design/protocol/disk.md.
"""

import struct
from collections.abc import Callable, Mapping, Sequence
from itertools import accumulate
from typing import Any, NamedTuple

from node.wire import limits
from node.wire.client import ACL, Op
from node.wire.jute import (
    INT,
    LONG,
    Bool,
    Buffer,
    Int,
    Long,
    MalformedRecord,
    Text,
    read,
    ustring_bytes,
)
from node.wire.operations import show_operation
from node.zxid import show

# clientId, cxid, zxid, time, type
HEADER = struct.Struct(">qiqqi")
HEADER_BYTES = HEADER.size  # 32
_ZXID_OFFSET = 12
_TIME_OFFSET = 20

DIGEST = struct.Struct(">iq")  # version, digest of the tree
DIGEST_VERSION = 2
DIGEST_PREFIX = INT.pack(DIGEST_VERSION)  # 12 bytes before the end, if it is there


class TxnHeader(NamedTuple):
    """A transaction's session, request id, zxid, time and type."""

    session: Long  # clientId
    cxid: Int  # the client's number for the request
    zxid: Long
    time_ms: Long  # the leader's wall clock
    type: Int  # an Op


class Proposal(NamedTuple):
    """A transaction on its way through the ensemble."""

    zxid: int
    entry: bytes  # the transaction, as it is sent and logged

    def __repr__(self) -> str:
        return f"Proposal({show(self.zxid)}, {show_entry(self.entry)})"


def show_entry(entry: bytes | None) -> str:
    """Return an entry's operation and path, for a debugger: `create /a`."""
    if entry is None or len(entry) < HEADER_BYTES:
        return f"malformed: {entry!r}"
    return show_operation(header_of(entry).type, entry[HEADER_BYTES:])


def zxid_of(entry: bytes) -> int:
    """Return the zxid of an entry without decoding the rest of it."""
    if len(entry) < HEADER_BYTES:
        raise MalformedRecord(f"a transaction of {len(entry)} bytes")
    zxid: int = LONG.unpack_from(entry, _ZXID_OFFSET)[0]
    return zxid


def time_of(entry: bytes) -> int:
    """Return the leader's timestamp in an entry, in milliseconds since 1970."""
    time_ms: int = LONG.unpack_from(entry, _TIME_OFFSET)[0]
    return time_ms


def header_of(entry: bytes) -> TxnHeader:
    """Decode the header of an entry."""
    try:
        return TxnHeader(*HEADER.unpack_from(entry))
    except struct.error as error:
        raise MalformedRecord(f"TxnHeader: {error}") from error


def with_digest(entry: bytes, digest: int) -> bytes:
    """Append the tree digest that results from applying this entry."""
    return entry + DIGEST.pack(DIGEST_VERSION, digest)


def digest_in(entry: bytes) -> int | None:
    """Return an entry's tree digest; None if it has none in a known version."""
    end = len(entry) - DIGEST.size
    if end < HEADER_BYTES or not entry.startswith(DIGEST_PREFIX, end):
        return None
    # Java can be told to write the end of a session without its record.
    if end > HEADER_BYTES and _record_end(entry) != end:
        return None
    digest: int = DIGEST.unpack_from(entry, end)[1]
    return digest


def _record_end(entry: bytes) -> int:
    """Return the offset after an entry's record; -1 if its format is not current."""
    try:
        return read(RECORD_TYPES[header_of(entry).type], entry, HEADER_BYTES)[1]
    except (KeyError, MalformedRecord):
        return -1


class CreateTxn(NamedTuple):
    """A znode was created; old logs lack the last field (read as -1)."""

    path: Text
    data: Buffer
    acl: tuple[ACL, ...]
    ephemeral: Bool
    parent_cversion: Int  # how many children the parent has ever had


class CreateContainerTxn(NamedTuple):
    """A container was created: a node that is deleted after its last child."""

    path: Text
    data: Buffer
    acl: tuple[ACL, ...]
    parent_cversion: Int


class CreateTTLTxn(NamedTuple):
    """A znode with a time to live was created."""

    path: Text
    data: Buffer
    acl: tuple[ACL, ...]
    parent_cversion: Int
    ttl_ms: Long


class DeleteTxn(NamedTuple):
    """A znode was removed."""

    path: Text


class SetDataTxn(NamedTuple):
    """A znode's data was replaced; `version` is the new one."""

    path: Text
    data: Buffer
    version: Int


class SetACLTxn(NamedTuple):
    """A znode's ACL was replaced; `version` is the new aversion."""

    path: Text
    acl: tuple[ACL, ...]
    version: Int


class CheckVersionTxn(NamedTuple):
    """A multi's version check succeeded."""

    path: Text
    version: Int


class CreateSessionTxn(NamedTuple):
    """A session began."""

    timeout_ms: Int


class CloseSessionTxn(NamedTuple):
    """A session ended and these ephemeral nodes were deleted."""

    paths: tuple[Text, ...]


def pack_close_session(paths: Sequence[str]) -> bytes:
    """Encode a closeSession record, listing only some paths if there are too many.

    Every server removes all of the session's nodes, listed or not.  The list matters
    only when replaying over a snapshot that already lacks the nodes, to update their
    parents.  So a shortened list starts with one child of each parent.
    """
    names = [ustring_bytes(path) for path in paths]
    if sum(map(len, names)) > limits.buffer_max:
        path_by_parent = {path.rpartition("/")[0]: path for path in paths}
        ordered_paths = dict.fromkeys((*path_by_parent.values(), *paths))
        names = [ustring_bytes(path) for path in ordered_paths]
        end_offsets = accumulate(map(len, names))
        del names[sum(end <= limits.buffer_max for end in end_offsets) :]
    return INT.pack(len(names)) + b"".join(names)


def shorten_close_session(entry: bytes) -> bytes:
    """Return a logged transaction, shortened so that every server accepts it.

    Other releases list every path in a closeSession, however many there are.
    """
    if len(entry) <= limits.record_max() or header_of(entry).type != Op.CLOSE_SESSION:
        return entry
    (paths,), end = read(CloseSessionTxn, entry, HEADER_BYTES)
    return entry[:HEADER_BYTES] + pack_close_session(paths) + entry[end:]


class ErrorTxn(NamedTuple):
    """A failed write; it still consumes a zxid."""

    err: Int


class SubTxn(NamedTuple):
    """One operation of a multi: its type and its record."""

    type: Int
    record: Buffer


class MultiTxn(NamedTuple):
    """Several operations at once; if one is refused, all are."""

    operations: tuple[SubTxn, ...]


RECORD_TYPES: Mapping[int, type[Any]] = {
    Op.CREATE: CreateTxn,
    Op.CREATE2: CreateTxn,
    Op.CREATE_CONTAINER: CreateContainerTxn,
    Op.CREATE_TTL: CreateTTLTxn,
    Op.DELETE: DeleteTxn,
    Op.DELETE_CONTAINER: DeleteTxn,
    Op.SET_DATA: SetDataTxn,
    Op.RECONFIG: SetDataTxn,
    Op.SET_ACL: SetACLTxn,
    Op.CHECK: CheckVersionTxn,
    Op.CREATE_SESSION: CreateSessionTxn,
    Op.CLOSE_SESSION: CloseSessionTxn,
    Op.ERROR: ErrorTxn,
    Op.MULTI: MultiTxn,
}

COMMAND_NAMES = {
    Op.CREATE: "create",
    Op.CREATE2: "create",
    Op.CREATE_CONTAINER: "create",
    Op.CREATE_TTL: "create",
    Op.DELETE: "delete",
    Op.DELETE_CONTAINER: "delete",
    Op.SET_DATA: "set",
    Op.SET_ACL: "setAcl",
    Op.RECONFIG: "reconfig",
    Op.MULTI: "multi",
}
_SUMMARY_PATH_MAX = 200  # characters
SUMMARY_DATA_MAX = 8  # bytes; anything longer may be private


def summary_of(entry: bytes, is_public: Callable[[str], bool]) -> str:
    """Summarize a transaction as a client command, such as `set /x 2`.

    A transaction that opens or closes a session, or records an error, gives "".
    Path and data are left out unless the node, or a deleted node's parent, `is_public`.
    """
    kind = header_of(entry).type
    command = COMMAND_NAMES.get(kind, "")
    if command in ("", "multi", "reconfig"):
        return command
    record, _ = read(RECORD_TYPES[kind], entry, HEADER_BYTES)
    parent = record.path.rpartition("/")[0] or "/"
    if not is_public(parent if command == "delete" else record.path):
        return command
    words = [command, record.path[:_SUMMARY_PATH_MAX]]
    data = getattr(record, "data", None)
    if data and len(data) <= SUMMARY_DATA_MAX and data.isascii():
        words.append(data.decode())
    return " ".join(words)
