"""The digest of a command's events survives new fields, and notices other changes."""

import json
from hashlib import sha256
from typing import NamedTuple

import pytest

from labctl.core.events.lab_events import QuorumRuleChanged
from labctl.core.simlab import digest
from node.events.events import (
    EVENTS,
    ClientLost,
    NodeStarted,
    Record,
    TxnsProposed,
    encode,
)
from node.events.login_events import Audited


def line_of(event, src="node/peer.py:1"):
    record = Record("1.a.1", "lab", 1, "a", 1, 5.0, (), src, event)
    return encode(record).encode() + b"\n"


@pytest.mark.parametrize(
    ("event", "added_fields"),
    [
        (NodeStarted("participant", (1,), (), 1, 2, 3, 4, 5, 6), ["reconfig_enabled"]),
        (
            TxnsProposed(1, 1, 1, ('set /a ,"src":"x",',), (7,)),
            ["requests", "sessions", "changes", "options"],
        ),
        (ClientLost(7, ',"why":', "too-large", 9, 8), ["why", "length", "limit"]),
        (Audited(7, "bob", operation="create"), []),
    ],
)
def test_digest_covers_the_fields_that_released_scripts_did(event, added_fields):
    document = json.loads(line_of(event))
    for name in ("src", *added_fields):
        del document[name]
    released_line = json.dumps(document, separators=(",", ":")).encode() + b"\n"
    assert digest.digest_of([line_of(event)]) == sha256(released_line).hexdigest()[:16]


def test_new_field_with_a_default_changes_no_digest(monkeypatch):
    old = EVENTS["SessionExpired"]._make([7] * len(EVENTS["SessionExpired"]._fields))
    before = digest.digest_of([line_of(old)])
    kind = NamedTuple("SessionExpired", [(name, int) for name in (*old._fields, "new")])
    kind._field_defaults = {"new": 0}
    monkeypatch.setitem(EVENTS, "SessionExpired", kind)
    monkeypatch.setattr(digest, "_FIRST_ADDED_FIELDS", digest._first_added_fields())
    assert digest.digest_of([line_of(kind(*old, 3), src="node/other.py:9")]) == before
    assert digest.digest_of([line_of(kind(8, *old[1:], 3))]) != before


def test_description_of_the_quorum_rule_is_left_out():
    assert digest.digest_of([line_of(QuorumRuleChanged(1, 3))]) == digest.digest_of([])
