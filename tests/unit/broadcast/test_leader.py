"""The leader's phases, timeouts, learner handling and stepping down."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.leader import NO_EPOCH_LEFT
from node.broadcast.learner_handler import EPOCHS_AHEAD_MAX, Stage
from node.effects import StopTimer, TimerFired
from node.events import (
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
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType
from node.zxid import EPOCH_MAX, make_zxid
from tests.unit.broadcast.leading import (
    ENTRY,
    TICK,
    LeaderHarness,
    packets,
    sent,
    stepped_down,
)
from tests.unit.effects import events, of, timers

INIT = TimerFired("init")


def lost_learners(effects: list[do.Effect]) -> list[tuple[int, str]]:
    return [(event.sid, event.why) for event in events(LearnerLost, effects)]


# --- the phases and their time ------------------------------------------------------


def test_leader_starts_the_init_limit_and_half_tick_timers() -> None:
    it = LeaderHarness()
    assert timers(it.opening) == {"init": 20_000, "tick": 1000}
    assert events(PhaseChanged, it.opening) == [PhaseChanged("LEADING", "discovery", 0)]
    assert timers(it.leader.handle(TICK)) == {"tick": 1000}


def test_each_phase_gets_its_own_initlimit() -> None:
    it = LeaderHarness()
    named = it.meet(2)
    assert timers(named) == {"init": 20_000}
    assert events(EpochProposed, named) == [EpochProposed(1, (1, 2), 2)]
    assert sent(named) == [("LEADERINFO", make_zxid(1, 0))]
    (packet,) = packets(named)
    assert packet.data == b"\0\1\0\0", "version 0x10000 of the protocol"
    bound = it.ack_epoch(2)
    assert timers(bound) == {"init": 20_000}
    served = it.ack(2)
    assert StopTimer("init") in served
    assert events(LeaderEstablished, served) == [LeaderEstablished(1, (1, 2), 2, 3)]
    assert events(LearnerSynced, served) == [LearnerSynced(2, False)]
    assert it.leader.handle(INIT) == [], "left over"


@pytest.mark.parametrize(
    ("steps", "why"),
    [(0, "no-epoch-quorum"), (1, "no-epoch-acks"), (2, "no-newleader-quorum")],
)
def test_leader_steps_down_without_a_majority_within_init_limit(
    steps: int, why: str
) -> None:
    it = LeaderHarness(voters=5)
    if steps:
        it.meet(2)
        it.meet(3)
    if steps > 1:
        it.ack_epoch(2)
        it.ack_epoch(3)
        it.ack(2)
    effects = it.leader.handle(INIT)
    assert stepped_down(effects) == [why]
    have = (1, 2) if steps > 1 else (1,)
    assert events(LeadershipLost, effects) == [LeadershipLost(why, have, 3)]


def test_single_voter_serves_immediately() -> None:
    it = LeaderHarness(voters=1)
    assert of(do.Serve, it.opening) == [do.Serve("LEADING", 1)]
    assert of(do.SaveEpoch, it.opening) == [
        do.SaveEpoch("acceptedEpoch", 1),
        do.SaveEpoch("currentEpoch", 1),
    ]
    assert stepped_down(it.half_ticks(100)) == []


# --- which epoch -------------------------------------------------------------------


def test_new_epoch_exceeds_every_accepted_epoch() -> None:
    it = LeaderHarness(voters=5, history=History(accepted_epoch=4))
    it.meet(2, accepted=7)
    assert it.leader.epoch == 0
    it.meet(3, accepted=6)
    assert it.leader.epoch == it.leader.history.accepted_epoch == 8


def test_observer_epoch_raises_the_new_epoch_but_does_not_count_for_quorum() -> None:
    it = LeaderHarness(voters=3, observers=1)
    joined = it.meet(4, accepted=7)
    assert events(LearnerJoined, joined) == [LearnerJoined(4, True, 7)]
    assert it.leader.epoch == 0
    named = it.meet(2)
    assert it.leader.epoch == 8
    assert sent(named, 4) == sent(named, 2) == [("LEADERINFO", make_zxid(8, 0))]


def test_connected_learner_does_not_count_before_followerinfo() -> None:
    it = LeaderHarness()
    it.leader.handle(on.LinkUp(2))
    it.leader.handle(on.LinkUp(3))
    assert it.leader.epoch == 0
    assert sent(it.meet(2), 3) == []


@pytest.mark.parametrize(("ahead", "refused"), [(0, False), (1, True)])
def test_accepted_epoch_too_far_ahead_is_rejected(ahead: int, *, refused: bool) -> None:
    it = LeaderHarness(history=History(accepted_epoch=2))
    epoch = 2 + EPOCHS_AHEAD_MAX + ahead
    assert EPOCHS_AHEAD_MAX == 65_536
    if refused:
        with pytest.raises(ProtocolViolation, match=f"accepted epoch {epoch}, we 2"):
            it.meet(2, accepted=epoch)
    else:
        it.meet(2, accepted=epoch)
        assert it.leader.epoch == epoch + 1


def test_a_negative_epoch_is_refused() -> None:
    with pytest.raises(ProtocolViolation, match="accepted epoch -1"):
        LeaderHarness().meet(2, accepted=-1)


@pytest.mark.parametrize(("accepted", "named"), [(0, EPOCH_MAX), (1, 0)])
def test_leader_steps_down_when_epochs_are_exhausted(accepted: int, named: int) -> None:
    it = LeaderHarness(history=History(accepted_epoch=EPOCH_MAX - 1 + accepted))
    effects = it.meet(2)
    assert it.leader.epoch == named
    assert stepped_down(effects) == ([] if named else [NO_EPOCH_LEFT])


def test_repeated_ackepoch_does_not_count_for_quorum() -> None:
    it = LeaderHarness()
    it.meet(2)
    effects = it.ack_epoch(2, current=-1)
    assert events(EpochAcked, effects) == [EpochAcked(2, -1, 0)]
    assert it.leader.phase.value == "discovery"
    it.meet(3)
    it.ack_epoch(3)
    assert it.leader.phase.value == "synchronization"


@pytest.mark.parametrize("data", [None, b"", bytes(3), bytes(5)])
def test_ackepoch_without_an_epoch_is_rejected(data: bytes | None) -> None:
    it = LeaderHarness()
    it.meet(2)
    with pytest.raises(ProtocolViolation, match="ACKEPOCH without an epoch"):
        it.hear(2, PacketType.ACKEPOCH, 0, data)


@pytest.mark.parametrize(
    ("current", "last", "ahead"),
    [(1, 0, True), (0, 6, True), (0, 5, False), (0, 4, False)],
)
def test_follower_ahead_of_the_leader_is_rejected(
    current: int, last: int, *, ahead: bool
) -> None:
    it = LeaderHarness(history=History(5))
    it.meet(2)
    if ahead:
        with pytest.raises(ProtocolViolation, match="Follower is ahead of the leader"):
            it.ack_epoch(2, current=current, last=last)
    else:
        it.ack_epoch(2, current=current, last=last)
        assert it.leader.phase.value == "synchronization"


# --- synchronization --------------------------------------------------------------


def test_joining_follower_gets_newleader_and_the_pending_proposals() -> None:
    it = LeaderHarness(observers=1).serve(2)
    (first,) = it.propose()
    it.meet(3)
    effects = it.ack_epoch(3)
    assert sent(effects) == [
        ("DIFF", 0), ("NEWLEADER", make_zxid(1, 0)), ("PROPOSAL", first),
    ]  # fmt: skip
    _, new_leader, proposal = packets(effects)
    assert (proposal.data, new_leader.data) == (ENTRY, b"list")
    assert {send.links for send in of(do.Send, effects)} == {(3,)}
    it.meet(4)
    assert [kind for kind, _ in sent(it.ack_epoch(4))] == ["DIFF", "NEWLEADER"]


def test_newleader_is_sent_only_after_the_snapshot_transfer():
    it = LeaderHarness(observers=1).serve(2)
    it.leader.history.sends_tree = True
    (first,) = it.propose()
    for sid in (3, 4):
        it.meet(sid)
        assert sent(it.ack_epoch(sid)) == [("SNAP", 0)]
    assert sent(it.propose_one(), 3, 4) == []
    it.leader.handle(on.OwnAck(first + 1))
    committed = it.ack(2, first)
    assert sent(committed, 3) == [("PROPOSAL", first), ("COMMIT", first)]
    assert sent(committed, 4) == [("INFORM", first)]
    with pytest.raises(ProtocolViolation):
        it.ack(3)
    new_leader = ("NEWLEADER", make_zxid(1, 0))
    assert sent(it.leader.handle(on.TreeSent(4))) == [new_leader]
    ending = it.leader.handle(on.TreeSent(3))
    assert sent(ending) == [new_leader, ("PROPOSAL", first + 1)]
    assert sent(it.ack(2, first + 1), 3) == [("COMMIT", first + 1)]


def test_sync_decision_is_reported_as_an_event() -> None:
    recent = [(make_zxid(1, n), ENTRY) for n in (4, 5, 6)]
    it = LeaderHarness(history=History(make_zxid(1, 6), 1, 1, recent))
    it.meet(2)
    effects = it.ack_epoch(2, current=1, last=make_zxid(1, 4))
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
    """Its ACK of NEWLEADER says that its disk holds all that came before it."""
    it = LeaderHarness(voters=3).serve(2)
    zxids = it.propose(2)
    it.leader.handle(on.OwnAck(zxids[1]))
    it.ack(2, zxids[1])
    it.meet(3)
    it.ack_epoch(3, last=0)
    it.leader.handle(on.TreeSent(3))
    it.ack(3)
    assert it.leader.learners[3].acked == zxids[1]
    assert it.ack(3, zxids[0]) == []


def test_early_ack_is_counted_when_newleader_is_acked() -> None:
    """Java acks what it logs of a DIFF as soon as it is on disk."""
    it = LeaderHarness().serve(2)
    (zxid,) = it.propose()
    it.leader.handle(on.OwnAck(zxid))
    it.meet(3)
    it.ack_epoch(3)
    assert it.ack(3, zxid) == []
    effects = it.ack(3)
    assert sent(effects, 3) == [("COMMIT", zxid), ("UPTODATE", -1)]
    assert events(LearnerSynced, effects) == [LearnerSynced(3, observer=False)]


@pytest.mark.parametrize("synced", [False, True])
def test_epoch_ack_does_not_mask_a_proposal_ack_in_the_same_batch(
    *, synced: bool
) -> None:
    """The acks of NEWLEADER and UPTODATE carry the epoch's first zxid."""
    it = LeaderHarness().serve(2)
    (zxid,) = it.propose()
    it.leader.handle(on.OwnAck(zxid))
    it.meet(3)
    it.ack_epoch(3)
    if synced:
        it.ack(3)
    acks = Batch(PacketType.ACK, [(zxid, None), (make_zxid(1, 0), None)])
    assert ("COMMIT", zxid) in sent(it.leader.handle(on.Received(3, acks)), 3)


def test_acks_of_synced_transactions_after_newleader_are_tolerated() -> None:
    history = History()
    history.last_zxid = make_zxid(1, 3)
    history.current_epoch = history.accepted_epoch = 1
    it = LeaderHarness(voters=5, history=history)
    for sid in (2, 3):
        it.meet(sid, accepted=1)
    for sid in (2, 3):
        it.ack_epoch(sid, current=1, last=make_zxid(1, 1))
    it.ack(2)
    assert it.ack(2, make_zxid(1, 3)) == [], "it waits for a majority, as we do"
    assert sent(it.ack(3), 2) == [("UPTODATE", -1)]


# --- signs of life ------------------------------------------------------------------


def test_idle_connection_is_closed_after_init_limit_plus_sync_limit() -> None:
    it = LeaderHarness().serve(2)
    it.leader.handle(on.LinkUp(3))
    assert of(do.CloseLink, it.half_ticks(2 * 15 + 1, 2)) == []
    assert of(do.CloseLink, it.half_ticks(1, 2)) == [do.CloseLink(3)]


def test_a_silent_follower_is_cut_off_after_synclimit() -> None:
    it = LeaderHarness(voters=5).serve(2, 3, 4)
    assert lost_learners(it.half_ticks(2 * 5 + 1, 2, 3)) == []
    assert lost_learners(it.half_ticks(1, 2, 3)) == [(4, "silent")]


def test_sync_limit_starts_at_uptodate_for_an_early_learner() -> None:
    it = LeaderHarness(voters=5)
    for sid in (2, 3):
        it.meet(sid)
    for sid in (2, 3):
        it.ack_epoch(sid)
    it.ack(2)
    it.half_ticks(8)
    it.ack(3)  # four ticks later both get UPTODATE
    assert lost_learners(it.half_ticks(2 * 5 - 2, 3)) == []
    assert lost_learners(it.half_ticks(4, 3)) == [(2, "silent")]


def test_snapshot_progress_resets_the_learner_timeout() -> None:
    it = LeaderHarness().serve(2)
    it.meet(3)
    it.half_ticks(20, 2)
    it.leader.handle(on.TreeProgressed(3))
    assert lost_learners(it.half_ticks(2 * 15 + 1, 2)) == []
    assert lost_learners(it.half_ticks(1, 2)) == [(3, "silent")]


@pytest.mark.parametrize(("half_ticks", "bears"), [(0, 11), (2, 11), (3, 10)])
def test_follower_that_pings_but_never_acks_is_disconnected(
    half_ticks: int, bears: int
) -> None:
    """Its disk may be stuck, and unacked proposals would pile up in memory."""
    it = LeaderHarness(voters=5).serve(2, 3, 4)
    it.half_ticks(half_ticks, 2, 3, 4)
    (zxid,) = it.propose()
    it.ack(2, zxid)
    it.ack(3, zxid)
    passed = 0
    while not (gone := lost_learners(it.half_ticks(1, 2, 3, 4))):
        passed += 1
    assert gone == [(4, "silent")]
    assert passed == bears


def test_newly_synced_follower_gets_an_extra_tick_to_ack() -> None:
    it = LeaderHarness(voters=5).serve(2, 3)
    (zxid,) = it.propose()
    it.ack(2, zxid)
    it.half_ticks(2, 2, 3)
    it.serve(4)
    it.ack(3, zxid)
    assert lost_learners(it.half_ticks(11, 2, 3, 4)) == []
    assert lost_learners(it.half_ticks(1, 2, 3, 4)) == [(4, "silent")]


def test_leader_steps_down_when_the_majority_goes_silent() -> None:
    it = LeaderHarness().serve(2, 3)
    assert stepped_down(it.half_ticks(2 * 5 + 1)) == []
    effects = it.half_ticks(1)
    assert lost_learners(effects) == [(2, "silent"), (3, "silent")]
    assert stepped_down(effects) == ["no-quorum"]
    (event,) = events(LeadershipLost, effects)
    assert (event.synced, event.need) == ((1,), 2)


def test_learner_lost_event_reports_the_remaining_voters() -> None:
    it = LeaderHarness(voters=3, observers=1).serve(2, 3, 4)
    effects = it.leader.handle(on.LinkDown(3, "closed"))
    assert events(LearnerLost, effects) == [LearnerLost(3, False, "closed", 2, 2, 3)]
    effects = it.leader.handle(on.LinkDown(4, "closed"))
    assert events(LearnerLost, effects) == [LearnerLost(4, True, "closed", 2, 2, 3)]
    assert it.leader.handle(on.LinkDown(4, "closed")) == []


def test_synced_learners_are_pinged_twice_per_tick() -> None:
    it = LeaderHarness(observers=1)
    assert sent(it.half_ticks(2)) == []
    it.serve(2, 4)
    it.meet(3)
    (zxid,) = it.propose()
    for _ in range(3):
        effects = it.leader.handle(TICK)
        assert sent(effects) == [("PING", zxid)]
        assert of(do.Send, effects)[0].links == (2, 4)


# --- two links with one sid -----------------------------------------------------------


def test_duplicate_sid_replaces_a_connection_silent_for_a_tick() -> None:
    it = LeaderHarness().serve(2, 3)
    assert it.meet(3, link=9) == []
    assert of(do.CloseLink, it.half_ticks(2, 2)) == []
    effects = it.half_ticks(1, 2)
    assert of(do.CloseLink, effects) == [do.CloseLink(3)]
    assert lost_learners(effects) == [(3, "replaced")]
    effects = it.half_ticks(1, 2)
    assert sent(effects, 9) == [("LEADERINFO", make_zxid(1, 0))]
    assert it.leader.learners[9].stage is Stage.KNOWN


def test_duplicate_sid_is_rejected_while_the_old_connection_is_active() -> None:
    it = LeaderHarness().serve(2, 3)
    it.half_ticks(4, 2, 3)
    it.meet(3, link=9)
    assert of(do.CloseLink, it.half_ticks(1, 2, 3)) == []
    effects = it.half_ticks(1, 2, 3)
    assert of(do.CloseLink, effects) == [do.CloseLink(9)]
    assert lost_learners(effects) == []
    assert 3 in it.leader.learners


def test_a_snapshot_is_written_once_the_leader_is_established() -> None:
    it = LeaderHarness()
    before = [*it.meet(2), *it.ack_epoch(2)]
    assert of(do.SaveTree, before) == []
    assert of(do.SaveTree, it.ack(2)) == [do.SaveTree()]
