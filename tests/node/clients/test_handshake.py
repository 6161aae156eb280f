"""The client handshake: opening, resuming and rejecting sessions."""

from typing import NoReturn

import pytest

from node.clients.connection import Connection
from node.clients.handshake import FOUR_LETTER_WORDS
from node.config.config import read_config
from node.events.events import ClientLost, SessionOpened, SessionRefused
from node.settings import client_settings
from node.wire.client import (
    MULTI_END,
    Err,
    Op,
    Xid,
    password_of,
    unpack_connect_response,
)
from node.wire.jute import INT, pack
from node.wire.txn import MultiTxn, SubTxn, TxnHeader
from tests.support.txns import pack_entry
from tools.harness.client_messages import read_connect_response, read_request
from tools.harness.standalone import (
    SETTINGS,
    Standalone,
    connect_request,
    request,
    take_frames,
    take_headers,
)


@pytest.mark.parametrize(
    ("expected", "granted"), [(10_000, 10_000), (1, 4000), (10**9, 40_000), (-5, 4000)]
)
def test_session_timeout_is_clamped(expected: int, granted: int) -> None:
    harness = Standalone()
    conn = harness.connect(timeout_ms=expected)

    assert read_connect_response(conn)[1] == granted
    assert harness.service.touched() == {conn.session: granted}
    assert harness.tree.sessions == {conn.session: granted}


@pytest.mark.parametrize(("flag", "size"), [(False, 37), (None, 36)])
def test_connect_response_has_the_read_only_flag_only_if_the_request_did(
    flag: bool | None, size: int
) -> None:
    conn = Standalone().connect(read_only=flag)

    assert len(take_frames(conn)[0]) == 4 + size


def test_connect_request_is_parsed_only_when_complete() -> None:
    harness, connect_frame = Standalone(), connect_request(read_only=False)
    conn = harness.service.connect("127.0.0.1:5000", 0)
    assert conn is not None
    harness.service.feed(conn, connect_frame[:-1], 0)
    harness.commit()
    assert take_frames(conn) == []
    harness.service.feed(conn, connect_frame[-1:], 0)
    harness.commit()
    assert len(take_frames(conn)[0]) == 4 + 37, "the last byte was its flag"


def test_session_ids_are_sequential_and_contain_the_server_id() -> None:
    harness = Standalone()
    first, second = harness.connect(), harness.connect()

    assert first.session == 1 << 56
    assert second.session == first.session + 1
    assert harness.service.notes[0] == SessionOpened(
        first.session, 10_000, False, "127.0.0.1:5000"
    )


def test_client_with_a_newer_zxid_is_disconnected_without_a_response() -> None:
    harness = Standalone()
    conn = harness.connect(last_zxid_seen=5)

    assert conn.closing
    assert take_frames(conn) == []
    assert harness.service.notes == [
        SessionRefused(0, "127.0.0.1:5000", "saw-newer-zxid", seen_zxid=5, last_zxid=0)
    ]


def test_wrong_password_gets_an_empty_response_and_is_disconnected() -> None:
    harness = Standalone()
    conn = harness.connect(session=77, password=b"x" * 16)

    (answer,) = take_frames(conn)
    assert unpack_connect_response(answer[4:])[1:4] == (0, 0, bytes(16))
    assert conn.closing
    assert harness.service.notes == [
        SessionRefused(77, "127.0.0.1:5000", "bad-password")
    ]


def test_wrong_password_does_not_affect_the_session_owner() -> None:
    harness = Standalone()
    owner = harness.connect()
    intruder_conn = harness.connect(session=owner.session, password=b"x" * 16)
    harness.service.disconnect(intruder_conn)

    assert intruder_conn.closing
    assert not owner.closing
    assert harness.service.revalidations == []
    take_frames(owner)
    harness.service.feed(owner, request(3, Op.GET_DATA, read_request("/")), 0)
    assert take_headers(owner) == [(3, 1, 0)]


def test_session_resumes_after_the_leader_revalidates_it() -> None:
    harness = Standalone()
    conn = harness.connect(session=77, password=password_of(77), timeout_ms=5000)
    assert harness.service.revalidations == [(77, 5000)]
    assert take_frames(conn) == []
    assert conn.paused

    harness.service.revalidated(77, True)

    assert read_connect_response(conn) == (77, 5000)
    assert not conn.paused
    assert harness.service.notes == [SessionOpened(77, 5000, True, "127.0.0.1:5000")]


def test_multi_that_a_java_leader_refuses_as_moved_closes_the_connection() -> None:
    harness = Standalone()
    conn = harness.connect()
    take_frames(conn)
    harness.service.feed(conn, request(1, Op.MULTI, MULTI_END), 0)
    error_txn = MultiTxn((SubTxn(Op.ERROR, INT.pack(Err.SESSION_MOVED)),))
    header = TxnHeader(conn.session, 1, 2, 0, Op.MULTI)
    harness.service.deliver([pack_entry(header, pack(error_txn))], 0)
    assert conn.closing
    assert take_frames(conn) == []


def test_stale_revalidation_does_not_open_a_newer_connection():
    harness = Standalone()
    harness.connect(session=77, password=password_of(77))
    new_conn = harness.connect(session=77, password=password_of(77))

    harness.service.revalidated(77, True)
    assert take_frames(new_conn) == []
    harness.service.revalidated(77, True)
    assert read_connect_response(new_conn)[0] == 77


def test_pending_revalidations_are_dropped_when_the_service_restarts():
    harness = Standalone()
    harness.connect(session=77, password=password_of(77))
    harness.service.stop()
    harness.service.start()
    new_conn = harness.connect(session=77, password=password_of(77))

    harness.service.revalidated(77, True)
    assert read_connect_response(new_conn)[0] == 77


def test_expired_session_gets_timeout_zero_and_is_disconnected() -> None:
    harness = Standalone()
    conn = harness.connect(session=77, password=password_of(77))

    harness.service.revalidated(77, False)

    assert read_connect_response(conn) == (0, 0)
    assert conn.closing
    assert harness.service.notes == [SessionRefused(77, "127.0.0.1:5000", "expired")]


def test_resuming_a_session_closes_its_old_connection() -> None:
    harness = Standalone()
    old = harness.connect()
    new = harness.connect(session=old.session, password=password_of(old.session))

    assert old.closing
    harness.service.revalidated(old.session, True)
    harness.service.disconnect(old)
    assert read_connect_response(new)[0] == old.session
    assert not any(isinstance(note, ClientLost) for note in harness.service.notes)


def test_requests_sent_during_the_handshake_wait_for_it_to_finish() -> None:
    harness = Standalone()
    conn = harness.service.connect("127.0.0.1:1", 0)
    assert conn is not None
    early_bytes = (
        connect_request()
        + request(1, Op.EXISTS, read_request("/"))
        + request(2, Op.PING)[:9]
    )
    harness.service.feed(conn, early_bytes[:60], 0)
    harness.service.feed(conn, early_bytes[60:], 0)
    assert take_frames(conn) == []

    harness.commit()
    assert len(take_frames(conn)) == 2
    harness.service.feed(conn, request(2, Op.PING)[9:], 0)
    assert take_headers(conn) == [(Xid.PING, 1, 0)]  # whatever the client called it


def test_connections_per_host_are_limited() -> None:
    harness = Standalone(SETTINGS._replace(max_client_cnxns=2))
    conns = [harness.service.connect("10.0.0.1:1", 0) for _ in range(3)]

    assert [conn is not None for conn in conns] == [True, True, False]
    assert harness.service.connect("10.0.0.2:1", 0) is not None
    assert conns[0] is not None
    harness.service.disconnect(conns[0])
    assert harness.service.connect("10.0.0.1:2", 0) is not None


def test_per_host_limit_check_does_not_scan_all_connections() -> None:
    class NonIterableDict(dict[Connection, None]):
        def __iter__(self) -> NoReturn:
            raise AssertionError("with ten thousand clients this takes milliseconds")

    harness = Standalone(SETTINGS._replace(max_client_cnxns=2))
    harness.service.connections = harness.service.state.connections = NonIterableDict()
    for port in range(2):
        assert harness.service.connect(f"10.0.0.1:{port}", 0) is not None
    assert harness.service.connect("10.0.0.1:3", 0) is None


@pytest.mark.parametrize("expected_text", [0, -1])
def test_non_positive_max_client_cnxns_means_no_limit(expected_text: int) -> None:
    config = read_config("zoo.cfg", f"dataDir=data\nmaxClientCnxns={expected_text}\n")
    harness = Standalone(client_settings(config))
    assert harness.service.connect("10.0.0.1:1", 0) is not None


def test_total_connections_are_limited() -> None:
    harness = Standalone(SETTINGS._replace(max_cnxns=2))
    conns = [harness.service.connect(f"10.0.0.{host}:1", 0) for host in range(3)]

    assert [conn is not None for conn in conns] == [True, True, False]


@pytest.mark.parametrize("leading", [True, False])
def test_leader_rejects_clients_when_leader_serves_is_off(leading: bool) -> None:
    harness = Standalone(SETTINGS._replace(leader_serves=False))
    harness.service.start(leading=leading)
    conn = harness.service.connect("10.0.0.1:1", 0)
    assert conn is not None
    harness.service.feed(conn, connect_request(), 0)

    assert conn.closing is leading
    assert harness.service.serving


def test_connection_without_a_handshake_times_out() -> None:
    harness = Standalone()
    conn, sessionless_conn = harness.connect(), harness.service.connect("h:1", 0)
    assert sessionless_conn is not None

    harness.service.tick(10_000)
    assert not sessionless_conn.closing
    harness.service.tick(10_001)
    assert sessionless_conn.closing
    assert not conn.closing


@pytest.mark.parametrize("word", sorted(FOUR_LETTER_WORDS))
def test_four_letter_word_is_passed_to_the_io_layer(word: bytes) -> None:
    harness = Standalone()
    conn = harness.service.connect("h:1", 0)
    assert conn is not None
    harness.service.feed(conn, word[:2], 0)
    assert conn.command == ""
    harness.service.feed(conn, word[2:] + b"\n", 0)

    assert conn.command == word.decode()
    assert conn.argument is None
    assert conn in harness.service.dirty


def test_stmk_command_reads_its_trace_mask() -> None:
    harness = Standalone()
    conn = harness.service.connect("h:1", 0)
    assert conn is not None
    harness.service.feed(conn, b"stmk" + (290).to_bytes(8, "big"), 0)
    assert (conn.command, conn.argument) == ("stmk", 290)


def test_non_serving_server_accepts_only_four_letter_words() -> None:
    harness = Standalone()
    harness.service.stop()
    conn, sessionless_conn = (
        harness.service.connect("h:1", 0),
        harness.service.connect("h:2", 0),
    )
    assert conn is not None
    assert sessionless_conn is not None

    harness.service.feed(conn, connect_request(), 0)
    harness.service.feed(sessionless_conn, b"ruok", 0)

    assert conn.closing
    assert sessionless_conn.command == "ruok"
