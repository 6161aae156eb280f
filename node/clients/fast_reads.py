"""The fast path for the most frequent requests: getData and exists without a watch.

It is only an optimization. Its replies are byte for byte those of `node.clients.reads`,
which also handles every read that is declined here.
"""

import struct

from node.clients.connection import Connection
from node.tree.znodes import Tree
from node.wire.client import REPLY_HEAD_BYTES, REPLY_HEADER, STAT, Err, Op, Perm
from node.wire.jute import INT

FAST_READ_OPS = frozenset((Op.GET_DATA, Op.EXISTS))

# A request's body is the length of the path, the path, and one byte for the watch flag.
_PATH_OFFSET = INT.size
_BODY_BYTES_WITHOUT_PATH = _PATH_OFFSET + 1
# A reply to exists is a header and a Stat; getData's has the data and its length too.
_EXISTS_REPLY_BYTES = REPLY_HEAD_BYTES + STAT.size
_GET_DATA_REPLY_BYTES = _EXISTS_REPLY_BYTES + INT.size  # without the data

# Looked up once, and not for every read.
_unpack_int = INT.unpack_from
_pack_header = REPLY_HEADER.pack
_pack_header_and_size = struct.Struct(f"{REPLY_HEADER.format}i").pack
_EXISTS, _OK, _READ = Op.EXISTS, Err.OK, Perm.READ


def answer_fast(tree: Tree, conn: Connection, xid: int, op: int, body: bytes) -> bool:
    """Queue the reply to one of `FAST_READ_OPS`; False if it needs the plain path.

    That is so for a watch, any error, null data, and a znode that not all may read.
    """
    path_length = len(body) - _BODY_BYTES_WITHOUT_PATH
    if path_length < 0 or _unpack_int(body)[0] != path_length:
        return False
    if body[-1]:  # the watch flag
        return False
    node = tree.nodes.get(body[_PATH_OFFSET:-1].decode("utf-8", "replace"))
    if node is None or node.data is None:
        return False
    if not tree.acls.world.get(node.acl, 0) & _READ:
        return False
    zxid = tree.processed_zxid
    stat = node.stat or node.packed_stat()
    if op == _EXISTS:
        conn.out += (_pack_header(_EXISTS_REPLY_BYTES, xid, zxid, _OK), stat)
        return True
    size = len(node.data)
    header = _pack_header_and_size(_GET_DATA_REPLY_BYTES + size, xid, zxid, _OK, size)
    conn.out += (header, node.data, stat)
    conn.unsent_bytes += size
    return True
