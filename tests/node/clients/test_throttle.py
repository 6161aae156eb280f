"""Throttling: excess handshakes are rejected, and excess requests wait."""

import pytest

from node.clients.throttle import ThrottleLimits, TokenBucket
from node.events.events import SessionRefused
from node.events.service_events import RequestsThrottled
from node.wire.client import Op
from tools.harness.client_messages import create, read_request
from tools.harness.standalone import (
    SETTINGS,
    Standalone,
    request,
    take_frames,
    take_headers,
)


def test_token_bucket_allows_a_burst_and_then_refills() -> None:
    bucket = TokenBucket(ThrottleLimits(3, fill_ms=100, fill_count=2))

    def try_connect(now_ms: int) -> bool:
        return bucket.take(now_ms, is_renewal=False, local=False)

    assert [try_connect(0) for _ in range(4)] == [True, True, True, False]
    assert not try_connect(100), "only after more than the time"
    assert [try_connect(101) for _ in range(3)] == [True, True, False]
    assert [try_connect(100_000) for _ in range(4)] == [True, True, True, False]


def test_unlimited_token_bucket_always_admits() -> None:
    bucket = TokenBucket(ThrottleLimits())
    assert all(bucket.take(0, is_renewal=False, local=False) for _ in range(1000))


@pytest.mark.parametrize(
    ("is_renewal", "local", "sessions"),
    [(False, False, 2), (True, False, 3), (True, True, 3), (False, True, 6)],
)
def test_weighted_throttle_charges_by_session_type(
    is_renewal: bool, local: bool, sessions: int
) -> None:
    bucket = TokenBucket(ThrottleLimits(2, 3_600_000, 1, weighted=True))
    admission_results = [
        bucket.take(0, is_renewal=is_renewal, local=local) for _ in range(sessions + 1)
    ]
    assert admission_results == [True] * sessions + [False]


def test_connection_over_the_rate_limit_is_rejected() -> None:
    limits = ThrottleLimits(1, fill_ms=10_000)
    harness = Standalone(SETTINGS._replace(throttle=limits))
    assert not harness.connect().closing
    conn = harness.connect()
    assert conn.closing
    assert take_frames(conn) == []
    refusal = SessionRefused(0, conn.address, "throttled")
    assert refusal in harness.service.notes


def throttled_server(maximum: int) -> Standalone:
    return Standalone(SETTINGS._replace(requests_max=maximum))


def test_throttled_requests_are_queued_in_order() -> None:
    harness = throttled_server(2)
    conn, other = harness.connect(), harness.connect()
    take_frames(conn)
    take_frames(other)
    for xid in range(1, 4):
        harness.service.feed(conn, request(xid, Op.CREATE, create(f"/a{xid}")), 0)
        harness.service.feed(other, request(xid, Op.CREATE, create(f"/b{xid}")), 0)
    harness.service.feed(conn, request(4, Op.EXISTS, read_request("/a3")), 0)

    prepared_paths = []
    while entries := harness.commit():
        assert len(entries) <= 2
        prepared_paths += [entry.partition(b"/")[2][:2] for entry in entries]

    assert prepared_paths == [b"a1", b"b1", b"a2", b"b2", b"a3", b"b3"]
    assert [(xid, err) for xid, _, err in take_headers(conn)] == [
        (n, 0) for n in (1, 2, 3, 4)
    ]
    assert harness.service.outstanding == 0
    harness.service.notes.clear()
    harness.service.tick(100)
    assert harness.service.notes == [RequestsThrottled(2, 4, 0)]
    harness.service.tick(200)
    assert len(harness.service.notes) == 1


def test_throttled_sync_keeps_its_order() -> None:
    harness = throttled_server(1)
    conn = harness.connect()
    take_frames(conn)
    harness.service.feed(conn, request(1, Op.CREATE, create("/a")), 0)
    harness.service.feed(conn, request(2, Op.SYNC, read_request("/a")), 0)
    assert [pending.op for pending in harness.service.requests] == [Op.CREATE]
    harness.commit()
    assert [pending.op for pending in harness.service.requests] == [Op.SYNC]
    harness.commit()
    assert [xid for xid, _, _ in take_headers(conn)] == [1, 2]


def test_throttled_requests_of_a_disconnected_client_are_dropped() -> None:
    harness = throttled_server(1)
    closed_conn, open_conn = harness.connect(), harness.connect()
    take_frames(open_conn)
    harness.service.feed(closed_conn, request(1, Op.CREATE, create("/sent")), 0)
    harness.service.feed(closed_conn, request(2, Op.CREATE, create("/waits")), 0)
    harness.service.feed(open_conn, request(1, Op.CREATE, create("/other")), 0)
    harness.service.disconnect(closed_conn)
    while harness.commit():
        pass
    assert "/sent" in harness.tree.nodes
    assert "/waits" not in harness.tree.nodes
    assert "/other" in harness.tree.nodes
    assert harness.service.outstanding == 0


def test_stop_drops_throttled_requests() -> None:
    harness = throttled_server(1)
    conn = harness.connect()
    for xid in (1, 2, 3):
        harness.service.feed(conn, request(xid, Op.CREATE, create("/a")), 0)
    harness.service.stop()
    assert harness.service.requests == []
    assert harness.service.outstanding == 0
    assert not harness.service.state.throttled
