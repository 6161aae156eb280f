"""Tests the choice of DIFF, TRUNC or SNAP, after Java's LearnerHandler.syncFollower."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.broadcast.history import History
from node.broadcast.sync import plan_sync
from node.wire.limits import COMMIT_LOG_COUNT
from node.wire.txn import Proposal
from tests.node.broadcast.following import z


def history(*zxids: int) -> History:
    """Return a leader's history of these committed transactions."""
    return History(zxids[-1], recent=[Proposal(zxid, b"x") for zxid in zxids])


LEADER_HISTORY = history(z(1, 5), z(1, 6), z(1, 7), z(2, 1), z(2, 2))


@pytest.mark.parametrize(
    ("last", "mode", "because", "cut", "sent"),
    [
        (z(2, 2), "DIFF", "same", -1, 0),
        (z(2, 1), "DIFF", "behind", -1, 1),
        (z(1, 5), "DIFF", "behind", -1, 4),
        (z(2, 3), "TRUNC", "ahead", z(2, 2), 0),
        (z(1, 9), "SNAP", "other-epoch", -1, 0),
        (z(2, 0), "DIFF", "behind", -1, 2),
        (z(1, 4), "SNAP", "too-far-behind", -1, 0),
        (z(3, 0), "SNAP", "other-epoch", -1, 0),
    ],
)
def test_sync_plan_picks_the_cheapest_safe_mode(
    last: int, mode: str, because: str, cut: int, sent: int
) -> None:
    plan = plan_sync(last, LEADER_HISTORY)
    assert (plan.mode, plan.because) == (mode, because)
    assert plan.truncate_to == cut
    assert len(plan.missing) == sent


def test_snap_sync_can_be_forced() -> None:
    leader = history(z(1, 4), z(1, 5))
    leader.force_snap_sync = True
    assert plan_sync(z(1, 5), leader)[:2] == ("SNAP", "forced")


def test_divergent_tail_is_truncated_and_missing_transactions_are_sent() -> None:
    leader = history(z(1, 1), z(1, 2), z(1, 5))
    plan = plan_sync(z(1, 3), leader)
    assert (plan.mode, plan.truncate_to) == ("TRUNC", z(1, 2))
    assert [zxid for zxid, _ in plan.missing] == [z(1, 5)]


def test_divergent_tail_is_truncated_when_the_leader_has_newer_epochs() -> None:
    leader = history(z(1, 1), z(1, 2), z(1, 5), z(2, 1))
    plan = plan_sync(z(1, 3), leader)
    assert (plan.mode, plan.truncate_to) == ("TRUNC", z(1, 2))
    assert [zxid for zxid, _ in plan.missing] == [z(1, 5), z(2, 1)]


@given(st.integers(0, 8), st.integers(0, 8), st.integers(0, 3))
def test_applying_the_sync_plan_reproduces_the_leader_log(
    shared: int, ours: int, theirs: int
) -> None:
    """Both logs have `shared` entries; the leader adds `ours`, the learner `theirs`."""
    shared_zxids = [z(1, n) for n in range(1, shared + 1)]
    leader = shared_zxids + [z(2, n) for n in range(1, ours + 1)]
    learner = shared_zxids + [z(1, shared + n) for n in range(1, theirs + 1)]
    known = History(
        leader[-1] if leader else 0, recent=[Proposal(x, b"") for x in leader]
    )
    plan = plan_sync(learner[-1] if learner else 0, known)
    if plan.mode == "SNAP":
        return  # a whole tree is always right
    if plan.mode == "TRUNC":
        assert plan.truncate_to in learner or plan.truncate_to == 0
        learner = [x for x in learner if x <= plan.truncate_to]
    assert learner + [zxid for zxid, _ in plan.missing] == leader


def test_commit_window_drops_the_oldest_transactions() -> None:
    long_history = History()
    for n in range(1, COMMIT_LOG_COUNT + 3):
        long_history.committed([Proposal(z(1, n), b"")])
    assert long_history.window == (z(1, 3), z(1, COMMIT_LOG_COUNT + 2))
    assert [zxid for zxid, _ in long_history.after(z(1, COMMIT_LOG_COUNT))] == [
        z(1, COMMIT_LOG_COUNT + 1),
        z(1, COMMIT_LOG_COUNT + 2),
    ]
