"""Link faults: cut, hold, delay and lose, with their ordering and expiry."""

import asyncio
import json
from collections.abc import Callable, Coroutine
from typing import Any

import pytest

from node.faults.commands import CommandRefused
from node.faults.link_faults import LinkFaults, split_notifications, split_packets
from node.wire.notification import Greeting, pack_greeting
from node.wire.quorum import Batch, PacketType, pack_packets
from tests.node.faults.wire import FakeTransport
from tests.support import virtual_loop as leaping

COMMIT = pack_packets(Batch.of(PacketType.COMMIT, 7))
PROPOSAL = pack_packets(Batch.of(PacketType.PROPOSAL, 8, b"x" * 40))


def run_in_event_loop(
    test: Callable[[], Coroutine[Any, Any, None]],
) -> Callable[[], None]:
    def run() -> None:
        leaping.run(test())

    run.__name__ = test.__name__
    return run


def lab() -> tuple[LinkFaults, FakeTransport, Any]:
    """Return a link fault table, a fake transport to server 2, and its wrapper."""
    faults, wire = LinkFaults("lab", 1), FakeTransport()
    line = faults.wrap(wire, split_packets)
    assert faults.identify_peer(line, 2)
    return faults, wire, line


def test_snapshot_bytes_after_a_snap_packet_are_not_parsed_as_packets() -> None:
    """Step mode delivers a SNAP and its tree in one write."""
    snap_packet, tree = pack_packets(Batch.of(PacketType.SNAP, 7)), b"\x07" * 60
    parts = [("COMMIT", COMMIT), ("SNAP", snap_packet), ("", tree)]
    assert list(split_packets(COMMIT + snap_packet + tree)) == parts
    assert list(split_packets(snap_packet)) == [("SNAP", snap_packet)]


def test_connections_are_not_wrapped_outside_a_lab() -> None:
    faults, wire = LinkFaults("", 1), FakeTransport()
    wrapped_transport: object = faults.wrap(wire, split_packets)
    assert wrapped_transport is wire
    assert faults.identify_peer(wire, 2)


@run_in_event_loop
async def test_cut_link_holds_packets_and_releases_them_in_order() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "cut", "id": "x"}')
    line.write(PROPOSAL)
    line.write(COMMIT)
    assert wire.sent == b""
    assert faults.list_active()[0]["held_bytes"] == len(PROPOSAL + COMMIT)
    faults.clear("x")
    assert wire.sent == PROPOSAL + COMMIT
    assert faults.list_active() == []


@run_in_event_loop
async def test_close_is_deferred_until_the_cut_is_healed() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "cut"}')
    line.close()
    assert not wire.closed
    assert not wire.reading
    faults.clear()
    assert wire.closed


@run_in_event_loop
async def test_link_fault_does_not_affect_other_peers() -> None:
    faults, _, _ = lab()
    other = FakeTransport()
    line = faults.wrap(other, split_packets)
    faults.identify_peer(line, 3)
    faults.handle(b'[{"to": 2, "action": "cut"}]')
    line.write(COMMIT)
    assert other.sent == COMMIT


@run_in_event_loop
async def test_hold_from_commit_also_holds_every_later_packet() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "hold", "from_type": "COMMIT", "id": "g"}')
    line.write(PROPOSAL + COMMIT + PROPOSAL)
    line.write(PROPOSAL)
    assert wire.sent == PROPOSAL
    faults.clear("g")
    assert wire.sent == PROPOSAL + COMMIT + PROPOSAL + PROPOSAL


@run_in_event_loop
async def test_hold_on_a_packet_type_lets_votes_through() -> None:
    faults, _, _ = lab()
    wire = FakeTransport()
    votes = faults.wrap(wire, split_notifications)
    faults.identify_peer(votes, 2)
    faults.handle(b'{"to": 2, "action": "hold", "from_type": "COMMIT"}')
    votes.write(b"vote")
    assert wire.sent == b"vote"


@run_in_event_loop
async def test_delayed_link_keeps_packet_order_and_closes_last() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "delay", "delay_ms": 20}')
    line.write(PROPOSAL)
    line.close()
    await asyncio.sleep(0.019)
    assert (wire.sent, wire.closed) == (b"", False)
    await asyncio.sleep(0.002)
    assert (wire.sent, wire.closed) == (PROPOSAL, True)


@run_in_event_loop
async def test_delay_applies_to_the_close_of_an_idle_connection() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "delay", "delay_ms": 20}')
    line.close()
    await asyncio.sleep(0.019)
    assert not wire.closed
    await asyncio.sleep(0.002)
    assert wire.closed


@run_in_event_loop
async def test_only_the_end_of_a_long_delay_hurries_its_messages() -> None:
    for delay_ms, arrival_s in ((6_000, 6.0), (30_000, 1.1)):
        faults, wire, line = lab()
        faults.handle(
            b'{"to":2,"action":"delay","delay_ms":%d,"for_ms":100}' % delay_ms
        )
        line.write(PROPOSAL)
        await asyncio.sleep(arrival_s - 0.01)
        assert wire.sent == b"", delay_ms
        await asyncio.sleep(0.02)
        assert wire.sent == PROPOSAL, delay_ms


@run_in_event_loop
async def test_link_fault_expires_after_its_duration() -> None:
    faults, wire, line = lab()
    answer = faults.handle(b'{"to": 2, "action": "hold", "for_ms": 20}')
    assert answer[0]["left_ms"] == 20
    line.write(COMMIT)
    await asyncio.sleep(0.019)
    assert wire.sent == b""
    await asyncio.sleep(0.002)
    assert wire.sent == COMMIT
    assert faults.list_active() == []


@pytest.mark.parametrize(
    ("commands", "arrival_s"),
    [
        ([{"action": "cut", "for_ms": 3000}], 3),
        ([{"action": "ignore", "for_ms": 3000}], 3),
        ([{"action": "delay", "delay_ms": 1000}], 1),
        ([{"action": "delay", "delay_ms": ms} for ms in (1000, 2000)], 2),
        ([{"action": "delay", "delay_ms": 60_000, "for_ms": 3000}], 3),
        ([{"action": "delay", "delay_ms": 1000}, {"action": "cut", "for_ms": 3000}], 4),
        ([{"action": "delay", "delay_ms": 1000, "to": 3}], 0),
        ([{"action": "delay", "delay_ms": 1000, "from_type": "COMMIT"}], 0),
        ([{"action": "hold"}, {"action": "lose"}], 0),
    ],
)
def test_when_a_connection_attempt_arrives(
    commands: list[dict[str, object]], arrival_s: float
) -> None:
    async def attempt() -> None:
        faults, _, _ = lab()
        faults.handle(json.dumps([{"to": 2, **fields} for fields in commands]).encode())
        now_s = asyncio.get_running_loop().time
        began_s = now_s()
        await faults.wait_reachable(2)
        assert now_s() - began_s == pytest.approx(arrival_s, abs=0.001)

    leaping.run(attempt())


@run_in_event_loop
async def test_lost_vote_is_not_the_greeting_of_a_new_connection() -> None:
    faults, wire = LinkFaults("lab", 1), FakeTransport()
    votes = faults.wrap(wire, split_notifications)
    faults.identify_peer(votes, 2)
    faults.handle(b'{"to": 2, "action": "lose", "from_type": "NOTIFICATION"}')
    greeting = pack_greeting(Greeting(3, ("n3:3888",)))
    for data in (greeting, b"first", b"second"):
        votes.write(data)
    assert wire.sent == greeting + b"second"


@run_in_event_loop
async def test_incoming_connection_over_a_cut_link_is_ignored_then_closed() -> None:
    faults, _, _ = lab()
    faults.handle(b'{"to": 3, "action": "cut", "id": "g"}')
    wire = FakeTransport()
    line = faults.wrap(wire, split_packets)
    assert not faults.identify_peer(line, 3)
    assert not wire.reading
    assert not wire.closed
    faults.clear("g")
    assert wire.closed


@pytest.mark.parametrize(
    ("order", "reason"),
    [
        (b"{", "no JSON"),
        (b"7", "JSON object"),
        (b'{"to": 1, "action": "cut"}', "no other server"),
        (b'{"to": 2, "action": "burn"}', "'burn'"),
        (b'{"to": 2, "action": "cut", "form_type": "ACK"}', "form_type"),
        (b'{"to": 2, "action": "hold", "from_type": "HELLO"}', "HELLO"),
        (b'{"to": 2, "action": "cut", "from_type": ["ACK"]}', "from_type"),
        (b'{"to": 2, "action": "delay"}', "delay_ms"),
        (b'{"to": 2, "action": "cut", "for_ms": -1}', "for_ms"),
        (b'[{"to": 2, "action": "cut"}, {"to": -9, "action": "cut"}]', "-9"),
    ],
)
def test_invalid_link_fault_command_changes_nothing(order: bytes, reason: str) -> None:
    faults = LinkFaults("lab", 1)
    with pytest.raises(CommandRefused, match=reason):
        faults.handle(order)
    assert faults.list_active() == []


@run_in_event_loop
async def test_lose_fault_drops_one_packet_and_passes_the_rest() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "lose", "from_type": "COMMIT", "id": "f1>2"}')
    line.write(PROPOSAL + COMMIT + PROPOSAL)
    assert wire.sent == PROPOSAL * 2
    assert faults.list_active() == []
    line.write(COMMIT)
    assert wire.sent == PROPOSAL * 2 + COMMIT


@run_in_event_loop
async def test_clearing_a_fault_id_clears_all_its_links() -> None:
    events: list[Any] = []
    faults = LinkFaults("lab", 1, lambda record: events.append(record.event))
    order = '{"to": %d, "action": "cut", "id": "f%d>%d"}'
    for fault, receiver in ((1, 2), (1, 3), (2, 3)):
        faults.handle((order % (receiver, fault, receiver)).encode())
    faults.handle(b'{"clear": "f1"}')
    assert [fault["id"] for fault in faults.list_active()] == ["f2>3"]
    names = [type(event).__name__ for event in events]
    assert names == ["LinkFaultSet"] * 3 + ["LinkFaultCleared"] * 2
    assert {event.why for event in events[3:]} == {"asked"}


@run_in_event_loop
async def test_jitter_keeps_the_packet_order() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "delay", "delay_ms": 20, "jitter_ms": 20}')
    line.write(PROPOSAL + COMMIT + PROPOSAL + COMMIT)
    await asyncio.sleep(0.041)
    assert wire.sent == (PROPOSAL + COMMIT) * 2


@run_in_event_loop
async def test_ignore_fault_stops_reading_from_a_peer_but_not_writing() -> None:
    faults, wire, line = lab()
    faults.handle(b'{"to": 2, "action": "ignore"}')
    line.write(COMMIT)
    assert (wire.reading, wire.sent) == (False, COMMIT)
    assert not faults.identify_peer(faults.wrap(FakeTransport(), split_packets), 2)
    faults.clear()
    assert wire.reading
