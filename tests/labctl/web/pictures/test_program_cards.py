"""Cards and captions say what an outside client was told, and how a program ended."""

import pytest

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import ProgramChanged
from labctl.web.pictures.entries import Entries
from node.events.client_events import BY_SERVER, ClientDid
from node.events.events import Record, SessionOpened
from tests.support.messages import wording

STARTED = ProgramChanged("A", "started")
STOPPING = ProgramChanged("A", "stopping")
KILLED = ProgramChanged("A", "killed")
ERROR = "KeyError: '<b>`x`'"


def opened(session=1, program="A"):
    return SessionOpened(session, 4000, False, "", BY_SERVER, program)


def exited(code, error=""):
    return ProgramChanged("A", "exited", code, error)


def drawn(*events):
    """Return the last frame's cards, and the two parts of its caption in English."""
    entries = Entries(initial_state((1,), ()))
    for seq, event in enumerate(events):
        record = Record(f"id{seq}", "lab", 1, "boot", seq, 0.0, (), "", event)
        caption = entries.add(record).get("clientCaption", {})
    what, why = (caption.get(part) or [""] for part in ("what", "why"))
    return entries.client_view.frame.clients, what[0], why[0]


@pytest.mark.parametrize(
    ("events", "end", "code"),
    [
        ([KILLED], "killed", 0),
        ([exited(0)], "finished", 0),
        ([exited(1)], "exited", 1),
        ([exited(-11)], "signal", 11),
        ([STOPPING, exited(-15)], "stopped", 15),
        ([STOPPING, exited(143)], "stopped", 143),
        ([STOPPING, exited(1, ERROR)], "exited", 1),
        ([STOPPING, KILLED], "killed", 0),
    ],
)
def test_card_says_how_its_program_has_ended(events, end, code):
    (card,), what, _ = drawn(STARTED, opened(), *events)
    assert (card.program.end, card.program.code) == (end, code)
    assert what == wording(f"caption.program.{end}", client="A", code=code)


def test_exception_is_told_with_or_without_a_session():
    (card,), _, why = drawn(STARTED, opened(), exited(1, ERROR))
    assert card.program.error == why == ERROR
    assert drawn(STARTED, exited(1, ERROR))[2] == ERROR


@pytest.mark.parametrize(
    ("events", "offered"),
    [
        ([], {"A": ("client:A", "")}),
        ([KILLED], {"A": ("", "client:A")}),
        ([KILLED, STARTED, opened(2)], {"A": ("client:A", "")}),
        ([KILLED, STARTED, exited(1)], {"A#1": ("", "client:A")}),
    ],
)
def test_card_offers_to_kill_or_to_start_its_program(events, offered):
    cards, _, _ = drawn(STARTED, opened(), *events)
    handles = {card.name: card.handle for card in cards if card.handle}
    assert {name: (it.kill, it.start) for name, it in handles.items()} == offered


@pytest.mark.parametrize(
    ("op", "result", "reply", "shown"),
    [
        ("get", "NO_NODE", {}, "NO_NODE"),
        ("get", "NO_AUTH", {}, "NO_AUTH"),
        ("get", "ok", {"value": "seven"}, '"seven"'),
        ("children", "ok", {"children": "b c"}, "[b c]"),
    ],
)
def test_caption_has_the_reply_to_an_outside_client(op, result, reply, shown):
    request = ClientDid("", 1, op, "/a", "", result, 0, 0, 1, by_server=True)
    (card,), _, why = drawn(opened(program=""), request._replace(**reply))
    assert card.is_outside
    assert shown in why
