"""Checks client requests, replies and events byte for byte against Java 3.8.0."""

import struct
from typing import Any, NamedTuple

import pytest

from node.wire import client
from node.wire.client import Op
from node.wire.jute import Buffer, Text, pack, read, unpack
from tests.vectors.load import conversation
from tests.vectors.raw import RecordedMessage


class Path(NamedTuple):
    """A reply that holds only a path, as for create and sync."""

    path: Text


class PathAndStat(NamedTuple):
    """The reply to create2."""

    path: Text
    stat: client.Stat


class DataAndStat(NamedTuple):
    """The reply to getData."""

    data: Buffer
    stat: client.Stat


class AclAndStat(NamedTuple):
    """The reply to getACL."""

    acl: tuple[client.ACL, ...]
    stat: client.Stat


class Names(NamedTuple):
    """The reply to getChildren and getEphemerals."""

    names: tuple[Text, ...]


class NamesAndStat(NamedTuple):
    """The reply to getChildren2."""

    names: tuple[Text, ...]
    stat: client.Stat


REQUESTS: dict[int, Any] = {
    Op.CREATE: client.CreateRequest,
    Op.CREATE2: client.CreateRequest,
    Op.CREATE_CONTAINER: client.CreateRequest,
    Op.DELETE: client.DeleteRequest,
    Op.SET_DATA: client.SetDataRequest,
    Op.GET_ACL: client.PathRequest,
    Op.SET_ACL: client.SetACLRequest,
    Op.SYNC: client.PathRequest,
    Op.CHECK_WATCHES: client.CheckWatchesRequest,
    Op.REMOVE_WATCHES: client.CheckWatchesRequest,
    Op.ADD_WATCH: client.AddWatchRequest,
    Op.AUTH: client.AuthPacket,
    Op.SET_WATCHES: client.SetWatches,
    Op.SET_WATCHES2: client.SetWatches2,
    Op.GET_EPHEMERALS: client.PathRequest,
    Op.GET_ALL_CHILDREN_NUMBER: client.PathRequest,
}
REPLY_TYPES: dict[str, Any] = {
    "create": Path,
    "create2": PathAndStat,
    "createContainer": PathAndStat,
    "exists": client.Stat,
    "getData": DataAndStat,
    "setData": client.Stat,
    "setACL": client.Stat,
    "getACL": AclAndStat,
    "getChildren": Names,
    "getChildren2": NamesAndStat,
    "getEphemerals": Names,
    "sync": Path,
    "whoAmI": client.WhoAmIResponse,
}
CONVERSATION = conversation("client")
OK = bytes(4)  # the err of a reply


def name_of(message: RecordedMessage) -> str:
    return f"{message.by}: {message.what}"


def requests() -> list[RecordedMessage]:
    """Return every recorded request whose record type our codec defines."""
    return [
        m
        for m in CONVERSATION
        if m.by == "client"
        and "Connect" not in m.what
        and "parse" not in m.what
        and struct.unpack_from(">i", m.data, 8)[0] in REQUESTS
    ]


def replies() -> list[RecordedMessage]:
    """Return every successful recorded reply whose type our codec defines."""
    named_messages = []
    for message in CONVERSATION:
        kind, _, rest = message.what.partition(": ")
        name = rest.replace(",", ":").partition(":")[0].partition(" that")[0]
        if kind == "reply" and name in REPLY_TYPES and message.data[16:20] == OK:
            named_messages.append(message._replace(what=name))
    return named_messages


@pytest.mark.parametrize("message", requests(), ids=name_of)
def test_a_request_survives_decoding_and_encoding(message: RecordedMessage):
    _, xid, kind = struct.unpack_from(">iii", message.data)
    record = unpack(REQUESTS[kind], message.data[12:])
    assert client.frame(struct.pack(">ii", xid, kind) + pack(record)) == message.data


@pytest.mark.parametrize("message", replies(), ids=name_of)
def test_a_reply_survives_decoding_and_encoding(message: RecordedMessage):
    _, xid, zxid, err = client.REPLY_HEADER.unpack_from(message.data)
    record = unpack(REPLY_TYPES[message.what], message.data[client.REPLY_HEADER.size :])
    assert client.reply(xid, zxid, err, pack(record)) == message.data


@pytest.mark.parametrize(
    "message", [m for m in CONVERSATION if m.what == "watch event"], ids=name_of
)
def test_a_watch_event_survives_decoding_and_encoding(message: RecordedMessage):
    _, xid, zxid, err = client.REPLY_HEADER.unpack_from(message.data)
    assert (xid, zxid, err) == (client.Xid.EVENT, -1, 0)
    event = unpack(client.WatcherEvent, message.data[client.REPLY_HEADER.size :])
    assert event.state == 3
    assert client.reply(xid, zxid, err, pack(event)) == message.data


@pytest.mark.parametrize(
    "message", [m for m in CONVERSATION if "ConnectRe" in m.what], ids=name_of
)
def test_a_handshake_survives_decoding_and_encoding(message: RecordedMessage):
    body = message.data[4:]
    if message.by == "client":
        request = client.unpack_connect_request(body)
        assert client.frame(client.pack_connect_request(request)) == message.data
    else:
        answer = client.unpack_connect_response(body)
        assert client.frame(client.pack_connect_response(answer)) == message.data


def test_rejected_session_response_is_all_zeros():
    refusal = next(m for m in CONVERSATION if m.what == "ConnectResponse: refused")
    answer = client.ConnectResponse(0, 0, 0, bytes(16))
    assert client.frame(client.pack_connect_response(answer)) == refusal.data


def test_error_codes_match_zookeeper():
    errors = {
        "create: exists already": client.Err.NODE_EXISTS,
        "create: no parent": client.Err.NO_NODE,
        "create: child of an ephemeral": client.Err.NO_CHILDREN_FOR_EPHEMERALS,
        "create: bad mode": client.Err.BAD_ARGUMENTS,
        "setData: bad version": client.Err.BAD_VERSION,
        "setData: no permission": client.Err.NO_AUTH,
        "delete: has children": client.Err.NOT_EMPTY,
        "checkWatches: none": client.Err.NO_WATCHER,
        "body that does not parse": client.Err.MARSHALLING,
        "unknown operation": client.Err.UNIMPLEMENTED,
    }
    for description, err in errors.items():
        (reply,) = [m for m in CONVERSATION if m.what == f"reply: {description}"]
        _, xid, zxid, _ = client.REPLY_HEADER.unpack_from(reply.data)
        assert client.reply(xid, zxid, err) == reply.data, description


def test_multi_is_encoded_as_a_sequence_of_headers_and_records():
    request = next(m for m in CONVERSATION if m.what == "multi")
    body, offset = request.data[12:], 0
    rebuilt_bytes, kinds = b"", []
    while True:
        kind, is_last, err = client.MULTI_HEADER.unpack_from(body, offset)
        offset += client.MULTI_HEADER.size
        if is_last:
            break
        record: tuple[Any, ...]
        if kind == Op.CHECK:
            record, offset = read(client.CheckVersionRequest, body, offset)
        else:
            record, offset = read(REQUESTS[kind], body, offset)
        kinds.append(kind)
        rebuilt_bytes += client.MULTI_HEADER.pack(kind, is_last, err) + pack(record)
    assert kinds == [Op.CREATE, Op.SET_DATA, Op.CHECK, Op.CREATE2, Op.DELETE]
    assert rebuilt_bytes + client.MULTI_END == body
