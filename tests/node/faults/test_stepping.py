"""Step mode in one node: messages are held, and released singly in order."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, cast

import pytest

from node.faults.commands import CommandRefused
from node.faults.link_faults import LinkFaults, split_packets
from node.faults.stepping import StepController, SteppedTransport
from node.shell.timers import Timers
from node.wire.quorum import Batch, PacketType, pack_packets
from tests.node.faults.wire import FakeTransport

PROPOSAL = pack_packets(Batch.of(PacketType.PROPOSAL, 1))
COMMIT = pack_packets(Batch.of(PacketType.COMMIT, 1))


@contextmanager
def stepping() -> Iterator[tuple[StepController, SteppedTransport, FakeTransport]]:
    """A node in step mode, with a connection to server 2."""
    import asyncio

    with asyncio.Runner() as runner:
        loop = runner.get_loop()
        asyncio.events._set_running_loop(loop)
        try:
            node = StepController(
                LinkFaults("lab", 1),
                Timers(lambda _name: None),
                lambda _note: None,
            )
            transport = FakeTransport()
            line = node.wrap(transport, split_packets)
            assert node.identify_peer(line, 2)
            node.set_step_mode(on=True)
            yield node, line, transport
        finally:
            asyncio.events._set_running_loop(None)


def send_command(node: StepController, **fields: Any) -> dict[str, Any]:
    return node.handle(json.dumps(fields).encode())


def test_held_messages_are_listed_and_delivered_one_at_a_time() -> None:
    with stepping() as (node, line, transport):
        line.write(PROPOSAL + COMMIT)
        waiting = node.list_active()["waiting"]
        assert transport.sent == b""
        assert [(m["number"], m["kind"], m["first"]) for m in waiting] == [
            (1, "PROPOSAL", True),
            (2, "COMMIT", False),
        ]
        assert bytes.fromhex(waiting[0]["data"]) == PROPOSAL
        send_command(node, deliver=1, to=2)
        assert transport.sent == PROPOSAL
        assert [m["number"] for m in node.list_active()["waiting"]] == [2]


def test_out_of_order_delivery_must_be_requested_explicitly() -> None:
    with stepping() as (node, line, transport):
        line.write(PROPOSAL + COMMIT)
        with pytest.raises(CommandRefused, match="#1"):
            send_command(node, deliver=2, to=2)
        assert transport.sent == b""
        send_command(node, deliver=2, to=2, out_of_order=True)
        assert transport.sent == COMMIT


def test_leaving_step_mode_releases_held_messages_in_order() -> None:
    with stepping() as (node, line, transport):
        line.write(PROPOSAL + COMMIT)
        send_command(node, on=False)
        assert transport.sent == PROPOSAL + COMMIT
        line.write(PROPOSAL)
        assert transport.sent == PROPOSAL + COMMIT + PROPOSAL
        assert node.list_active() == {"on": False, "waiting": [], "timers": {}}


def test_handshake_is_never_held() -> None:
    with stepping() as (node, line, transport):
        line.write(b"\xff\xff\xff\xff")
        assert (transport.sent, node.list_active()["waiting"]) == (
            b"\xff\xff\xff\xff",
            [],
        )


def test_close_waits_for_the_last_held_message() -> None:
    with stepping() as (node, line, transport):
        line.write(COMMIT)
        line.close()
        assert (transport.closed, transport.reading, line.is_closing()) == (
            False,
            False,
            True,
        )
        send_command(node, deliver=1, to=2)
        assert (transport.sent, transport.closed) == (COMMIT, True)


def test_held_messages_are_dropped_when_the_connection_is_lost() -> None:
    with stepping() as (node, line, _transport):
        line.write(COMMIT)
        node.lost(line)
        assert node.list_active()["waiting"] == []


@pytest.mark.parametrize(
    "body",
    [
        b"nonsense",
        b"[]",
        b'{"on": 1}',
        b'{"deliver": 1}',
        b'{"deliver": 9, "to": 2}',
        b'{"advance_ms": -1}',
        b'{"advance_ms": 99999999999}',
    ],
)
def test_invalid_step_command_changes_nothing(body: bytes) -> None:
    with stepping() as (node, _line, transport):
        with pytest.raises(CommandRefused):
            node.handle(body)
        assert (node.on, transport.sent) == (True, b"")


def test_clock_can_be_advanced_only_in_step_mode() -> None:
    with stepping() as (node, _line, _transport):
        timers = cast(Timers, node.clock)
        timers.set("tick", 500)
        clock_readings_ms: list[int] = []
        node.on_clock_moved = lambda: clock_readings_ms.append(timers.now_ms())
        assert send_command(node, advance_ms=200)["timers"] == {"tick": 300}
        assert len(clock_readings_ms) == 1
        send_command(node, on=False)
        with pytest.raises(CommandRefused):
            send_command(node, advance_ms=1)
