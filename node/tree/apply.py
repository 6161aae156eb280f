"""Applying a committed transaction: the only thing that changes the tree.

The leader validated the transaction when it proposed it.  Nothing is checked again
here, so every server arrives at the same tree.

Snapshots are fuzzy: each node is captured at a different moment, so replay may find
nodes that are newer than the transaction it applies.  Three rules make replay end in
the correct state:

- New values are absolute (a version, never an increment), and a parent's counters only
  rise.
- A create always makes a new node.  If the path already exists, it holds a later
  state of this node or a successor: it is removed, and the log rebuilds the rest.
- A created or deleted node has no children; any found are newer, and are removed.

After ZooKeeper's DataTree.processTxn.
"""

import struct
from collections.abc import Callable

from node.tree import quotas
from node.tree.digest import HISTORY_INTERVAL
from node.tree.znodes import (
    CONTAINER_OWNER,
    RESERVED_PATHS,
    TTL_OWNER_BASE,
    Tree,
    Znode,
    is_path,
    owner_of,
    parent_of,
)
from node.wire.client import Err, EventType, Op
from node.wire.jute import (
    INT,
    LONG,
    MalformedRecord,
    buffer_bytes,
    read,
    read_buffer,
    ustring_bytes,
)
from node.wire.txn import (
    DIGEST,
    DIGEST_PREFIX,
    DIGEST_VERSION,
    HEADER,
    HEADER_BYTES,
    CloseSessionTxn,
    MultiTxn,
    digest_in,
)
from node.zxid import show

Trigger = tuple[int, str, int]  # event type, path, number of the node's ACL

_EPHEMERAL_AND_CVERSION = struct.Struct(
    ">?i"
)  # after the ACL of a plain node: ephemeral, cversion
_DIGEST_VERSION_BYTES = slice(-DIGEST.size, -LONG.size)  # if an entry ends with one
_PLAIN_CREATE_OPS = frozenset((Op.CREATE, Op.CREATE2))

_unpack_header = HEADER.unpack_from
_unpack_ephemeral_and_cversion = _EPHEMERAL_AND_CVERSION.unpack_from
_unpack_int = INT.unpack_from


class TxnResult:
    """The result of applying a transaction, for the reply and the watches."""

    __slots__ = (
        "body",
        "cxid",
        "err",
        "node",
        "path",
        "results",
        "session",
        "stat",
        "time_ms",
        "triggers",
        "type",
        "zxid",
    )

    def __init__(
        self, session: int, cxid: int, zxid: int, time_ms: int, type_: int
    ) -> None:
        self.session = session
        self.cxid = cxid
        self.zxid = zxid
        self.time_ms = time_ms
        self.type = type_
        self.err = 0
        self.path = ""
        self.node: Znode | None = None  # the znode that it changed; None if deleted
        self.triggers: tuple[Trigger, ...] = ()  # the events that may fire watches
        self.results: list[TxnResult] | None = None  # of a multi: one per operation
        self.body = b""  # in a multi: the reply's body, packed after this operation
        self.stat = b""  # in a multi: a created node's Stat, for a create2

    def __repr__(self) -> str:
        return f"<TxnResult {show(self.zxid)}: path={self.path!r}, err={self.err}>"


def apply(tree: Tree, entry: bytes) -> TxnResult:
    """Apply one transaction to the tree and return the result.

    Raises MalformedRecord if the entry is not a transaction; the tree can then no
    longer be trusted, so the caller must give up the entry's source.
    """
    # Not afterwards, because triggers name the ACLs of deleted nodes.
    if tree.acls.bytes_until_gc < 0:
        tree.drop_unused_acls()
    try:
        session, cxid, zxid, time_ms, kind = _unpack_header(entry)
        applied = TxnResult(session, cxid, zxid, time_ms, kind)
        handler = _HANDLERS.get(kind)
        if handler is None:
            raise MalformedRecord(f"transaction of type {kind}")
        handler(tree, applied, entry, HEADER_BYTES)
    except struct.error as error:
        raise MalformedRecord(f"transaction: {error}") from error
    # Last, so that a snapshot begun inside a multi cannot claim the whole of it.
    if zxid > tree.processed_zxid:  # noqa: PLR1730 (faster than max)
        tree.processed_zxid = zxid
    may_have_digest = entry[_DIGEST_VERSION_BYTES] == DIGEST_PREFIX
    if may_have_digest or not zxid % HISTORY_INTERVAL:
        _check_digest(tree, zxid, entry)
    return applied


def _check_digest(tree: Tree, zxid: int, entry: bytes) -> None:
    """Compare the tree with the digest in an entry, if there is one."""
    expected = digest_in(entry)
    if expected is not None:
        tree.digest.compare(zxid, expected)
    if not zxid % HISTORY_INTERVAL:
        tree.digest.record_history(zxid)


def reply_body(applied: TxnResult) -> bytes:
    """Return the reply body for a successful write."""
    kind = applied.type
    node = applied.node
    if kind in (Op.SET_DATA, Op.SET_ACL):
        return node.packed_stat() if node is not None else b""
    if kind == Op.RECONFIG and node is not None:
        return buffer_bytes(node.data) + node.packed_stat()
    if kind == Op.CREATE:
        return ustring_bytes(applied.path)
    if kind in _CREATE_OPS:
        stat = node.packed_stat() if node is not None else b""
        return ustring_bytes(applied.path) + stat
    return b""


def _set_data(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    # The most common transaction: fields are sliced out here, not by the codec.
    (length,) = _unpack_int(entry, at)
    end = at + 4 + length
    path = entry[at + 4 : end].decode("utf-8", "replace")
    (size,) = _unpack_int(entry, end)
    at = end + 4
    end = at + size if size > 0 else at
    (version,) = _unpack_int(entry, end)
    if length < 0 or size < -1:
        raise MalformedRecord(f"setData of {length} and {size} bytes")
    applied.path = path
    node = tree.nodes.get(path)
    if node is None:
        applied.err = Err.NO_NODE
        return
    if tree.quotas:
        quotas.changed(tree, path, 0, max(size, 0) - len(node.data or b""))
    tree.digest.touch(path, node)
    if tree.before_change is not None:
        tree.begin_change(path)
    node.data = entry[at:end] if size >= 0 else None
    node.version = version
    node.mzxid = applied.zxid
    node.mtime = applied.time_ms
    node.stat = None
    applied.node = node
    applied.triggers = ((EventType.NODE_DATA_CHANGED, path, node.acl),)


def _create(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    # Fields are sliced out here, as in `_set_data`.
    (length,) = _unpack_int(entry, at)
    end = at + 4 + length
    path = entry[at + 4 : end].decode("utf-8", "replace")
    (size,) = _unpack_int(entry, end)
    at = end + 4 + max(size, 0)
    data = entry[end + 4 : at] if size >= 0 else None
    if length < 0 or size < -1 or at > len(entry) or not is_path(path):
        raise MalformedRecord(f"create of {length} and {size} bytes: {path!r}")
    acl, end = tree.acls.read(entry, at)
    if (
        applied.type in _PLAIN_CREATE_OPS
        and len(entry) - end >= _EPHEMERAL_AND_CVERSION.size
    ):
        ephemeral, cversion = _unpack_ephemeral_and_cversion(entry, end)
        owner = owner_of(applied.session) if ephemeral else 0
    else:
        owner, cversion = _owner_and_cversion(applied, entry, end)
    parent_path = path[: path.rfind("/")]
    parent = tree.nodes.get(parent_path)
    applied.path = path
    if parent is None:
        applied.err = Err.NO_NODE
        return
    if cversion == -1:  # unless the parent was captured later
        cversion = parent.cversion + (applied.zxid > parent.pzxid)
    if cversion > parent.cversion:
        # Follow the order of history, not of replay: never go backwards.
        tree.digest.touch(parent_path, parent)
        if tree.before_change is not None:
            tree.begin_change(parent_path)
        parent.cversion = cversion
        parent.pzxid = applied.zxid
        parent.stat = None
    if path in tree.nodes:
        if path in RESERVED_PATHS:
            applied.err = Err.NODE_EXISTS
            return
        _remove(tree, path)
    node = Znode(data, acl, owner, applied.zxid, applied.time_ms)
    tree.insert(path, node, parent)
    tree.digest.node_created(path, node)
    quotas.created(tree, path, node)
    applied.node = node
    applied.triggers = (
        (EventType.NODE_CREATED, path, acl),
        (EventType.NODE_CHILDREN_CHANGED, parent_path or "/", parent.acl),
    )


def _owner_and_cversion(applied: TxnResult, entry: bytes, at: int) -> tuple[int, int]:
    """Parse a create's ephemeral owner and parent cversion, after its ACL."""
    if applied.type == Op.CREATE_CONTAINER:
        return CONTAINER_OWNER, _unpack_int(entry, at)[0]
    if applied.type == Op.CREATE_TTL:
        return TTL_OWNER_BASE + LONG.unpack_from(entry, at + 4)[0], _unpack_int(
            entry, at
        )[0]
    if at >= len(entry):
        raise MalformedRecord("a creation that ends early")
    owner = owner_of(applied.session) if entry[at] else 0
    at += 1
    # Logs of 3.4 lack the parent's counter.
    return owner, _unpack_int(entry, at)[0] if at < len(entry) else -1


def _delete(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    applied.path = _read_path(entry, at)[0]
    if applied.path in RESERVED_PATHS:
        raise MalformedRecord(f"a transaction that deletes {applied.path}")
    applied.triggers = _delete_node(tree, applied.path, applied.zxid)
    if not applied.triggers:
        applied.err = Err.NO_NODE


def _delete_node(tree: Tree, path: str, zxid: int) -> tuple[Trigger, ...]:
    """Remove a node; if replay finds it gone, still update its parent's pzxid."""
    node = _remove(tree, path)
    parent_path = parent_of(path)
    parent = tree.nodes.get(parent_path)
    if parent is not None and zxid > parent.pzxid:
        tree.begin_change(parent_path)
        parent.pzxid = zxid
        parent.stat = None
    if node is None:
        return ()
    return (
        (EventType.NODE_DELETED, path, node.acl),
        (EventType.NODE_CHILDREN_CHANGED, parent_path, parent.acl if parent else -1),
    )


def _remove(tree: Tree, path: str) -> Znode | None:
    """Remove a node and, on replay, any descendants; None if it is already gone."""
    node = tree.nodes.get(path)
    subtree = [path] if node is not None else []
    for removed_path in subtree:  # the list grows as we go
        subtree += tree.nodes[removed_path].children or ()
    for removed_path in reversed(subtree):
        removed = tree.nodes[removed_path]
        tree.digest.touch(removed_path, removed)
        tree.remove(removed_path)
        quotas.on_node_deleted(tree, removed_path, removed)
    return node


def _set_acl(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    applied.path, at = _read_path(entry, at)
    acl, end = tree.acls.read(entry, at)
    node = tree.nodes.get(applied.path)
    if node is None:
        applied.err = Err.NO_NODE
        return
    tree.begin_change(applied.path)
    (node.aversion,) = _unpack_int(entry, end)
    node.acl = acl
    node.stat = None
    applied.node = node


def _apply_check(_tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    applied.path = _read_path(entry, at)[0]


def _create_session(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    tree.sessions[applied.session] = _unpack_int(entry, at)[0]


def _close_session(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    """Close a session and delete all its ephemerals, listed in the txn or not."""
    session = applied.session
    tree.sessions.pop(session, None)
    triggers: list[Trigger] = []
    for path in _paths_to_delete(entry, at):
        if not is_path(path) or path in RESERVED_PATHS:
            raise MalformedRecord(f"a session's end that deletes {path!r}")
        triggers += _delete_node(tree, path, applied.zxid)
    for path in tuple(tree.ephemerals.get(session, ())):
        triggers += _delete_node(tree, path, applied.zxid)
    applied.triggers = tuple(triggers)


def _paths_to_delete(entry: bytes, at: int) -> tuple[str, ...]:
    """Parse a closeSession's ephemeral paths, which releases before 3.6 omit.

    A trailing digest begins with its version, 2, which looks like a path count.  But a
    digest is 12 bytes long and two paths are longer, so the length tells them apart.
    """
    bytes_left = len(entry) - at
    only_digest_left = (
        bytes_left == DIGEST.size and _unpack_int(entry, at)[0] == DIGEST_VERSION
    )
    if bytes_left == 0 or only_digest_left:
        return ()
    return read(CloseSessionTxn, entry, at)[0].paths


def _apply_error(_tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    (applied.err,) = _unpack_int(entry, at)


def _apply_multi(tree: Tree, applied: TxnResult, entry: bytes, at: int) -> None:
    """Apply all operations of a multi, or none if the leader refused one."""
    operations = read(MultiTxn, entry, at)[0].operations
    refused = any(operation.type == Op.ERROR for operation in operations)
    seen_refusal = False
    results: list[TxnResult] = []
    triggers: list[Trigger] = []
    for type_, record in operations:
        result = TxnResult(
            applied.session, applied.cxid, applied.zxid, applied.time_ms, type_
        )
        if type_ == Op.ERROR:
            _apply_error(tree, result, record or b"", 0)
            seen_refusal = True
        elif refused:
            result.type = Op.ERROR
            result.err = Err.RUNTIME_INCONSISTENCY if seen_refusal else Err.OK
        else:
            handler = _MULTI_HANDLERS.get(type_)
            if handler is None:
                raise MalformedRecord(f"multi with a member of type {type_}")
            handler(tree, result, record or b"", 0)
            result.body = reply_body(result)
            if type_ == Op.CREATE and result.node is not None:
                result.stat = result.node.packed_stat()
                result.node.stat = None  # cached only for nodes that are read
        results.append(result)
        triggers += result.triggers
    applied.results = results
    applied.triggers = tuple(triggers)


def _read_path(entry: bytes, at: int) -> tuple[str, int]:
    """Read a path; in a transaction it always starts with a slash."""
    raw, end = read_buffer(entry, at)
    path = str(raw or b"", "utf-8", "replace")
    if path != "/" and not is_path(path):
        raise MalformedRecord(f"a transaction on {raw!r}")
    return path, end


_Handler = Callable[[Tree, TxnResult, bytes, int], None]

_CREATE_OPS = frozenset((Op.CREATE2, Op.CREATE_CONTAINER, Op.CREATE_TTL))

_MULTI_HANDLERS: dict[int, _Handler] = {
    Op.CREATE: _create,
    Op.CREATE2: _create,
    Op.CREATE_CONTAINER: _create,
    Op.CREATE_TTL: _create,
    Op.DELETE: _delete,
    Op.DELETE_CONTAINER: _delete,
    Op.SET_DATA: _set_data,
    Op.SET_ACL: _set_acl,
    Op.CHECK: _apply_check,
}

_HANDLERS: dict[int, _Handler] = {
    **_MULTI_HANDLERS,
    Op.RECONFIG: _set_data,  # of the node /zookeeper/config
    Op.CREATE_SESSION: _create_session,
    Op.CLOSE_SESSION: _close_session,
    Op.ERROR: _apply_error,
    Op.MULTI: _apply_multi,
}
