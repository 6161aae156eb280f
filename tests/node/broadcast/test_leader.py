"""The leader's phases, timeouts, learner handling and stepping down."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.leader import NO_EPOCH_LEFT, Leader
from node.broadcast.learner_handler import EPOCHS_AHEAD_MAX, Stage
from node.effects import StopTimer, TimerFired
from node.events.events import (
    EpochAcked,
    EpochProposed,
    LeaderEstablished,
    LeadershipLost,
    LearnerJoined,
    LearnerLost,
    LearnerSynced,
    PhaseChanged,
    SyncPlanned,
)
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.wire.txn import Proposal
from node.zxid import EPOCH_MAX, make_zxid
from tests.node.broadcast.leading import (
    ENTRY,
    LIMITS,
    TICK,
    LeaderHarness,
    packets,
    sent,
    step_down_reasons,
)
from tests.support.effects import events, of, timers

INIT_TIMER = TimerFired("init")


def lost_learners(effects: list[do.Effect]) -> list[tuple[int, str]]:
    return [(event.sid, event.why) for event in events(LearnerLost, effects)]


# --- the phases and their time ------------------------------------------------------


def test_leader_starts_the_init_limit_and_half_tick_timers() -> None:
    harness = LeaderHarness()
    assert timers(harness.start_effects) == {"init": 20_000, "tick": 1000}
    assert events(PhaseChanged, harness.start_effects) == [
        PhaseChanged("LEADING", "discovery", 0)
    ]
    assert timers(harness.leader.handle(TICK)) == {"tick": 1000}


def test_init_limit_restarts_for_each_leader_phase() -> None:
    harness = LeaderHarness()
    join_effects = harness.add_learner(2)
    assert timers(join_effects) == {"init": 20_000}
    assert events(EpochProposed, join_effects) == [EpochProposed(1, (1, 2), 2)]
    assert sent(join_effects) == [("LEADERINFO", make_zxid(1, 0))]
    (packet,) = packets(join_effects)
    assert packet.data == b"\0\1\0\0", "version 0x10000 of the protocol"
    bound = harness.ack_epoch(2)
    assert timers(bound) == {"init": 20_000}
    serve_effects = harness.ack(2)
    assert StopTimer("init") in serve_effects
    assert events(LeaderEstablished, serve_effects) == [
        LeaderEstablished(1, (1, 2), 2, 3)
    ]
    assert events(LearnerSynced, serve_effects) == [LearnerSynced(2, False)]
    assert harness.leader.handle(INIT_TIMER) == [], "left over"


@pytest.mark.parametrize(
    ("steps", "reason"),
    [(0, "no-epoch-quorum"), (1, "no-epoch-acks"), (2, "no-newleader-quorum")],
)
def test_leader_steps_down_without_a_majority_within_init_limit(
    steps: int, reason: str
) -> None:
    harness = LeaderHarness(voters=5)
    if steps:
        harness.add_learner(2)
        harness.add_learner(3)
    if steps > 1:
        harness.ack_epoch(2)
        harness.ack_epoch(3)
        harness.ack(2)
    effects = harness.leader.handle(INIT_TIMER)
    assert step_down_reasons(effects) == [reason]
    acked_sids = (1, 2) if steps > 1 else (1,)
    assert events(LeadershipLost, effects) == [LeadershipLost(reason, acked_sids, 3)]


def test_single_voter_serves_immediately() -> None:
    harness = LeaderHarness(voters=1)
    assert of(do.Serve, harness.start_effects) == [do.Serve("LEADING", 1)]
    assert of(do.SaveEpoch, harness.start_effects) == [
        do.SaveEpoch("acceptedEpoch", 1),
        do.SaveEpoch("currentEpoch", 1),
    ]
    assert step_down_reasons(harness.advance_half_ticks(100)) == []


# --- which epoch -------------------------------------------------------------------


def test_new_epoch_exceeds_every_accepted_epoch() -> None:
    harness = LeaderHarness(voters=5, history=History(accepted_epoch=4))
    harness.add_learner(2, accepted=7)
    assert harness.leader.epoch == 0
    harness.add_learner(3, accepted=6)
    assert harness.leader.epoch == harness.leader.history.accepted_epoch == 8


def test_observer_epoch_raises_the_new_epoch_but_does_not_count_for_quorum() -> None:
    harness = LeaderHarness(voters=3, observers=1)
    join_effects = harness.add_learner(4, accepted=7)
    assert events(LearnerJoined, join_effects) == [LearnerJoined(4, True, 7)]
    assert harness.leader.epoch == 0
    effects = harness.add_learner(2)
    assert harness.leader.epoch == 8
    assert sent(effects, 4) == sent(effects, 2) == [("LEADERINFO", make_zxid(8, 0))]


def test_connected_learner_does_not_count_before_followerinfo() -> None:
    harness = LeaderHarness()
    harness.leader.handle(on.LinkUp(2))
    harness.leader.handle(on.LinkUp(3))
    assert harness.leader.epoch == 0
    assert sent(harness.add_learner(2), 3) == []


@pytest.mark.parametrize(("ahead", "refused"), [(0, False), (1, True)])
def test_accepted_epoch_too_far_ahead_is_rejected(ahead: int, *, refused: bool) -> None:
    harness = LeaderHarness(history=History(accepted_epoch=2))
    epoch = 2 + EPOCHS_AHEAD_MAX + ahead
    assert EPOCHS_AHEAD_MAX == 65_536
    if refused:
        with pytest.raises(ProtocolViolation, match=f"accepted epoch {epoch}, we 2"):
            harness.add_learner(2, accepted=epoch)
    else:
        harness.add_learner(2, accepted=epoch)
        assert harness.leader.epoch == epoch + 1


def test_a_negative_epoch_is_refused() -> None:
    with pytest.raises(ProtocolViolation, match="accepted epoch -1"):
        LeaderHarness().add_learner(2, accepted=-1)


@pytest.mark.parametrize(("accepted", "expected_epoch"), [(0, EPOCH_MAX), (1, 0)])
def test_leader_steps_down_when_epochs_are_exhausted(
    accepted: int, expected_epoch: int
) -> None:
    harness = LeaderHarness(history=History(accepted_epoch=EPOCH_MAX - 1 + accepted))
    effects = harness.add_learner(2)
    assert harness.leader.epoch == expected_epoch
    assert step_down_reasons(effects) == ([] if expected_epoch else [NO_EPOCH_LEFT])


def test_ackepoch_for_an_already_accepted_epoch_does_not_count_for_quorum() -> None:
    harness = LeaderHarness()
    harness.add_learner(2)
    effects = harness.ack_epoch(2, current=-1)
    assert events(EpochAcked, effects) == [EpochAcked(2, -1, 0)]
    assert harness.leader.phase.value == "discovery"
    harness.add_learner(3)
    harness.ack_epoch(3)
    assert harness.leader.phase.value == "synchronization"


@pytest.mark.parametrize("data", [None, b"", bytes(3), bytes(5)])
def test_ackepoch_without_an_epoch_is_rejected(data: bytes | None) -> None:
    harness = LeaderHarness()
    harness.add_learner(2)
    with pytest.raises(ProtocolViolation, match="ACKEPOCH without an epoch"):
        harness.receive(2, PacketType.ACKEPOCH, 0, data)


@pytest.mark.parametrize(
    ("current", "last", "ahead"),
    [(1, 0, True), (0, 6, True), (0, 5, False), (0, 4, False)],
)
def test_follower_ahead_of_the_leader_is_rejected(
    current: int, last: int, *, ahead: bool
) -> None:
    harness = LeaderHarness(history=History(5))
    harness.add_learner(2)
    if ahead:
        with pytest.raises(ProtocolViolation, match="Follower is ahead of the leader"):
            harness.ack_epoch(2, current=current, last=last)
    else:
        harness.ack_epoch(2, current=current, last=last)
        assert harness.leader.phase.value == "synchronization"


# --- synchronization --------------------------------------------------------------


def test_joining_follower_gets_newleader_and_the_pending_proposals() -> None:
    harness = LeaderHarness(observers=1).serve(2)
    (first,) = harness.propose()
    harness.add_learner(3)
    effects = harness.ack_epoch(3)
    assert sent(effects) == [
        ("DIFF", 0), ("NEWLEADER", make_zxid(1, 0)), ("PROPOSAL", first),
    ]  # fmt: skip
    _, new_leader, proposal = packets(effects)
    assert (proposal.data, new_leader.data) == (ENTRY, b"list")
    assert {send.links for send in of(do.Send, effects)} == {(3,)}
    harness.add_learner(4)
    assert [kind for kind, _ in sent(harness.ack_epoch(4))] == ["DIFF", "NEWLEADER"]


def test_newleader_is_sent_only_after_the_snapshot_transfer():
    harness = LeaderHarness(observers=1).serve(2)
    harness.leader.history.force_snap_sync = True
    (first,) = harness.propose()
    for sid in (3, 4):
        harness.add_learner(sid)
        assert sent(harness.ack_epoch(sid)) == [("SNAP", 0)]
    assert sent(harness.propose_one(), 3, 4) == []
    harness.leader.handle(do.OwnAck(first + 1))
    committed = harness.ack(2, first)
    assert sent(committed, 3) == [("PROPOSAL", first), ("COMMIT", first)]
    assert sent(committed, 4) == [("INFORM", first)]
    with pytest.raises(ProtocolViolation):
        harness.ack(3)
    new_leader = ("NEWLEADER", make_zxid(1, 0))
    assert sent(harness.leader.handle(on.TreeSent(4))) == [new_leader]
    closing_effects = harness.leader.handle(on.TreeSent(3))
    assert sent(closing_effects) == [new_leader, ("PROPOSAL", first + 1)]
    assert sent(harness.ack(2, first + 1), 3) == [("COMMIT", first + 1)]


def test_sync_decision_is_reported_as_an_event() -> None:
    recent = [Proposal(make_zxid(1, n), ENTRY) for n in (4, 5, 6)]
    harness = LeaderHarness(history=History(make_zxid(1, 6), 1, 1, recent))
    harness.add_learner(2)
    effects = harness.ack_epoch(2, current=1, last=make_zxid(1, 4))
    assert events(SyncPlanned, effects) == [
        SyncPlanned(
            *(2, "DIFF", "behind", make_zxid(1, 4)),
            *(make_zxid(1, 4), make_zxid(1, 6), -1, 2),
        )
    ]
    assert [kind for kind, _ in sent(effects)] == [
        *("DIFF", "PROPOSAL", "COMMIT", "PROPOSAL", "COMMIT", "NEWLEADER"),
    ]


def test_newleader_ack_also_acks_the_synced_transactions() -> None:
    """An ACK of NEWLEADER means the learner has logged all earlier transactions."""
    harness = LeaderHarness(voters=3).serve(2)
    zxids = harness.propose(2)
    harness.leader.handle(do.OwnAck(zxids[1]))
    harness.ack(2, zxids[1])
    harness.add_learner(3)
    harness.ack_epoch(3, last=0)
    harness.leader.handle(on.TreeSent(3))
    harness.ack(3)
    assert harness.leader.learners[3].acked == zxids[1]
    assert harness.ack(3, zxids[0]) == []


def test_proposal_ack_before_the_newleader_ack_is_counted_later() -> None:
    """A Java learner acks the transactions of a DIFF as soon as they are on disk."""
    harness = LeaderHarness().serve(2)
    (zxid,) = harness.propose()
    harness.leader.handle(do.OwnAck(zxid))
    harness.add_learner(3)
    harness.ack_epoch(3)
    assert harness.ack(3, zxid) == []
    effects = harness.ack(3)
    assert sent(effects, 3) == [("COMMIT", zxid), ("UPTODATE", -1)]
    assert events(LearnerSynced, effects) == [LearnerSynced(3, observer=False)]


@pytest.mark.parametrize("synced", [False, True])
def test_epoch_ack_does_not_mask_a_proposal_ack_in_the_same_batch(
    *, synced: bool
) -> None:
    """NEWLEADER and UPTODATE are acked with a zxid below the epoch's proposals."""
    harness = LeaderHarness().serve(2)
    (zxid,) = harness.propose()
    harness.leader.handle(do.OwnAck(zxid))
    harness.add_learner(3)
    harness.ack_epoch(3)
    if synced:
        harness.ack(3)
    acks = Batch(PacketType.ACK, [(zxid, None), (make_zxid(1, 0), None)])
    assert ("COMMIT", zxid) in sent(harness.leader.handle(on.Received(3, acks)), 3)


def test_acks_of_synced_transactions_after_newleader_are_tolerated() -> None:
    history = History()
    history.last_zxid = make_zxid(1, 3)
    history.current_epoch = history.accepted_epoch = 1
    harness = LeaderHarness(voters=5, history=history)
    for sid in (2, 3):
        harness.add_learner(sid, accepted=1)
    for sid in (2, 3):
        harness.ack_epoch(sid, current=1, last=make_zxid(1, 1))
    harness.ack(2)
    assert harness.ack(2, make_zxid(1, 3)) == [], "it waits for a majority, as we do"
    assert sent(harness.ack(3), 2) == [("UPTODATE", -1)]


# --- signs of life ------------------------------------------------------------------


def test_idle_connection_is_closed_after_init_limit_plus_sync_limit() -> None:
    harness = LeaderHarness().serve(2)
    harness.leader.handle(on.LinkUp(3))
    assert of(do.CloseLink, harness.advance_half_ticks(2 * 15 + 1, 2)) == []
    assert of(do.CloseLink, harness.advance_half_ticks(1, 2)) == [do.CloseLink(3)]


def test_a_silent_follower_is_cut_off_after_synclimit() -> None:
    harness = LeaderHarness(voters=5).serve(2, 3, 4)
    assert lost_learners(harness.advance_half_ticks(2 * 5 + 1, 2, 3)) == []
    assert lost_learners(harness.advance_half_ticks(1, 2, 3)) == [(4, "silent")]


def test_sync_limit_of_a_waiting_learner_starts_at_uptodate() -> None:
    harness = LeaderHarness(voters=5)
    for sid in (2, 3):
        harness.add_learner(sid)
    for sid in (2, 3):
        harness.ack_epoch(sid)
    harness.ack(2)
    harness.advance_half_ticks(8)
    harness.ack(3)  # four ticks later both get UPTODATE
    assert lost_learners(harness.advance_half_ticks(2 * 5 - 2, 3)) == []
    assert lost_learners(harness.advance_half_ticks(4, 3)) == [(2, "silent")]


def test_snapshot_progress_resets_the_learner_timeout() -> None:
    harness = LeaderHarness().serve(2)
    harness.add_learner(3)
    harness.advance_half_ticks(20, 2)
    harness.leader.handle(on.TreeProgressed(3))
    assert lost_learners(harness.advance_half_ticks(2 * 15 + 1, 2)) == []
    assert lost_learners(harness.advance_half_ticks(1, 2)) == [(3, "silent")]


@pytest.mark.parametrize(("half_ticks", "tolerated"), [(0, 11), (2, 11), (3, 10)])
def test_follower_that_pings_but_never_acks_is_disconnected(
    half_ticks: int, tolerated: int
) -> None:
    """The follower's disk may be stuck, and unacked proposals would pile up."""
    harness = LeaderHarness(voters=5).serve(2, 3, 4)
    harness.advance_half_ticks(half_ticks, 2, 3, 4)
    (zxid,) = harness.propose()
    harness.ack(2, zxid)
    harness.ack(3, zxid)
    half_tick_count = 0
    while not (
        dropped_learners := lost_learners(harness.advance_half_ticks(1, 2, 3, 4))
    ):
        half_tick_count += 1
    assert dropped_learners == [(4, "silent")]
    assert half_tick_count == tolerated


def test_newly_synced_follower_gets_an_extra_tick_to_ack() -> None:
    harness = LeaderHarness(voters=5).serve(2, 3)
    (zxid,) = harness.propose()
    harness.ack(2, zxid)
    harness.advance_half_ticks(2, 2, 3)
    harness.serve(4)
    harness.ack(3, zxid)
    assert lost_learners(harness.advance_half_ticks(11, 2, 3, 4)) == []
    assert lost_learners(harness.advance_half_ticks(1, 2, 3, 4)) == [(4, "silent")]


def test_leader_steps_down_when_the_majority_goes_silent() -> None:
    harness = LeaderHarness().serve(2, 3)
    assert step_down_reasons(harness.advance_half_ticks(2 * 5 + 1)) == []
    effects = harness.advance_half_ticks(1)
    assert lost_learners(effects) == [(2, "silent"), (3, "silent")]
    assert step_down_reasons(effects) == ["no-quorum"]
    (event,) = events(LeadershipLost, effects)
    assert (event.synced, event.need) == ((1,), 2)


def test_learner_lost_event_reports_the_remaining_voters() -> None:
    harness = LeaderHarness(voters=3, observers=1).serve(2, 3, 4)
    effects = harness.leader.handle(on.LinkDown(3, "closed"))
    assert events(LearnerLost, effects) == [LearnerLost(3, False, "closed", 2, 2, 3)]
    effects = harness.leader.handle(on.LinkDown(4, "closed"))
    assert events(LearnerLost, effects) == [LearnerLost(4, True, "closed", 2, 2, 3)]
    assert harness.leader.handle(on.LinkDown(4, "closed")) == []


def test_synced_learners_are_pinged_twice_per_tick() -> None:
    harness = LeaderHarness(observers=1)
    assert sent(harness.advance_half_ticks(2)) == []
    harness.serve(2, 4)
    harness.add_learner(3)
    (zxid,) = harness.propose()
    for _ in range(3):
        effects = harness.leader.handle(TICK)
        assert sent(effects) == [("PING", zxid)]
        assert of(do.Send, effects)[0].links == (2, 4)


# --- two links with one sid -----------------------------------------------------------


def test_duplicate_sid_replaces_a_connection_silent_for_a_tick() -> None:
    harness = LeaderHarness().serve(2, 3)
    assert harness.add_learner(3, link=9) == []
    assert of(do.CloseLink, harness.advance_half_ticks(2, 2)) == []
    effects = harness.advance_half_ticks(1, 2)
    assert of(do.CloseLink, effects) == [do.CloseLink(3)]
    assert lost_learners(effects) == [(3, "replaced")]
    effects = harness.advance_half_ticks(1, 2)
    assert sent(effects, 9) == [("LEADERINFO", make_zxid(1, 0))]
    assert harness.leader.learners[9].stage is Stage.KNOWN


def test_duplicate_sid_is_rejected_while_the_old_connection_is_active() -> None:
    harness = LeaderHarness().serve(2, 3)
    harness.advance_half_ticks(4, 2, 3)
    harness.add_learner(3, link=9)
    assert of(do.CloseLink, harness.advance_half_ticks(1, 2, 3)) == []
    effects = harness.advance_half_ticks(1, 2, 3)
    assert of(do.CloseLink, effects) == [do.CloseLink(9)]
    assert lost_learners(effects) == []
    assert 3 in harness.leader.learners


def test_a_snapshot_is_written_once_the_leader_is_established() -> None:
    harness = LeaderHarness()
    before = [*harness.add_learner(2), *harness.ack_epoch(2)]
    assert of(do.SaveTree, before) == []
    assert of(do.SaveTree, harness.ack(2)) == [do.SaveTree()]


def test_a_standalone_server_without_a_zxid_left_begins_the_next_epoch() -> None:
    history = History(make_zxid(4, 0xFFFFFFFE), 4, 4)
    leader = Leader(Membership(1, Ensemble(Majority([1]), "")), history, LIMITS)
    leader.start()
    assert (history.accepted_epoch, history.current_epoch) == (5, 5)
    assert leader.next_zxid == make_zxid(5, 1)
