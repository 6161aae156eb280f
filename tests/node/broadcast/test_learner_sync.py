"""How a learner synchronizes with its leader, and the order of its disk writes."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.events.events import (
    LeaderLost,
    NewLeaderReceived,
    PhaseChanged,
    SyncReceived,
    UpToDate,
)
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from tests.node.broadcast.following import LearnerHarness, z
from tests.node.broadcast.leading import ENTRY, sent
from tests.support.effects import events, of

# --- synchronization -------------------------------------------------------


def test_learner_logs_history_then_saves_the_epoch_then_acks_newleader() -> None:
    harness = LearnerHarness(History(z(1, 2), 1, 1)).syncing(2)
    diff_effects = harness.receive(PacketType.DIFF, z(1, 4))
    assert events(SyncReceived, diff_effects) == [
        SyncReceived("DIFF", z(1, 4), z(1, 2))
    ]
    assert harness.propose(z(1, 3)) == []
    assert harness.receive(PacketType.COMMIT, z(1, 3)) == []
    assert harness.propose(z(1, 4)) == []
    assert harness.tail() == []
    effects = harness.receive(PacketType.NEWLEADER, z(2, 0))
    names = [type(e).__name__ for e in effects if type(e).__name__ != "Note"]
    assert names == [
        "Append",
        "BlockingFsync",
        "SaveEpoch",
        "Send",
        "Deliver",
    ]
    assert of(do.SaveEpoch, effects) == [do.SaveEpoch("currentEpoch", 2)]
    assert sent(effects) == [("ACK", z(2, 0)), ("ACK", z(1, 4))]
    assert events(NewLeaderReceived, effects) == [NewLeaderReceived(2)]
    history = harness.history
    assert (history.last_zxid, history.committed_zxid) == (z(1, 4), z(1, 3))
    assert history.current_epoch == 2
    assert harness.tail() == [z(1, 4)]


def test_gap_or_repeat_in_a_diff_is_rejected() -> None:
    harness = LearnerHarness(History(z(1, 2), 1, 1)).syncing(2)
    harness.receive(PacketType.DIFF, z(1, 5))
    harness.propose(z(1, 3))
    with pytest.raises(ProtocolViolation, match="Got zxid 0x100000005 after"):
        harness.propose(z(1, 5))
    with pytest.raises(ProtocolViolation, match="Got zxid 0x100000003 after"):
        harness.propose(z(1, 3))


def test_learner_starts_serving_on_uptodate() -> None:
    harness = LearnerHarness().syncing()
    harness.receive(PacketType.DIFF)
    harness.receive(PacketType.NEWLEADER, z(1, 0))
    effects = harness.receive(PacketType.UPTODATE, -1)
    assert events(UpToDate, effects) == [UpToDate(1, 3)]
    assert sent(effects) == [("ACK", z(1, 0))]
    assert of(do.Serve, effects) == [do.Serve("FOLLOWING", 1)]
    assert events(PhaseChanged, effects) == [PhaseChanged("FOLLOWING", "broadcast", 1)]


def test_uptodate_before_newleader_is_refused() -> None:
    with pytest.raises(ProtocolViolation, match="while syncing"):
        LearnerHarness().syncing().receive(PacketType.UPTODATE, -1)


@pytest.mark.parametrize("zxid", [z(2, 0), z(0, 0)])
def test_a_newleader_of_another_epoch_is_refused(zxid: int) -> None:
    with pytest.raises(ProtocolViolation, match="NEWLEADER"):
        LearnerHarness().syncing().receive(PacketType.NEWLEADER, zxid)


def test_a_second_newleader_is_refused() -> None:
    harness = LearnerHarness().syncing()
    harness.receive(PacketType.NEWLEADER, z(1, 0))
    with pytest.raises(ProtocolViolation, match="NEWLEADER"):
        harness.receive(PacketType.NEWLEADER, z(1, 0))


@pytest.mark.parametrize("kind", ["PING", "SYNC", "REVALIDATE"])
def test_syncing_learner_ignores_packets_meant_for_a_serving_one(kind: str) -> None:
    assert LearnerHarness().syncing().receive(PacketType[kind], 0, b"") == []


def test_snapshot_is_adopted_only_at_newleader() -> None:
    harness = LearnerHarness(
        History(z(1, 2), 1, 1, [Proposal(z(1, 2), ENTRY)])
    ).syncing(2)
    harness.receive(PacketType.SNAP, z(1, 8))
    assert harness.learner.handle(on.TreeReceived(z(1, 8))) == []
    assert harness.history.last_zxid == z(1, 2)
    harness.propose(z(1, 9))
    harness.receive(PacketType.COMMIT, z(1, 9))
    effects = harness.receive(PacketType.NEWLEADER, z(2, 0))
    assert of(do.AdoptTree, effects) == [do.AdoptTree(z(1, 8))]
    assert effects.index(do.AdoptTree(z(1, 8))) < effects.index(do.BlockingFsync())
    assert harness.history.window == (z(1, 9), z(1, 9))


def test_proposals_already_in_the_snapshot_are_skipped() -> None:
    """Java's leader resends all pending proposals after a SNAP."""
    harness = LearnerHarness().syncing()
    harness.receive(PacketType.SNAP, z(1, 8))
    harness.learner.handle(on.TreeReceived(z(1, 8)))
    harness.propose(z(1, 6), z(1, 7))
    run = Batch(PacketType.PROPOSAL, [(z(1, n), ENTRY) for n in (8, 9, 10)])
    harness.learner.handle(on.Received(do.UPSTREAM, run))
    for counter in (6, 7, 8, 9):
        harness.receive(PacketType.COMMIT, z(1, counter))
    effects = harness.receive(PacketType.NEWLEADER, z(1, 0))
    assert of(do.Append, effects) == [do.Append([(z(1, n), ENTRY) for n in (9, 10)])]
    assert of(do.Deliver, effects) == [do.Deliver([(z(1, 9), ENTRY)])]
    assert sent(effects) == [("ACK", z(1, 0)), ("ACK", z(1, 10))]


def test_trunc_truncates_the_log_to_the_given_zxid() -> None:
    recent_txns = [Proposal(z(1, n), ENTRY) for n in (1, 2, 3)]
    harness = LearnerHarness(History(z(1, 3), 1, 1, recent_txns)).syncing(2)
    effects = harness.receive(PacketType.TRUNC, z(1, 1))
    assert events(SyncReceived, effects) == [SyncReceived("TRUNC", z(1, 1), z(1, 3))]
    assert of(do.Truncate, effects) == [do.Truncate(z(1, 1))]
    assert harness.history.last_zxid == harness.history.committed_zxid == z(1, 1)
    harness.propose(z(1, 2))


def test_failed_truncation_keeps_the_history_and_requests_a_snapshot() -> None:
    recent_txns = [Proposal(z(1, n), ENTRY) for n in (1, 2, 3)]
    harness = LearnerHarness(History(z(1, 3), 1, 1, recent_txns)).syncing(2)
    harness.receive(PacketType.TRUNC, z(1, 1))
    effects = harness.learner.handle(on.CannotTruncate(z(1, 1)))
    assert events(LeaderLost, effects) == [LeaderLost(3, "cannot-truncate", 0)]
    assert harness.history.last_zxid == harness.history.committed_zxid == z(1, 3)
    assert [zxid for zxid, _ in harness.history.recent] == [z(1, 1), z(1, 2), z(1, 3)]
    assert harness.history.needs_tree
