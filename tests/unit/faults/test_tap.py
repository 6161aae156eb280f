"""The message tap reports the bytes of peer messages for a limited time."""

import json

import pytest

from node.effects import Note
from node.events import MessageTapped
from node.faults.commands import CommandRefused
from node.faults.tap import MOST, SHOWN_BYTES, Tap


class TapHarness:
    """A tap with a fake clock, and the events that it published."""

    def __init__(self) -> None:
        self.now_s = 5.0
        self.notes: list[Note] = []
        self.tap = Tap(self.notes.append, lambda: self.now_s)

    def ask(self, **order: object) -> None:
        self.tap.handle(json.dumps(order).encode())

    @property
    def told(self) -> list[MessageTapped]:
        events = [note.event for note in self.notes]
        return [event for event in events if isinstance(event, MessageTapped)]


def test_tap_is_open_only_for_the_requested_duration() -> None:
    here = TapHarness()
    assert not here.tap.open
    here.ask(for_ms=1000)
    assert here.tap.open
    assert here.tap.listed() == {"left_ms": 1000}
    here.now_s += 1.1
    assert not here.tap.open
    assert here.tap.listed() == {"left_ms": 0}
    here.ask(for_ms=1000)
    here.tap.clear()
    assert not here.tap.open


def test_tap_reports_message_type_size_and_first_bytes() -> None:
    here = TapHarness()
    here.tap.sent(3, [("COMMIT", b"\x00\x01"), ("PING", b"\x02"), ("", b"a tree")])
    here.tap.sent(2, [("PROPOSAL", bytes(1000))])
    first, second = here.told
    assert first == MessageTapped(3, "COMMIT", 2, "0001", 0)
    assert (second.size, len(second.data)) == (1000, 2 * SHOWN_BYTES)


def test_tap_is_rate_limited_and_counts_skipped_messages() -> None:
    here = TapHarness()
    here.tap.sent(2, [("COMMIT", b"x")] * (MOST * 10))
    assert len(here.told) == MOST
    here.now_s += 1
    here.tap.sent(2, [("COMMIT", b"x")])
    assert len(here.told) == MOST + 1
    assert here.told[-1].left_out == MOST * 9


@pytest.mark.parametrize("order", [{}, {"for_ms": 0}, {"for_ms": 10**9}, {"on": True}])
def test_tap_command_without_a_valid_duration_is_rejected(
    order: dict[str, object],
) -> None:
    here = TapHarness()
    with pytest.raises(CommandRefused):
        here.ask(**order)
    assert not here.tap.open
