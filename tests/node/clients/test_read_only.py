"""Read-only mode: reads are served without a leader, and writes get error -119."""

import pytest

from node.clients.connection import OPEN, Connection
from node.clients.state import REFUSED_IF_READ_ONLY
from node.events.events import SessionClosed, SessionExpired, SessionRefused
from node.wire.client import Err, Op, password_of, unpack_connect_response
from tools.harness.client_messages import (
    create,
    read_connect_response,
    read_request,
    set_data,
)
from tools.harness.standalone import Standalone, take_frames, take_headers


def leaderless_server() -> Standalone:
    """Return a server in read-only mode whose tree has /a."""
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.CREATE, create("/a", b"1"))
    harness.service.stop()
    harness.service.start(read_only=True)
    harness.service.notes.clear()
    return harness


def read_only_session() -> tuple[Standalone, Connection]:
    harness = leaderless_server()
    conn = harness.connect(read_only=True)
    take_frames(conn)
    return harness, conn


def test_read_only_session_opens_without_a_transaction() -> None:
    harness = leaderless_server()
    conn = harness.connect(read_only=True)

    answer = unpack_connect_response(take_frames(conn)[0][4:])
    assert (answer.session, answer.read_only) == (conn.session, True)
    assert conn.state == OPEN
    assert harness.service.requests == []
    assert conn.session not in harness.tree.sessions


@pytest.mark.parametrize("flag", [False, None])
def test_client_without_the_read_only_flag_is_rejected(flag: bool | None) -> None:
    harness = leaderless_server()
    conn = harness.connect(read_only=flag)

    assert conn.closing
    assert take_frames(conn) == []
    assert harness.service.notes == [SessionRefused(0, conn.address, "not-read-only")]


def test_global_session_cannot_resume_on_a_read_only_server() -> None:
    harness = leaderless_server()
    (session,) = harness.tree.sessions
    conn = harness.connect(
        session=session, password=password_of(session), read_only=True
    )

    assert conn.closing
    assert take_frames(conn) == []


def test_unknown_session_expires_and_read_only_session_resumes() -> None:
    harness, conn = read_only_session()
    unknown_conn = harness.connect(session=77, password=password_of(77), read_only=True)
    assert read_connect_response(unknown_conn) == (0, 0)

    credentials = {"session": conn.session, "password": password_of(conn.session)}
    new_conn = harness.connect(read_only=True, **credentials)
    assert read_connect_response(new_conn)[0] == conn.session
    assert conn.closing


def test_reads_are_answered_and_everything_else_is_refused() -> None:
    harness, conn = read_only_session()
    harness.ask(conn, Op.EXISTS, read_request("/a"), xid=1)
    harness.ask(conn, Op.GET_DATA, read_request("/a", watch=True), xid=2)
    harness.ask(conn, Op.SET_DATA, set_data("/a"), xid=3)
    harness.ask(conn, Op.PING, xid=-2)
    error_codes = [(xid, err) for xid, _, err in take_headers(conn)]
    assert error_codes == [(1, 0), (2, 0), (3, Err.NOT_READ_ONLY), (-2, 0)]

    for op in sorted(REFUSED_IF_READ_ONLY):
        harness.ask(conn, op, b"whatever it says", xid=9)
        ((xid, zxid, err),) = take_headers(conn)
        assert (xid, zxid, err) == (
            9,
            harness.tree.processed_zxid,
            Err.NOT_READ_ONLY,
        ), op
    assert harness.service.requests == []
    assert harness.service.outstanding == 0
    assert not conn.closing


def test_read_only_session_closes_locally() -> None:
    harness, conn = read_only_session()
    harness.service.notes.clear()
    harness.ask(conn, Op.CLOSE_SESSION, xid=5)

    assert [(xid, err) for xid, _, err in take_headers(conn)] == [(5, 0)]
    assert conn.closing
    assert harness.service.notes == [SessionClosed(conn.session, 0)]
    assert conn.session not in harness.service.state.local


def test_idle_read_only_session_expires() -> None:
    harness, conn = read_only_session()
    harness.service.tick(9_000)
    assert not conn.closing
    harness.ask(conn, Op.PING, xid=-2)
    harness.service.tick(12_000)  # touched meanwhile: ten seconds from now
    harness.service.tick(21_000)
    assert not conn.closing
    harness.service.notes.clear()
    harness.service.tick(24_000)
    assert conn.closing
    assert harness.service.notes == [
        SessionExpired(conn.session, 10_000),
        SessionClosed(conn.session, 0),
    ]


def test_read_only_sessions_end_when_a_leader_is_available() -> None:
    harness, conn = read_only_session()
    harness.service.stop()
    assert conn.closing
    harness.service.start()
    assert not harness.service.read_only
    assert len(harness.service.state.local) == 0
    second_conn = harness.connect(read_only=True)
    answer = unpack_connect_response(take_frames(second_conn)[0][4:])
    assert answer.read_only is False
    harness.ask(second_conn, Op.SET_DATA, set_data("/a"))
    assert [err for _, _, err in take_headers(second_conn)] == [0]
