"""Reply size estimates, for back pressure on reads queued behind a write.

When the write commits, those reads must all be answered at once, before any later write
is applied. So their replies are counted when they are queued, and a connection is not
read any further while too much is reserved. An estimate is enough, because a connection
whose replies exceed `UNSENT_BYTES_MAX` is closed.
"""

import struct

from node.clients.connection import Connection
from node.clients.state import WRITE_OPS
from node.tree.znodes import Tree
from node.wire.client import MULTI_HEADER, Op
from node.wire.jute import INT

_NODE_READ_OPS = frozenset((Op.GET_DATA, Op.GET_CHILDREN, Op.GET_CHILDREN2, Op.GET_ACL))


def reserve_reply_bytes(tree: Tree, conn: Connection, op: int, body: bytes) -> None:
    """Add the estimated reply size of a read that is being queued."""
    for earlier in reversed(conn.pending):
        if earlier.op not in WRITE_OPS:
            break
        conn.largest_write = max(conn.largest_write, len(earlier.body))
    try:
        if op in _NODE_READ_OPS:
            conn.reserved_bytes += max(
                _estimate_read_reply(tree, op, body, 0), conn.largest_write
            )
        elif op == Op.MULTI_READ:
            conn.reserved_bytes += _estimate_multi_reply(tree, body, conn.largest_write)
        elif op == Op.GET_EPHEMERALS:
            conn.reserved_bytes += _estimate_path_list_bytes(
                tree.ephemerals.get(conn.session)
            )
    except struct.error:
        pass  # its reply is a short error


def _estimate_read_reply(tree: Tree, op: int, body: bytes, at: int) -> int:
    """Estimate the reply to a read of the path at offset `at`."""
    (length,) = INT.unpack_from(body, at)
    node = tree.nodes.get(str(body[at + 4 : at + 4 + length], "utf-8", "replace"))
    if node is None:
        return 0
    if op == Op.GET_DATA:
        return len(node.data or b"")
    if op == Op.GET_ACL:
        return len(tree.acls.raw.get(node.acl, b""))
    return _estimate_path_list_bytes(node.children)


def _estimate_multi_reply(tree: Tree, body: bytes, minimum: int) -> int:
    """Estimate the reply to a multiRead, each part as at least `minimum` bytes."""
    at = size = 0
    while True:
        op, done, _ = MULTI_HEADER.unpack_from(body, at)
        if done:
            return size
        at += MULTI_HEADER.size
        size += max(_estimate_read_reply(tree, op, body, at), minimum)
        at += INT.size + max(INT.unpack_from(body, at)[0], 0) + 1  # path, watch flag


def _estimate_path_list_bytes(paths: dict[str, None] | None) -> int:
    """Estimate the size of a list of paths from its first one."""
    if not paths:
        return 0
    return len(paths) * (INT.size + len(next(iter(paths))))
