"""Encoding and decoding of the published events."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.events import events
from node.events.events import Record, VoteChanged, decode, encode
from node.events.fault_events import (
    LinkFaultCleared,
    LinkFaultSet,
    MessageLost,
    NodeFaultCleared,
    NodeFaultSet,
)

VOTE_CHANGED_EVENT = VoteChanged(1, 1, 2, "higher id", 2, 0, 0, 0, 0)


def record(event: object) -> Record:
    """Wrap an event in a Record."""
    return Record("1.b.7", "lab", 1, "b", 7, 1.5, ("m:a>b#1",), "node/x.py:3", event)


def test_event_round_trips_through_encoding() -> None:
    assert decode(encode(record(VOTE_CHANGED_EVENT))) == record(VOTE_CHANGED_EVENT)


def test_fault_event_round_trips_through_encoding() -> None:
    loss_record = record(MessageLost("f1>3", 3, "COMMIT"))
    assert decode(encode(loss_record)) == loss_record


def test_unknown_event_or_version_decodes_to_none() -> None:
    document = json.loads(encode(record(VOTE_CHANGED_EVENT)))
    assert decode(json.dumps({**document, "event": "Newfangled"})) is None
    assert decode(json.dumps({**document, "v": 99})) is None


@pytest.mark.parametrize(
    ("fields", "event"),
    [
        (
            '"event":"GateSet","gate":"f1>3","to":3,"action":"hold",'
            '"from_type":"COMMIT","delay_ms":0,"for_ms":0',
            LinkFaultSet("f1>3", 3, "hold", "COMMIT", 0, 0),
        ),
        (
            '"event":"GateCleared","gate":"f1>3","to":3,"action":"hold","why":"asked"',
            LinkFaultCleared("f1>3", 3, "hold", "asked"),
        ),
        (
            '"event":"MessageLost","gate":"f1>3","to":3,"type":"COMMIT"',
            MessageLost("f1>3", 3, "COMMIT"),
        ),
        (
            '"event":"IllSet","ill":"f2","action":"clock","ms":-5000,"for_ms":0',
            NodeFaultSet("f2", "clock", -5000, 0),
        ),
        (
            '"event":"IllCleared","ill":"f2","action":"clock","why":"time-up"',
            NodeFaultCleared("f2", "clock", "time-up"),
        ),
        (
            '"event":"PeerConnected","sid":2',
            events.PeerConnected(2),
        ),
    ],
)
def test_a_line_that_was_recorded_under_version_1_decodes(
    fields: str, event: object
) -> None:
    line = (
        '{"v":1,"id":"1.b.7","lab":"lab","node":1,"boot":"b","seq":7,"at_ms":1.5,'
        '"cause":["m:a>b#1"],"src":"node/x.py:3",' + fields + "}"
    )
    assert decode(line) == record(event)


def test_every_old_event_name_maps_to_a_current_event() -> None:
    for name, fields in events.OLD_NAMES.values():
        assert set(fields.values()) <= set(events.EVENTS[name]._fields)


def test_a_field_that_this_version_does_not_know_is_dropped() -> None:
    document = json.loads(encode(record(VOTE_CHANGED_EVENT)))
    assert decode(json.dumps({**document, "mood": "sunny"})) == record(
        VOTE_CHANGED_EVENT
    )


@given(st.text())
def test_garbage_line_decodes_to_none(line: str) -> None:
    assert decode(line) is None


def test_event_fields_do_not_shadow_tuple_methods() -> None:
    for kind in events.EVENTS.values():
        assert not set(kind._fields) & {"count", "index"}, kind
