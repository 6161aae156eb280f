"""The message tap reports the bytes of peer messages for a limited time."""

import json

import pytest

from node.effects import Note
from node.events.events import MessageTapped
from node.faults.commands import CommandRefused
from node.faults.tap import MESSAGES_MAX, SHOWN_BYTES, MessageTap


class TapHarness:
    """A tap with a fake clock, and the events that it published."""

    def __init__(self) -> None:
        self.now_s = 5.0
        self.notes: list[Note] = []
        self.tap = MessageTap(self.notes.append, lambda: self.now_s)

    def ask(self, **order: object) -> None:
        self.tap.handle(json.dumps(order).encode())

    @property
    def tapped_events(self) -> list[MessageTapped]:
        events = [note.event for note in self.notes]
        return [event for event in events if isinstance(event, MessageTapped)]


def test_tap_is_open_only_for_the_requested_duration() -> None:
    harness = TapHarness()
    assert not harness.tap.open
    harness.ask(for_ms=1000)
    assert harness.tap.open
    assert harness.tap.list_active() == {"left_ms": 1000}
    harness.now_s += 1.1
    assert not harness.tap.open
    assert harness.tap.list_active() == {"left_ms": 0}
    harness.ask(for_ms=1000)
    harness.tap.clear()
    assert not harness.tap.open


def test_tap_reports_message_type_size_and_first_bytes() -> None:
    harness = TapHarness()
    harness.tap.sent(3, [("COMMIT", b"\x00\x01"), ("PING", b"\x02"), ("", b"a tree")])
    harness.tap.sent(2, [("PROPOSAL", bytes(1000))])
    first, second = harness.tapped_events
    assert first == MessageTapped(3, "COMMIT", 2, "0001", 0)
    assert (second.size, len(second.data)) == (1000, 2 * SHOWN_BYTES)


def test_tap_is_rate_limited_and_counts_skipped_messages() -> None:
    harness = TapHarness()
    harness.tap.sent(2, [("COMMIT", b"x")] * (MESSAGES_MAX * 10))
    assert len(harness.tapped_events) == MESSAGES_MAX
    harness.now_s += 1
    harness.tap.sent(2, [("COMMIT", b"x")])
    assert len(harness.tapped_events) == MESSAGES_MAX + 1
    assert harness.tapped_events[-1].left_out == MESSAGES_MAX * 9


@pytest.mark.parametrize("order", [{}, {"for_ms": 0}, {"for_ms": 10**9}, {"on": True}])
def test_tap_command_without_a_valid_duration_is_rejected(
    order: dict[str, object],
) -> None:
    harness = TapHarness()
    with pytest.raises(CommandRefused):
        harness.ask(**order)
    assert not harness.tap.open
