"""Local sessions: no transaction until an ephemeral node needs one."""

import pytest

from node.clients.connection import OPEN, Connection
from node.clients.multi import makes_ephemeral
from node.clients.session import SessionTracker, make_session_id, server_of
from node.clients.state import ClientSettings
from node.events.service_events import SessionKept, SessionUpgraded
from node.wire.client import CreateRequest, Err, Op, SetDataRequest, password_of
from tests.node.clients.preparing import OPEN as OPEN_ACL
from tests.node.clients.preparing import multi
from tools.harness.client_messages import (
    create,
    read_connect_response,
    read_request,
    set_data,
)
from tools.harness.standalone import (
    SETTINGS,
    Standalone,
    request,
    take_frames,
    take_headers,
)

LOCAL_SETTINGS = SETTINGS._replace(local_sessions=True)
UPGRADE_SETTINGS = LOCAL_SETTINGS._replace(upgrade_sessions=True)


def open_local_session(
    settings: ClientSettings = LOCAL_SETTINGS,
) -> tuple[Standalone, Connection]:
    """Return a server and a connected client with a local session."""
    harness = Standalone(settings)
    local_ids = harness.service.state.local
    harness.tracker.may_be_local = lambda session, _: session in local_ids
    conn = harness.connect()
    take_frames(conn)
    return harness, conn


def error_codes(conn: Connection) -> list[tuple[int, int]]:
    return [(xid, err) for xid, _, err in take_headers(conn)]


def test_local_session_opens_without_a_transaction() -> None:
    harness, conn = open_local_session()

    assert conn.state == OPEN
    assert harness.zxid == 0
    assert harness.tree.sessions == {}
    assert SessionKept(conn.session) in harness.service.notes
    assert harness.service.touched() == {}, "the leader need not hear of it"


def test_local_session_can_read_and_write() -> None:
    harness, conn = open_local_session()
    harness.ask(conn, Op.CREATE, create("/a"), xid=1)
    harness.ask(conn, Op.SET_DATA, set_data("/a", b"x"), xid=2)
    harness.ask(conn, Op.GET_DATA, read_request("/a"), xid=3)
    assert error_codes(conn) == [(1, 0), (2, 0), (3, 0)]


def test_local_session_cannot_create_ephemerals_without_upgrading() -> None:
    harness, conn = open_local_session()
    harness.ask(conn, Op.CREATE, create("/e", flags=1), xid=1)
    member = (Op.CREATE, CreateRequest("/e", b"", OPEN_ACL, 3))
    harness.ask(conn, Op.MULTI, multi(member), xid=2)
    error_code = Err.EPHEMERAL_ON_LOCAL_SESSION
    assert error_codes(conn) == [(1, error_code), (2, error_code)]
    assert not conn.closing


def test_refusal_of_an_ephemeral_create_is_sent_after_earlier_replies() -> None:
    harness, conn = open_local_session()
    frames = [(1, Op.CREATE, create("/a")), (2, Op.CREATE, create("/e", flags=1))]
    for frame in frames:
        harness.service.feed(conn, request_frame(*frame), 0)
    assert take_frames(conn) == []
    harness.commit()
    assert error_codes(conn) == [(1, 0), (2, Err.EPHEMERAL_ON_LOCAL_SESSION)]


def test_first_ephemeral_upgrades_the_session_to_global() -> None:
    harness, conn = open_local_session(UPGRADE_SETTINGS)
    harness.service.feed(conn, request_frame(1, Op.CREATE, create("/e", flags=1)), 0)
    harness.service.feed(conn, request_frame(2, Op.CREATE, create("/f", flags=1)), 0)
    harness.service.feed(conn, request_frame(3, Op.EXISTS, read_request("/f")), 0)
    entries = harness.commit()

    assert len(entries) == 3, "one upgrade, two creations"
    assert error_codes(conn) == [(1, 0), (2, 0), (3, 0)]
    assert harness.tree.sessions == {conn.session: 10_000}
    assert harness.service.notes[-1] == SessionUpgraded(conn.session)
    assert harness.service.outstanding == 0
    assert harness.service.touched() == {conn.session: 10_000}
    assert len(harness.service.state.local) == 0

    harness.ask(conn, Op.CLOSE_SESSION, xid=4)
    assert "/e" not in harness.tree.nodes
    assert harness.tree.sessions == {}


def test_local_session_resumes_although_the_leader_does_not_know_it() -> None:
    harness, conn = open_local_session()
    credentials = {"session": conn.session, "password": password_of(conn.session)}
    harness.service.disconnect(conn)
    new_conn = harness.connect(**credentials)
    harness.service.revalidated(conn.session, False)
    assert read_connect_response(new_conn)[0] == conn.session
    assert harness.tracker.touch(conn.session, 10_000, 0) is False


def test_local_session_closes_after_its_writes_without_a_transaction() -> None:
    harness, conn = open_local_session()
    harness.service.feed(conn, request_frame(1, Op.CREATE, create("/a")), 0)
    harness.service.feed(conn, request_frame(2, Op.CLOSE_SESSION, b""), 0)
    assert not conn.closing
    assert len(harness.commit()) == 1
    assert error_codes(conn) == [(1, 0), (2, 0)]
    assert conn.closing
    assert len(harness.service.state.local) == 0


def request_frame(xid: int, op: int, body: bytes) -> bytes:
    return request(xid, op, body)


def test_tracker_accepts_a_local_session_except_where_global_is_required() -> None:
    tracker = SessionTracker(2000, may_be_local=lambda session, _: session == 7)
    owner = object()
    assert tracker.check(7, owner) == Err.OK
    assert tracker.check(7, owner, include_local=False) == Err.SESSION_EXPIRED
    assert tracker.check(8, owner) == Err.SESSION_EXPIRED
    tracker.add(7, 4000, 0)
    assert tracker.check(7, owner, include_local=False) == Err.OK
    tracker.close(7)
    assert tracker.check(7, owner) == Err.SESSION_EXPIRED


@pytest.mark.parametrize("sid", [0, 1, 127, 128, 254, 255])
def test_session_id_contains_the_server_id(sid: int) -> None:
    assert server_of(make_session_id(sid, 0x123456789AB)) == sid


@pytest.mark.parametrize(
    ("op", "body", "is_ephemeral"),
    [
        (Op.CREATE, create("/a", flags=0), False),
        (Op.CREATE, create("/a", flags=1), True),
        (Op.CREATE2, create("/a", flags=3), True),
        (Op.CREATE, create("/a", flags=1)[:-1], False),
        (Op.CREATE, b"", False),
        (Op.SET_DATA, set_data("/a"), False),
        (Op.CREATE_CONTAINER, create("/a", flags=4), False),
        (Op.MULTI, b"\0", False),
        (Op.MULTI, multi((Op.SET_DATA, SetDataRequest("/a", b"", -1))), False),
        (Op.MULTI, multi((Op.CREATE, CreateRequest("/a", b"", OPEN_ACL, 1))), True),
        (
            Op.MULTI,
            multi(
                *((Op.CREATE, CreateRequest("/a", b"", OPEN_ACL, n)) for n in (0, 1))
            ),
            True,
        ),
    ],
)
def test_requests_that_create_ephemerals_are_detected(
    op: int, body: bytes, is_ephemeral: bool
) -> None:
    assert makes_ephemeral(op, body) is is_ephemeral
