"""Each check of replies, session order and the lock finds a planted bug by itself."""

import pytest

from node.wire.client import Op
from node.wire.txn import SetDataTxn, header_of
from simulator.bugs.plant import planted
from simulator.checkers.lock import Lock
from simulator.checkers.protocol import Checker
from simulator.checkers.replies import ReplyChecker
from simulator.checkers.violation import Violation
from simulator.checkers.writes import Write, WriteChecker
from tests.simulator.fast_mode import run_schedule
from tests.simulator.test_checkers import BASE_ZXID, SESSION, entry

SEED_COUNT = 30
STALL_DRILL = "reconnects_while_commits_stall"
# The checks that would notice the same bug first.
REPLY_CHECKS = [(WriteChecker, "acked"), (ReplyChecker, "_check_write")]
ORDER_CHECKS = [(WriteChecker, "agreed"), (WriteChecker, "on_replied")]
TREE_CHECKS = [
    (Checker, "compare"),
    (ReplyChecker, "_check_children"),
    (ReplyChecker, "_check_read"),
]


@pytest.mark.slow
@pytest.mark.sim
@pytest.mark.parametrize(
    ("bug", "muted_checks", "message"),
    [
        ("reconnect-forgets-writes", ORDER_CHECKS, "Replies: "),
        ("reconnect-forgets-writes", REPLY_CHECKS, "overtook its own earlier write"),
        (
            "reconnect-forgets-writes",
            REPLY_CHECKS + ORDER_CHECKS,
            "waits behind its own node",
        ),
        ("follower-expires", [*TREE_CHECKS, (Lock, "check_queue")], "both hold it"),
    ],
)
def test_checker_finds_a_planted_bug(bug, muted_checks, message, monkeypatch):
    for owner, check in muted_checks:
        monkeypatch.setattr(owner, check, lambda *_: None)
    with planted(bug):
        violations = (
            run_schedule(seed, drill=STALL_DRILL).broken for seed in range(SEED_COUNT)
        )
        assert any(message in broken for broken in violations)


def set_data(counter: int, xid: int, data: bytes) -> bytes:
    return entry(counter, Op.SET_DATA, SetDataTxn("/a", data, counter), cxid=xid)


def two_writes_with_one_xid() -> tuple[WriteChecker, Write, Write]:
    writes = WriteChecker()
    old, new = (
        Write(1, 1, Op.SET_DATA, "/a", b"old"),
        Write(2, 1, Op.SET_DATA, "/a", b"new"),
    )
    writes.sent(SESSION, old)
    writes.sent(SESSION, new)
    return writes, old, new


def test_write_is_proposed_once_and_only_if_it_was_sent():
    writes, _, _ = two_writes_with_one_xid()
    writes.proposed(set_data(1, 1, b"old"))
    writes.proposed(set_data(2, 1, b"new"))
    with pytest.raises(Violation, match="did not ask"):
        writes.proposed(set_data(3, 1, b"new"))
    with pytest.raises(Violation, match="did not ask"):
        two_writes_with_one_xid()[0].proposed(set_data(1, 1, b"other"))


def test_writes_are_applied_in_the_order_of_their_connections():
    writes, _, _ = two_writes_with_one_xid()
    first, second = set_data(1, 1, b"new"), set_data(2, 1, b"old")
    writes.proposed(first)
    writes.proposed(second)
    writes.agreed(header_of(first))
    with pytest.raises(Violation, match="Session order"):
        writes.agreed(header_of(second))


def test_checker_allows_a_deposed_leader_to_miss_an_earlier_write():
    writes, _, _ = two_writes_with_one_xid()
    writes.proposed(set_data(1, 1, b"old"))
    writes.agreed(header_of(set_data(1, 1, b"old")))
    writes.on_replied(SESSION, connection=2, epoch=0, zxid=5)
    writes.on_replied(SESSION, connection=2, epoch=1, zxid=BASE_ZXID + 1)
    with pytest.raises(Violation, match="overtook"):
        writes.on_replied(SESSION, connection=2, epoch=1, zxid=BASE_ZXID)
