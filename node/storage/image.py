"""Point-in-time snapshots: exported while the tree changes, and read back.

A snapshot on disk or after SNAP is fuzzy: it may hold parts of later transactions, and
replaying the log repairs that.  An exported file has no log to go with it, so each
znode is copied just before it changes: copy on write.
"""

from collections.abc import Iterator
from zlib import adler32

from node.storage import seals
from node.storage.disk import StorageError
from node.storage.seals import END_OF_NODES, SEAL_BYTES
from node.storage.snapshot import (
    CHUNK_BYTES,
    HEADER,
    BodyReader,
    finish_loading,
    node_bytes,
    node_size,
    pack_sessions_and_acls,
)
from node.tree.znodes import Tree, Znode
from node.wire.jute import LONG

NODES_PER_BATCH = 1024
TRAILER_MAX = 256  # bytes that can follow the last node


class TreeImage:
    """A copy-on-write view of a tree; call `close` to stop the copying."""

    def __init__(self, tree: Tree) -> None:
        """Freeze the view now; a tree supports one image at a time."""
        self.tree = tree
        self.zxid = tree.processed_zxid
        self.head = pack_sessions_and_acls(tree)
        self.paths = [path for path in tree.nodes if path != "/"]  # the root is ""
        # The originals of nodes changed since.
        self.original_nodes: dict[str, bytes] = {}
        tree.before_change = self._save_original

    def _save_original(self, path: str, node: Znode) -> None:
        if path not in self.original_nodes:
            self.original_nodes[path] = node_bytes(path, node)

    def close(self) -> None:
        """Stop copying the nodes that change."""
        self.tree.before_change = None

    def sizes(self) -> Iterator[int]:
        """Yield the size of each piece of the file; the sum is its length."""
        yield len(HEADER) + len(self.head) + len(END_OF_NODES) + SEAL_BYTES
        for _, size in self._path_batches():
            yield size

    def chunks(self) -> Iterator[bytes]:
        """Yield the file, piece by piece."""
        checksum = 1
        nodes = self.tree.nodes
        original_nodes = self.original_nodes
        for chunk in (HEADER, self.head):
            checksum = adler32(chunk, checksum)
            yield chunk
        for paths, _ in self._path_batches():
            chunk = b"".join(
                [
                    original_nodes.get(path) or node_bytes(path, nodes[path])
                    for path in paths
                ]
            )
            checksum = adler32(chunk, checksum)
            yield chunk
        yield END_OF_NODES + LONG.pack(adler32(END_OF_NODES, checksum)) + END_OF_NODES

    def _path_batches(self) -> Iterator[tuple[list[str], int]]:
        """Yield the paths of each piece and its size in bytes."""
        nodes = self.tree.nodes
        original_nodes = self.original_nodes
        piece: list[str] = []
        size = 0
        for path in self.paths:
            piece.append(path)
            size += (
                len(original_nodes[path])
                if path in original_nodes
                else node_size(path, nodes[path])
            )
            if len(piece) == NODES_PER_BATCH or size >= CHUNK_BYTES:
                yield piece, size
                piece = []
                size = 0
        if piece:
            yield piece, size


class ImageReader:
    """Reads a snapshot file, in pieces of any size."""

    def __init__(self) -> None:
        self._body = BodyReader()
        self._buffer = bytearray()
        self._checksum = 1
        self._header_read = False

    def feed(self, piece: bytes) -> None:
        """Feed a piece; MalformedRecord or StorageError if it is not a snapshot."""
        buffer = self._buffer
        buffer += piece
        if not self._header_read:
            if len(buffer) < len(HEADER):
                return
            self._consume(len(HEADER))
            self._header_read = True
        if not self._body.done:
            with memoryview(buffer) as view:
                end = self._body.read(view, 0)
            self._consume(end)
        elif len(buffer) > TRAILER_MAX:
            raise StorageError("snapshot: there is data after its end")

    def _consume(self, end: int) -> None:
        data = bytes(self._buffer[:end])
        if not self._header_read and data != HEADER:
            raise StorageError(f"not a snapshot: it begins with {data!r}")
        self._checksum = adler32(data, self._checksum)
        del self._buffer[:end]

    def finish(self) -> Tree:
        """Return the tree; StorageError if the file is incomplete."""
        if not self._body.done:
            raise StorageError("snapshot: it ends early")
        seals.verify_trailer(bytes(self._buffer), self._checksum, "snapshot")
        return finish_loading(self._body.tree)
