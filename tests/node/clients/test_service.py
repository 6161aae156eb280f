"""The client service: request ordering, and closing sessions."""

import struct

import pytest

from node.clients.connection import PENDING_MAX
from node.events.events import ClientLost, SessionClosed
from node.wire.client import (
    Err,
    EventType,
    Op,
    frame,
)
from node.wire.jute import INT, ustring_bytes
from node.wire.txn import TxnHeader
from tests.support.txns import pack_entry
from tools.harness.client_messages import (
    REPLY_HEADER_BYTES,
    create,
    events,
    read_request,
    set_data,
)
from tools.harness.standalone import (
    Standalone,
    request,
    take_frames,
    take_headers,
)

# --- order --------------------------------------------------------------------


def test_a_read_waits_for_the_writes_before_it_and_sees_them() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.CREATE, create("/a"))
    take_frames(conn)
    harness.service.feed(
        conn,
        request(1, Op.SET_DATA, set_data("/a", b"new"))
        + request(2, Op.GET_DATA, read_request("/a"))
        + request(-2, Op.PING),
        0,
    )
    assert take_frames(conn) == []

    harness.commit()

    replies = take_frames(conn)
    assert [INT.unpack_from(reply, 4)[0] for reply in replies] == [1, 2, -2]
    assert replies[1][REPLY_HEADER_BYTES + 4 :].startswith(b"new")


def test_sessions_do_not_wait_for_each_other() -> None:
    harness = Standalone()
    slow_conn, fast_conn = harness.connect(), harness.connect()
    take_frames(fast_conn)
    harness.service.feed(slow_conn, request(1, Op.CREATE, create("/a")), 0)

    harness.service.feed(fast_conn, request(1, Op.EXISTS, read_request("/a")), 0)

    assert take_headers(fast_conn) == [(1, 2, Err.NO_NODE)]


def test_write_reply_has_its_own_zxid_and_read_reply_the_latest() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    harness.ask(conn, Op.CREATE, create("/a"), 5)
    harness.ask(conn, Op.CREATE, create("/a"), 6)
    harness.ask(conn, Op.EXISTS, read_request("/a"), 7)

    assert take_headers(conn) == [(5, 2, 0), (6, 3, Err.NODE_EXISTS), (7, 3, 0)]


def test_syncs_are_completed_in_the_order_they_were_asked() -> None:
    harness = Standalone()
    ann_conn, bob_conn = harness.connect(), harness.connect()
    take_frames(ann_conn), take_frames(bob_conn)
    sync = request(1, Op.SYNC, ustring_bytes("/a"))
    harness.service.feed(ann_conn, sync + request(2, Op.EXISTS, read_request("/")), 0)
    harness.service.feed(bob_conn, sync, 0)
    assert [waiting.op for waiting in harness.service.requests] == [Op.SYNC, Op.SYNC]
    assert harness.service.outstanding == 2

    harness.service.sync_done()
    assert [xid for xid, _, _ in take_headers(ann_conn)] == [1, 2]
    assert take_frames(bob_conn) == []
    harness.service.sync_done()
    assert take_frames(bob_conn) == [
        frame(INT.pack(1) + struct.pack(">qi", 2, 0) + b"\0\0\0\2/a")
    ]
    harness.service.sync_done()  # one too many does no harm


def test_sync_queued_after_a_write_waits_for_the_write_and_the_leader() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    harness.service.feed(
        conn,
        request(1, Op.CREATE, create("/a")) + request(2, Op.SYNC, ustring_bytes("/a")),
        0,
    )
    harness.service.sync_done()
    assert take_frames(conn) == []
    harness.service.requests.pop()
    harness.commit()

    assert [xid for xid, _, _ in take_headers(conn)] == [1, 2]


def test_sync_of_a_disconnected_client_keeps_its_queue_position() -> None:
    harness = Standalone()
    ann_conn, bob_conn = harness.connect(), harness.connect()
    take_frames(bob_conn)
    for conn in (ann_conn, bob_conn):
        harness.service.feed(conn, request(1, Op.SYNC, ustring_bytes("/")), 0)
    harness.service.disconnect(ann_conn)

    harness.service.sync_done()
    assert take_frames(bob_conn) == []
    harness.service.sync_done()
    assert len(take_frames(bob_conn)) == 1


def test_only_a_transaction_with_matching_session_and_cxid_sends_the_reply() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    harness.service.feed(conn, request(1, Op.CREATE, create("/a")), 0)

    harness.service.deliver(
        [pack_entry(TxnHeader(99, 1, 50, 0, Op.ERROR), INT.pack(-101))], 0
    )
    harness.service.deliver(
        [pack_entry(TxnHeader(conn.session, 2, 51, 0, Op.ERROR), INT.pack(-101))], 0
    )

    assert take_frames(conn) == []
    harness.zxid = 51
    harness.commit()
    assert take_headers(conn) == [(1, 52, 0)]


def test_a_client_with_too_many_requests_in_flight_is_paused_until_half_are_done() -> (
    None
):
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.CREATE, create("/a"))
    first_request = request(1, Op.SET_DATA, set_data("/a"))
    harness.service.feed(conn, first_request * PENDING_MAX, 0)
    assert not conn.paused
    harness.service.feed(conn, first_request, 0)
    assert conn.paused
    entries = harness.prepare()

    for entry in entries[: PENDING_MAX // 2]:
        harness.service.deliver([entry], 0)
    assert conn.paused
    harness.service.feed(conn, request(2, Op.EXISTS, read_request("/")), 0)
    harness.service.dirty.clear()
    for entry in entries[PENDING_MAX // 2 :]:
        harness.service.deliver([entry], 0)
    assert not conn.paused
    assert conn in harness.service.dirty


# --- the end of sessions ------------------------------------------------------


def test_close_session_is_answered_before_disconnecting() -> None:
    harness = Standalone()
    conn, other = harness.connect(), harness.connect()
    harness.ask(conn, Op.CREATE, create("/e", flags=1))
    harness.ask(other, Op.EXISTS, read_request("/e", watch=True))
    take_frames(conn), take_frames(other)

    harness.ask(conn, Op.CLOSE_SESSION, xid=9)

    assert take_headers(conn) == [(9, 4, 0)]
    assert conn.closing
    assert events(other) == [(EventType.NODE_DELETED, "/e")]
    assert harness.service.notes[-1] == SessionClosed(conn.session, 1)
    harness.service.disconnect(conn)
    assert harness.service.notes[-1] == SessionClosed(conn.session, 1)
    assert harness.tree.sessions == {other.session: 10_000}


def test_expired_session_is_disconnected_without_a_reply() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    entry = pack_entry(TxnHeader(conn.session, 0, 9, 0, Op.CLOSE_SESSION), bytes(4))

    harness.service.deliver([entry], 0)

    assert conn.closing
    assert take_frames(conn) == []


def test_moved_session_is_disconnected_without_a_reply() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    harness.tracker.set_owner(conn.session, object())

    harness.ask(conn, Op.CREATE, create("/a"))

    assert conn.closing
    assert take_frames(conn) == []


def test_disconnect_is_reported_once_and_keeps_the_session() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.service.disconnect(conn)
    harness.service.disconnect(conn)

    loss_event = ClientLost(conn.session, "127.0.0.1:5000")
    assert harness.service.notes.count(loss_event) == 1
    assert conn.session in harness.tree.sessions
    assert harness.service.connections == {}


def test_stop_closes_all_connections_and_drops_pending_requests() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.service.feed(conn, request(1, Op.CREATE, create("/a")), 0)
    harness.service.feed(conn, request(2, Op.SYNC, ustring_bytes("/")), 0)

    harness.service.stop()

    assert conn.closing
    assert harness.service.requests == []
    assert harness.service.outstanding == 0
    harness.service.sync_done()
    harness.service.feed(conn, request(3, Op.EXISTS, read_request("/")), 0)
    harness.service.disconnect(conn)
    assert harness.service.outstanding == 0


# --- the books ----------------------------------------------------------------


def test_packet_counts_and_latency_are_tracked() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.CREATE, create("/a"), 7)
    harness.service.feed(conn, request(8, Op.GET_DATA, read_request("/a")) * 3, 5)

    assert (conn.recved, conn.sent) == (5, 5)
    assert (harness.service.recved, harness.service.sent) == (5, 5)
    assert (conn.last_cxid, conn.last_op_name(), conn.last_zxid) == (8, "GETD", 2)
    assert harness.service.outstanding == 0
    harness.service.feed(conn, request(9, Op.SET_DATA, set_data("/a")), 10)
    assert harness.service.outstanding == 1
    for entry in harness.prepare():
        harness.service.deliver([entry], 17)
    assert conn.latency.max_ms == 7
    assert conn.latency.average_ms() == pytest.approx(7 / 6)  # the session, too


def test_each_leader_response_completes_one_sync_request() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    for xid in (1, 2):
        harness.service.feed(conn, request(xid, Op.SYNC, ustring_bytes("/")), 0)
    harness.service.requests.clear()
    harness.service.sync_done()
    assert [xid for xid, _, _ in take_headers(conn)] == [1]
    harness.service.sync_done()
    assert [xid for xid, _, _ in take_headers(conn)] == [2]


def test_connection_records_the_last_zxid_sent() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.SYNC, ustring_bytes("/"))
    assert conn.last_zxid == harness.zxid > 0


def test_disconnect_clears_the_outstanding_requests_of_the_client() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.service.feed(conn, request(1, Op.SYNC, ustring_bytes("/")), 0)
    assert harness.service.state.outstanding == 1
    harness.service.disconnect(conn)
    assert harness.service.state.outstanding == 0
