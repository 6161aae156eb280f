"""How a leader orders transactions, commits them, and answers its learners."""

import pytest

from node.broadcast import effects as do
from node.broadcast import events as on
from node.wire.client import Id
from node.wire.errors import ProtocolViolation
from node.wire.quorum import (
    Batch,
    ForwardedRequest,
    PacketType,
    pack_request,
    pack_touches,
)
from node.wire.txn import Proposal
from node.zxid import make_zxid
from tests.node.broadcast.leading import ENTRY, LeaderHarness, sent, step_down_reasons
from tests.support.effects import of

# --- proposals, acks, syncs ----------------------------------------------------------


def test_ack_of_an_unproposed_zxid_is_rejected() -> None:
    harness = LeaderHarness().serve(2)
    (zxid,) = harness.propose()
    with pytest.raises(ProtocolViolation, match="never proposed"):
        harness.ack(2, zxid + 1)


def test_proposals_commit_in_order_once_a_majority_acks() -> None:
    harness = LeaderHarness(observers=1).serve(2, 3, 4)
    first, second = harness.propose(2)
    assert harness.leader.tail[0][0] == first
    assert harness.leader.handle(do.OwnAck(second)) == []
    effects = harness.ack(2, first)
    assert sent(effects, 2) == sent(effects, 3) == [("COMMIT", first)]
    assert sent(effects, 4) == [("INFORM", first)]
    assert of(do.Deliver, effects) == [do.Deliver([(first, ENTRY)])]
    assert harness.ack(2, first) == [], "an ACK that says nothing new"
    assert sent(harness.ack(3, second), 2) == [("COMMIT", second)]
    assert harness.leader.tail == ()


def test_leader_own_ack_never_moves_backwards() -> None:
    harness = LeaderHarness().serve(2)
    first, second = harness.propose(2)
    harness.leader.handle(do.OwnAck(second))
    harness.leader.handle(do.OwnAck(first))
    (delivered,) = of(do.Deliver, harness.ack(2, second))
    assert [zxid for zxid, _ in delivered.proposals] == [first, second]


def test_an_observers_ack_commits_nothing() -> None:
    harness = LeaderHarness(observers=1).serve(2, 4)
    (zxid,) = harness.propose()
    harness.leader.handle(do.OwnAck(zxid))
    assert harness.ack(4, zxid) == []


def send_sync(harness: LeaderHarness, link: int) -> list[do.Effect]:
    return harness.leader.handle(on.SyncRequested(link))


def test_sync_waits_for_all_earlier_proposals_to_commit() -> None:
    harness = LeaderHarness().serve(2)
    first, second = harness.propose(2)
    assert harness.leader.handle(on.SyncRequested()) == []
    assert send_sync(harness, 2) == []
    harness.leader.handle(do.OwnAck(second))
    assert of(do.SyncDone, harness.ack(2, first)) == []
    effects = harness.ack(2, second)
    assert of(do.SyncDone, effects) == [do.SyncDone()]
    assert sent(effects) == [("COMMIT", second), ("SYNC", 0)]
    assert sent(send_sync(harness, 2)) == [("SYNC", 0)], "nothing is in flight"
    assert harness.leader.handle(on.SyncRequested()) == [do.SyncDone()]


def test_earlier_sync_request_completes_without_waiting_for_a_later_one() -> None:
    harness = LeaderHarness().serve(2)
    (first,) = harness.propose()
    harness.leader.handle(on.SyncRequested())
    (second,) = harness.propose()
    send_sync(harness, 2)
    harness.leader.handle(do.OwnAck(second))
    effects = harness.ack(2, first)
    assert of(do.SyncDone, effects) == [do.SyncDone()]
    assert sent(effects) == [("COMMIT", first)]
    assert sent(harness.ack(2, second)) == [("COMMIT", second), ("SYNC", 0)]


def test_learner_sync_is_not_mistaken_for_a_local_sync_when_link_id_is_1() -> None:
    harness = LeaderHarness()
    harness.add_learner(2, link=1)
    harness.ack_epoch(2, link=1)
    harness.ack(2, link=1)
    assert of(do.SyncDone, send_sync(harness, 1)) == []


def test_a_forwarded_request_is_prepared_with_its_clients_auth() -> None:
    harness = LeaderHarness().serve(2)
    request = ForwardedRequest(7, 1, 5, b"body")
    pairs, ids = [(-1, pack_request(*request[:4]))] * 2, (Id("ip", "::1"),)
    run = Batch(PacketType.REQUEST, pairs, [ids])  # the second has proved nothing
    effects = harness.leader.handle(on.Received(2, run))
    assert effects == [do.Prepare(2, [request._replace(ids=ids), request])]


def test_sessions_are_touched_and_revalidated() -> None:
    harness = LeaderHarness().serve(2)
    touches = pack_touches({7: 4000, 8: 5000})
    assert harness.receive(2, PacketType.PING, 0, touches) == [
        do.Touch(2, {7: 4000, 8: 5000})
    ]
    assert harness.receive(2, PacketType.REVALIDATE, -1, touches) == [
        do.Revalidate(2, 7, 4000), do.Revalidate(2, 8, 5000),
    ]  # fmt: skip


def test_unexpected_packet_from_a_learner_is_rejected() -> None:
    harness = LeaderHarness().serve(2)
    with pytest.raises(ProtocolViolation, match="from a learner"):
        harness.receive(2, PacketType.PROPOSAL, 0)
    harness.leader.handle(on.LinkUp(3))
    with pytest.raises(ProtocolViolation, match="while CONNECTED"):
        harness.receive(3, PacketType.ACK, 0)


def test_leader_steps_down_before_the_zxid_counter_overflows() -> None:
    harness = LeaderHarness().serve(2)
    harness.leader.agreement.last_zxid = make_zxid(1, 0xFFFFFFFD)
    harness.leader.handle(on.Propose([Proposal(make_zxid(1, 0xFFFFFFFE), ENTRY)]))
    effects = harness.leader.handle(
        on.Propose([Proposal(make_zxid(1, 0xFFFFFFFF), ENTRY)])
    )
    assert step_down_reasons(effects) == ["rollover"]
    assert of(do.Append, effects) == []


def test_proposing_a_zxid_out_of_order_fails_an_assertion() -> None:
    harness = LeaderHarness().serve(2)
    with pytest.raises(AssertionError):
        harness.leader.handle(on.Propose([Proposal(make_zxid(1, 2), ENTRY)]))
