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
from node.zxid import make_zxid
from tests.unit.broadcast.leading import ENTRY, LeaderHarness, sent, stepped_down
from tests.unit.effects import of

# --- proposals, acks, syncs ----------------------------------------------------------


def test_ack_of_an_unproposed_zxid_is_rejected() -> None:
    it = LeaderHarness().serve(2)
    (zxid,) = it.propose()
    with pytest.raises(ProtocolViolation, match="never proposed"):
        it.ack(2, zxid + 1)


def test_proposals_commit_in_order_once_a_majority_acks() -> None:
    it = LeaderHarness(observers=1).serve(2, 3, 4)
    first, second = it.propose(2)
    assert it.leader.tail[0][0] == first
    assert it.leader.handle(on.OwnAck(second)) == []
    effects = it.ack(2, first)
    assert sent(effects, 2) == sent(effects, 3) == [("COMMIT", first)]
    assert sent(effects, 4) == [("INFORM", first)]
    assert of(do.Deliver, effects) == [do.Deliver([(first, ENTRY)])]
    assert it.ack(2, first) == [], "an ACK that says nothing new"
    assert sent(it.ack(3, second), 2) == [("COMMIT", second)]
    assert it.leader.tail == ()


def test_leader_own_ack_never_moves_backwards() -> None:
    it = LeaderHarness().serve(2)
    first, second = it.propose(2)
    it.leader.handle(on.OwnAck(second))
    it.leader.handle(on.OwnAck(first))
    (delivered,) = of(do.Deliver, it.ack(2, second))
    assert [zxid for zxid, _ in delivered.proposals] == [first, second]


def test_an_observers_ack_commits_nothing() -> None:
    it = LeaderHarness(observers=1).serve(2, 4)
    (zxid,) = it.propose()
    it.leader.handle(on.OwnAck(zxid))
    assert it.ack(4, zxid) == []


def send_sync(it: LeaderHarness, link: int) -> list[do.Effect]:
    asked = pack_request(7, 1, 9, b"")
    return it.hear(link, PacketType.REQUEST, -1, asked)


def test_sync_waits_for_all_earlier_proposals_to_commit() -> None:
    it = LeaderHarness().serve(2)
    first, second = it.propose(2)
    assert it.leader.handle(on.SyncRequested()) == []
    assert send_sync(it, 2) == []
    it.leader.handle(on.OwnAck(second))
    assert of(do.SyncDone, it.ack(2, first)) == []
    effects = it.ack(2, second)
    assert of(do.SyncDone, effects) == [do.SyncDone()]
    assert sent(effects) == [("COMMIT", second), ("SYNC", 0)]
    assert sent(send_sync(it, 2)) == [("SYNC", 0)], "nothing is in flight"
    assert it.leader.handle(on.SyncRequested()) == [do.SyncDone()]


def test_an_early_sync_does_not_wait_for_a_late_one() -> None:
    it = LeaderHarness().serve(2)
    (first,) = it.propose()
    it.leader.handle(on.SyncRequested())
    (second,) = it.propose()
    send_sync(it, 2)
    it.leader.handle(on.OwnAck(second))
    effects = it.ack(2, first)
    assert of(do.SyncDone, effects) == [do.SyncDone()]
    assert sent(effects) == [("COMMIT", first)]
    assert sent(it.ack(2, second)) == [("COMMIT", second), ("SYNC", 0)]


def test_sync_from_link_1_is_not_treated_as_a_local_sync() -> None:
    it = LeaderHarness()
    it.meet(2, link=1)
    it.ack_epoch(2, link=1)
    it.ack(2, link=1)
    assert of(do.SyncDone, send_sync(it, 1)) == []


def test_a_forwarded_request_is_prepared_with_its_clients_auth() -> None:
    it = LeaderHarness().serve(2)
    request = ForwardedRequest(7, 1, 5, b"body")
    pairs, ids = [(-1, pack_request(*request[:4]))] * 2, (Id("ip", "::1"),)
    run = Batch(PacketType.REQUEST, pairs, [ids])  # the second has proved nothing
    effects = it.leader.handle(on.Received(2, run))
    assert effects == [do.Prepare(2, [request._replace(ids=ids), request])]


def test_sessions_are_touched_and_revalidated() -> None:
    it = LeaderHarness().serve(2)
    touches = pack_touches({7: 4000, 8: 5000})
    assert it.hear(2, PacketType.PING, 0, touches) == [do.Touch(2, {7: 4000, 8: 5000})]
    assert it.hear(2, PacketType.REVALIDATE, -1, touches) == [
        do.Revalidate(2, 7, 4000), do.Revalidate(2, 8, 5000),
    ]  # fmt: skip


def test_unexpected_packet_from_a_learner_is_rejected() -> None:
    it = LeaderHarness().serve(2)
    with pytest.raises(ProtocolViolation, match="from a learner"):
        it.hear(2, PacketType.PROPOSAL, 0)
    it.leader.handle(on.LinkUp(3))
    with pytest.raises(ProtocolViolation, match="while CONNECTED"):
        it.hear(3, PacketType.ACK, 0)


def test_leader_steps_down_before_the_zxid_counter_overflows() -> None:
    it = LeaderHarness().serve(2)
    it.leader.agreement.last_zxid = make_zxid(1, 0xFFFFFFFD)
    it.leader.handle(on.Propose([(make_zxid(1, 0xFFFFFFFE), ENTRY)]))
    effects = it.leader.handle(on.Propose([(make_zxid(1, 0xFFFFFFFF), ENTRY)]))
    assert stepped_down(effects) == ["rollover"]
    assert of(do.Append, effects) == []


def test_proposing_a_zxid_out_of_order_fails_an_assertion() -> None:
    it = LeaderHarness().serve(2)
    with pytest.raises(AssertionError):
        it.leader.handle(on.Propose([(make_zxid(1, 2), ENTRY)]))
