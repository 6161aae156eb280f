"""Packets are handled in batches, and the batching does not affect the outcome."""

from itertools import chain

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.broadcast import effects as do
from node.broadcast import events as on
from node.wire.errors import ProtocolViolation
from node.wire.quorum import (
    Batch,
    ForwardedRequest,
    PacketType,
    pack_request,
)
from tests.node.broadcast.following import UPSTREAM, LearnerHarness, z
from tests.node.broadcast.leading import ENTRY, LeaderHarness, sent
from tests.simulator.fast_mode import merge_batches
from tests.support.effects import of
from tests.support.packets import single_packets

SYNC_OP, SET_OP = 9, 5


def proposals(*counters: int) -> Batch:
    return Batch(PacketType.PROPOSAL, [(z(1, counter), ENTRY) for counter in counters])


def batch_without_data(kind: PacketType, *zxids: int) -> Batch:
    return Batch(kind, [(zxid, None) for zxid in zxids])


def test_batch_is_logged_with_one_sync_and_every_proposal_is_acked() -> None:
    harness = LearnerHarness().serving()
    append, sync, acks = harness.learner.handle(
        on.Received(UPSTREAM, proposals(1, 2, 3))
    )
    assert append == do.Append([(z(1, n), ENTRY) for n in (1, 2, 3)])
    assert sync == do.Fsync()
    assert sent([acks]) == [("ACK", z(1, n)) for n in (1, 2, 3)]


def test_batch_with_a_gap_leaves_the_history_unchanged() -> None:
    """A rejected batch must not raise the last zxid, which the next vote reports."""
    harness = LearnerHarness().serving()
    with pytest.raises(ProtocolViolation, match="Got zxid"):
        harness.learner.handle(on.Received(UPSTREAM, proposals(1, 2, 4)))
    assert (harness.history.last_zxid, harness.tail()) == (0, [])


def test_commit_batch_beyond_the_last_proposal_commits_nothing() -> None:
    harness = LearnerHarness().serving()
    harness.learner.handle(on.Received(UPSTREAM, proposals(1, 2)))
    commits = batch_without_data(PacketType.COMMIT, z(1, 1), z(1, 2), z(1, 3))
    with pytest.raises(ProtocolViolation, match="next pending txn none"):
        harness.learner.handle(on.Received(UPSTREAM, commits))
    assert (harness.history.committed_zxid, harness.tail()) == (0, [z(1, 1), z(1, 2)])


def test_sync_is_answered_after_earlier_commits_and_before_later_ones() -> None:
    harness = LeaderHarness().serve(2)
    first, second = harness.propose(2)
    harness.leader.handle(on.SyncRequested())
    (third_zxid,) = harness.propose()
    harness.leader.handle(do.OwnAck(third_zxid))
    effects = harness.ack(2, third_zxid)
    assert sent(effects) == [("COMMIT", zxid) for zxid in (first, second, third_zxid)]
    kinds = [type(effect) for effect in effects]
    assert kinds == [do.Send, do.Deliver, do.SyncDone, do.Send, do.Deliver]


def test_forwarded_sync_keeps_its_place_among_the_writes() -> None:
    harness = LeaderHarness().serve(2)
    harness.propose()
    ops = SET_OP, SYNC_OP, SET_OP
    requests = [ForwardedRequest(7, n, op, b"") for n, op in enumerate(ops)]
    run = Batch(
        PacketType.REQUEST, [(-1, pack_request(*request[:4])) for request in requests]
    )
    effects = harness.leader.handle(on.Received(2, run))
    assert effects == [do.Prepare(2, requests)]
    assert not harness.leader.agreement.pending_syncs


def test_proposal_ack_may_share_a_batch_with_the_newleader_ack() -> None:
    harness = LeaderHarness().serve(2)
    (zxid,) = harness.propose()
    harness.add_learner(3)
    harness.ack_epoch(3)
    harness.leader.handle(do.OwnAck(zxid))
    acks = batch_without_data(PacketType.ACK, z(1, 0), zxid)
    assert sent(harness.leader.handle(on.Received(3, acks)), 3) == [
        ("COMMIT", zxid),
        ("UPTODATE", -1),
    ]


def test_batch_of_acks_commits_up_to_its_last_zxid() -> None:
    harness = LeaderHarness().serve(2)
    zxids = harness.propose(3)
    harness.leader.handle(do.OwnAck(zxids[-1]))
    effects = harness.leader.handle(
        on.Received(2, batch_without_data(PacketType.ACK, *zxids))
    )
    assert sent(effects, 2) == [("COMMIT", zxid) for zxid in zxids]


def test_invalid_ack_in_a_batch_does_not_complete_the_sync() -> None:
    harness = LeaderHarness().serve(2)
    harness.add_learner(3)
    harness.ack_epoch(3)
    acks = batch_without_data(PacketType.ACK, z(1, 0), z(1, 9))
    with pytest.raises(ProtocolViolation, match="never proposed"):
        harness.leader.handle(on.Received(3, acks))
    assert sent(harness.propose_one(), 3) == [("PROPOSAL", z(1, 1))], "it still learns"


@given(st.data())
def test_outcome_does_not_depend_on_how_packets_are_batched(
    data: st.DataObject,
) -> None:
    """The batches may be single packets, which is how step mode delivers them."""
    committed = data.draw(st.lists(st.integers(0, 8), max_size=4).map(sorted))
    stream: list[Batch] = []
    for logged, commit_limit in enumerate(committed, 1):
        stream += single_packets([proposals(*range(logged * 8 - 7, logged * 8 + 1))])
        commit_count = sum(packet.type == PacketType.COMMIT for packet in stream)
        new_zxids = range(commit_count + 1, (logged - 1) * 8 + commit_limit + 1)
        stream += [Batch.of(PacketType.COMMIT, z(1, n)) for n in new_zxids]
    split_offsets = sorted(data.draw(st.sets(st.integers(0, len(stream)))))
    pieces = [
        stream[a:b]
        for a, b in zip([0, *split_offsets], [*split_offsets, None], strict=True)
    ]
    assert outcome(pieces) == outcome([[packet] for packet in stream])


def outcome(pieces: list[list[Batch]]) -> tuple[object, ...]:
    """Return what a follower logs, acknowledges and applies, in order."""
    harness = LearnerHarness().serving()
    received_batches = chain.from_iterable(map(merge_batches, pieces))
    effects = [
        e
        for run in received_batches
        for e in harness.learner.handle(on.Received(UPSTREAM, run))
    ]
    logged_txns = [txn for append in of(do.Append, effects) for txn in append.proposals]
    applied = [
        txn
        for deliver_effect in of(do.Deliver, effects)
        for txn in deliver_effect.proposals
    ]
    history = harness.history
    end = history.last_zxid, history.committed_zxid, tuple(history.recent)
    return logged_txns, applied, sent(effects), harness.tail(), end
