"""Turns a request and its reply into a `ClientDid`, without anything private.

Recordings are handed in and projected. So an event has a znode's data and children only
if everybody may read it and its ancestors. It has no ACL, and a login has no event.
"""

import struct
from collections.abc import Iterable
from contextlib import suppress

from node.clients.multi import EPHEMERAL_FLAGS
from node.events.client_events import HIDDEN, ClientDid
from node.faults.client_messages import (
    Operation,
    RequestSummary,
    summarize_reply,
    summarize_request,
)
from node.outcome import NO_REPLY, Outcome
from node.tree.acl import WORLD
from node.tree.znodes import Tree
from node.wire.client import REPLY_HEADER, REQUEST_HEADER, Op, Perm
from node.wire.jute import INT, MalformedRecord, read_buffer, read_ustring
from node.wire.operations import listing

VALUE_MAX = 200  # characters
_PATH_MAX = 1000  # characters
_NAMES_READ_MAX = 1000  # of a listing, to find the first ones in sorted order
_PARTS_MAX = 20  # of a multi
_SEQUENTIAL_MODES = (2, 3, 6)
_COMMAND_NAMES = {"getacl": "getAcl", "setacl": "setAcl", "addwatch": "addWatch"}
# The requests that no fault selects, and whether each begins with a path.
_RARE_OPS = {
    Op.CHECK_WATCHES: ("checkWatches", True),
    Op.REMOVE_WATCHES: ("removeWatches", True),
    Op.GET_EPHEMERALS: ("getEphemerals", True),
    Op.GET_ALL_CHILDREN_NUMBER: ("getAllChildrenNumber", True),
    Op.MULTI_READ: ("multiRead", False),
    Op.RECONFIG: ("reconfig", False),
    Op.WHO_AM_I: ("whoAmI", False),
}


def describe(tree: Tree, frame: bytes, reply: bytes | None) -> ClientDid | None:
    """Return the event, but for who asked and when; None if it is no request to record.

    `tree` is the server's as it is now, which may be later than the request.
    """
    request = summarize_request(frame) or _summarize_rare(frame)
    if request is None:
        return None
    parts = request.operations
    event = ClientDid(
        client="",
        node=0,
        op=_COMMAND_NAMES.get(request.name, request.name),
        path=shown_paths(tree, (part.path for part in parts)),
        value="",
        result=str(NO_REPLY),
        began_ms=0.0,
        took_ms=0.0,
        watch=request.sets_watch,
        zxid=0,
        by_server=True,
    )
    if request.name in ("create", "set", "delete"):
        event = event._replace(
            ephemeral=parts[0].mode in EPHEMERAL_FLAGS,
            sequential=parts[0].mode in _SEQUENTIAL_MODES,
            version=parts[0].version,
        )
    if request.name == "multi":
        named = (
            f"{it.name} {shown_paths(tree, [it.path])}" for it in parts[-_PARTS_MAX:]
        )
        earlier = [HIDDEN] if len(parts) > _PARTS_MAX else []
        event = event._replace(parts=(*earlier, *named))
    zxid = tree.processed_zxid if reply is None else REPLY_HEADER.unpack_from(reply)[2]
    is_public = all(_is_public(tree, part, zxid) for part in parts)
    if written := b" ".join(part.data for part in parts if part.data):
        event = event._replace(value=_text(written) if is_public else HIDDEN)
    if reply is None:
        return event
    _, result, path = summarize_reply(request, reply)
    if result != "OK":
        return event._replace(result=result, zxid=zxid)
    event = event._replace(result=str(Outcome.ok(zxid)), zxid=zxid)
    if request.name == "create":
        return event._replace(created=shown_paths(tree, [path]))
    if request.name == "get":
        data = read_buffer(reply, REPLY_HEADER.size)[0] or b""
        return event._replace(value=_text(data) if is_public else HIDDEN)
    if request.name == "children":
        return event._replace(children=_children(reply) if is_public else HIDDEN)
    return event


def shown_paths(tree: Tree, paths: Iterable[str]) -> str:
    """Join these paths, without the names below a znode that not all may read."""
    shown = []
    for path in paths:
        root = _private_root(tree, path)
        shown.append(path if root in ("", path) else f"{root.rstrip('/')}/{HIDDEN}")
    joined = " ".join(dict.fromkeys(shown))
    return joined if len(joined) <= _PATH_MAX else joined[:_PATH_MAX] + HIDDEN


def _private_root(tree: Tree, path: str) -> str:
    """Return the first znode on this path that not all may read, or ""."""
    ancestor = ""
    for name in path.split("/"):
        ancestor = f"{ancestor.rstrip('/')}/{name}"
        node = tree.nodes.get(ancestor)
        if node is None:
            break
        if not tree.acls.world_may_read(node.acl):
            return ancestor
    return ""


def _is_public(tree: Tree, part: Operation, zxid: int) -> bool:
    """Return whether all could read an operation's znode when it was answered."""
    if _private_root(tree, part.path):
        return False
    if part.name == "create":
        return any(entry.id == WORLD and entry.perms & Perm.READ for entry in part.acl)
    if part.name not in ("get", "set", "children"):
        return True
    node = tree.nodes.get(part.path)  # one that is gone or newer may have been private
    return node is not None and node.czxid <= zxid


def _summarize_rare(frame: bytes) -> RequestSummary | None:
    _, xid, op = REQUEST_HEADER.unpack_from(frame)
    if op not in _RARE_OPS:
        return None
    name, has_path = _RARE_OPS[op]
    path = None
    if has_path:
        with suppress(MalformedRecord, struct.error):
            path = read_ustring(frame, REQUEST_HEADER.size)[0]
    parts = (Operation(name, path or ""),)
    return RequestSummary(xid, name, is_write=False, sets_watch=False, operations=parts)


def _text(data: bytes) -> str:
    text = data[: 4 * VALUE_MAX + 1].decode("utf-8", "replace")
    return text if len(text) <= VALUE_MAX else text[:VALUE_MAX] + HIDDEN


def _children(reply: bytes) -> str:
    (count,) = INT.unpack_from(reply, REPLY_HEADER.size)
    names = []
    offset = REPLY_HEADER.size + INT.size
    for _ in range(min(count, _NAMES_READ_MAX)):
        name, offset = read_ustring(reply, offset)
        names.append(name or "")
    return listing(names)
