"""The learner's connection attempts, timeouts and packet handling."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.learner_handler import LearnerHandler
from node.effects import TimerFired
from node.events.events import (
    EpochAccepted,
    LeaderLost,
    LeaderUnreachable,
    PhaseChanged,
)
from node.members.quorum import Majority
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType, pack_revalidation
from tests.node.broadcast.following import UPSTREAM, LearnerHarness, z
from tests.node.broadcast.leading import ENTRY, TICK, packets, sent
from tests.support.effects import events, of, timers

# --- the call --------------------------------------------------------------


def test_learner_connects_to_the_leader_and_starts_the_half_tick_timer() -> None:
    harness = LearnerHarness()
    assert of(do.Dial, harness.start_effects) == [do.Dial(3)]
    assert timers(harness.start_effects) == {"tick": 1000}
    phase = PhaseChanged("FOLLOWING", "discovery", 0)
    assert events(PhaseChanged, harness.start_effects) == [phase]
    assert timers(harness.learner.handle(TICK)) == {"tick": 1000}


def test_learner_tries_to_connect_five_times_with_backoff() -> None:
    harness = LearnerHarness()
    failed = on.DialFailed("host", 2888, "refused")
    redial_delays_ms = []
    for attempt in range(1, 5):
        effects = harness.learner.handle(failed)
        redial_delays_ms.append(timers(effects)["redial"])
        (event,) = events(LeaderUnreachable, effects)
        assert event == LeaderUnreachable(3, "host", 2888, attempt, "refused")
        assert harness.learner.handle(TimerFired("redial")) == [do.Dial(3)]
    assert redial_delays_ms == [5, 20, 80, 320]
    effects = harness.learner.handle(failed)
    assert [event.tries for event in events(LeaderUnreachable, effects)] == [5]
    assert events(LeaderLost, effects) == [LeaderLost(3, "refused", 0)]
    assert of(do.Abandon, effects) == [do.Abandon("leader-lost")]


def test_reconnect_timer_is_ignored_once_connected() -> None:
    harness = LearnerHarness()
    harness.learner.handle(on.DialFailed("host", 2888, "refused"))
    harness.learner.handle(on.LinkUp(UPSTREAM))
    assert harness.learner.handle(TimerFired("redial")) == []


@pytest.mark.parametrize(
    ("observer", "kind"), [(False, "FOLLOWERINFO"), (True, "OBSERVERINFO")]
)
def test_learner_sends_its_accepted_epoch_on_connecting(
    kind: str, *, observer: bool
) -> None:
    harness = LearnerHarness(History(accepted_epoch=4), observer=observer)
    effects = harness.learner.handle(on.LinkUp(UPSTREAM))
    assert sent(effects, UPSTREAM) == [(kind, z(4, 0))]
    assert harness.learner.state == ("OBSERVING" if observer else "FOLLOWING")


# --- which epoch -----------------------------------------------------------


def test_accepted_epoch_is_saved_before_ackepoch_is_sent() -> None:
    harness = LearnerHarness(History(z(4, 9), 4, 3))
    effects = harness.receive(PacketType.LEADERINFO, z(6, 0))
    assert effects[0] == do.SaveEpoch("acceptedEpoch", 6)
    assert events(EpochAccepted, effects) == [EpochAccepted(6, 3, False)]
    (packet,) = packets(effects)
    assert packet == Batch.of(PacketType.ACKEPOCH, z(4, 9), (3).to_bytes(4, "big"))
    assert harness.history.accepted_epoch == 6


def test_already_accepted_epoch_is_acked_with_minus_one() -> None:
    harness = LearnerHarness(History(z(4, 9), 6, 3))
    effects = harness.receive(PacketType.LEADERINFO, z(6, 0))
    assert of(do.SaveEpoch, effects) == []
    assert events(EpochAccepted, effects) == [EpochAccepted(6, 3, True)]
    assert of(do.Send, effects)[0].batches[0].data == b"\xff\xff\xff\xff"


def test_leader_with_an_older_epoch_is_rejected() -> None:
    with pytest.raises(ProtocolViolation, match="less than accepted epoch, 6"):
        LearnerHarness(History(z(4, 9), 6, 3)).receive(PacketType.LEADERINFO, z(5, 0))


@pytest.mark.parametrize("kind", ["NEWLEADER", "PROPOSAL", "DIFF", "PING"])
def test_other_packets_are_rejected_before_leaderinfo(kind: str) -> None:
    with pytest.raises(ProtocolViolation, match="in discovery"):
        LearnerHarness().receive(PacketType[kind])


def test_learner_that_needs_a_snapshot_reports_zxid_zero() -> None:
    harness = LearnerHarness(History(z(4, 9), 4, 4))
    harness.syncing(6)
    harness.learner.handle(on.CannotTruncate(z(4, 2)))
    restarted = LearnerHarness(harness.history)
    effects = restarted.receive(PacketType.LEADERINFO, z(7, 0))
    assert sent(effects) == [("ACKEPOCH", 0)]


def test_rejected_learner_waits_half_a_tick_before_giving_up() -> None:
    harness = LearnerHarness()
    harness.learner.handle(on.LinkUp(UPSTREAM))
    assert harness.learner.handle(on.LinkDown(UPSTREAM, "protocol: no")) == []
    assert harness.learner.handle(on.LinkDown(UPSTREAM, "closed")) == []
    effects = harness.learner.handle(TICK)
    assert events(LeaderLost, effects) == [LeaderLost(3, "protocol: no", 1000)]
    assert of(do.Abandon, effects) == [do.Abandon("leader-lost")]


# --- broadcast -------------------------------------------------------------


def test_proposal_is_acked_only_after_the_log_is_synced() -> None:
    harness = LearnerHarness().serving()
    effects = harness.propose(z(1, 1))
    assert effects[:2] == [do.Append([(z(1, 1), ENTRY)]), do.Fsync()]
    assert sent(effects[2:]) == [("ACK", z(1, 1))]
    assert harness.history.last_zxid == z(1, 1)
    assert harness.receive(PacketType.COMMIT, z(1, 1)) == [
        do.Deliver([(z(1, 1), ENTRY)])
    ]
    assert harness.history.committed_zxid == z(1, 1)
    assert harness.tail() == []


@pytest.mark.parametrize(
    ("zxid", "is_accepted"),
    [
        (z(1, 1), True), (z(1, 2), False), (z(1, 0), False), (z(0, 2), False),
        (z(2, 1), True), (z(2, 2), False), (z(2, 0), False),
    ],
)  # fmt: skip
def test_gap_in_proposals_is_rejected(zxid: int, *, is_accepted: bool) -> None:
    harness = LearnerHarness().serving()
    if is_accepted:
        harness.propose(zxid, zxid + 1)
    else:
        with pytest.raises(ProtocolViolation, match="Got zxid"):
            harness.propose(zxid)


def test_a_repeated_proposal_is_refused() -> None:
    harness = LearnerHarness().serving()
    harness.propose(z(1, 1))
    with pytest.raises(ProtocolViolation, match="Got zxid 0x100000001 after"):
        harness.propose(z(1, 1))


def test_proposal_shorter_than_a_header_is_rejected() -> None:
    harness = LearnerHarness().serving()
    harness.propose(z(1, 1), entry=bytes(32))
    with pytest.raises(ProtocolViolation, match="31 bytes"):
        harness.propose(z(1, 2), entry=bytes(31))


def test_commits_follow_the_order_of_proposals() -> None:
    harness = LearnerHarness().serving()
    harness.propose(z(1, 1), z(1, 2))
    with pytest.raises(ProtocolViolation, match="next pending txn 0x100000001"):
        harness.receive(PacketType.COMMIT, z(1, 2))
    new_harness = LearnerHarness().serving()
    with pytest.raises(ProtocolViolation, match="next pending txn none"):
        new_harness.receive(PacketType.COMMIT, z(1, 1))


def test_pings_syncs_and_revalidations_are_answered() -> None:
    harness = LearnerHarness().serving()
    assert harness.receive(PacketType.PING, z(1, 3)) == [do.Pong(z(1, 3))]
    assert harness.receive(PacketType.SYNC) == [do.SyncDone()]
    for alive in (True, False):
        verdict = pack_revalidation(7, alive=alive)
        effects = harness.receive(PacketType.REVALIDATE, -1, verdict)
        assert effects == [do.Revalidated(7, alive)]


@pytest.mark.parametrize("kind", ["INFORM", "ACK", "DIFF", "NEWLEADER", "UPTODATE"])
def test_follower_rejects_unexpected_packets_during_broadcast(kind: str) -> None:
    with pytest.raises(ProtocolViolation, match="in broadcast"):
        LearnerHarness().serving().receive(PacketType[kind], z(1, 1), ENTRY)


def test_observer_applies_inform_packets_without_acking() -> None:
    harness = LearnerHarness(observer=True).serving()
    first = [(z(1, 1), ENTRY)]
    logged = [do.Append(first), do.Deliver(first), do.Fsync()]
    assert harness.receive(PacketType.INFORM, z(1, 1), ENTRY) == logged
    assert harness.history.last_zxid == harness.history.committed_zxid == z(1, 1)
    assert harness.propose(z(1, 9)) == []
    assert harness.receive(PacketType.COMMIT, z(1, 9)) == []
    with pytest.raises(ProtocolViolation, match="Got zxid"):
        harness.receive(PacketType.INFORM, z(1, 3), ENTRY)


def test_a_java_leader_may_send_newleader_between_a_proposal_and_its_commit():
    harness = LearnerHarness().syncing()
    harness.receive(PacketType.DIFF, 0)
    assert harness.receive(PacketType.PROPOSAL, z(1, 1), ENTRY) == []
    effects = harness.receive(PacketType.NEWLEADER, z(1, 0))
    assert of(do.Append, effects) == [do.Append([(z(1, 1), ENTRY)])]
    assert of(do.Deliver, effects) == []
    assert sent(effects) == [("ACK", z(1, 0)), ("ACK", z(1, 1))]
    assert harness.receive(PacketType.COMMIT, z(1, 1)) == [
        do.Deliver([(z(1, 1), ENTRY)])
    ]


def test_inform_before_newleader_is_applied_at_newleader() -> None:
    harness = LearnerHarness(observer=True).syncing()
    harness.receive(PacketType.DIFF, z(1, 2))
    assert harness.receive(PacketType.INFORM, z(1, 1), ENTRY) == []
    effects = harness.receive(PacketType.NEWLEADER, z(1, 0))
    assert of(do.Append, effects) == [do.Append([(z(1, 1), ENTRY)])]
    assert of(do.Deliver, effects) == [do.Deliver([(z(1, 1), ENTRY)])]
    assert sent(effects) == [("ACK", z(1, 0))]
    assert harness.receive(PacketType.INFORM, z(1, 2), ENTRY)[-1] == do.Fsync()


# --- silence ---------------------------------------------------------------


def test_timeout_is_init_limit_while_syncing_and_sync_limit_afterwards() -> None:
    assert LearnerHarness().ticks_until_timeout() == 20
    assert LearnerHarness().syncing().ticks_until_timeout() == 20
    assert LearnerHarness().serving().ticks_until_timeout() == 10


def test_ping_from_the_leader_resets_the_timeout() -> None:
    harness = LearnerHarness().serving()
    for _ in range(9):
        harness.learner.handle(TICK)
    harness.receive(PacketType.PING)
    assert harness.ticks_until_timeout() == 10


@pytest.mark.parametrize(
    "progress_event", [on.TreeProgressed(UPSTREAM), on.TreeReceived(z(1, 5))]
)
def test_snapshot_progress_resets_the_timeout(progress_event: on.Event) -> None:
    harness = LearnerHarness().syncing()
    for _ in range(19):
        harness.learner.handle(TICK)
    harness.learner.handle(progress_event)
    assert harness.ticks_until_timeout() == 20


def test_closed_connection_loses_the_leader_immediately() -> None:
    harness = LearnerHarness().serving()
    harness.learner.handle(TICK)
    harness.learner.handle(TICK)
    effects = harness.learner.handle(on.LinkDown(UPSTREAM, "closed"))
    assert events(LeaderLost, effects) == [LeaderLost(3, "closed", 2000)]


# --- what a leader keeps of a learner --------------------------------------


def test_observers_and_non_members_do_not_count_toward_the_quorum() -> None:
    handler = LearnerHandler(7)
    quorum = Majority((1, 2, 3))
    assert not handler.votes(quorum)
    handler.sid = 2
    assert handler.votes(quorum)
    handler.observer = True
    assert not handler.votes(quorum), "a voter that observes"
    handler.sid, handler.observer = 4, False
    assert not handler.votes(quorum)
