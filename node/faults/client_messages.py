"""Summaries of client requests, for selecting them and for reporting them."""

import struct
from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import NamedTuple

from node.clients.multi import operations
from node.wire.client import (
    MULTI_HEADER,
    REPLY_HEADER,
    AnyACL,
    CreateRequest,
    DeleteRequest,
    Err,
    EventType,
    Op,
    SetDataRequest,
    WatcherEvent,
)
from node.wire.jute import INT, MalformedRecord, read, read_ustring
from node.wire.operations import READ_OP_NAMES, WRITE_OP_NAMES

_REQUEST_HEADER = struct.Struct(">iii")  # frame length, xid, type
_ERROR_NAMES = {code: name for name, code in vars(Err).items() if name.isupper()}
_EVENT_NAMES = {code: name for name, code in vars(EventType).items() if name.isupper()}
_WATCH_CAPABLE_OPS = ("get", "exists", "children")
_CREATE_OPS = {op for op, name in WRITE_OP_NAMES.items() if name == "create"}


class Operation(NamedTuple):
    """One operation on one znode."""

    name: str  # create, set, get, …
    path: str
    data: bytes = b""  # that it writes
    version: int = -1  # that it requires
    mode: int = 0  # of a create
    acl: tuple[AnyACL, ...] = ()  # of a create


class RequestSummary(NamedTuple):
    """A request that reads or writes znodes."""

    xid: int
    name: str  # create, set, multi, get, …
    is_write: bool
    sets_watch: bool
    operations: tuple[Operation, ...]  # several only in a multi

    @property
    def path(self) -> str:
        """The request's path; for a multi, all paths separated by spaces."""
        return " ".join(dict.fromkeys(part.path for part in self.operations))

    def matches(self, op: str, pattern: str) -> bool:
        """Return whether the request (or any part of a multi) matches the filter."""
        group = "write" if self.is_write else "read"
        matches_whole_request = op in ("", "any", group, self.name)
        return any(
            (matches_whole_request or part.name == op)
            and path_matches(part.path, pattern)
            for part in self.operations
        )


class ReplySummary(NamedTuple):
    """The outcome of a request."""

    zxid: int
    result: str  # OK, NODE_EXISTS, …
    path: str  # a created znode has its sequence number here


def path_matches(path: str, pattern: str) -> bool:
    """Match a path against a shell pattern; an empty pattern matches every path."""
    return not pattern or path == pattern or fnmatchcase(path, pattern)


def summarize_request(frame: bytes) -> RequestSummary | None:
    """Summarize a frame; None for pings, logins and malformed requests."""
    try:
        _, xid, op = _REQUEST_HEADER.unpack_from(frame)
        name = WRITE_OP_NAMES.get(op) or READ_OP_NAMES.get(op)
        if name is None or xid < 0:
            return None
        body = frame[_REQUEST_HEADER.size :]
        parts = tuple(_parse_operations(op, body))
    except (MalformedRecord, struct.error):
        return None
    sets_watch = name == "addwatch" or (name in _WATCH_CAPABLE_OPS and frame[-1] != 0)
    return RequestSummary(xid, name, op in WRITE_OP_NAMES, sets_watch, parts)


def _parse_operations(op: int, body: bytes) -> Iterator[Operation]:
    if op == Op.MULTI:
        for part_op, part_body in operations(body):
            yield from _parse_operations(part_op, part_body)
        return
    name = WRITE_OP_NAMES.get(op) or READ_OP_NAMES.get(op, "check")
    if op in _CREATE_OPS:
        path, data, acl, mode = read(CreateRequest, body, 0)[0]
        yield Operation(name, path or "", data or b"", mode=mode, acl=acl or ())
    elif op == Op.SET_DATA:
        path, data, version = read(SetDataRequest, body, 0)[0]
        yield Operation(name, path or "", data or b"", version)
    elif op == Op.DELETE:
        path, version = read(DeleteRequest, body, 0)[0]
        yield Operation(name, path or "", version=version)
    else:
        yield Operation(name, read_ustring(body, 0)[0] or "")


def split_frames(output: bytes) -> Iterator[bytes]:
    """Split the server's output, which is always whole frames, into frames."""
    start = 0
    while start < len(output):
        end = start + INT.size + INT.unpack_from(output, start)[0]
        yield output[start:end]
        start = end


def reply_xid(frame: bytes) -> int:
    """Return the xid of a reply or a watch event."""
    xid: int = INT.unpack_from(frame, INT.size)[0]
    return xid


def summarize_reply(request: RequestSummary, frame: bytes) -> ReplySummary:
    """Summarize the server's reply to this request."""
    _, _, zxid, err = REPLY_HEADER.unpack_from(frame)
    path = request.path
    if request.name == "multi" and not err:
        err = _multi_error(frame)
    if request.name == "create" and not err:
        path = read_ustring(frame, REPLY_HEADER.size)[0] or path
    return ReplySummary(zxid, _ERROR_NAMES.get(err, str(err)), path)


def _multi_error(frame: bytes) -> int:
    """Return the error of the operation that made a multi fail, or OK."""
    for offset in range(REPLY_HEADER.size, len(frame), MULTI_HEADER.size + INT.size):
        op, done, err = MULTI_HEADER.unpack_from(frame, offset)
        if done or op != Op.ERROR:
            break
        if err:
            return int(err)
    return Err.OK


def summarize_event(frame: bytes) -> Operation:
    """Return the type and the path of a watch event."""
    event = read(WatcherEvent, frame, REPLY_HEADER.size)[0]
    return Operation(_EVENT_NAMES.get(event.type, str(event.type)), event.path)
