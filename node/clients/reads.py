"""Requests served without the leader: reads, watches and whoAmI.

Every server answers these from its own tree, as of the last transaction it has applied:
fast, and possibly a little behind. `node.clients.fast_reads` is a shortcut for the two
most frequent. Based on ZooKeeper's FinalRequestProcessor.
"""

import struct
from collections.abc import Callable

from node.clients.connection import Connection
from node.clients.request import Refused
from node.tree.acl import AclList, mask_digests
from node.tree.watches import (
    CHILD,
    DATA,
    KINDS_BY_WATCHER_TYPE,
    PERSISTENT,
    RECURSIVE,
    Watches,
)
from node.tree.znodes import Tree, Znode
from node.wire.client import (
    MULTI_END,
    MULTI_HEADER,
    REPLY_HEAD_BYTES,
    REPLY_HEADER,
    AddWatchRequest,
    CheckWatchesRequest,
    ClientInfo,
    Err,
    EventType,
    Op,
    PathRequest,
    Perm,
    SetWatches,
    SetWatches2,
    WatcherEvent,
    WhoAmIResponse,
    Xid,
    multi_error,
    multi_result,
)
from node.wire.jute import (
    INT,
    MalformedRecord,
    buffer_bytes,
    pack,
    read,
    read_ustring,
    ustring_bytes,
)

SYNC_CONNECTED = 3
_Paths = tuple[str, ...] | None
MULTI_READ_MAX = 16 << 20  # bytes of one answer: no client accepts a larger one


def event_frame(event_type: int, path: str, zxid: int) -> bytes:
    """Return the framed watch event for a client."""
    body = pack(WatcherEvent(event_type, SYNC_CONNECTED, path))
    return REPLY_HEADER.pack(REPLY_HEAD_BYTES + len(body), Xid.EVENT, zxid, 0) + body


class Reads:
    """Answers reads from one tree and keeps the watches they set."""

    def __init__(self, tree: Tree, watches: Watches[Connection]) -> None:
        self.tree = tree
        self.watches = watches
        self._handlers: dict[int, Callable[[Connection, bytes], bytes]] = {
            Op.GET_DATA: self._get_data,
            Op.EXISTS: self._exists,
            Op.GET_CHILDREN: self._get_children,
            Op.GET_CHILDREN2: self._get_children2,
            Op.GET_ACL: self._get_acl,
            Op.PING: lambda _conn, _body: b"",
            Op.MULTI_READ: self._multi_read,
            Op.SET_WATCHES: self._set_watches,
            Op.SET_WATCHES2: self._set_watches2,
            Op.ADD_WATCH: self._add_watch,
            Op.REMOVE_WATCHES: self._remove_watches,
            Op.CHECK_WATCHES: self._check_watches,
            Op.GET_EPHEMERALS: self._get_ephemerals,
            Op.GET_ALL_CHILDREN_NUMBER: self._get_all_children_number,
            Op.WHO_AM_I: self._who_am_i,
        }

    def supports(self, op: int) -> bool:
        """Return whether this class handles the given request type."""
        return op in self._handlers

    def answer(self, conn: Connection, op: int, body: bytes) -> bytes:
        """Return the body of the reply; raises Refused with the error instead."""
        try:
            return self._handlers[op](conn, body)
        except (MalformedRecord, struct.error):
            raise Refused(Err.MARSHALLING) from None

    def _watch(self, conn: Connection, kind: int, op: str, path: str) -> None:
        if conn.trace and not self.watches.has(path, conn, (kind,)):
            conn.trace.watch_set(op, kind, path)
        self.watches.add(kind, path, conn)

    def _get_data(self, conn: Connection, body: bytes) -> bytes:
        path, watch = _path_and_watch(body)
        node = self._readable_node(conn, path)
        if watch:
            self._watch(conn, DATA, "get", path)
        return buffer_bytes(node.data) + node.packed_stat()

    def _exists(self, conn: Connection, body: bytes) -> bytes:
        path, watch = _path_and_watch(body)
        if "\0" in path:
            raise Refused(Err.BAD_ARGUMENTS)
        if path in self.tree.nodes:
            self._readable_node(conn, path)
        if watch:  # even on a missing node: that is the point of exists
            self._watch(conn, DATA, "exists", path)
        return self._existing_node(path).packed_stat()

    def _get_children(self, conn: Connection, body: bytes) -> bytes:
        path, watch = _path_and_watch(body)
        node = self._readable_node(conn, path)
        if watch:
            self._watch(conn, CHILD, "children", path)
        return _pack_names(node.names())

    def _get_children2(self, conn: Connection, body: bytes) -> bytes:
        names = self._get_children(conn, body)
        return names + self.tree.nodes[_path_and_watch(body)[0]].packed_stat()

    def _get_acl(self, conn: Connection, body: bytes) -> bytes:
        node = self._existing_node(_path(body))
        acls = self.tree.acls
        if not acls.allows(node.acl, Perm.READ | Perm.ADMIN, conn.ids):
            raise Refused(Err.NO_AUTH)
        entries = acls.entries(node.acl)
        if not acls.allows(node.acl, Perm.ADMIN, conn.ids):
            entries = mask_digests(entries)
        return pack(AclList(entries)) + node.packed_stat()

    def _multi_read(self, conn: Connection, body: bytes) -> bytes:
        """Answer several reads; each of them may fail independently."""
        at = unsent_bytes = 0
        parts: list[bytes] = []
        while unsent_bytes <= MULTI_READ_MAX:
            op, done, _ = MULTI_HEADER.unpack_from(body, at)
            at += MULTI_HEADER.size
            if done:
                return b"".join([*parts, MULTI_END])
            if op not in (Op.GET_DATA, Op.GET_CHILDREN):
                raise Refused(Err.MARSHALLING)
            end = read_ustring(body, at)[1]
            try:  # whatever the request says, it sets no watches
                result = self._handlers[op](conn, body[at:end] + b"\0")
                parts.append(multi_result(op, result))
            except Refused as refused:
                parts.append(multi_error(refused.err))
            unsent_bytes += len(parts[-1])
            at = end + 1
        raise Refused(Err.MARSHALLING)

    def _set_watches(self, conn: Connection, body: bytes) -> bytes:
        """Restore an earlier connection's watches, or send the events it missed."""
        parsed = read(SetWatches, body, 0)[0]
        return self._restore_watches(conn, parsed.relative_zxid, parsed[1:])

    def _set_watches2(self, conn: Connection, body: bytes) -> bytes:
        parsed = read(SetWatches2, body, 0)[0]
        return self._restore_watches(conn, parsed.relative_zxid, parsed[1:])

    def _restore_watches(
        self, conn: Connection, since_zxid: int, lists: tuple[_Paths, ...]
    ) -> bytes:
        for list_index, paths in enumerate(lists):
            if paths is None:
                raise MalformedRecord("a null list of paths")
            for path in paths:
                event_type = _missed_event(
                    list_index, self.tree.nodes.get(path), since_zxid
                )
                if event_type:
                    conn.out.append(event_frame(event_type, path, -1))
                    continue
                kind = _WATCH_KIND_OF_LIST[list_index]
                self.watches.add(kind, path, conn)
                if conn.trace:
                    conn.trace.watch_restored(kind, path)
        return b""

    def _add_watch(self, conn: Connection, body: bytes) -> bytes:
        path, mode = read(AddWatchRequest, body, 0)[0]
        if mode not in (0, 1):
            raise MalformedRecord(f"addWatch of mode {mode}")
        if path is not None:  # Java accepts a watch on nothing
            self._watch(conn, RECURSIVE if mode else PERSISTENT, "addwatch", path)
        return INT.pack(Err.OK)

    def _remove_watches(self, conn: Connection, body: bytes) -> bytes:
        path, kinds = _parse_path_and_watch_kinds(body)
        if path is None or not (removed := self.watches.remove(path, conn, kinds)):
            raise Refused(Err.NO_WATCHER)
        if conn.trace:
            for kind in removed:
                conn.trace.watch_removed(kind, path)
        return b""

    def _check_watches(self, conn: Connection, body: bytes) -> bytes:
        path, kinds = _parse_path_and_watch_kinds(body)
        if path is None:
            raise MalformedRecord("no path")
        if not self.watches.has(path, conn, kinds):
            raise Refused(Err.NO_WATCHER)
        return b""

    def _get_ephemerals(self, conn: Connection, body: bytes) -> bytes:
        prefix = read(PathRequest, body, 0)[0].path or ""  # null: all of them
        own_paths = self.tree.ephemerals.get(conn.session, {})
        return _pack_names([path for path in own_paths if path.startswith(prefix)])

    def _get_all_children_number(self, conn: Connection, body: bytes) -> bytes:
        path = _path(body)
        self._readable_node(conn, path)
        if path == "/":
            return INT.pack(len(self.tree.nodes) - 2)  # the root has two paths
        below = path + "/"
        return INT.pack(sum(other.startswith(below) for other in self.tree.nodes))

    def _who_am_i(self, conn: Connection, _body: bytes) -> bytes:
        return pack(
            WhoAmIResponse(tuple(_client_info(*identity) for identity in conn.ids))
        )

    def _existing_node(self, path: str) -> Znode:
        node = self.tree.nodes.get(path)
        if node is None:
            raise Refused(Err.NO_NODE)
        return node

    def _readable_node(self, conn: Connection, path: str) -> Znode:
        node = self.tree.nodes.get(path)
        if node is None:
            raise Refused(Err.NO_NODE)
        if not self.tree.acls.allows(node.acl, Perm.READ, conn.ids):
            raise Refused(Err.NO_AUTH)
        return node


# The lists of SetWatches2, in order, and the watches that they ask for.
_DATA_LIST, _EXIST_LIST, _CHILD_LIST, _PERSISTENT_LIST, _RECURSIVE_LIST = range(5)
_WATCH_KIND_OF_LIST = (DATA, DATA, CHILD, PERSISTENT, RECURSIVE)


def _missed_event(list_index: int, node: Znode | None, since_zxid: int) -> int:
    """Return the event that a watch missed while disconnected; 0 if none."""
    if list_index in (_PERSISTENT_LIST, _RECURSIVE_LIST):
        return 0
    if list_index == _EXIST_LIST:
        return EventType.NODE_CREATED if node is not None else 0
    if node is None:
        return EventType.NODE_DELETED
    if list_index == _DATA_LIST and node.mzxid > since_zxid:
        return EventType.NODE_DATA_CHANGED
    if list_index == _CHILD_LIST and node.pzxid > since_zxid:
        return EventType.NODE_CHILDREN_CHANGED
    return 0


def _path(body: bytes) -> str:
    path = read(PathRequest, body, 0)[0].path
    if path is None:
        raise MalformedRecord("no path")
    return path


def _path_and_watch(body: bytes) -> tuple[str, bool]:
    (length,) = INT.unpack_from(body)
    at = INT.size + length
    if length < 0 or at >= len(body):
        raise MalformedRecord("no path, or no watch flag")
    return str(body[INT.size : at], "utf-8", "replace"), body[at] != 0


def _parse_path_and_watch_kinds(body: bytes) -> tuple[str | None, tuple[int, ...]]:
    path, kind = read(CheckWatchesRequest, body, 0)[0]
    if kind not in KINDS_BY_WATCHER_TYPE:
        raise MalformedRecord(f"watches of type {kind}")
    return path, KINDS_BY_WATCHER_TYPE[kind]


def _pack_names(names: list[str]) -> bytes:
    return INT.pack(len(names)) + b"".join([ustring_bytes(name) for name in names])


def _client_info(scheme: str, identity: str) -> ClientInfo:
    user = identity.partition(":")[0] if scheme == "digest" else identity
    return ClientInfo(scheme, user)
