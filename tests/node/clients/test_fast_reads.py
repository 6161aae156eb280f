"""The fast path for reads answers exactly as the plain path does."""

import pytest

from node.clients import finish, service
from node.clients.fast_reads import answer_fast
from node.wire.client import ACL, CreateRequest, Id, Op, Perm
from node.wire.jute import pack
from tools.harness.client_messages import create, read_request, set_data
from tools.harness.standalone import Standalone, request, take_frames

OPEN = (ACL(Perm.ALL, Id("world", "anyone")),)
UNREADABLE = (ACL(Perm.WRITE, Id("world", "anyone")),)
PLAIN = [read_request(path) for path in ("/a", "/empty", "/数据")]
BODIES = [
    *PLAIN,
    *(read_request(path) for path in ("/null", "/secret", "/missing")),
    read_request("/a", watch=True),
    read_request("/a") + b"\0",
    *(read_request("/a")[:size] for size in range(7)),
    b"\xff\xff\xff\xff",
    b"\xff\xff\xff\xff\0",
]


def replies(first: bytes) -> list[bytes]:
    harness = Standalone()
    conn = harness.connect()
    for body in (
        create("/a", b"1"),
        create("/empty", b""),
        create("/数据", b"2"),
        pack(CreateRequest("/null", None, OPEN, 0)),
        pack(CreateRequest("/secret", b"3", UNREADABLE, 0)),
    ):
        harness.ask(conn, Op.CREATE, body)
    reads = [request(9, op, body) for op in (Op.GET_DATA, Op.EXISTS) for body in BODIES]
    harness.service.feed(conn, b"".join([first, *reads]), 0)
    harness.ask(conn, Op.PING, b"")  # commits the write, if there is one
    return take_frames(conn)


@pytest.mark.parametrize(
    ("module", "first"),
    [(service, b""), (finish, request(8, Op.SET_DATA, set_data("/a", b"new")))],
    ids=["at once", "behind a write"],
)
def test_replies_are_those_of_the_plain_path(monkeypatch, module, first):
    answered = []

    def recording(*args):
        is_answered = answer_fast(*args)
        if is_answered:
            answered.append(args[-1])
        return is_answered

    monkeypatch.setattr(module, "answer_fast", recording)
    with_fast_path = replies(first)
    assert answered == PLAIN * 2
    monkeypatch.setattr(module, "answer_fast", lambda *_: False)
    assert replies(first) == with_fast_path
