"""Serializes the whole tree as a snapshot, for the disk and for SNAP syncs.

A file is a header, the body and its seals (`seals.py`); the stream that follows a SNAP
packet is the body and a signature.  Both are *fuzzy*: they are written piece by piece
while transactions continue, so they may hold parts of transactions after the zxid they
are named after; replaying the log from there repairs that.  Java may have compressed a
file, as its extension shows; ours are plain.  Format: docs/design/protocol/disk.md.
"""

import struct
import zlib
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from operator import attrgetter
from zlib import adler32

from node.storage import seals, snappy
from node.storage.disk import Disk, StorageError
from node.storage.names import zxid_after_prefix
from node.storage.seals import END_OF_NODES
from node.tree import quotas
from node.tree.acl import AclTable
from node.tree.digest import TreeDigest
from node.tree.znodes import Tree, Znode
from node.wire import limits
from node.wire.jute import (
    INT,
    LONG,
    MalformedRecord,
    buffer_bytes,
    ustring_bytes,
)

PREFIX = "snapshot."
TEMP_SUFFIX = ".tmp"  # the suffix of a snapshot until it is complete
HEADER = struct.pack(">4siq", b"ZKSN", 2, -1)
SIGNATURE = ustring_bytes("BenWasHere")
NODES_PER_CHUNK = 256
CHUNK_BYTES = 1 << 20  # a chunk ends with the node that takes it past this size
UNLIMITED_LENGTH = (1 << 31) - 1
ACL_ENTRY_BYTES = 3 * INT.size  # the minimum: permissions and two lengths

_GZIP_WBITS = 16 + zlib.MAX_WBITS  # with gzip's header and trailer
# The extension of a compressed file -> its decompressor.
_DECOMPRESSORS: Mapping[str, Callable[[bytes], bytes]] = {
    ".gz": lambda data: zlib.decompress(data, _GZIP_WBITS),
    ".snappy": snappy.decompress,
}

_SESSION_ENTRY = struct.Struct(">qi")
_ACL_HEADER = struct.Struct(">qi")  # number of an ACL, entries in it
# number of the ACL, czxid mzxid ctime mtime, version cversion aversion, owner pzxid
_ACL_AND_STAT = struct.Struct(">qqqqqiiiqq")
_STAT_BYTES = _ACL_AND_STAT.size
_ACL_NUMBER_MAX = 1 << 62
_unpack_acl_and_stat, _unpack_int = _ACL_AND_STAT.unpack_from, INT.unpack_from


def file_chunks(tree: Tree, _zxid: int) -> Iterator[bytes]:
    """Yield a snapshot file, piece by piece; the tree may change in between.

    `_zxid` is the tree's zxid when the first piece is requested.  It appears only in
    the file's name, not in its contents.
    """
    checksum = adler32(HEADER)
    yield HEADER
    for chunk in _body(tree):
        checksum = adler32(chunk, checksum)
        yield chunk
    yield seals.pack_trailer(checksum, tree.digest, tree.processed_zxid)


def stream_chunks(tree: Tree) -> Iterator[bytes]:
    """Yield the snapshot stream that follows a SNAP packet, in chunks."""
    yield from _body(tree)
    yield SIGNATURE


def load_file(data: bytes, name: str = "snapshot") -> Tree:
    """Return the tree in a snapshot file; StorageError if it is incomplete.

    The checksums are those of the plain bytes.
    """
    for suffix, decompress in _DECOMPRESSORS.items():
        if name.endswith(suffix):
            try:
                data = decompress(data)
            except (zlib.error, snappy.MalformedSnappy) as error:
                raise StorageError(f"{name}: {error}") from error
    return _load(lambda offset, length: data[offset : offset + length], name)


def read_file(disk: Disk, name: str) -> Tree:
    """Load a snapshot like `load_file`, but stream it if it is uncompressed."""
    if name.endswith(tuple(_DECOMPRESSORS)):
        return load_file(disk.read(name), name)
    return _load(partial(disk.read, name), name)


def _load(read: Callable[[int, int], bytes], name: str) -> Tree:
    """Return the tree in a plain snapshot; `read(offset, length)` returns its bytes."""
    if (header := read(0, len(HEADER))) != HEADER:
        raise StorageError(f"{name}: not a snapshot: it begins with {header!r}")
    body = BodyReader(UNLIMITED_LENGTH)  # jute.maxbuffer may have been higher
    checksum = adler32(HEADER)
    offset = len(HEADER)
    length = CHUNK_BYTES
    while True:
        data = read(offset, length)
        try:
            end = body.read(data, 0)
        except MalformedRecord as error:
            raise StorageError(f"{name}: {error}") from error
        checksum = adler32(memoryview(data)[:end], checksum)
        offset += end
        if body.done:
            break
        if len(data) < length:
            raise StorageError(f"{name}: it ends early")
        if end == 0:  # the next item is longer than a piece
            length *= 2
    recorded_digest = seals.verify_trailer(read(offset, CHUNK_BYTES), checksum, name)
    tree = finish_loading(body.tree)
    tree.digest.recorded = recorded_digest
    tree.digest.mark_fuzzy(recorded_digest[0])
    return tree


class StreamReader:
    """Reads the tree that follows a SNAP packet, in chunks of any size."""

    def __init__(self) -> None:
        self._body = BodyReader()
        self._buffer = bytearray()
        self.tree = self._body.tree

    def feed(self, chunk: bytes) -> bytes | None:
        """Feed a chunk; return the bytes after the snapshot, or None if incomplete.

        Raises MalformedRecord.  The caller must not feed it again afterwards.
        """
        buffer = self._buffer
        buffer += chunk
        if not self._body.done:
            with memoryview(buffer) as view:
                end = self._body.read(view, 0)
            del buffer[:end]
        if not self._body.done or len(buffer) < len(SIGNATURE):
            return None
        if not buffer.startswith(SIGNATURE):
            raise MalformedRecord(f"missing signature, got {bytes(buffer[:14])!r}")
        finish_loading(self.tree)
        return bytes(buffer[len(SIGNATURE) :])


def looks_complete(disk: Disk, name: str) -> bool:
    """Return whether a snapshot's last bytes are there, without reading all of it.

    A killed Java server may leave a file cut off anywhere.  The last bytes of a
    compressed file tell us nothing.
    """
    size = disk.size(name)
    if size < len(HEADER) or name.endswith(tuple(_DECOMPRESSORS)):
        return size >= len(HEADER)
    try:
        return (
            disk.read(name, size - len(END_OF_NODES), len(END_OF_NODES)) == END_OF_NODES
        )
    except FileNotFoundError:  # something else is also cleaning up here
        return False


def snapshot_names(names: list[str]) -> list[str]:
    """Return the snapshots among `names`, newest first."""
    snapshots = [name for name in names if zxid_in(name) is not None]
    return sorted(snapshots, key=lambda name: zxid_in(name) or 0, reverse=True)


def temporary_names(names: list[str]) -> list[str]:
    """Return the partial snapshots that a killed process left behind.

    They would otherwise stay forever, and a large one can fill a disk.
    """
    return [n for n in names if n.startswith(PREFIX) and n.endswith(TEMP_SUFFIX)]


def zxid_in(name: str) -> int | None:
    """Return the zxid in a snapshot's name; None for any other name."""
    for end in _DECOMPRESSORS:
        name = name.removesuffix(end)
    return zxid_after_prefix(PREFIX, name)


def snapshots_newer_than(names: list[str], zxid: int) -> list[str]:
    """Return the snapshots to delete when the log is truncated to `zxid`.

    A leader writes a snapshot before its history is agreed on; if the tail is
    then cut off, such a snapshot would bring it back (ZOOKEEPER-1549).
    """
    return [name for name in snapshot_names(names) if (zxid_in(name) or 0) > zxid]


def _body(tree: Tree) -> Iterator[bytes]:
    """Yield sessions, ACLs and nodes.

    Sessions and ACLs are captured first, in one step; replaying the log opens or closes
    any session that changes later.  Nodes whose ACL was added after that step are left
    for the replay to create, because Java would not assign them a new ACL number.
    """
    head = pack_sessions_and_acls(tree)
    last_acl_id = tree.acls.last_id
    start = 0
    while len(head) - start > CHUNK_BYTES:
        yield head[start : start + CHUNK_BYTES]
        start += CHUNK_BYTES
    parts = [head[start:]]
    count = size = 0
    stack = [_children_of(tree.nodes[""])]  # reversed: the next path is last
    parts.append(node_bytes("", tree.nodes[""]))
    while stack:
        if not stack[-1]:
            stack.pop()
            continue
        path = stack[-1].pop()
        node = tree.nodes.get(path)
        if node is None:
            continue  # deleted since its parent was written
        if node.acl > last_acl_id and node.acl in tree.acls.raw and not node.aversion:
            continue  # created with a new ACL
        parts.append(node_bytes(path, node))
        if node.children:
            stack.append(_children_of(node))
        count += 1
        size += len(parts[-1])
        if count == NODES_PER_CHUNK or size >= CHUNK_BYTES:
            yield b"".join(parts)
            parts = []
            count = size = 0
    parts.append(END_OF_NODES)
    yield b"".join(parts)


def pack_sessions_and_acls(tree: Tree) -> bytes:
    """Serialize the sessions and ACLs that begin a snapshot."""
    parts = [INT.pack(len(tree.sessions))]
    parts += [_SESSION_ENTRY.pack(*item) for item in tree.sessions.items()]
    parts.append(INT.pack(len(tree.acls.raw)))
    parts += [LONG.pack(number) + raw for number, raw in tree.acls.raw.items()]
    return b"".join(parts)


def _children_of(node: Znode) -> list[str]:
    """Return a node's child paths, reversed so that they can be popped in order."""
    return list(reversed(node.children or {}))


def node_size(path: str, node: Znode) -> int:
    """Return the serialized size of a node, without serializing it."""
    name = len(path) if path.isascii() else len(path.encode("utf-8", "replace"))
    return 2 * INT.size + name + len(node.data or b"") + _ACL_AND_STAT.size


def node_bytes(path: str, node: Znode) -> bytes:
    """Serialize a node for a snapshot."""
    acl_and_stat = _ACL_AND_STAT.pack(
        node.acl,
        node.czxid,
        node.mzxid,
        node.ctime,
        node.mtime,
        node.version,
        node.cversion,
        node.aversion,
        node.owner,
        node.pzxid,
    )
    return ustring_bytes(path) + buffer_bytes(node.data) + acl_and_stat


def finish_loading(tree: Tree) -> Tree:
    """Rebuild the parts of a loaded tree that a snapshot does not store."""
    tree.digest.mark_fuzzy()
    tree.acls.keep({node.acl for node in tree.nodes.values()}, len(tree.nodes))
    tree.add_missing_system_nodes()
    quotas.load_quotas(tree)
    return tree


class BodyReader:
    """Reads sessions, ACLs and nodes into a tree, as far as the input goes.

    Each step reads one item, or returns -1 if it is incomplete, so pieces may end
    anywhere and no byte is parsed repeatedly.
    """

    def __init__(self, length_max: int | None = None) -> None:
        """`length_max` is the maximum size of a path, a znode's data or an ACL."""
        self._length_max = limits.record_max() if length_max is None else length_max
        self.tree = Tree()
        self.tree.nodes = {}
        self.tree.digest = TreeDigest(self.tree.nodes)
        self.tree.acls = AclTable()
        self.done = False
        self._items_left = -1  # items still to come in this section; -1: not known yet
        self._entries_left = -1  # entries still to come in this ACL; -1: not known yet
        self._entries_end = 0  # where those read so far end, from the ACL's start
        self._read_item = self._read_session

    def read(self, data: bytes | memoryview, at: int) -> int:
        """Read from offset `at`; return the offset reached."""
        while not self.done:
            if self._items_left == 0:
                self._items_left = -1
                self._read_item = (
                    self._read_acl
                    if self._read_item == self._read_session
                    else self._read_nodes
                )
            if self._read_item == self._read_nodes:
                return self._read_nodes(data, at)
            end = (
                self._read_count(data, at)
                if self._items_left < 0
                else self._read_item(data, at)
            )
            if end < 0:
                break
            at = end
        return at

    def _read_count(self, data: bytes | memoryview, at: int) -> int:
        """Read the item count of the snapshot's next section."""
        if len(data) - at < INT.size:
            return -1
        (self._items_left,) = INT.unpack_from(data, at)
        if self._items_left < 0:
            raise MalformedRecord(f"snapshot: a count of {self._items_left}")
        return at + INT.size

    def _read_session(self, data: bytes | memoryview, at: int) -> int:
        if len(data) - at < _SESSION_ENTRY.size:
            return -1
        session, timeout_ms = _SESSION_ENTRY.unpack_from(data, at)
        self.tree.sessions[session] = timeout_ms
        self._items_left -= 1
        return at + _SESSION_ENTRY.size

    def _read_acl(self, data: bytes | memoryview, at: int) -> int:
        """Read one ACL, without reparsing entries that were already complete."""
        if self._entries_left < 0:
            if len(data) - at < _ACL_HEADER.size:
                return -1
            _, count = _ACL_HEADER.unpack_from(data, at)
            if not -1 <= count <= self._length_max // ACL_ENTRY_BYTES:
                raise MalformedRecord(f"snapshot: an ACL of {count} entries")
            self._entries_left = max(count, 0)
            self._entries_end = _ACL_HEADER.size
        while self._entries_left:
            end = self._buffer_end(data, at + self._entries_end + INT.size)  # scheme
            end = self._buffer_end(data, end) if end >= 0 else -1  # id
            if end < 0:
                return -1
            self._entries_left -= 1
            self._entries_end = end - at
        end = at + self._entries_end
        raw = bytes(data[at + LONG.size : end])
        self.tree.acls.restore(LONG.unpack_from(data, at)[0], raw)
        self._items_left -= 1
        self._entries_left = -1
        return end

    def _read_nodes(self, data: bytes | memoryview, at: int) -> int:
        """Read all complete nodes; their number is not known in advance.

        Loading a large tree spends most of its time here, so the loop avoids calls.
        """
        size, length_max = len(data), self._length_max
        add, restore_znode = self._add, Znode.restored
        while size - at >= 4:
            (length,) = _unpack_int(data, at)
            if not 0 <= length <= length_max:
                raise _length_error(length)
            path_end: int = at + 4 + length
            if path_end > size:
                break
            path = str(data[at + 4 : path_end], "utf-8", "replace")
            if path == "/":
                if "" not in self.tree.nodes:
                    raise MalformedRecord("snapshot without a root")
                self._check_acl_numbers()
                self.done = True
                return path_end
            start = path_end + 4
            if start > size:
                break
            (length,) = _unpack_int(data, path_end)  # -1: null
            if not -1 <= length <= length_max:
                raise _length_error(length)
            end = start + length if length > 0 else start
            if size - end < _STAT_BYTES:
                break
            value = bytes(data[start:end]) if length >= 0 else None
            add(path, restore_znode(value, _unpack_acl_and_stat(data, end)))
            at = end + _STAT_BYTES
        return at

    def _check_acl_numbers(self) -> None:
        """New lists are numbered from the highest on, which must leave them room."""
        highest = max(map(attrgetter("acl"), self.tree.nodes.values()))
        if max(highest, self.tree.acls.last_id) > _ACL_NUMBER_MAX:
            raise MalformedRecord("snapshot: unreasonable ACL number")

    def _add(self, path: str, node: Znode) -> None:
        """Put a node into the tree and its digest; the parent must be there."""
        tree = self.tree
        if path in tree.nodes:
            raise MalformedRecord(f"snapshot: {path!r} twice")
        parent_path, slash, name = path.rpartition("/")
        parent = tree.nodes.get(parent_path)
        if parent is not None and slash and name and parent_path != "/":
            tree.insert(path, node, parent)
        elif path == "":
            tree.nodes[""] = tree.nodes["/"] = node
        else:
            raise MalformedRecord(f"snapshot: no parent for {path!r}")
        tree.digest.add(path, node)

    def _buffer_end(self, data: bytes | memoryview, at: int) -> int:
        """Return the end of a buffer or string; -1 if it is not all there yet."""
        if len(data) - at < INT.size:
            return -1
        (length,) = INT.unpack_from(data, at)
        if not -1 <= length <= self._length_max:
            raise _length_error(length)
        end: int = at + INT.size + max(length, 0)
        return end if end <= len(data) else -1


def _length_error(length: int) -> MalformedRecord:
    why = ": more than jute.maxbuffer allows" if length > 0 else ""
    return MalformedRecord(f"snapshot: unreasonable length {length}{why}")
