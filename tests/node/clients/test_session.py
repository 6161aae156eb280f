"""Sessions: ids, passwords, owners and expiry."""

import pytest

from node.clients.session import SessionTracker, make_session_id
from node.tree.znodes import is_session_owner
from node.wire.client import Err, password_of

ANN_CONN, BOB_CONN = object(), object()


def test_session_password_matches_java_util_random() -> None:
    expected = "470f1b387533fd95d06152b54872e646"
    assert password_of(0x1000016EB160005).hex() == expected


@pytest.mark.parametrize(
    ("sid", "now_ms", "session"),
    [
        (1, 0x20F105, 0x1000020F1050000),
        (1, 1 << 40 | 5, 0x100000000050000),
        (255, 1 << 24, -(1 << 56) + (1 << 40)),
        (128, 1, -(1 << 63) + 0x10000),
    ],
)
def test_session_id_encodes_the_server_id_and_time(
    sid: int, now_ms: int, session: int
) -> None:
    assert make_session_id(sid, now_ms) == session


@pytest.mark.parametrize("sid", [127, 128, 255])
@pytest.mark.parametrize("now_ms", [0, 60_000, (1 << 24) - 1, 1 << 40])
def test_session_id_never_looks_like_a_ttl_or_container(sid: int, now_ms: int) -> None:
    session = make_session_id(sid, now_ms)
    assert is_session_owner(session)
    assert session >> 56 & 0xFF == sid


def test_session_expiry_is_rounded_up_to_the_next_tick() -> None:
    tracker = SessionTracker(2000)
    tracker.add(1, 4000, 500)

    assert tracker.expired(5999, 9) == []
    assert tracker.expired(6000, 9) == [1]


def test_a_session_expires_once_and_is_closing_until_it_is_removed() -> None:
    tracker = SessionTracker(2000)
    tracker.add(1, 4000, 0)

    assert tracker.expired(100_000, 9) == [1]
    assert tracker.expired(200_000, 9) == []
    assert tracker.check(1, ANN_CONN) == Err.SESSION_EXPIRED
    assert not tracker.touch(1, 4000, 200_000)
    tracker.remove(1)
    assert len(tracker) == 0


def test_touch_extends_the_session() -> None:
    tracker = SessionTracker(2000)
    tracker.add(1, 4000, 0)
    tracker.add(2, 4000, 0)

    assert tracker.touch(1, 4000, 5000)
    assert tracker.expired(9999, 9) == [2]
    assert tracker.expired(10_000, 9) == [1]


def test_unknown_session_cannot_be_touched() -> None:
    assert not SessionTracker(2000).touch(9, 4000, 0)


def test_first_server_to_use_a_session_becomes_its_owner() -> None:
    tracker = SessionTracker(2000)
    tracker.add(1, 4000, 0)

    assert tracker.check(1, ANN_CONN) == Err.OK
    assert tracker.check(1, BOB_CONN) == Err.SESSION_MOVED
    tracker.set_owner(1, BOB_CONN)
    assert tracker.check(1, BOB_CONN) == Err.OK
    assert tracker.check(2, BOB_CONN) == Err.SESSION_EXPIRED


def test_session_added_without_a_time_uses_the_latest_known_time() -> None:
    tracker = SessionTracker(2000)
    tracker.expired(50_000, 9)
    tracker.add(1, 4000)

    assert tracker.timeout_of(1) == 4000
    assert tracker.timeout_of(2) == 0
    assert tracker.expired(55_999, 9) == []
    assert tracker.expired(56_000, 9) == [1]
