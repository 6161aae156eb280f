"""Reads queued behind a write get the same replies as unqueued reads."""

import pytest

from node.clients.connection import Connection
from node.wire.client import ACL, CreateRequest, Id, Op
from node.wire.jute import INT, pack, ustring_bytes
from tests.unit.clients.asking import create, reading, set_data
from tests.unit.clients.standalone import Standalone, heads, request, take

READS = {
    "data": (Op.GET_DATA, reading("/a")),
    "stat": (Op.EXISTS, reading("/a")),
    "the root": (Op.GET_DATA, reading("/")),
    "null data": (Op.GET_DATA, reading("/null")),
    "of a node without data": (Op.EXISTS, reading("/null")),
    "with a watch": (Op.GET_DATA, reading("/a", watch=True)),
    "no node": (Op.GET_DATA, reading("/none")),
    "nobody may": (Op.GET_DATA, reading("/secret")),
    "bytes behind the request": (Op.GET_DATA, reading("/a") + b"\0"),
    "no watch flag": (Op.GET_DATA, ustring_bytes("/a")),
    "a path of less than nothing": (Op.EXISTS, INT.pack(-2) + b"\0"),
    "no body": (Op.GET_DATA, b""),
    "children": (Op.GET_CHILDREN, reading("/")),
}


def prepared() -> tuple[Standalone, Connection]:
    here = Standalone()
    conn = here.connect()
    here.ask(conn, Op.CREATE, create("/a", b"one"))
    here.ask(conn, Op.CREATE, pack(CreateRequest("/null", None, OPEN, 0)))
    here.ask(conn, Op.CREATE, pack(CreateRequest("/secret", b"", BOBS, 0)))
    take(conn)
    return here, conn


OPEN = (ACL(31, Id("world", "anyone")),)
BOBS = (ACL(31, Id("digest", "bob:x")),)


@pytest.mark.parametrize("name", READS)
def test_read_queued_behind_a_write_gets_the_same_reply(name: str) -> None:
    op, body = READS[name]
    write, read = request(1, Op.SET_DATA, set_data("/a", b"two")), request(2, op, body)
    here, conn = prepared()
    here.service.feed(conn, write, 0)
    here.commit()
    here.service.feed(conn, read, 0)
    alone = take(conn)

    here, conn = prepared()
    here.service.feed(conn, write + read, 0)
    assert take(conn) == []
    here.commit()

    assert take(conn) == alone
    assert len(alone) == 2


def test_queued_read_latency_includes_the_wait() -> None:
    here, conn = prepared()
    state = here.service.state
    before = conn.sent, state.read_latency.count
    write, read = request(1, Op.SET_DATA, set_data("/a")), reading("/a")
    here.service.feed(conn, write + request(2, Op.GET_DATA, read), 10)
    here.service.feed(conn, request(3, Op.EXISTS, read), 15)

    here.service.deliver(here.prepare(), 30)

    assert [xid for xid, _, _ in heads(conn)] == [1, 2, 3]
    assert (conn.sent, state.read_latency.count) == (before[0] + 3, before[1] + 2)
    assert [*state.read_latency.latest][-2:] == [20, 15]
