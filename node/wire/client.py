"""The client protocol: opcodes, error codes, request and reply records.

A message is `int32 length` and a body, both ways.  A request's body is `int xid, int
type` and a record; a reply's is `int xid, long zxid, int err` and a record unless err
is an error.  Format: docs/design/protocol/wire.md.
"""

import struct
import zlib
from typing import Annotated, NamedTuple

from node.wire.jute import (
    INT,
    Buffer,
    Int,
    Long,
    MalformedRecord,
    Text,
    Ustring,
    buffer_bytes,
    read_buffer,
    record_codec,
)

_PASSWORD_SECRET = 0xB3415C00
_JAVA_MULTIPLIER = 0x5DEECE66D
_JAVA_MASK = (1 << 48) - 1


class Op:
    """The request types; of the negative ones, a client sends only CLOSE_SESSION."""

    CREATE_SESSION = -10
    CLOSE_SESSION = -11
    ERROR = -1
    CREATE = 1
    DELETE = 2
    EXISTS = 3
    GET_DATA = 4
    SET_DATA = 5
    GET_ACL = 6
    SET_ACL = 7
    GET_CHILDREN = 8
    SYNC = 9
    PING = 11
    GET_CHILDREN2 = 12
    CHECK = 13
    MULTI = 14
    CREATE2 = 15
    RECONFIG = 16
    CHECK_WATCHES = 17
    REMOVE_WATCHES = 18
    CREATE_CONTAINER = 19
    DELETE_CONTAINER = 20
    CREATE_TTL = 21
    MULTI_READ = 22
    AUTH = 100
    SET_WATCHES = 101
    SASL = 102
    GET_EPHEMERALS = 103
    GET_ALL_CHILDREN_NUMBER = 104
    SET_WATCHES2 = 105
    ADD_WATCH = 106
    WHO_AM_I = 107


class Err:
    """The error codes of replies."""

    OK = 0
    RUNTIME_INCONSISTENCY = -2
    MARSHALLING = -5
    UNIMPLEMENTED = -6
    BAD_ARGUMENTS = -8
    NEW_CONFIG_NO_QUORUM = -13
    RECONFIG_IN_PROGRESS = -14
    NO_NODE = -101
    NO_AUTH = -102
    BAD_VERSION = -103
    NO_CHILDREN_FOR_EPHEMERALS = -108
    NODE_EXISTS = -110
    NOT_EMPTY = -111
    SESSION_EXPIRED = -112
    INVALID_ACL = -114
    AUTH_FAILED = -115
    SESSION_MOVED = -118
    NOT_READ_ONLY = -119
    EPHEMERAL_ON_LOCAL_SESSION = -120
    NO_WATCHER = -121
    RECONFIG_DISABLED = -123
    LOGIN_REQUIRED = -124  # SESSIONCLOSEDREQUIRESASLAUTH
    QUOTA_EXCEEDED = -125


class Perm:
    """The permission bits of an ACL entry."""

    READ = 1
    WRITE = 2
    CREATE = 4
    DELETE = 8
    ADMIN = 16
    ALL = 31


class EventType:
    """The type of a watch event."""

    NODE_CREATED = 1
    NODE_DELETED = 2
    NODE_DATA_CHANGED = 3
    NODE_CHILDREN_CHANGED = 4


class Xid:
    """The reserved xids (request ids)."""

    EVENT = -1
    PING = -2
    AUTH = -4
    SET_WATCHES = -8


class Id(NamedTuple):
    """An identity in an authentication scheme: ("digest", "bob:…")."""

    scheme: Text
    id: Text


class ACL(NamedTuple):
    """One entry of an access control list."""

    perms: Int
    id: Id


class RequestedId(NamedTuple):
    """An identity as given in a client's request: any part may be null.

    kazoo sends an empty string as null: `auth` without an id is its
    CREATOR_ALL_ACL.
    """

    scheme: Ustring
    id: Ustring


class RequestedACL(NamedTuple):
    """An ACL entry as given in a client's request."""

    perms: Int
    id: RequestedId


AnyACL = Annotated[
    RequestedACL | ACL, record_codec(RequestedACL)
]  # decoded as RequestedACL


class Stat(NamedTuple):
    """A znode's metadata; 68 bytes on the wire."""

    czxid: Long  # the transaction that created it
    mzxid: Long  # the one that last changed its data
    ctime: Long  # ms since 1970
    mtime: Long
    version: Int  # changes to its data
    cversion: Int  # changes to its children
    aversion: Int  # changes to its ACL
    ephemeral_owner: Long  # session, 0 for a persistent node
    data_length: Int
    num_children: Int
    pzxid: Long  # the transaction that last changed its children


STAT = struct.Struct(">qqqqiiiqiiq")  # Stat as one struct, for the hot paths


class ConnectRequest(NamedTuple):
    """The first message of a connection."""

    protocol_version: Int
    last_zxid_seen: Long
    timeout_ms: Int
    session: Long
    password: Buffer
    read_only: bool | None = None  # None: an old client left the last byte out


# A client of labctl says in its handshake that it is one. It uses two fields that no
# server checks: the protocol version, and the password of a session that is new.
RECORDS_ITSELF, RECORDS_NOTHING = 0x6C6101, 0x6C6102
NAME_PREFIX = b"lab:"
HANDSHAKE_BYTES_MAX = 256  # a four-letter word or TLS reads as a far larger length
_PROGRAM_BIT = 1 << 30


def program_tag(name: str) -> int:
    """Return the protocol version that marks each connection of a program in a lab."""
    return zlib.crc32(name.encode()) >> 2 | _PROGRAM_BIT


def is_program_tag(protocol_version: int) -> bool:
    """Return whether a handshake with this version is marked as a program's."""
    return bool(protocol_version & _PROGRAM_BIT)


def of_program(request: ConnectRequest, name: str) -> ConnectRequest:
    """Return a handshake that says which program has sent it."""
    request = request._replace(protocol_version=program_tag(name))
    if request.session:
        return request
    return request._replace(password=NAME_PREFIX + name.encode())


class ConnectResponse(NamedTuple):
    """The reply to ConnectRequest; timeout 0 and session 0 mean it has expired."""

    protocol_version: Int
    timeout_ms: Int
    session: Long
    password: Buffer
    read_only: bool | None = None


_CONNECT_REQUEST = struct.Struct(">iqiq")
_CONNECT_RESPONSE = struct.Struct(">iiq")
PASSWORD_MAX = 64  # bytes; ZooKeeper's are 16


def unpack_connect_request(body: bytes) -> ConnectRequest:
    """Decode a ConnectRequest; its last byte, readOnly, may be missing."""
    try:
        fields = _CONNECT_REQUEST.unpack_from(body)
    except struct.error as error:
        raise MalformedRecord(f"ConnectRequest: {error}") from error
    password, end = read_buffer(body, _CONNECT_REQUEST.size)
    if len(password or b"") > PASSWORD_MAX or len(body) - end > 1:
        raise MalformedRecord(f"ConnectRequest: {len(body)} bytes")
    read_only = body[end] != 0 if end < len(body) else None
    protocol, last_zxid_seen, timeout_ms, session = fields
    return ConnectRequest(
        protocol, last_zxid_seen, timeout_ms, session, password, read_only
    )


def pack_connect_request(request: ConnectRequest) -> bytes:
    """Encode a ConnectRequest."""
    head = _CONNECT_REQUEST.pack(*request[:4])
    return head + buffer_bytes(request.password) + _flag(request.read_only)


def pack_connect_response(response: ConnectResponse) -> bytes:
    """Encode a ConnectResponse."""
    head = _CONNECT_RESPONSE.pack(*response[:3])
    return head + buffer_bytes(response.password) + _flag(response.read_only)


def unpack_connect_response(body: bytes) -> ConnectResponse:
    """Decode a ConnectResponse."""
    try:
        fields = _CONNECT_RESPONSE.unpack_from(body)
    except struct.error as error:
        raise MalformedRecord(f"ConnectResponse: {error}") from error
    password, end = read_buffer(body, _CONNECT_RESPONSE.size)
    read_only = body[end] != 0 if end < len(body) else None
    protocol, timeout_ms, session = fields
    return ConnectResponse(protocol, timeout_ms, session, password, read_only)


def password_of(session: int) -> bytes:
    """Return a session's 16-byte password.

    The bytes are the output of java.util.Random seeded with the id and a constant, so
    every server of the ensemble can compute the password.
    """
    state = ((session ^ _PASSWORD_SECRET) ^ _JAVA_MULTIPLIER) & _JAVA_MASK
    password = b""
    for _ in range(4):
        state = (state * _JAVA_MULTIPLIER + 0xB) & _JAVA_MASK
        password += (state >> 16).to_bytes(4, "little")
    return password


def _flag(value: bool | None) -> bytes:  # noqa: FBT001 (a wire value)
    return b"" if value is None else b"\1" if value else b"\0"


class CreateRequest(NamedTuple):
    """Create a znode; flags are the create mode."""

    path: Ustring
    data: Buffer
    acl: tuple[AnyACL, ...]
    flags: Int


class CreateTTLRequest(NamedTuple):
    """Create a znode that may be deleted if unmodified for `ttl` milliseconds."""

    path: Ustring
    data: Buffer
    acl: tuple[AnyACL, ...]
    flags: Int
    ttl: Long


class DeleteRequest(NamedTuple):
    """Remove a znode if it still has `version` (-1: whatever it has)."""

    path: Ustring
    version: Int


class SetDataRequest(NamedTuple):
    """Replace a znode's data if it still has `version` (-1: whatever it has)."""

    path: Ustring
    data: Buffer
    version: Int


class SetACLRequest(NamedTuple):
    """Replace a znode's ACL if that still has `version` (-1: whatever it has)."""

    path: Ustring
    acl: tuple[AnyACL, ...]
    version: Int


class GetACLResponse(NamedTuple):
    """A znode's ACL and its metadata."""

    acl: tuple[ACL, ...]
    stat: Stat


class ReconfigRequest(NamedTuple):
    """Change the membership: servers that join and leave, or the whole list."""

    joining: Ustring  # server.N=..., comma-separated
    leaving: Ustring  # sids, comma-separated
    new_members: Ustring
    version: Long  # of the configuration that the client knows; -1: any


class CheckVersionRequest(NamedTuple):
    """A multi operation that fails unless the znode has this version."""

    path: Ustring
    version: Int


class PathRequest(NamedTuple):
    """Any request with nothing but a path: getACL, sync, getEphemerals and so on."""

    path: Ustring


class CheckWatchesRequest(NamedTuple):
    """Check for, or remove, watches on a path; kinds as in `WatcherType`."""

    path: Ustring
    watcher_type: Int


class AddWatchRequest(NamedTuple):
    """Set a watch that stays after it fires."""

    path: Ustring
    mode: Int  # 0 persistent, 1 persistent recursive


class SetWatches(NamedTuple):
    """Restore the old connection's watches on a new connection."""

    relative_zxid: Long
    data: tuple[Text, ...] | None
    exist: tuple[Text, ...] | None
    child: tuple[Text, ...] | None


class SetWatches2(NamedTuple):
    """A `SetWatches` request that also restores persistent watches."""

    relative_zxid: Long
    data: tuple[Text, ...] | None
    exist: tuple[Text, ...] | None
    child: tuple[Text, ...] | None
    persistent: tuple[Text, ...] | None
    recursive: tuple[Text, ...] | None


class AuthPacket(NamedTuple):
    """An addAuth request: a scheme and the client's credentials."""

    type: Int
    scheme: Ustring
    auth: Buffer


class ClientInfo(NamedTuple):
    """One identity that the server has authenticated for a client."""

    auth_scheme: Text
    user: Text


class WhoAmIResponse(NamedTuple):
    """All the identities the server has for this client."""

    info: tuple[ClientInfo, ...]


class WatcherEvent(NamedTuple):
    """A watch notification sent to a client."""

    type: Int
    state: Int  # always 3, SyncConnected, when sent by a server
    path: Text


# Before each operation, or result, of a multi: type, done, err.
MULTI_HEADER = struct.Struct(">i?i")
MULTI_END = b"\xff\xff\xff\xff\x01\xff\xff\xff\xff"  # -1, true, -1


def multi_result(op: int, body: bytes) -> bytes:
    """Encode the result of a successful operation in a multi."""
    return INT.pack(op) + b"\0" + INT.pack(Err.OK) + body


def multi_error(err: int) -> bytes:
    """Encode an error in a multi; err is 0 for operations before the failure."""
    return INT.pack(Op.ERROR) + b"\0" + INT.pack(err) + INT.pack(err)


# length of what follows, xid, type: the head of every request
REQUEST_HEADER = struct.Struct(">iii")
# length of what follows, xid, zxid, err: the head of every reply
REPLY_HEADER = struct.Struct(">iiqi")
REPLY_HEAD_BYTES = 16  # xid, zxid and err, without the length


def frame(body: bytes) -> bytes:
    """Prefix a message with its length."""
    return INT.pack(len(body)) + body


def reply(xid: int, zxid: int, err: int, body: bytes = b"") -> bytes:
    """Encode a whole reply with its length."""
    return REPLY_HEADER.pack(REPLY_HEAD_BYTES + len(body), xid, zxid, err) + body
