"""Requests with null in any nullable jute field get the same reply as from Java.

A client's library may send null where it means empty; kazoo does.
"""

import socket
import struct
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from tests.vectors.raw import NULL, PASSWORD, RecordingConnection, buffer
from tools.harness.ensemble import LOOPBACK, Ensemble, Launcher, ours
from tools.harness.java import java

pytestmark = [pytest.mark.e2e, pytest.mark.interop]

ANY = struct.pack(">i", -1)  # any version
ZERO = struct.pack(">i", 0)
ROOT = buffer(b"/")
CONNECT_REQUEST_PREFIX = struct.pack(">iqiq", 0, 0, 10000, 0)
CLOSED = "closed"


def acl(scheme: bytes, name: bytes) -> bytes:
    """Return a list of one entry that allows everything."""
    return struct.pack(">ii", 1, 31) + scheme + name


OPEN = acl(buffer(b"world"), buffer(b"anyone"))
CREATOR_ACL = acl(buffer(b"auth"), NULL)  # as kazoo sends CREATOR_ALL_ACL
LIST_OF_ONE_NULL = struct.pack(">i", 1) + NULL
NO_ZXID = struct.pack(">q", 0)


class Request(NamedTuple):
    """A request: its operation and its body."""

    op: int
    body: bytes


def _create(path: bytes, data: bytes, entries: bytes) -> bytes:
    return path + data + entries + ZERO


def _multi(op: int, body: bytes) -> bytes:
    end = struct.pack(">i?i", -1, True, -1)
    return struct.pack(">i?i", op, False, -1) + body + end


def cases(parent_path: bytes) -> dict[str, Request]:
    """Return the requests by name; each creates a distinct path."""

    def new(name: bytes) -> bytes:
        return buffer(b"/" + parent_path + b"-" + name)

    return {
        "create: path": Request(1, _create(NULL, NULL, OPEN)),
        "create: data": Request(1, _create(new(b"n"), NULL, OPEN)),
        "create: acl": Request(1, _create(new(b"a"), NULL, NULL)),
        **{
            f"create: {scheme.decode()} id": Request(
                1, _create(new(scheme), NULL, acl(buffer(scheme), NULL))
            )
            for scheme in (b"world", b"auth", b"digest", b"ip", b"unheard-of")
        },
        "create: auth id, proved": Request(1, _create(new(b"p"), NULL, CREATOR_ACL)),
        "create: scheme": Request(1, _create(new(b"s"), NULL, acl(NULL, buffer(b"x")))),
        "create: scheme and id": Request(1, _create(new(b"t"), NULL, acl(NULL, NULL))),
        "delete: path": Request(2, NULL + ANY),
        "exists: path": Request(3, NULL + b"\0"),
        "getData: path": Request(4, NULL + b"\0"),
        "setData: path": Request(5, NULL + NULL + ANY),
        "setData: data": Request(5, ROOT + NULL + ANY),
        "getACL: path": Request(6, NULL),
        "setACL: path": Request(7, NULL + OPEN + ANY),
        "setACL: acl": Request(7, ROOT + NULL + ANY),
        "setACL: scheme": Request(7, ROOT + acl(NULL, NULL) + ANY),
        "setACL: digest id": Request(7, ROOT + acl(buffer(b"digest"), NULL) + ANY),
        "getChildren: path": Request(8, NULL + b"\0"),
        "sync: path": Request(9, NULL),
        "getChildren2: path": Request(12, NULL + b"\0"),
        # Not a null path in a multi: 3.8.0's leader then answers nobody any more.
        "multi: create acl": Request(14, _multi(1, _create(new(b"m"), NULL, NULL))),
        "create2: path": Request(15, _create(NULL, NULL, OPEN)),
        "checkWatches: path": Request(17, NULL + struct.pack(">i", 3)),
        "removeWatches: path": Request(18, NULL + struct.pack(">i", 3)),
        "createContainer: path": Request(19, NULL + NULL + OPEN + struct.pack(">i", 4)),
        "multiRead: getData path": Request(22, _multi(4, NULL + b"\0")),
        "auth: scheme": Request(100, ZERO + NULL + buffer(b"a:b")),
        "auth: auth": Request(100, ZERO + buffer(b"digest") + NULL),
        "setWatches: lists": Request(101, NO_ZXID + NULL * 3),
        "setWatches: a path": Request(101, NO_ZXID + ZERO + LIST_OF_ONE_NULL + ZERO),
        "getEphemerals: path": Request(103, NULL),
        "getAllChildrenNumber: path": Request(104, NULL),
        "setWatches2: lists": Request(105, NO_ZXID + NULL * 5),
        "addWatch: path": Request(106, NULL + ZERO),
    }  # fmt: skip


MULTI = 14
SPECIAL_XID_BY_OP = {100: -4, 101: -8, 105: -8}
AUTH_REQUEST = Request(100, ZERO + buffer(b"digest") + buffer(b"bob:pw"))


def error_code(
    port: int, tested_request: Request, password: bytes, *, authenticated: bool = False
) -> str:
    """Send one request in a new session; return its error code, or the disconnect."""
    with socket.create_connection((LOOPBACK, port), 10) as link:
        line = RecordingConnection(link, "client")
        connect_request = CONNECT_REQUEST_PREFIX + password + b"\0"
        link.sendall(struct.pack(">i", len(connect_request)) + connect_request)
        try:
            line.frame()
            for request in [AUTH_REQUEST] * authenticated + [tested_request]:
                xid = SPECIAL_XID_BY_OP.get(request.op, 1)
                body = struct.pack(">ii", xid, request.op) + request.body
                link.sendall(struct.pack(">i", len(body)) + body)
                reply = line.frame()
        except ConnectionError:
            return CLOSED
        err = struct.unpack_from(">i", reply, 12)[0]
        return f"{err} {reply[16:].hex()}" if tested_request.op == MULTI else str(err)


def answers(port: int, parent_path: bytes) -> dict[str, str]:
    """Send every case to one server, and return the results."""
    requests = cases(parent_path)
    messages = {
        name: error_code(
            port, request, buffer(PASSWORD), authenticated="proved" in name
        )
        for name, request in requests.items()
    }
    messages["connect: password"] = error_code(port, requests["sync: path"], NULL)
    return messages


@pytest.fixture(scope="module")
def ports(
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[dict[str, list[int]]]:
    """The client ports of our leader and of Java's, and of a follower of each."""
    kinds: list[Launcher] = [ours, java]
    folders = [tmp_path_factory.mktemp(name) for name in ("ours", "java")]
    with (
        Ensemble(folders[0], [kinds[0]] * 3) as our_server,
        Ensemble(folders[1], [kinds[1]] * 3) as java_server,
    ):
        ports: dict[str, list[int]] = {"leader": [], "follower": []}
        for ensemble in (our_server, java_server):
            ensemble.start(1, 2)
            leader = ensemble.leader()
            follower = next(s for s in ensemble.servers[:2] if s is not leader)
            ports["leader"].append(leader.ports.client)
            ports["follower"].append(follower.ports.client)
        yield ports


@pytest.mark.parametrize("user", ["leader", "follower"])
def test_null_request_fields_get_the_same_reply_as_in_java(
    ports: dict[str, list[int]], user: str
) -> None:
    our_result, java_result = (answers(port, user.encode()) for port in ports[user])
    assert java_result["create: auth id, proved"] == "0"
    assert len(set(java_result.values())) > 4, "the table asks for different answers"
    differences = {
        k: (our_result[k], java_result[k])
        for k in our_result
        if our_result[k] != java_result[k]
    }
    assert not differences, f"as (ours, Java's): {differences}"
